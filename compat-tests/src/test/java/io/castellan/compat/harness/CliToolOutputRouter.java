package io.castellan.compat.harness;

import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Routes standard output and standard error to the tool that the writing thread belongs to.
 *
 * <p>Output from threads that a finished tool left running is discarded. Output from threads that
 * belong to no tool goes to the JVM's original standard error.
 */
final class CliToolOutputRouter extends OutputStream {
  private final boolean isStandardError;
  private final PrintStream originalErr;

  private CliToolOutputRouter(boolean isStandardError, PrintStream originalErr) {
    this.isStandardError = isStandardError;
    this.originalErr = originalErr;
  }

  /** Replaces {@code System.out} and {@code System.err}, and returns the new standard output. */
  static PrintStream install(PrintStream originalErr) {
    PrintStream out =
        new PrintStream(new CliToolOutputRouter(false, originalErr), true, StandardCharsets.UTF_8);
    System.setOut(out);
    System.setErr(
        new PrintStream(new CliToolOutputRouter(true, originalErr), true, StandardCharsets.UTF_8));
    return out;
  }

  @Override
  public void write(int b) {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) {
    @Nullable InProcessCliToolInvocation invocation = InProcessCliToolInvocation.current();
    if (invocation == null) {
      originalErr.write(bytes, offset, length);
    } else {
      invocation.captureOutput(isStandardError, bytes, offset, length);
    }
  }
}
