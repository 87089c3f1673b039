package io.castellan.server.logging.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** Stands in for the variables and jars that a logging file had in Apache's installation. */
final class LogDefaults {
  private LogDefaults() {}

  /** Returns what the originals' scripts always set, and the host's name. */
  static Map<String, String> variables() {
    Map<String, String> variables =
        new HashMap<>(
            Map.of(
                "kafka.logs.dir", "logs",
                "zookeeper.log.dir", "logs",
                "zookeeper.log.file", "zookeeper.log",
                "zookeeper.root.logger", "INFO,CONSOLE",
                "hostName", hostName()));
    variables.replaceAll(System::getProperty);
    return variables;
  }

  /** Returns whether a class, or one that its methods need, is not on the class path. */
  static boolean isMissing(String className) {
    try {
      var _ =
          Class.forName(className, false, LogDefaults.class.getClassLoader()).getDeclaredMethods();
      return false;
    } catch (ClassNotFoundException | LinkageError e) {
      return true;
    }
  }

  static String describeMissing(String name) {
    return name + " is not available. Add its jars to CLASSPATH";
  }

  /** Returns the pattern that replaces a missing layout. All three libraries understand it. */
  static String patternFor(String layout) {
    return layout.matches("(?i).*(json|logstash|ecs|gelf).*")
        ? "{\"@timestamp\":\"%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX}\",\"level\":\"%p\",\"thread_name\":\"%t\","
            + "\"logger_name\":\"%c\",\"message\":\"%m\",\"stack_trace\":\"%throwable\"}%n"
        : "%d %-5p [%t] %c - %m%n";
  }

  /** The libraries would ask DNS. */
  private static String hostName() {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
    } catch (IOException notLinux) {
      return System.getenv().getOrDefault("HOSTNAME", "localhost");
    }
  }
}
