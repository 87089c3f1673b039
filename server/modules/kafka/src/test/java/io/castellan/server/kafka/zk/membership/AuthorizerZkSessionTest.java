package io.castellan.server.kafka.zk.membership;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.security.KafkaAclEntry;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.KafkaAclSnapshot;
import io.castellan.server.kafka.security.ResourcePattern;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.kafka.zk.controller.BrokerMembershipTestBase;
import io.castellan.server.kafka.zk.data.ResourceAclZnode;
import io.castellan.server.kafka.zk.store.ZkAclStore;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.testing.Await;
import io.castellan.zk.protocol.KeeperError;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that the authorizer's own ZooKeeper session keeps its ACLs current and never drops them by
 * accident.
 */
class AuthorizerZkSessionTest extends BrokerMembershipTestBase {
  private static final String CHROOT = "/acls";
  private static final String CHANGES = CHROOT + "/kafka-acl-changes";
  private static final String FIRST_CHANGE = CHANGES + "/acl_changes_0000000000";

  private AuthorizerZkSession session;
  private ZkAclStore store;

  /**
   * Opens the authorizer's ZooKeeper session under a chroot that does not exist yet, and creates an
   * ACL for one topic.
   */
  @BeforeEach
  void open() throws Exception {
    session =
        new AuthorizerZkSession(
            BrokerConfig.of(properties(CHROOT)).zooKeeper(),
            ZkClientConnectionConfig.tcp(transport, List.of(zookeeper.address())),
            lane);
    store = session.open().get(30, TimeUnit.SECONDS);
    writeAcl("first");
    notifyChange("Topic:first");
    awaitProtected("first");
  }

  @AfterEach
  void close() {
    session.close();
  }

  @Test
  void reloadsAclsAndRestoresWatchesAfterSessionExpiry() throws Exception {
    writeAcl("missed");
    expireAndAwaitReload();
    assertEquals(Set.of("first", "missed"), protectedTopics());

    writeAcl("later");
    notifyChange("Topic:later");
    awaitProtected("first", "missed", "later");
  }

  @Test
  void reloadAfterSessionExpiryDetectsDeletionOfLastAcl() throws Exception {
    delete(path("first"));
    expireAndAwaitReload();
    assertEquals(Set.of(), protectedTopics());
  }

  @Test
  void cachedAclsRemainWhenZooKeeperLosesAclZnodes() throws Exception {
    delete(path("first"));
    delete(FIRST_CHANGE);
    delete(CHANGES);
    expireAndAwaitReload();
    assertEquals(Set.of("first"), protectedTopics());

    writeAcl("later");
    notifyChange("Topic:later");
    assertEquals(KeeperError.OK, exists(FIRST_CHANGE), "the sequence number is reused");
    awaitProtected("first", "later");
  }

  @Test
  void reloadsAclsAfterUnparsableChangeNotification() throws Exception {
    writeAcl("later");
    notifyChange("malformed");
    awaitProtected("first", "later");
  }

  private void expireAndAwaitReload() throws Exception {
    KafkaAclSnapshot before = store.snapshot();
    zookeeper.expireAllExcept(toolClient.sessionId());
    Await.strictly("the ACLs to be reloaded", () -> store.snapshot() != before);
  }

  private void awaitProtected(String... topics) {
    Await.strictly(
        "ACLs for exactly " + Set.of(topics), () -> protectedTopics().equals(Set.of(topics)));
  }

  private Set<String> protectedTopics() {
    return store.snapshot().acls().keySet().stream()
        .map(ResourcePattern::name)
        .collect(Collectors.toSet());
  }

  private void writeAcl(String topic) throws Exception {
    KafkaAclEntry entry = new KafkaAclEntry("User:alice", "*", KafkaAclOperation.READ, true);
    put(path(topic), new String(ResourceAclZnode.encode(Set.of(entry)), UTF_8));
  }

  private void notifyChange(String text) throws Exception {
    createSequential(CHANGES + "/acl_changes_", text);
  }

  private static String path(String topic) {
    return CHROOT + ResourceAclZnode.path(new ResourcePattern(ResourceType.TOPIC, topic, false));
  }
}
