package io.castellan.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the config that selects the directory for the web console's metric history. */
class ConsoleMetricHistoryConfigTest {
  private static final List<Path> LOG_DIRS = List.of(Path.of("/data/a"), Path.of("/data/b"));

  @Test
  void metricHistoryIsStoredInFirstLogDirByDefault() {
    assertEquals(Path.of("/data/a"), config(Map.of(), LOG_DIRS).directory());
    assertNull(config(Map.of(), List.of()).directory());
    assertNull(config(Map.of("castellan.console.history.dir", ""), LOG_DIRS).directory());
  }

  @Test
  void rejectsMetricHistoryDirectoryInsideKafkaLogDir() {
    ConfigException e =
        assertThrows(
            ConfigException.class,
            () -> config(Map.of("castellan.console.history.dir", "/data/b/history"), LOG_DIRS));
    assertTrue(e.toString().contains("inside the log directory /data/b"), e.getMessage());
  }

  @Test
  void intervalBelowOneSecondIsRejected() {
    assertThrows(
        ConfigException.class,
        () -> config(Map.of("castellan.console.history.interval.ms", "0"), LOG_DIRS));
  }

  private static ConsoleMetricHistoryConfig config(
      Map<String, String> entries, List<Path> logDirs) {
    return ConsoleMetricHistoryConfig.of(Settings.of(ConfigTable.console(), entries), logDirs);
  }
}
