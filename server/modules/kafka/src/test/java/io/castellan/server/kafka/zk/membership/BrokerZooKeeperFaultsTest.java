package io.castellan.server.kafka.zk.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.auth.Principal;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.log.BrokerLoggingCapture;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.security.DelegationToken;
import io.castellan.server.kafka.zk.controller.BrokerMembershipTestBase;
import io.castellan.server.kafka.zk.data.ConfigChangeNotificationZnode;
import io.castellan.server.kafka.zk.data.DelegationTokenZnode;
import io.castellan.server.kafka.zk.data.FeatureZnode;
import io.castellan.server.kafka.zk.store.ZkDelegationTokenStore;
import io.castellan.testing.Await;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests a broker whose ZooKeeper was restored from a backup, or denies it access to a znode. */
class BrokerZooKeeperFaultsTest extends BrokerMembershipTestBase {
  @Test
  void appliesConfigChangesAfterZooKeeperIsRestoredFromBackup() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    setConfig(broker, "brokers/3", Map.of("log.cleaner.threads", "2"));
    awaitImage(broker, image -> image.brokerConfig("3").containsValue("2"));
    long epoch = broker.controllerClient().brokerEpoch();

    resetSequence(ConfigChangeNotificationZnode.PARENT, ConfigChangeNotificationZnode.PREFIX);
    // Wait for a new broker epoch: the broker registers again only after it has reloaded the
    // configs.
    Await.strictly(() -> broker.controllerClient().brokerEpoch() != epoch);

