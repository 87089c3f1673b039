package io.castellan.server.kafka.zk.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.kafka.interbroker.InterBrokerClientFactory;
import io.castellan.server.kafka.zk.controller.BrokerMembershipTestBase;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.zk.protocol.KeeperError;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

final class ClusterSupportCheckTest extends BrokerMembershipTestBase {
  private static final String KRAFT_CONTROLLER =
      "{'version':2,'brokerid':3000,'timestamp':'1','kraftControllerEpoch':4}";
  private static final String MIGRATED = "{'version':0,'kraft_metadata_offset':120}";
  private static final String UNKNOWN_FEATURE =
      "{'features':{'f':{'max_version_level':1}},'version':2,'status':1}";

  static Stream<Arguments> unsupported() {
    return Stream.of(
        Arguments.of("/controller", KRAFT_CONTROLLER, "KRaft controller 3000"),
        Arguments.of("/feature", UNKNOWN_FEATURE, "finalized f at level 1"),
        Arguments.of("/feature", "{'version':3,'levels':[]}", "format version is newer"));
  }

  @ParameterizedTest
  @MethodSource("unsupported")
  void refusesAtStartup(String path, String json, String reason) throws Exception {
    putJson(path, json);
    assertRefused(reason);
  }

  @ParameterizedTest
  @MethodSource("unsupported")
  void stopsWhileRunning(String path, String json, String reason) throws Exception {
    CompletableFuture<Throwable> failure = new CompletableFuture<>();
    try (Lane own =
        new Lane("controller", 1000, Clock.SYSTEM, (failed, cause) -> failure.complete(cause))) {
      own.start();
      try (ZkBrokerLifecycle broker =
          ZkBrokerLifecycle.connect(
              settings(""),
              ZkClientConnectionConfig.tcp(transport, List.of(zookeeper.address())),
              new InterBrokerClientFactory(transport, Codecs.interpreted()),
              own,
              null)) {
        broker.resolveIdentity(OptionalInt.empty()).get(60, TimeUnit.SECONDS);
        broker.join(stateChangeApplier, () -> ENDPOINTS, () -> false).get(60, TimeUnit.SECONDS);

        putJson(path, json);

        String message = failure.get(60, TimeUnit.SECONDS).toString();
        assertTrue(message.contains(reason), message);
      }
    }
  }

  @Test
  void migrationZnodePassesOnlyIfMigrationHasNotBegunOrWasReverted() throws Exception {
    putJson("/migration", "{'version':0,'kraft_metadata_offset':-1}");
    newBroker("").checkClusterSupported().get(60, TimeUnit.SECONDS);

    putJson("/migration", MIGRATED);
    assertRefused("/migration: the cluster's metadata has been migrated");

    putJson("/controller", "{'version':2,'brokerid':1,'kraftControllerEpoch':-1}");
    newBroker("").checkClusterSupported().get(60, TimeUnit.SECONDS);
  }

  @Test
  void configRejectsMigrationKey() {
    Map<String, String> properties = properties("");
    properties.put("zookeeper.metadata.migration.enable", "true");
    ConfigException refused =
        assertThrows(ConfigException.class, () -> BrokerConfig.of(properties));
    assertTrue(refused.toString().contains("migration to KRaft"), refused::toString);
  }

  private void putJson(String path, String json) throws Exception {
    put(path, json.replace('\'', '"'));
  }

  private void assertRefused(String reason) throws Exception {
    CompletableFuture<Void> check = newBroker("").checkClusterSupported();
    ExecutionException refused =
        assertThrows(ExecutionException.class, () -> check.get(60, TimeUnit.SECONDS));
    assertTrue(refused.toString().contains(reason), refused::toString);
    assertEquals(KeeperError.NO_NODE, exists("/brokers"));
  }
}
