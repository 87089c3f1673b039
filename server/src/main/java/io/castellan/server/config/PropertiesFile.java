package io.castellan.server.config;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;

/**
 * Java's properties syntax, exactly as Apache's servers read it. This is for text that programs
 * write; {@link ConfigFile} reads what operators write.
 */
final class PropertiesFile {
  private PropertiesFile() {}

  /**
   * Reads a file as {@link #parseOrEmpty} does.
   *
   * @throws ConfigException naming the file, when it cannot be read
   */
  static Map<String, String> read(Path file) {
    return parseOrEmpty(TextFile.read(file).bytes());
  }

  /** The entries of ISO-8859-1 text, of duplicates the last; none if the syntax is invalid. */
  static Map<String, String> parseOrEmpty(byte[] bytes) {
    Properties properties = new Properties();
    try {
      properties.load(new ByteArrayInputStream(bytes));
    } catch (IOException | IllegalArgumentException e) {
      return new TreeMap<>();
    }
    return entries(properties);
  }

  /**
   * Reads what stands in such a file.
   *
   * @throws ConfigException when it is not in properties syntax
   */
  static Map<String, String> parse(String text) {
    Properties properties = new Properties();
    try {
      properties.load(new StringReader(text));
    } catch (IOException | IllegalArgumentException e) {
      throw new ConfigException("not in properties syntax: " + e.getMessage());
    }
    return entries(properties);
  }

  private static Map<String, String> entries(Properties properties) {
    Map<String, String> entries = new TreeMap<>();
    properties.forEach((key, value) -> entries.put((String) key, (String) value));
    return entries;
  }
}
