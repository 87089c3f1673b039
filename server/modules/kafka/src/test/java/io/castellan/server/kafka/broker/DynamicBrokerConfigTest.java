package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.LogSettings;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.zk.controller.RegisteredBrokerFixture;
import io.castellan.server.kafka.zk.data.ConfigPaths;
import io.castellan.server.kafka.zk.store.ZkConfigStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DynamicBrokerConfigTest {
  private static final String THREADS = "num.recovery.threads.per.data.dir";

  /**
   * At startup the logs are opened before the broker receives cluster metadata, so it must read its
   * dynamic config directly from ZooKeeper.
   */
  @Test
  void loadsDynamicConfigBeforeLogsAreOpened(@TempDir Path dir) throws Exception {
    try (RegisteredBrokerFixture fixture = new RegisteredBrokerFixture(dir, Map.of(THREADS, "2"))) {
      ZkConfigStore entityAdmin = fixture.lifecycle().store().configs();
      write(entityAdmin, "brokers/<default>", Map.of(THREADS, "3", "log.retention.ms", "soon"));
      assertEquals(3, loadRecoveryThreads(fixture, entityAdmin));
      write(entityAdmin, "brokers/0", Map.of(THREADS, "4"));
      assertEquals(4, loadRecoveryThreads(fixture, entityAdmin));
    }
  }

  /**
   * The retention time comes from a config provider's file, which is missing. If the broker started
   * with the default retention of one week, it would delete data that is configured to be kept
   * forever.
   */
  @Test
  void keepsAllRecordsIfRetentionConfigProviderFileIsMissing(@TempDir Path dir) throws Exception {
    try (RegisteredBrokerFixture fixture = new RegisteredBrokerFixture(dir, Map.of(THREADS, "2"))) {
      ZkConfigStore entityAdmin = fixture.lifecycle().store().configs();
      Path file = dir.resolve("values");
      write(
          entityAdmin,
          "brokers/<default>",
          Map.of(
              "config.providers",
              "f",
              "config.providers.f.class",
              FileConfigProvider.class.getName(),
              "log.retention.ms",
              "${f:" + file + ":ms}"));
      assertEquals(-1, retentionMs(fixture));

      Files.writeString(file, "ms=5000");
      assertEquals(5000, retentionMs(fixture));

      Files.delete(file);
      write(entityAdmin, "brokers/0", Map.of("log.retention.ms", "7000"));
      assertEquals(
          7000, retentionMs(fixture), "the per-broker value overrides the one from the file");
    }
  }

  @Test
  void valuesThatAreInvalidTogetherDoNotDropTheOthers(@TempDir Path dir) throws Exception {
    try (RegisteredBrokerFixture fixture = new RegisteredBrokerFixture(dir, Map.of(THREADS, "2"))) {
      ZkConfigStore entityAdmin = fixture.lifecycle().store().configs();
      write(
          entityAdmin,
          "brokers/<default>",
          Map.of(
              "log.retention.ms",
              "-1",
              "log.cleaner.dedupe.buffer.size",
              "1",
              "max.connections.per.ip",
              "0",
              "log.dirs",
              "",
              THREADS,
              "2000000"));
      assertEquals(-1, retentionMs(fixture));
      assertEquals(2, loadRecoveryThreads(fixture, entityAdmin));
    }
  }

  private static long retentionMs(RegisteredBrokerFixture fixture) throws Exception {
    DynamicBrokerConfig settings = new DynamicBrokerConfig(fixture.config().settings(), 0);
    settings.load(fixture.lifecycle().store().configs()).get(60, TimeUnit.SECONDS);
    return TopicConfig.of(Map.of(), settings.effective()).retentionMs();
  }

  private static int loadRecoveryThreads(RegisteredBrokerFixture fixture, ZkConfigStore entityAdmin)
      throws Exception {
    DynamicBrokerConfig settings = new DynamicBrokerConfig(fixture.config().settings(), 0);
    settings.load(entityAdmin).get(60, TimeUnit.SECONDS);
    return LogSettings.of(settings.effective()).recoveryThreadsPerDir();
  }

  private static void write(ZkConfigStore admin, String path, Map<String, String> settings)
      throws Exception {
    ConfigEntity entity = ConfigPaths.parse(path);
    CompletableFuture<ErrorCode> written = new CompletableFuture<>();
    admin.read(
        entity,
        (error, before) ->
            admin.replace(
                entity,
                before,
                settings,
                () -> written.complete(ErrorCode.UNKNOWN_SERVER_ERROR),
                written::complete));
    assertEquals(ErrorCode.NONE, written.get(60, TimeUnit.SECONDS));
  }
}
