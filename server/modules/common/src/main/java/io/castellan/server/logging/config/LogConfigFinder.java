package io.castellan.server.logging.config;

import java.io.File;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the logging file that the originals would use: the one that a system property names, or
 * else the first with a usual name in {@code -Dcastellan.log.config.dirs} or in a directory of the
 * class path. Jars are not searched, because many contain a file that is not meant for a server.
 * The files in {@code -Dcastellan.log.config.samples} count only if a property names them.
 */
public final class LogConfigFinder {
  private static final List<String> PROPERTIES =
      List.of(
          "logback.configurationFile",
          "log4j2.configurationFile",
          "log4j.configurationFile",
          "LOG4J_CONFIGURATION_FILE",
          "log4j.configuration");

  /** ZooKeeper's first, then in the order of Kafka 4's start script. */
  private static final List<String> NAMES =
      List.of(
          "logback.xml",
          "log4j.properties",
          "log4j2.properties",
          "log4j2.xml",
          "log4j2.yaml",
          "log4j2.yml",
          "log4j2.json",
          "log4j.xml");

  private LogConfigFinder() {}

  /**
   * Returns the file, or null if there is none.
   *
   * @param kafka whether to prefer Log4j's files to Logback's
   */
  public static @Nullable Path find(
      Map<String, String> properties,
      Map<String, String> environment,
      boolean kafka,
      Consumer<String> warnings) {
    List<File> directories = directories(properties);
    for (String property : PROPERTIES) {
      String value = (property.contains(".") ? properties : environment).getOrDefault(property, "");
      Path file = value.isBlank() ? null : findNamed(property, value, directories, warnings);
      if (file != null) {
        return file;
      }
    }
    List<String> names = new ArrayList<>(NAMES);
    Collections.rotate(names, kafka ? -1 : 0);
    List<File> samples = files(properties, "castellan.log.config.samples");
    for (File directory : directories) {
      for (String name : names) {
        File file = new File(directory, name);
        if (file.isFile() && !samples.contains(file.getAbsoluteFile())) {
          return file.toPath().toAbsolutePath();
        }
      }
    }
    return null;
  }

  private static List<File> directories(Map<String, String> properties) {
    List<File> directories = files(properties, "castellan.log.config.dirs");
    directories.addAll(files(properties, "java.class.path"));
    return directories;
  }

  private static List<File> files(Map<String, String> properties, String list) {
    List<File> files = new ArrayList<>();
    for (String entry : properties.getOrDefault(list, "").split(File.pathSeparator, -1)) {
      if (!entry.isEmpty() && !entry.endsWith(".jar")) {
        files.add(new File(entry));
      }
    }
    return files;
  }

  private static @Nullable Path findNamed(
      String property, String value, List<File> directories, Consumer<String> warnings) {
    // Scripts leave the quotes of KAFKA_LOG4J_OPTS in place.
    String name = value.replace("\"", "").replace("'", "").strip();
    if (name.contains(",") && property.endsWith("File") && !new File(name).isFile()) {
      name = name.substring(0, name.indexOf(','));
      warnings.accept(property + " names several files, but only " + name + " is read");
    }
    List<File> candidates = new ArrayList<>();
    if (name.startsWith("file:")) {
      candidates.add(fileOfUrl(name));
    } else if (name.matches("(?s)(?!classpath:)[a-zA-Z]{2,}:.*")) {
      warnings.accept(property + " is ignored, because " + value + " is not a local file");
      return null;
    } else {
      name = name.replaceFirst("^classpath:", "");
      candidates.add(new File(name));
      for (File directory : directories) {
        candidates.add(new File(directory, name));
      }
    }
    for (File candidate : candidates) {
      if (candidate.isFile()) {
        return candidate.toPath().toAbsolutePath();
      }
    }
    warnings.accept(property + " is ignored, because there is no file " + candidates.get(0));
    return null;
  }

  /** The JDK would fetch a {@code file:} URL that has a host with FTP. */
  static boolean isLocalUrl(String url) {
    return url.matches("(?s)file:(?!//(?!/|localhost/)).*");
  }

  /** People write the path of a {@code file:} URL with and without percent-encoding. */
  static File fileOfUrl(String url) {
    String path = url.replaceFirst("^file:(//localhost(?=/)|//)?", "");
    return new File(path).isFile() ? new File(path) : new File(decode(path));
  }

  private static String decode(String path) {
    try {
      return new URI(path).getSchemeSpecificPart();
    } catch (URISyntaxException notEncoded) {
      return path;
    }
  }
}
