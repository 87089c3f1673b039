package io.castellan.server.logging.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.logging.LogOutputs;
import java.io.File;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.function.Consumer;
import org.w3c.dom.Element;

/** A logging file that its library has parsed. No log file is touched before {@link #open}. */
public sealed interface LoggingFile permits LogbackFile, Log4j1File, Log4j2File {
  /**
   * Parses a file. Its content decides on the library, and its name only between YAML, JSON and
   * properties.
   *
   * @param problems gets what the file asks for in vain, and later the faults of its appenders, on
   *     any thread
   * @throws LogConfigException if it cannot be read or parsed
   */
  static LoggingFile parse(Path file, Consumer<String> problems) {
    try {
      if (Files.size(file) > 1 << 20) {
        throw new LogConfigException(file, 0, "a logging file may have at most 1 MiB");
      }
      byte[] bytes = Files.readAllBytes(file);
      String text = new String(bytes, UTF_8).replaceFirst("^\uFEFF", "");
      if (file.toString().endsWith(".xml") || text.stripLeading().startsWith("<")) {
        Element root = LogXml.parse(file, bytes, false);
        if (root.getTagName().equals("log4j:configuration")) {
          return new Log4j1File(root, problems);
        } else if (!root.getTagName().equalsIgnoreCase("configuration")) {
          throw new LogConfigException(
              file, 0, "<" + root.getTagName() + "> is not the root element of a logging file");
        }
        return LogXml.find(root, "(?i)Appenders|Loggers|.+:include").isEmpty()
            ? new LogbackFile(file, bytes, problems)
            : Log4j2File.ofXml(file, bytes, problems);
      } else if (file.toString().matches("(?is).*\\.(ya?ml|jso?n)")) {
        return Log4j2File.ofYamlOrJson(file, bytes, problems);
      }
      Properties properties = new Properties();
      properties.load(new StringReader(text));
      return properties.stringPropertyNames().stream()
              .anyMatch(key -> key.matches(Log4j1File.LOGGER_KEY))
          ? new Log4j1File(properties, problems)
          : Log4j2File.ofProperties(file, properties, problems);
    } catch (Exception | LinkageError | StackOverflowError e) {
      throw LogConfigException.of(file, e);
    }
  }

  /** Starts the appenders. Call it once. */
  LogOutputs open();

  /** Returns how often the open file wants to be checked for changes, or 0 for never. */
  default long reloadMs() {
    return 0;
  }

  /** Returns further files whose changes count. */
  default List<File> includes() {
    return List.of();
  }
}
