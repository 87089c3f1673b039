package io.castellan.server.logging.config;

import io.castellan.server.logging.ApacheLoggers;
import io.castellan.server.logging.LogNotices;
import io.castellan.server.logging.LogOutputs;
import io.castellan.server.logging.Logging;
import io.castellan.server.logging.ProcessLog;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArraySet;
import org.jspecify.annotations.Nullable;

/**
 * Applies a process's logging file, if it has one, and again after a change if the file says so.
 */
public final class LogSetup {
  private static final long MIN_RELOAD_MS = 1000;

  private final Path file;

  /** The time and size of the file and of those that it includes, when they were last read. */
  private final Map<File, List<Long>> versions = new HashMap<>();

  /** Collects the problems while the file is loaded. At other times they are printed. */
  private volatile @Nullable Set<String> collected;

  private LogSetup(Path file) {
    this.file = file;
  }

  /**
   * Sets logging up. Call it before anything is logged. A file that cannot be parsed does not stop
   * the server, as it does not stop the originals: the error is logged in Castellan's own way.
   *
   * @param kafka whether the process is known to have a Kafka node
   */
  public static void apply(
      Map<String, String> properties, Map<String, String> environment, boolean kafka) {
    List<String> warnings = new ArrayList<>();
    Path file = find(properties, environment, kafka, warnings);
    if (file != null) {
      new LogSetup(file).start();
    }
    for (String warning : warnings) {
      Logging.warn(warning);
    }
  }

  /**
   * Returns those warnings of {@link #apply} that show without opening a log file.
   *
   * @throws LogConfigException if the file cannot be parsed
   */
  public static List<String> check(
      Map<String, String> properties, Map<String, String> environment, boolean kafka) {
    List<String> warnings = new ArrayList<>();
    Path file = find(properties, environment, kafka, warnings);
    if (file != null) {
      Set<String> problems = new LinkedHashSet<>();
      LoggingFile.parse(file, problems::add);
      warnings.addAll(summary(file, problems));
    }
    return warnings;
  }

  /** Returns a copy of the system properties. */
  public static Map<String, String> systemProperties() {
    Map<String, String> properties = new TreeMap<>();
    for (String name : System.getProperties().stringPropertyNames()) {
      properties.put(name, System.getProperty(name));
    }
    return properties;
  }

  private static @Nullable Path find(
      Map<String, String> properties,
      Map<String, String> environment,
      boolean kafka,
      List<String> warnings) {
    System.clearProperty(Logging.LOGBACK_PROPERTY); // Logback must not read the file itself.
    return LogConfigFinder.find(properties, environment, kafka, warnings::add);
  }

  private static List<String> summary(Path file, Set<String> problems) {
    return problems.isEmpty()
        ? List.of()
        : List.of(file + " applies in part: " + String.join("; ", problems));
  }

  private void start() {
    versions.put(file.toFile(), List.of());
    long reloadMs = loadIfChanged();
    if (reloadMs > 0) {
      Logging.repeat(Math.max(MIN_RELOAD_MS, reloadMs), this::loadIfChanged);
    }
  }

  /** Returns how often the loaded file wants to be checked, or 0. */
  private long loadIfChanged() {
    Map<File, List<Long>> former = Map.copyOf(versions);
    versions.replaceAll((source, version) -> version(source));
    if (versions.equals(former)) {
      return 0;
    }
    Set<String> problems = new CopyOnWriteArraySet<>();
    collected = problems;
    try {
      LoggingFile parsed = LoggingFile.parse(file, this::report);
      LogOutputs outputs = parsed.open();
      parsed.includes().forEach(source -> versions.putIfAbsent(source, version(source)));
      ProcessLog.use(file, outputs, !problems.isEmpty());
      summary(file, problems).forEach(LogNotices::print);
      problems.addAll(absentLoggers(outputs));
      summary(file, problems).forEach(Logging::warn);
      return parsed.reloadMs();
    } catch (RuntimeException | LinkageError | StackOverflowError e) {
      Logging.error("The logging file is ignored. " + LogConfigException.of(file, e).getMessage());
      return 0;
    } finally {
      collected = null;
    }
  }

  private void report(String problem) {
    Set<String> problems = collected;
    if (problems == null) {
      LogNotices.print(problem);
    } else {
      problems.add(problem);
    }
  }

  /** Names the loggers of Apache's from which the operator expects details in vain. */
  private static List<String> absentLoggers(LogOutputs outputs) {
    ApacheLoggers apache = new ApacheLoggers(true);
    return outputs.loggers().entrySet().stream()
        .filter(logger -> String.valueOf(logger.getValue().level()).matches("DEBUG|TRACE|ALL"))
        .map(Map.Entry::getKey)
        // Confluent's images still turn on a class of the Scala producer, which Kafka 2.0 removed.
        .filter(name -> apache.lacks(name) && !name.startsWith("kafka.producer."))
        .map(name -> "Castellan has no logger " + name)
        .toList();
  }

  private static List<Long> version(File source) {
    return List.of(source.lastModified(), source.length());
  }
}
