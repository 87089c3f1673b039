package io.castellan.server.config.env;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.server.config.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Simulates a Docker container's file system and mounted volumes in a temporary directory. */
public record FakeContainer(Path root) {
  /** Parses {@code NAME=value} lines. */
  public static Map<String, String> variables(String lines) {
    Map<String, String> variables = new TreeMap<>();
    lines.lines().map(line -> line.split("=", 2)).forEach(pair -> variables.put(pair[0], pair[1]));
    return variables;
  }

  /** Asserts that the config has the given {@code key=value} lines, among others. */
  static void assertHas(String lines, Map<String, String> config) {
    Map<String, String> expected = variables(lines);
    Map<String, String> actual = new TreeMap<>(config);
    actual.keySet().retainAll(expected.keySet());
    assertEquals(expected, actual);
  }

  /**
   * Maps a path inside the simulated container to the real path in the test's temporary directory.
   */
  public Path path(String absolute) {
    return root.resolve(absolute.substring(1));
  }

  /** Adds empty volumes to the mount table. */
  public void mount(String... mountPoints) throws IOException {
    Files.createDirectories(path("/proc/self"));
    for (String point : mountPoints) {
      Files.createDirectories(path(point));
      String line = "40 30 8:1 /volume " + point + " rw,relatime - ext4 /dev/sda1 rw\n";
      Files.writeString(path("/proc/self/mountinfo"), line, CREATE, APPEND);
    }
  }

  /** Creates a file and its parent directories. */
  public Path write(String absolute, String text) throws IOException {
    Files.createDirectories(path(absolute).resolveSibling(""));
    return Files.writeString(path(absolute), text);
  }

  /** Returns the system properties that Castellan's start script would pass to the JVM. */
  public Map<String, String> systemProperties() {
    return Map.of("castellan.default.data.dir", path("/default").toString());
  }

  ServerConfigFromEnvVars read(Map<String, String> variables) {
    return ServerConfigFromEnvVars.read(variables, List.of(), systemProperties(), root);
  }

  ServerConfigFromEnvVars read(String lines) {
    return read(variables(lines));
  }

  Map<String, String> broker(String lines) {
    return Objects.requireNonNull(read(lines).broker()).values();
  }

  Map<String, String> zooKeeper(String lines) {
    return Objects.requireNonNull(read(lines).zooKeeper()).values();
  }

  String error(String lines) {
    return String.valueOf(assertThrows(ConfigException.class, () -> read(lines)).getMessage());
  }
}
