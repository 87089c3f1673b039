package io.castellan.server.tool.clienttools;

/** A failure whose message tells the user the cause and the remedy, so it needs no stack trace. */
final class ClientToolsException extends Exception {
  private static final long serialVersionUID = 1L;

  private final int exitCode;

  private ClientToolsException(String message, int exitCode) {
    super(message);
    this.exitCode = exitCode;
  }

  /** Creates an exception for a failure of the network, the Maven repository or the file system. */
  static ClientToolsException failure(String message) {
    return new ClientToolsException(message, 1);
  }

  /** Creates an exception for an invalid command-line argument, environment variable or file. */
  static ClientToolsException invalidInput(String message) {
    return new ClientToolsException(message, 2);
  }

  int exitCode() {
    return exitCode;
  }
}
