package io.castellan.compat.libraries;

import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Drives an interactive command-line program, such as the ZooKeeper C client's shell, one command
 * at a time.
 */
final class InteractiveShellDriver implements AutoCloseable {
  private static final long TIMEOUT_SECONDS = 15;

  private final Process process;
  private final BufferedWriter input;
  private final InputStream output;
  private final StringBuilder unread = new StringBuilder();

  InteractiveShellDriver(List<String> command) throws IOException {
    process = new ProcessBuilder(command).redirectErrorStream(true).start();
    input = process.outputWriter();
    output = process.getInputStream();
  }

  /** Sends a command and reads output until it contains the expected text. */
  void sendAndExpect(String command, String expectedOutput)
      throws IOException, InterruptedException {
    input.write(command + "\n");
    input.flush();
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
    while (!unread.toString().contains(expectedOutput)) {
      if (output.available() > 0) {
        byte[] bytes = output.readNBytes(output.available());
        unread.append(new String(bytes, StandardCharsets.UTF_8));
      } else if (System.nanoTime() > deadline || !process.isAlive()) {
        throw new AssertionError(
            command + " did not produce the expected output. Received:\n" + unread);
      } else {
        TimeUnit.MILLISECONDS.sleep(2);
      }
    }
    unread.setLength(0);
  }

  @Override
  public void close() throws IOException {
    try {
      process.destroyForcibly().waitFor();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    output.close();
    input.close();
  }
}
