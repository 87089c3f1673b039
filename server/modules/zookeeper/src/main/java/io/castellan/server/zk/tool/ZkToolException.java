package io.castellan.server.zk.tool;

/** Ends a command-line tool with an exit code and an error message. */
final class ZkToolException extends Exception {
  private static final long serialVersionUID = 1L;

  private final int exitCode;

  ZkToolException(int exitCode, String message) {
    super(message);
    this.exitCode = exitCode;
  }

  int exitCode() {
    return exitCode;
  }
}
