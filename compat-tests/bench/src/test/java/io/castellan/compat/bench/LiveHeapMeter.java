package io.castellan.compat.bench;

import io.castellan.compat.harness.TestServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** Measures the live heap of a server process. */
public final class LiveHeapMeter {
  private LiveHeapMeter() {}

  /** Returns the heap bytes that remain after a full GC, as reported by jcmd. */
  public static long bytes(TestServer server) {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    try {
      Process process =
          new ProcessBuilder(jcmd, Long.toString(server.pid()), "GC.class_histogram")
              .redirectErrorStream(true)
              .start();
      String text =
          new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
      String[] total = text.substring(text.lastIndexOf('\n') + 1).strip().split("\\s+", -1);
      if (process.waitFor() != 0 || !total[0].equals("Total")) {
        throw new IllegalStateException("jcmd failed: " + text);
      }
      return Long.parseLong(total[2]);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while waiting for jcmd", e);
    }
  }
}
