package io.castellan.server.zk.tool;

import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.io.PrintStream;

/** The body of a command-line tool. */
@FunctionalInterface
interface CliToolEntryPoint {
  void run() throws ZkToolException, IOException;

  /**
   * Runs the tool's body and prints any failure as one line.
   *
   * @return 0 on success, the exit code of a {@link ZkToolException}, or 1 for an I/O error
   */
  static int runForExitCode(CliToolEntryPoint body, PrintStream out, PrintStream err) {
    try {
      body.run();
      return 0;
    } catch (ZkToolException e) {
      err.println(e.getMessage());
      return e.exitCode();
    } catch (StorageException | IOException e) {
      err.println(e.getMessage());
      return 1;
    } finally {
      out.flush();
    }
  }
}
