package io.castellan.server.zk.zab.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.Set;
import org.apache.zookeeper.server.quorum.flexible.QuorumHierarchical;
import org.apache.zookeeper.server.quorum.flexible.QuorumMaj;
import org.apache.zookeeper.server.quorum.flexible.QuorumVerifier;
import org.junit.jupiter.api.Test;

class ZabQuorumVerifierTest {
  private static final int UNKNOWN_SERVER = 99;

  @Test
  void quorumDecisionsMatchApacheZooKeeperForEverySubsetOfServers() throws Exception {
    for (long seed = 1; seed <= 200; seed++) {
      Random random = new Random(seed);
      int servers = 1 + random.nextInt(7);
      Properties config = new Properties();
      Map<Long, Long> groups = new HashMap<>();
      Map<Long, Long> weights = new HashMap<>();
      Map<Long, StringBuilder> members = new HashMap<>();
      for (long id = 1; id <= servers; id++) {
        config.setProperty("server." + id, "127.0.0.1:" + (2000 + id) + ":" + (3000 + id));
        long group = 1L + random.nextInt(3);
        groups.put(id, group);
        members.merge(group, new StringBuilder().append(id), (a, b) -> a.append(':').append(b));
        if (random.nextBoolean()) {
          weights.put(id, (long) random.nextInt(4));
          config.setProperty("weight." + id, weights.get(id).toString());
        }
      }
      ZabQuorumVerifier majority = new MajorityQuorumVerifier(groups.keySet());
      Properties plain = new Properties();
      config.forEach((k, v) -> {
        if (k.toString().startsWith("server.")) {
          plain.put(k, v);
        }
      });
      assertSameQuorums(seed, new QuorumMaj(plain), majority, servers);
      members.forEach((group, ids) -> config.setProperty("group." + group, ids.toString()));
      assertSameQuorums(
          seed,
          new QuorumHierarchical(config),
          new HierarchicalQuorumVerifier(groups, weights),
          servers);
    }
  }

  private static void assertSameQuorums(
      long seed, QuorumVerifier apache, ZabQuorumVerifier castellan, int servers) {
    List<Set<Long>> quorums = new ArrayList<>();
    for (int mask = 0; mask < 1 << servers; mask++) {
      Set<Long> set = new HashSet<>(Set.of((long) UNKNOWN_SERVER));
      for (long id = 1; id <= servers; id++) {
        if ((mask & 1 << (id - 1)) != 0) {
          set.add(id);
        }
      }
      boolean quorum = castellan.isQuorum(set);
      // Remove the unknown server ID before asking Apache ZooKeeper's verifier. That verifier
      // expects only configured servers and would count the unknown ID toward a quorum.
      set.remove((long) UNKNOWN_SERVER);
      assertEquals(apache.containsQuorum(set), quorum, "seed " + seed + " " + set);
      if (quorum) {
        quorums.add(set);
      }
    }
    for (Set<Long> a : quorums) {
      assertTrue(quorums.stream().allMatch(b -> b.stream().anyMatch(a::contains)), "seed " + seed);
    }
    for (long id = 1; id <= servers; id++) {
      assertEquals(apache.getWeight(id), castellan.weight(id), "seed " + seed);
    }
  }

  @Test
  void requiresQuorumOfBothConfigsDuringReconfig() {
    JointQuorumVerifier joint =
        JointQuorumVerifier.between(
            new MajorityQuorumVerifier(Set.of(1L, 2L, 3L)),
            new MajorityQuorumVerifier(Set.of(3L, 4L, 5L)));
    assertFalse(joint.isQuorum(Set.of(1L, 2L)));
    assertFalse(joint.isQuorum(Set.of(3L, 4L)));
    assertTrue(joint.isQuorum(Set.of(2L, 3L, 4L)));
    assertEquals(Set.of(1L, 2L, 3L, 4L, 5L), joint.voters());
    assertEquals(0, joint.weight(5), "only voters of the active config may be elected");
  }

  /**
   * A server with weight 0 in the active config must be electable if the proposed config gives it a
   * weight. It may be the only server that has every transaction committed under the proposed
   * config.
   */
  @Test
  void usesServersWeightFromProposedConfigWhenCurrentWeightIsZero() {
    ZabQuorumVerifier current =
        new HierarchicalQuorumVerifier(Map.of(1L, 1L, 2L, 1L), Map.of(1L, 0L));

    assertEquals(0, JointQuorumVerifier.of(current).weight(1));
    assertEquals(
        1,
        JointQuorumVerifier.between(current, new MajorityQuorumVerifier(Set.of(1L, 2L))).weight(1));
  }

  @Test
  void noQuorumWithoutVotersOrWithAllWeightsZero() {
    assertFalse(new MajorityQuorumVerifier(Set.of()).isQuorum(Set.of(1L)));
    assertFalse(
        new HierarchicalQuorumVerifier(Map.of(1L, 1L), Map.of(1L, 0L)).isQuorum(Set.of(1L)));
  }
}
