package io.castellan.server.kafka.zk.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.zk.controller.BrokerMembershipConfig;
import io.castellan.server.kafka.zk.controller.BrokerMembershipTestBase;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests how brokers of different releases use {@code /feature} to choose a znode format. */
final class FeatureZnodeCompatibilityTest extends BrokerMembershipTestBase {
  private static final String VERSION = "inter.broker.protocol.version";

  @Test
  void brokerJoiningKafka26ClusterDoesNotAssignTopicIds() throws Exception {
    ZkBrokerLifecycle oldBroker = newBroker(settings(Map.of(VERSION, "2.6")), null);
    oldBroker.resolveIdentity(OptionalInt.empty()).get(10, TimeUnit.SECONDS);
    oldBroker.join(stateChangeApplier, () -> ENDPOINTS, () -> false).get(10, TimeUnit.SECONDS);
    assertEquals("{\"features\":{},\"version\":1,\"status\":0}", read("/feature"));
    assertEquals(-1, oldBroker.metadataCache().image().features().epoch());
    ZkBrokerLifecycle joiningBroker = newBroker(settings(""), null);
    joiningBroker.resolveIdentity(OptionalInt.empty()).get(10, TimeUnit.SECONDS);
    assertFalse(joiningBroker.store().topics().assignsTopicIds());
  }

  @Test
  void warnsIfInterBrokerProtocolVersionIsNewerThanCluster() throws Exception {
    put("/feature", "{\"features\":{},\"version\":1,\"status\":1}");
    Logger logger = (Logger) LoggerFactory.getLogger(KafkaZnodeFormatSelector.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    logger.addAppender(lines);
    try {
      for (String version : List.of("2.7", "3.9")) {
        newBroker(settings(Map.of(VERSION, version)), null)
            .resolveIdentity(OptionalInt.empty())
            .get(10, TimeUnit.SECONDS);
      }
    } finally {
      logger.detachAppender(lines);
    }
    assertEquals(1, lines.list.size());
    assertTrue(
        lines
            .list
            .get(0)
            .getFormattedMessage()
            .startsWith("The configured " + VERSION + "=3.9 is newer than"));
  }

  @Test
  void failsToJoinWhenFinalizedFeatureLevelIsUnsupported() throws Exception {
    put(
        "/feature",
        "{\"features\":{\"transaction.version\":{\"max_version_level\":9}},\"version\":2,\"status\":1}");
    ZkBrokerLifecycle broker = newBroker("");
    broker.resolveIdentity(OptionalInt.empty()).get(10, TimeUnit.SECONDS);
    CompletableFuture<?> joined = broker.join(stateChangeApplier, () -> ENDPOINTS, () -> false);
    ExecutionException failed =
        assertThrows(ExecutionException.class, () -> joined.get(10, TimeUnit.SECONDS));
    assertTrue(
        String.valueOf(failed.getMessage())
            .contains("/feature: the cluster has finalized transaction.version at level 9"),
        failed::toString);
  }

  private BrokerMembershipConfig settings(Map<String, String> overrides) {
    Map<String, String> all = properties("");
    all.putAll(overrides);
    return BrokerMembershipConfig.of(BrokerConfig.of(all));
  }
}
