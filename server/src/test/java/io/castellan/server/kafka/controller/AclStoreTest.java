package io.castellan.server.kafka.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.acl.AccessRule;
import io.castellan.server.kafka.acl.AclTable;
import io.castellan.server.kafka.acl.AclTable.Decision;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourcePattern;
import io.castellan.server.kafka.acl.ResourceType;
import io.castellan.server.kafka.znodes.AclZnode;
import io.castellan.server.zkclient.ZkWrite;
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
class AclStoreTest extends MemberFixture {
  private static final int RESOURCES = 1000;
  private static final int TOGETHER = 500;
  private static final AccessRule RULE = new AccessRule("User:eve", "*", Operation.READ, true);

  /** Rebuilding the snapshot per resource would take minutes with tens of thousands of ACLs. */
  @Test
  void initialLoadPublishesOneSnapshot() throws Exception {
    put("/kafka-acl", null);
    put("/kafka-acl/Topic", null);
    for (int from = 0; from < RESOURCES; from += TOGETHER) {
      List<ZkWrite> writes = new ArrayList<>();
      for (int i = from; i < from + TOGETHER; i++) {
        writes.add(
            new ZkWrite.CreateNode(
                AclZnode.path(topic(i)),
                AclZnode.write(Set.of(RULE)),
                Acl.OPEN,
                CreateMode.PERSISTENT));
      }
      CompletableFuture<KeeperError> made = new CompletableFuture<>();
      tool.multi(writes, result -> made.complete(result.error()));
      assertEquals(KeeperError.OK, made.get(20, TimeUnit.SECONDS));
    }
    ClusterMember member = joined("");
    CompletableFuture<Void> known = member.zkStores().accessRules().follow();
    Set<AclTable> tables = Collections.newSetFromMap(new IdentityHashMap<>());
    while (!known.isDone()) {
      tables.add(member.zkStores().accessRules().table());
    }
    tables.add(member.zkStores().accessRules().table());
    assertEquals(2, tables.size(), "expected the initial empty snapshot and the complete one");
    assertEquals(RESOURCES, member.zkStores().accessRules().table().rules().size());
    assertEquals(Decision.ALLOWED, decision(member, topic(7)));
  }

  /**
   * Models a write that was applied but retried after a lost response, so no notification has been
   * sent yet.
   */
  @Test
  void publishesAclsWhenConflictingWriteHasSameContent() throws Exception {
    ClusterMember member = joined("");
    member.zkStores().accessRules().follow().get(20, TimeUnit.SECONDS);
    CompletableFuture<ErrorCode> done = new CompletableFuture<>();
    member
        .zkStores()
        .accessRules()
        .change(
            topic(1),
            list -> {
              list.add(RULE);
              try {
                put(
                    AclZnode.path(topic(1)),
                    new String(AclZnode.write(list), StandardCharsets.UTF_8));
              } catch (Exception e) {
                throw new AssertionError(e);
              }
              return list;
            },
            done::complete);
    assertEquals(ErrorCode.NONE, done.get(20, TimeUnit.SECONDS));
    assertEquals(Decision.ALLOWED, decision(member, topic(1)));
  }

  private static Decision decision(ClusterMember member, ResourcePattern topic) {
    return member
        .zkStores()
        .accessRules()
        .table()
        .decide("User:eve", "10.0.0.1", Operation.READ, ResourceType.TOPIC, topic.name());
  }

  private static ResourcePattern topic(int number) {
    return new ResourcePattern(ResourceType.TOPIC, "topic-" + number, false);
  }
}
