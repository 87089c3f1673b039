package io.castellan.server.zk.tool;

import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.io.PrintStream;

/** The main logic of a command-line tool, which reports failure by throwing an exception. */
@FunctionalInterface
interface CliToolEntryPoint {
  void run() throws ZkToolException, IOException;

  /**
   * Runs a command-line tool and prints any failure as one line on standard error.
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