    setConfig(broker, "brokers/3", Map.of("log.cleaner.threads", "4"));
    awaitImage(broker, image -> image.brokerConfig("3").containsValue("4"));
  }

  @Test
  void loadsNewDelegationTokensAfterZooKeeperIsRestoredFromBackup() throws Exception {
    ZkDelegationTokenStore store = joinedBroker("").store().tokens();
    store.loadAndWatch().get(10, TimeUnit.SECONDS);
    writeToken("before");
    createSequential(DelegationTokenZnode.CHANGE_PREFIX, "before");
    Await.strictly(() -> store.tokens().containsKey("before"));

    // No change notification is written for this token, so the broker sees it only when it reloads
    // all tokens after the session expiry.
    writeToken("restored");
    resetSequence(DelegationTokenZnode.CHANGES, DelegationTokenZnode.CHANGE_PREFIX);
    Await.strictly(() -> store.tokens().containsKey("restored"));

    writeToken("after");
    createSequential(DelegationTokenZnode.CHANGE_PREFIX, "after");
    Await.strictly(() -> store.tokens().containsKey("after"));
  }

  @Test
  void reloadAfterSessionExpiryRemovesConfigOfDeletedUser() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    Map<String, String> credential = Map.of("SCRAM-SHA-256", "credential");
    for (String user : List.of("deleted", "CN%3Dkept", "unparsable")) {
      setConfig(broker, "users/" + user, credential);
    }
    awaitImage(broker, image -> image.userConfigs().size() == 3);

    // Change these znodes without a config change notification, so that the broker sees the changes
    // only when it reloads all configs after its session expires.
    delete("/config/users/deleted");
    put("/config/users/unparsable", "{");

    assertEquals(
        Map.of("CN=kept", credential, "unparsable", credential),
        imageAfterSessionExpiry(broker).userConfigs());
  }

  @Test
  void brokerKeepsRetentionConfigsIfZooKeeperLosesConfigZnodes() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    assertEquals(ErrorCode.NONE, createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    awaitImage(broker, image -> leads(image, "t", 0));
    setConfig(broker, "topics/t", Map.of("retention.ms", "-1"));
    setConfig(broker, "brokers/3", Map.of("log.retention.ms", "-1"));
    awaitImage(broker, image -> image.brokerConfig("3").containsValue("-1"));

    delete("/config/topics/t");
    delete("/config/brokers/3");

    ClusterImage image = imageAfterSessionExpiry(broker);
    assertEquals(Map.of("retention.ms", "-1"), image.topicConfig("t"));
    assertEquals(Map.of("log.retention.ms", "-1"), image.brokerConfig("3"));
    assertEquals("t {retention.ms=-1}", stateChangeApplier.lastConfig);
  }

  @Test
  void logsZnodeThatBlocksTopicDeletion() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    assertEquals(ErrorCode.NONE, createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    awaitImage(broker, image -> leads(image, "t", 0));
    createUnreadable("/brokers/topics/t/extra");

    try (BrokerLoggingCapture lines = new BrokerLoggingCapture()) {
      put("/admin/delete_topics/t", null);
      Await.strictly(
          () -> !lines.containing("ERROR", "path=/brokers/topics/t/extra error=NO_AUTH").isEmpty());
    }
  }

  @Test
  void configChangeDuringReloadAfterSessionExpiryIsApplied() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    assertEquals(
        ErrorCode.NONE, createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(BROKER)))));
    setConfig(broker, "brokers/3", Map.of("log.cleaner.threads", "2"));
    awaitImage(broker, image -> image.brokerConfig("3").containsValue("2"));
    long epoch = broker.controllerClient().brokerEpoch();

    // Change the broker config while the broker is reloading topic configs. Broker configs are
    // reloaded first, so the broker has already read the old value.
    stateChangeApplier.onNextTopicConfig(() -> {
      put("/config/brokers/3", "{\"version\":1,\"config\":{\"log.cleaner.threads\":\"4\"}}");
      createSequential(
          ConfigChangeNotificationZnode.PREFIX,
          new String(ConfigChangeNotificationZnode.encode("brokers/3"), StandardCharsets.UTF_8));
      return null;
    });
    zookeeper.expireAllExcept(toolClient.sessionId());
    Await.strictly(() -> broker.controllerClient().brokerEpoch() != epoch);

    awaitImage(broker, image -> image.brokerConfig("3").containsValue("4"));
  }

  @Test
  void electsControllerWhenFeatureZnodeIsUnreadable() throws Exception {
    createUnreadable(FeatureZnode.PATH);

    assertTrue(joinedBroker("").metadataCache().isController());
  }

  private void createUnreadable(String path) throws Exception {
    CompletableFuture<KeeperError> created = new CompletableFuture<>();
    List<Acl> otherHostOnly = List.of(new Acl(Acl.OPEN.get(0).perms(), new Id("ip", "192.0.2.1")));
    toolClient.create(
        path,
        bytes("{}"),
        otherHostOnly,
        CreateMode.PERSISTENT,
        result -> created.complete(result.error()));
    assertEquals(KeeperError.OK, created.get(10, TimeUnit.SECONDS));
  }

  /** Expires the broker's session and returns the image once it has reloaded the configs. */
  private ClusterImage imageAfterSessionExpiry(ZkBrokerLifecycle broker) throws Exception {
    long epoch = broker.controllerClient().brokerEpoch();
    zookeeper.expireAllExcept(toolClient.sessionId());
    Await.strictly(() -> broker.controllerClient().brokerEpoch() > epoch);
    return awaitImage(broker, image -> true);
  }

  /**
   * Simulates restoring ZooKeeper from a backup. Deletes and recreates the parent znode of the
   * change notifications, which resets their sequence numbers. Then expires the broker's session.
   */
  private void resetSequence(String parent, String prefix) throws Exception {
    delete(prefix + "0000000000");
    delete(parent);
    put(parent, null);
    zookeeper.expireAllExcept(toolClient.sessionId());
  }

  private void writeToken(String id) throws Exception {
    Principal owner = new Principal(Principal.USER, "alice");
    DelegationToken token =
        new DelegationToken(id, owner, owner, List.of(), 1, Long.MAX_VALUE, Long.MAX_VALUE);
    put(
        DelegationTokenZnode.path(id),
        new String(DelegationTokenZnode.encode(token), StandardCharsets.UTF_8));
  }

  @Test
  void anUnreadableConfigDoesNotFallBackToTheDefaultRetention() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");

    put("/config/brokers/<default>", "{");
    ClusterImage image = imageAfterSessionExpiry(broker);

    assertEquals("-1", image.config(ConfigEntity.ALL_BROKERS).get("log.retention.ms"));
  }

  @Test
  void aLateRenewalDoesNotRestoreARemovedToken() throws Exception {
    Principal owner = new Principal(Principal.USER, "alice");
    DelegationToken token = new DelegationToken("id", owner, owner, List.of(), 1, 9, 9);
    ZkDelegationTokenStore store = joinedBroker("").store().tokens();
    store.loadAndWatch().get(10, TimeUnit.SECONDS);
    BlockingQueue<ErrorCode> results = new LinkedBlockingQueue<>();
    for (boolean isNew : List.of(true, false)) {
      store.put(token, isNew, results::add);
      assertEquals(ErrorCode.NONE, results.poll(10, TimeUnit.SECONDS));
    }
    delete(DelegationTokenZnode.path("id"));

    store.put(token, false, results::add);

    assertEquals(ErrorCode.DELEGATION_TOKEN_NOT_FOUND, results.poll(10, TimeUnit.SECONDS));
    assertEquals(KeeperError.NO_NODE, exists(DelegationTokenZnode.path("id")));
  }
}
