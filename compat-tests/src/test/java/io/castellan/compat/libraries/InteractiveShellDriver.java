package io.castellan.compat.libraries;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Drives an interactive command-line program, such as the ZooKeeper C client's shell, one command
 * at a time.
 */
final class InteractiveShellDriver implements AutoCloseable {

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
  void sendAndExpect(String command, String expectedOutput) throws IOException {
    input.write(command + "\n");
    input.flush();
    Await.eventually(() -> {
      unread.append(new String(output.readNBytes(output.available()), StandardCharsets.UTF_8));
      assertTrue(unread.indexOf(expectedOutput) >= 0, () -> command + " printed only:\n" + unread);
    });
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
