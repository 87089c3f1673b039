package io.castellan.compat.harness;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Reads the end of a log file, for use in failure messages. */
final class ServerLogFileTailReader {
  private ServerLogFileTailReader() {}

  /** Returns the last {@code lines} lines of {@code file}, or the reason that it cannot be read. */
  static String of(Path file, int lines) {
    try {
      List<String> all = Files.readAllLines(file, StandardCharsets.ISO_8859_1);
      return String.join("\n", all.subList(Math.max(0, all.size() - lines), all.size()));
    } catch (IOException e) {
      return "(cannot read log: " + e + ")";
    }
  }
}
