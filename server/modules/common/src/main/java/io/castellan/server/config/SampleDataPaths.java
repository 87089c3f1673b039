package io.castellan.server.config;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Resolves the relative data directories of the sample configs, so that a copy of a sample finds
 * the same data as the original from any working directory. Other relative paths stay relative to
 * the working directory, as in Apache's servers.
 */
final class SampleDataPaths {
  /** The system property in which the scripts name the directory that holds the samples' data/. */
  static final String PROPERTY = "castellan.sample.dir";

  private SampleDataPaths() {}

  /** Rewrites the file's sample paths, if a script has started this JVM. */
  static void resolve(ConfigFile file, Path location, String... keys) {
    String home = System.getProperty(PROPERTY);
    if (home != null) {
      resolve(file, location, Path.of("").toAbsolutePath(), Path.of(home), keys);
    }
  }

  /**
   * Existing data wins: first that under the working directory, where earlier releases put it, then
   * that beside the file. One choice holds for all keys, because their directories belong together.
   */
  static void resolve(ConfigFile file, Path location, Path workingDir, Path home, String... keys) {
    List<String> relative = new ArrayList<>();
    for (String key : keys) {
      paths(file, key).stream().filter(SampleDataPaths::isSample).forEach(relative::add);
    }
    // A config with names of its own, such as Apache's data/kafka-logs, is no copy of a sample.
    if (relative.stream()
        .noneMatch(path -> path.matches("data/(kafka|zookeeper)[-_]?(\\d*|kraft)/?"))) {
      return;
    }
    Path beside = workingDir.resolve(location).resolveSibling("").normalize();
    Path base =
        Stream.of(workingDir, beside)
            .filter(dir -> relative.stream().anyMatch(path -> Files.exists(dir.resolve(path))))
            .findFirst()
            .orElse(home);
    for (String key : keys) {
      List<String> paths = paths(file, key);
      if (paths.stream().noneMatch(SampleDataPaths::isSample)) {
        continue;
      }
      String resolved =
          paths.stream()
              .map(path -> isSample(path) ? base.resolve(path).toString() : path)
              .collect(Collectors.joining(","));
      if (!base.equals(workingDir)) {
        if (key.startsWith("log.dir") && base.toString().contains(",")) {
          throw new ConfigException(
              key
                  + ": "
                  + base
                  + " contains a comma, which separates directories. Use a full path");
        }
        file.values().put(key, resolved);
      }
      if (!base.equals(home)) {
        file.warn(
            key,
            "is a relative path, and its data was found outside "
                + home.resolve("data")
                + ". Write the full path, so that every start finds it path="
                + resolved);
      }
    }
  }

  private static List<String> paths(ConfigFile file, String key) {
    String value = file.values().getOrDefault(key, "");
    List<String> paths = key.startsWith("log.dir") ? List.of(value.split(",")) : List.of(value);
    return paths.stream().map(String::trim).filter(path -> !path.isEmpty()).toList();
  }

  private static boolean isSample(String path) {
    return path.startsWith("data/kafka") || path.startsWith("data/zookeeper");
  }
}
