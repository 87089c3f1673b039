package io.castellan.server.config;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;

/**
 * Parses Java properties syntax exactly as Apache Kafka and Apache ZooKeeper do. This is for
 * machine-written text; {@link ConfigFile} reads files that operators write.
 */
final class StrictPropertiesParser {
  private StrictPropertiesParser() {}

  /**
   * Reads a properties file, and returns an empty map if its syntax is invalid.
   *
   * @throws ConfigException naming the file, if it cannot be read
   */
  static Map<String, String> read(Path file) {
    return parseOrEmpty(ConfigFileCharsetDecoder.read(file).bytes());
  }

  /**
   * Parses ISO-8859-1 text, where the last duplicate wins. Returns an empty map if the syntax is
   * invalid.
   */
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
   * Parses properties text.
   *
   * @throws ConfigException if the syntax is invalid
   */
  static Map<String, String> parse(String text) {
    Properties properties = new Properties();
    try {
      properties.load(new StringReader(text));
    } catch (IOException | IllegalArgumentException e) {
      throw new ConfigException("Invalid properties syntax: " + e.getMessage());
    }
    return entries(properties);
  }

  private static Map<String, String> entries(Properties properties) {
    Map<String, String> entries = new TreeMap<>();
    properties.forEach((key, value) -> entries.put((String) key, (String) value));
    return entries;
  }
}
