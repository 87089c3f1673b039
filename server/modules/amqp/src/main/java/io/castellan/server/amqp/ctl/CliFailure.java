package io.castellan.server.amqp.ctl;

/** Ends a command with a message on standard error, and an exit code of {@code sysexits.h}. */
final class CliFailure extends RuntimeException {
  static final int USAGE = 64;
  static final int DATA_ERROR = 65;
  static final int NO_USER = 67;
  static final int UNAVAILABLE = 69;
  static final int SOFTWARE = 70;
  static final int TEMPORARY = 75;
  static final int CONFIG = 78;

  private static final long serialVersionUID = 1;

  final int exitCode;

  /** What precedes the message, except in JSON. */
  final String heading;

  private CliFailure(int exitCode, String heading, String message) {
    super(message, null, false, false);
    this.exitCode = exitCode;
    this.heading = heading;
  }

  static CliFailure error(int exitCode, String message) {
    return new CliFailure(exitCode, "Error:\n", message);
  }

  static CliFailure plain(int exitCode, String message) {
    return new CliFailure(exitCode, "", message);
  }

  static CliFailure usage(String message) {
    return new CliFailure(USAGE, "Error (argument validation): ", message);
  }

  static CliFailure badArgument(String message) {
    return new CliFailure(DATA_ERROR, "Error (argument validation): ", "Bad argument: " + message);
  }

  static CliFailure noVhost(String vhost) {
    return plain(DATA_ERROR, "Virtual host '" + vhost + "' does not exist");
  }

  static CliFailure noUser(int exitCode, String user) {
    return error(exitCode, "User \"" + user + "\" does not exist");
  }

  static CliFailure appStopped() {
    return plain(
        USAGE,
        "Error: this command requires the 'rabbit' app to be running on the target node. Start it with 'rabbitmqctl start_app'.");
  }

  /** Whether the command's usage should follow the message. */
  boolean isAboutArguments() {
    return heading.contains("argument");
  }
}
