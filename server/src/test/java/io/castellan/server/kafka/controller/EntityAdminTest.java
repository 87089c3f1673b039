package io.castellan.server.kafka.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.zk.protocol.KeeperError;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests concurrent updates of entity configs in ZooKeeper. */
class EntityAdminTest extends MemberFixture {
  private static final String USER = "users/alice";

  @Test
  void rejectsWriteBasedOnStaleVersion() throws Exception {
    ClusterMember member = joined("");
    EntityAdmin.Stored nothing = stored(member, USER);
    assertEquals("NONE", replace(member, USER, nothing, Map.of("a", "1")));
    assertEquals("overtaken", replace(member, USER, nothing, Map.of("b", "1")));

    EntityAdmin.Stored first = stored(member, USER);
    assertEquals(Map.of("a", "1"), first.settings());
    assertEquals("NONE", replace(member, USER, first, Map.of("a", "1", "b", "1")));
    assertEquals("overtaken", replace(member, USER, first, Map.of("a", "2")));
    assertEquals("overtaken", replace(member, USER, first, Map.of()));
    assertEquals(Map.of("a", "1", "b", "1"), stored(member, USER).settings());
  }

  /** Models a write that was applied but retried after a lost response. */
  @Test
  void treatsConflictWithIdenticalContentAsSuccess() throws Exception {
    ClusterMember member = joined("");
    EntityAdmin.Stored nothing = stored(member, USER);
    put("/config/users/alice", "{\"version\":1,\"config\":{\"a\":\"1\"}}");
    assertEquals("NONE", replace(member, USER, nothing, Map.of("a", "1")));
    shows(member, now -> now.userConfigs().containsKey("alice"));
  }

  @Test
  void deletesEmptyEntityUnlessItHasChildren() throws Exception {
    ClusterMember member = joined("");
    String client = USER + "/clients/app";
    set(member, USER, Map.of("a", "1"));
    set(member, client, Map.of("b", "1"));
    set(member, USER, Map.of());
    assertEquals(KeeperError.OK, exists("/config/users/alice"));
    set(member, client, Map.of());
    assertEquals(KeeperError.NO_NODE, exists("/config/users/alice"));
  }

  @Test
  void rejectsOversizedConfigWithPolicyViolation() throws Exception {
    ClusterMember member = joined("");
    EntityAdmin.Stored nothing = stored(member, USER);
    assertEquals(
        "POLICY_VIOLATION", replace(member, USER, nothing, Map.of("a", "x".repeat(1 << 20))));
    set(member, USER, Map.of("a", "1"));
  }
}
