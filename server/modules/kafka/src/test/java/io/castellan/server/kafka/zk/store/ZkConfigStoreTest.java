package io.castellan.server.kafka.zk.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.kafka.store.ConfigStore;
import io.castellan.server.kafka.zk.controller.BrokerMembershipTestBase;
import io.castellan.server.kafka.zk.membership.ZkBrokerLifecycle;
import io.castellan.zk.protocol.KeeperError;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests concurrent updates of entity configs in ZooKeeper. */
class ZkConfigStoreTest extends BrokerMembershipTestBase {
  private static final String USER = "users/alice";

  @Test
  void rejectsWriteBasedOnStaleVersion() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    ConfigStore.VersionedConfig absent = readConfig(broker, USER);
    assertEquals("NONE", replace(broker, USER, absent, Map.of("a", "1")));
    assertEquals("overtaken", replace(broker, USER, absent, Map.of("b", "1")));

    ConfigStore.VersionedConfig first = readConfig(broker, USER);
    assertEquals(Map.of("a", "1"), first.config());
    assertEquals("NONE", replace(broker, USER, first, Map.of("a", "1", "b", "1")));
    assertEquals("overtaken", replace(broker, USER, first, Map.of("a", "2")));
    assertEquals("overtaken", replace(broker, USER, first, Map.of()));
    assertEquals(Map.of("a", "1", "b", "1"), readConfig(broker, USER).config());
  }

  /**
   * Simulates a config write that succeeded but whose response was lost, so that the retry gets a
   * version conflict.
   */
  @Test
  void versionConflictCountsAsSuccessIfZnodeAlreadyHasTheNewConfig() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    ConfigStore.VersionedConfig absent = readConfig(broker, USER);
    put("/config/users/alice", "{\"version\":1,\"config\":{\"a\":\"1\"}}");
    assertEquals("NONE", replace(broker, USER, absent, Map.of("a", "1")));
    awaitImage(broker, image -> image.userConfigs().containsKey("alice"));
  }

  @Test
  void emptyEntityConfigZnodeIsDeletedUnlessItHasChildren() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    String client = USER + "/clients/app";
    setConfig(broker, USER, Map.of("a", "1"));
    setConfig(broker, client, Map.of("b", "1"));
    setConfig(broker, USER, Map.of());
    assertEquals(KeeperError.OK, exists("/config/users/alice"));
    setConfig(broker, client, Map.of());
    assertEquals(KeeperError.NO_NODE, exists("/config/users/alice"));
  }

  @Test
  void rejectsOversizedConfigWithPolicyViolation() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    ConfigStore.VersionedConfig absent = readConfig(broker, USER);
    assertEquals(
        "POLICY_VIOLATION", replace(broker, USER, absent, Map.of("a", "x".repeat(1 << 20))));
    setConfig(broker, USER, Map.of("a", "1"));
  }
}
