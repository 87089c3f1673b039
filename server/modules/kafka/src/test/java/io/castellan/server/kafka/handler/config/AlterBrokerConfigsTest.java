package io.castellan.server.kafka.handler.config;

import static io.castellan.server.kafka.handler.KafkaHandlerTestHarness.op;
import static io.castellan.server.kafka.handler.KafkaHandlerTestHarness.resource;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AlterConfigs;
import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs;
import io.castellan.server.config.BalanceKeys;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.handler.KafkaHandlerTestHarness;
import io.castellan.server.kafka.network.Authorizer;
import io.castellan.server.kafka.zk.controller.RegisteredBrokerFixture;
import io.castellan.server.kafka.zk.store.ZkConfigStore;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests altering broker configs, including values that other tools have stored in ZooKeeper. */
final class AlterBrokerConfigsTest {
  private final KafkaHandlerTestHarness harness = new KafkaHandlerTestHarness();
  private RegisteredBrokerFixture fixture;

  @BeforeEach
  void start(@TempDir Path dir) throws Exception {
    fixture = harness.join(dir, Map.of());
  }

  @AfterEach
  void stop() {
    harness.close();
  }

  /**
   * The admin tools of Kafka 3.x and earlier read the whole config and send all of it back with
   * their change, including any read-only keys.
   */
  @Test
  void readOnlyConfigStoredInZooKeeperCanBeDeletedButNotChanged() throws Exception {
    store(Map.of("num.partitions", "16", "log.retention.ms", "never"));

    assertEquals("0 null", replace(Map.of("num.partitions", "16", "log.retention.ms", "7200000")));
    assertEquals(Map.of("num.partitions", "16", "log.retention.ms", "7200000"), stored());
    String expectedError = "42 Cannot update these configs dynamically: Set(num.partitions)";
    assertEquals(expectedError, replace(Map.of("num.partitions", "17")));
    assertEquals(expectedError, alter("num.partitions", 0, "17"));

    assertEquals("0 null", alter("num.partitions", 1, null));
    assertEquals(Map.of("log.retention.ms", "7200000"), stored());
    assertEquals(expectedError, replace(Map.of("num.partitions", "16")));
  }

  @Test
  void validatesAndStoresApacheKafkaConfigsThatHaveNoEffectInCastellan() throws Exception {
    assertEquals("0 null", alter("num.io.threads", 0, "16"));
    assertEquals(Map.of("num.io.threads", "16"), stored());
    assertEquals("0 null", alter("listener.name.plaintext.num.network.threads", 0, "4"));
    assertTrue(alter("num.io.threads", 0, "33").endsWith("double the current value 16"));
    assertTrue(alter("num.io.threads", 0, "7").endsWith("half the current value 16"));
    assertTrue(alter("num.replica.fetchers", 0, "0").endsWith("should be at least 1"));
    assertTrue(alter("background.threads", 0, "many").contains("Not a number"));
    assertTrue(alter("log.local.retention.ms", 0, "-1").contains("Value must not be -1"));
    assertTrue(alter("sasl.kerberos.kinit.cmd", 0, "kinit").contains("broker id must be"));
    assertEquals(
        "42 Cannot update these configs dynamically: Set(super.users)",
        alter("super.users", 0, "User:a"));
  }

  @Test
  void storesConfigProviderReferenceUnresolved(@TempDir Path files) throws Exception {
    Path file = Files.writeString(files.resolve("values"), "days=7200000\nnever=x");
    Map<String, String> settings =
        withConfigProvider(
            "file", "FileConfigProvider", "log.retention.ms", "${file:" + file + ":days}");

    assertEquals("0 null", replace(settings));
    assertEquals(settings, stored());
    String invalidReference = "${file:" + file + ":never}";
    assertEquals(
        "42 log.retention.ms: "
            + invalidReference
            + ": the resolved value is not valid for this key",
        alter("log.retention.ms", 0, invalidReference));
    assertTrue(alter("config.providers", 1, null).contains("its config provider would be removed"));
    assertTrue(alter("config.providers.file.class", 1, null).contains("class: not set"));
    assertEquals(settings, stored());
  }

