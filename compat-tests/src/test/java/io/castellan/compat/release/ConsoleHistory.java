package io.castellan.compat.release;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.castellan.compat.harness.ReleasedCastellanBuild;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Writes and reads the console's history of live brokers at any time. It calls a version's store,
 * because a server archives only after a day, and shows only what is recent.
 */
final class ConsoleHistory implements AutoCloseable {
  private static final long RETENTION_MS = Duration.ofDays(15).toMillis();

  private final URLClassLoader loader;
  private final Object store;
  private final Object key;

  ConsoleHistory(List<Path> classes, Path directory) throws Exception {
    loader = ReleasedCastellanBuild.loader(classes);
    Object config =
        loader
            .loadClass("io.castellan.server.config.ConsoleMetricHistoryConfig")
            .getConstructors()[0]
            .newInstance(true, 30_000L, RETENTION_MS, directory, false, 200_000_000L);
    store = call(type("MetricHistoryStore"), "open", config);
    key =
        call(
            type("TimeSeriesKey"),
            "ofCluster",
            call(type("TimeSeriesKey$Measure"), "valueOf", "LIVE_BROKERS"));
  }

  /**
   * Stores 7 three days ago, which goes to the archive, and 5 two hours ago, which stays in the
   * journal.
   */
  static void write(ReleasedCastellanBuild release, Path directory, long nowMs) throws Exception {
    try (ConsoleHistory history = new ConsoleHistory(release.classPath(), directory)) {
      call(history.store, "append", nowMs - Duration.ofDays(3).toMillis(), Map.of(history.key, 7f));
      call(
          history.store, "append", nowMs - Duration.ofHours(2).toMillis(), Map.of(history.key, 5f));
    }
    assertTrue(Files.exists(directory.resolve("castellan-history.db")));
  }

  /** Returns the age and the value of each sample. */
  List<String> read(long nowMs) throws ReflectiveOperationException {
    Object line = call(type("ChartLineDefinition"), "of", "", key);
    Object table =
        call(store, "read", List.of(line), nowMs, RETENTION_MS, Duration.ofHours(1).toMillis());
    List<String> samples = new ArrayList<>();
    for (int row = 0; row < (int) call(table, "rowCount"); row++) {
      samples.add(
          Duration.ofMillis(nowMs - (long) call(table, "timeMs", row))
              + " "
              + call(table, "get", row, key));
    }
    return samples;
  }

  private Class<?> type(String name) throws ClassNotFoundException {
    return loader.loadClass("io.castellan.server.console.history." + name);
  }

  /** Calls a method of an object, or a static method of a class. */
  private static Object call(Object target, String name, Object... arguments)
      throws ReflectiveOperationException {
    Class<?> type = target instanceof Class<?> given ? given : target.getClass();
    for (Method method : type.getDeclaredMethods()) {
      if (method.getName().equals(name) && method.getParameterCount() == arguments.length) {
        method.setAccessible(true);
        return method.invoke(target, arguments);
      }
    }
    throw new NoSuchMethodException(type.getName() + "." + name);
  }

  @Override
  public void close() throws IOException, ReflectiveOperationException {
    try (loader) {
      call(store, "close");
    }
  }
}
