package io.castellan.server.config;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the {@code myid} file in {@code dataDir}, whose first non-empty line is this server's id.
 */
final class MyIdFile {
  private static final int MAX_SHOWN = 40;

  private MyIdFile() {}

  /**
   * Reads and validates the server id in the myid file.
   *
   * @param ids the ids of the {@code server.N} lines
   * @throws ConfigException unless the file contains one of them
   */
  static long read(Path dataDir, List<Long> ids, Consumer<String> warnings) {
    Path file = dataDir.resolve("myid");
    if (!Files.isReadable(file) || Files.isDirectory(file)) {
      throw new ConfigException(
          file + " is missing or unreadable. It must contain this server's id, one of " + ids);
    }
    ConfigFileCharsetDecoder text = ConfigFileCharsetDecoder.read(file);
    List<String> values = text.lines().stream().map(line -> value(line.text())).toList();
    int first = firstNonEmpty(values);
    String value = first < values.size() ? values.get(first) : "";
    Long id = number(value);
    if (id == null || !ids.contains(id)) {
      String excerpt = value.length() > MAX_SHOWN ? value.substring(0, MAX_SHOWN) + "..." : value;
      throw new ConfigException(
          file
              + ": \""
              + excerpt
              + "\" is not the id of any server line. The file must contain one of "
              + ids);
    }
    String cause = text.unsupportedEncoding();
    if (cause == null && !text.lines().get(0).text().equals(value)) {
      cause = "text other than the id";
    }
    if (cause != null) {
      warnings.accept(
          ConfigFileCharsetDecoder.differenceWarning(
              file, ZooCfg.PRODUCT, List.of("line 1: " + cause)));
    }
    for (int i = first + 1; i < values.size(); i++) {
      Long other = number(values.get(i));
      if (other != null && !other.equals(id)) {
        warnings.accept(
            "%s: line %d: a second id, %d, is ignored. This server is %d; remove the wrong line"
                .formatted(file, i + 1, other, id));
        break;
      }
    }
    return id;
  }

  /**
   * Returns the server id as written in the myid file, without validation, or an empty string if
   * the file has none.
   *
   * @throws ConfigException if the file cannot be read
   */
  static String text(Path dataDir) {
    ConfigFileCharsetDecoder text = ConfigFileCharsetDecoder.read(dataDir.resolve("myid"));
    List<String> values = text.lines().stream().map(line -> value(line.text())).toList();
    return values.stream().skip(firstNonEmpty(values)).findFirst().orElse("");
  }

  private static int firstNonEmpty(List<String> values) {
    int first = 0;
    while (first < values.size() && values.get(first).isEmpty()) {
      first++;
    }
    return first;
  }

  /** Strips the comment, whitespace and quotes from a line. */
  private static String value(String line) {
    StringBuilder spaced = new StringBuilder(" ");
    for (int i = 0; i < line.length(); i++) {
      char c = line.charAt(i);
      spaced.append(
          ConfigFileCharsetDecoder.isBlank(c) ? ' ' : ConfigFileCharsetDecoder.toHalfWidth(c));
    }
    int comment = spaced.indexOf(" #");
    String value = spaced.substring(0, comment < 0 ? spaced.length() : comment).trim();
    return value.matches("\".*\"|'.*'|“.*”")
        ? value.substring(1, value.length() - 1).trim()
        : value;
  }

  private static @Nullable Long number(String value) {
    try {
      return Long.valueOf(value);
    } catch (NumberFormatException e) {
      return null;
    }
  }
}
