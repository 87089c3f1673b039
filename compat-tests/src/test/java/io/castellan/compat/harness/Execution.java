package io.castellan.compat.harness;

import java.time.Duration;

/** One run of a server, from its start to its exit. Thread-safe. */
sealed interface Execution permits ChildProcess, InJvmNode {
  /** The exit code of a process that was killed by SIGKILL. */
  int KILLED = 128 + 9;

  boolean isAlive();

  /** Asks for a clean shutdown, and does not wait for it. */
  void terminate();

  /** Ends the server without a clean shutdown, and does not wait for that. */
  void kill();

  /** Returns whether the server has exited within the time. */
  boolean awaitExit(Duration timeout) throws InterruptedException;

  /** Returns the exit code of a server that has exited. */
  int exitCode();

  /** Returns the server's own process, and throws if it has none. */
  ProcessHandle process();
}
