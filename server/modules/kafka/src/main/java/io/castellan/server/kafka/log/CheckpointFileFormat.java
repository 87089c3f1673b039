package io.castellan.server.kafka.log;

import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Reads and writes the text format of Apache Kafka's checkpoint files.
 *
 * <pre>
 * 0          version
 * 2          number of entries
 * topic 0 17
 * topic 1 4
 * </pre>
 */
public final class CheckpointFileFormat {
  private static final String VERSION = "0";
  private static final Pattern FIELD_SEPARATOR = Pattern.compile("\\s+");

  private CheckpointFileFormat() {}

  public static String format(List<String> lines) {
    StringBuilder text = new StringBuilder(16 + 24 * lines.size());
    text.append(VERSION).append('\n').append(lines.size()).append('\n');
    for (String line : lines) {
      text.append(line).append('\n');
    }
    return text.toString();
  }

  /**
   * Reads a checkpoint file and splits each entry into fields. A missing file has no entries.
   *
   * @param fields the expected number of fields per entry
   * @throws StorageException if the file is malformed
   */
  public static List<String[]> read(CheckpointFile checkpoint, int fields) {
    String text = checkpoint.read();
    // An empty checkpoint file is valid: Apache Kafka leaves it empty until there is an entry to
    // write. For example, a follower has no leader epoch before its first record.
    return text == null || text.isEmpty() ? List.of() : parse(text, fields, checkpoint.path());
  }

  static List<String[]> parse(String text, int fields, Path path) {
    String[] lines = text.split("\n", -1);
    if (lines.length < 2 || !lines[0].trim().equals(VERSION)) {
      throw StorageException.corrupt(
          path, "version: " + excerpt(lines[0].trim()) + " (expected: " + VERSION + ")");
    }
    long count = parseLong(lines[1].trim(), path);
    List<String[]> split = new ArrayList<>();
    for (int i = 2; i < lines.length; i++) {
      if (lines[i].isBlank()) {
        continue;
      }
      String[] parts = FIELD_SEPARATOR.split(lines[i].trim());
      if (parts.length != fields) {
        throw StorageException.corrupt(
            path,
            "line " + (i + 1) + ": " + excerpt(lines[i]) + " (expected: " + fields + " fields)");
      }
      split.add(parts);
    }
    if (split.size() != count) {
      throw StorageException.corrupt(
          path,
          "number of entries: "
              + split.size()
              + " (expected: "
              + count
              + ", the count in the file's header)");
    }
    return split;
  }

  public static long parseLong(String text, Path path) {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw StorageException.corrupt(path, "number: " + excerpt(text) + " (expected: an integer)");
    }
  }

  /** Returns a short, printable prefix of text from a corrupt file, for use in a log line. */
  public static String excerpt(String text) {
    return text.substring(0, Math.min(text.length(), 80)).replaceAll("[^ -~]", "?");
  }
}
