package io.castellan.server.kafka.zk.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.security.KafkaAclEntry;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.KafkaAclSnapshot;
import io.castellan.server.kafka.security.KafkaAclSnapshot.Decision;
import io.castellan.server.kafka.security.ResourcePattern;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.kafka.zk.controller.BrokerMembershipTestBase;
import io.castellan.server.kafka.zk.data.ResourceAclZnode;
import io.castellan.server.kafka.zk.membership.ZkBrokerLifecycle;
import io.castellan.server.zkclient.ZkMultiOperation;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.data.Acl;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests how a broker loads ACLs from ZooKeeper and writes them. */
class ZkAclStoreTest extends BrokerMembershipTestBase {
  private static final int RESOURCES = 1000;
  private static final int BATCH_SIZE = 500;
  private static final KafkaAclEntry ENTRY =
      new KafkaAclEntry("User:eve", "*", KafkaAclOperation.READ, true);

  /**
   * With tens of thousands of ACLs, rebuilding the in-memory ACL snapshot after loading each
   * resource would take minutes.
   */
  @Test
  void loadingManyAclsAtStartupUpdatesAclCacheOnlyOnce() throws Exception {
    put("/kafka-acl", null);
    put("/kafka-acl/Topic", null);
    for (int from = 0; from < RESOURCES; from += BATCH_SIZE) {
      List<ZkMultiOperation> writes = new ArrayList<>();
      for (int i = from; i < from + BATCH_SIZE; i++) {
        writes.add(
            new ZkMultiOperation.CreateNode(
                ResourceAclZnode.path(topic(i)),
                ResourceAclZnode.encode(Set.of(ENTRY)),
                Acl.OPEN,
                CreateMode.PERSISTENT));
      }
      CompletableFuture<KeeperError> created = new CompletableFuture<>();
      toolClient.multi(writes, result -> created.complete(result.error()));
      assertEquals(KeeperError.OK, created.get(20, TimeUnit.SECONDS));
    }
    ZkBrokerLifecycle broker = joinedBroker("");
    CompletableFuture<Void> loaded = broker.store().acls().loadAndWatch();
    Set<KafkaAclSnapshot> snapshots = Collections.newSetFromMap(new IdentityHashMap<>());
    while (!loaded.isDone()) {
      snapshots.add(broker.store().acls().snapshot());
    }
    snapshots.add(broker.store().acls().snapshot());
    assertEquals(2, snapshots.size(), "expected the initial empty snapshot and the complete one");
    assertEquals(RESOURCES, broker.store().acls().snapshot().acls().size());
    assertEquals(Decision.ALLOWED, decision(broker, topic(7)));
  }

  /**
   * Simulates an ACL write that succeeded but whose response was lost. The retry gets a version
   * conflict, and the ACL change notification still has to be created.
   */
  @Test
  void aclUpdateSucceedsOnVersionConflictIfZnodeAlreadyHasTheNewAcls() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    broker.store().acls().loadAndWatch().get(20, TimeUnit.SECONDS);
    CompletableFuture<ErrorCode> done = new CompletableFuture<>();
    broker
        .store()
        .acls()
        .update(
            topic(1),
            entries -> {
              entries.add(ENTRY);
              try {
                put(
                    ResourceAclZnode.path(topic(1)),
                    new String(ResourceAclZnode.encode(entries), StandardCharsets.UTF_8));
              } catch (Exception e) {
                throw new AssertionError(e);
              }
              return entries;
            },
            done::complete);
    assertEquals(ErrorCode.NONE, done.get(20, TimeUnit.SECONDS));
    assertEquals(Decision.ALLOWED, decision(broker, topic(1)));
  }

  private static Decision decision(ZkBrokerLifecycle broker, ResourcePattern topic) {
    return broker
        .store()
        .acls()
        .snapshot()
        .decide("User:eve", "10.0.0.1", KafkaAclOperation.READ, ResourceType.TOPIC, topic.name());
  }

  private static ResourcePattern topic(int number) {
    return new ResourcePattern(ResourceType.TOPIC, "topic-" + number, false);
  }
}