  /** A client that may alter configs is not necessarily allowed to read the broker's files. */
  @Test
  void errorMessagesDoNotRevealFileContents(@TempDir Path files) throws Exception {
    Files.writeString(files.resolve("key"), "PRIVATE KEY, of this broker");
    Map<String, String> settings =
        withConfigProvider(
            "dir",
            "DirectoryConfigProvider",
            "max.connections.per.ip.overrides",
            "${dir:" + files + ":key}");

    assertEquals(
        "42 Invalid config value for resource ConfigResource(type=BROKER, name=''):"
            + " max.connections.per.ip.overrides: a value from a config provider, or another value,"
            + " is invalid",
        replace(settings));
  }

  @Test
  void describesAKeyThatIsDeletedDuringTheRequest() throws Exception {
    String key = BalanceKeys.PREFIX + "v1.drained.3";
    store(Map.of(key, "true"));
    AtomicBoolean deleted = new AtomicBoolean();
    // The handler asks the authorizer after it has begun, and before it describes the broker.
    InvocationHandler deleteOnce =
        (proxy, method, arguments) -> {
          if (method.getName().equals("authorize") && !deleted.getAndSet(true)) {
            store(Map.of());
          }
          return true;
        };
    harness.authorizer =
        (Authorizer)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Authorizer.class}, deleteOnce);

    var broker =
        new DescribeConfigs.Request.Resource(ConfigResourceTypes.BROKER, "0", List.of(key));
    DescribeConfigs.Response response =
        harness.call(
            ApiKey.DESCRIBE_CONFIGS, 4, new DescribeConfigs.Request(List.of(broker), true, false));

    assertEquals(Map.of(), stored());
    assertEquals("true", response.results().get(0).configs().get(0).value());
  }

  /**
   * Returns broker configs that define a config provider and set {@code key} to a value that refers
   * to that provider.
   */
  private static Map<String, String> withConfigProvider(
      String provider, String type, String key, String reference) {
    String prefix = "config.providers";
    return Map.of(
        prefix,
        provider,
        prefix + "." + provider + ".class",
        "org.apache.kafka.common.config.provider." + type,
        key,
        reference);
  }

  private void store(Map<String, String> settings) throws Exception {
    CompletableFuture<ErrorCode> written = new CompletableFuture<>();
    ZkConfigStore admin = fixture.lifecycle().store().configs();
    ConfigEntity entity = ConfigEntity.ALL_BROKERS;
    admin.read(
        entity,
        (error, stored) ->
            admin.replace(
                entity, stored, settings, () -> written.complete(error), written::complete));
    assertEquals(ErrorCode.NONE, written.get(60, TimeUnit.SECONDS));
    fixture.awaitImage(image -> image.config(ConfigEntity.ALL_BROKERS).equals(settings));
  }

  private Map<String, String> stored() {
    return fixture.lifecycle().metadataCache().image().config(ConfigEntity.ALL_BROKERS);
  }

  private String replace(Map<String, String> settings) throws Exception {
    List<AlterConfigs.Request.AlterableConfig> all =
        settings.entrySet().stream()
            .map(e -> new AlterConfigs.Request.AlterableConfig(e.getKey(), e.getValue()))
            .toList();
    AlterConfigs.Response response =
        harness.call(
            ApiKey.ALTER_CONFIGS,
            1,
            new AlterConfigs.Request(
                List.of(new AlterConfigs.Request.Resource(ConfigResourceTypes.BROKER, "", all)),
                false));
    var outcome = response.responses().get(0);
    return outcome.errorCode() + " " + outcome.errorMessage();
  }

  private String alter(String name, int operation, @Nullable String value) throws Exception {
    IncrementalAlterConfigs.Response response =
        harness.call(
            ApiKey.INCREMENTAL_ALTER_CONFIGS,
            1,
            new IncrementalAlterConfigs.Request(
                List.of(resource(ConfigResourceTypes.BROKER, "", op(name, operation, value))),
                false));
    var outcome = response.responses().get(0);
    return outcome.errorCode() + " " + outcome.errorMessage();
  }
}
