package io.castellan.server.firststart;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.firststart.ControllerAnswer.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ClusterChoiceTest {
  private static final ControllerAnswer SILENT = new ControllerAnswer(Kind.SILENT, "down");
  private static final ControllerAnswer NEW = new ControllerAnswer(Kind.NEW, "");

  /** Each step delivers one answer, or none, so a node decides on answers of different ages. */
  @Test
  void newVotersAgreeOnOneIdWhicheverAnswersAreLost() {
    for (int seed = 0; seed < 500; seed++) {
      Random random = new Random(seed);
      int count = 2 + random.nextInt(4);
      List<ClusterChoice> nodes = new ArrayList<>();
      List<Map<Integer, ControllerAnswer>> rounds = new ArrayList<>();
      for (int id = 0; id < count; id++) {
        nodes.add(new ClusterChoice(id, true, count, ""));
        rounds.add(new HashMap<>());
      }
      Map<Integer, ControllerAnswer> decided = new HashMap<>();
      for (int step = 0; step < 100_000 && decided.size() < count; step++) {
        int id = random.nextInt(count);
        int other = random.nextInt(count);
        if (id == other || decided.containsKey(id)) {
          continue;
        }
        Map<Integer, ControllerAnswer> round = rounds.get(id);
        var waiting = new ControllerAnswer(Kind.NEW, nodes.get(other).vote());
        round.putIfAbsent(
            other, random.nextBoolean() ? SILENT : decided.getOrDefault(other, waiting));
        if (round.size() == count - 1) {
          ControllerAnswer cluster = nodes.get(id).decide(round);
          round.clear();
          if (cluster != null) {
            decided.put(id, cluster);
          }
        }
      }
      assertEquals(count, decided.size(), "seed " + seed);
      assertEquals(1, Set.copyOf(decided.values()).size(), "seed " + seed);
    }
  }

  @Test
  void majorityWithoutTheLowestVoterFoundsTheCluster() {
    ClusterChoice second = new ClusterChoice(2, true, 3, "");
    assertNull(second.decide(Map.of(1, SILENT, 3, SILENT)));
    assertNull(second.decide(Map.of(1, SILENT, 3, NEW)));

    assertEquals(
        raft(second.vote()),
        new ClusterChoice(3, true, 3, "")
            .decide(Map.of(1, SILENT, 2, new ControllerAnswer(Kind.NEW, second.vote()))));
  }

  @Test
  void silentVoterIsWaitedForOnlyIfAllOthersAreNew() {
    assertTrue(ClusterChoice.wouldExclude(List.of(SILENT, NEW)));
    assertFalse(ClusterChoice.wouldExclude(List.of(NEW, NEW)));
    assertFalse(ClusterChoice.wouldExclude(List.of()));
    for (Kind kind : List.of(Kind.RAFT, Kind.ENSEMBLE, Kind.REJECTED)) {
      assertFalse(
          ClusterChoice.wouldExclude(List.of(SILENT, NEW, new ControllerAnswer(kind, ""))),
          kind.name());
    }
  }

  @Test
  void runningControllerOutweighsANewMajority() {
    var ensemble = new ControllerAnswer(Kind.ENSEMBLE, "");
    assertEquals(
        ensemble, new ClusterChoice(1, true, 3, "abc").decide(Map.of(2, NEW, 3, ensemble)));
    assertEquals(
        raft("old"), new ClusterChoice(1, true, 3, "").decide(Map.of(2, NEW, 3, raft("old"))));

    ClusterChoice untold = new ClusterChoice(1, true, 3, "");
    assertNull(untold.decide(Map.of(2, NEW, 3, raft(""))));
    assertEquals("", untold.vote());
    assertEquals(
        raft("abc"), new ClusterChoice(1, true, 3, "abc").decide(Map.of(2, SILENT, 3, raft(""))));
  }

  @Test
  void brokerWaitsForARunningController() {
    assertNull(new ClusterChoice(0, false, 2, "abc").decide(Map.of(1, NEW, 2, NEW)));
  }

  @Test
  void foreignIdFailsUnlessOnlyAMinorityHasIt() {
    ClusterChoice node = new ClusterChoice(1, true, 3, "abc");
    assertNull(node.decide(Map.of(2, raft("xyz"), 3, SILENT)));
    assertEquals(raft("abc"), node.decide(Map.of(2, raft("xyz"), 3, raft("abc"))));

    for (Kind kind : List.of(Kind.RAFT, Kind.NEW)) {
      var other = new ControllerAnswer(kind, "xyz");
      String message =
          String.valueOf(
              assertThrows(ConfigException.class, () -> node.decide(Map.of(2, other, 3, other)))
                  .getMessage());
      assertTrue(message.contains("cluster id abc, but the controller has xyz"), message);
    }
  }

  private static ControllerAnswer raft(String clusterId) {
    return new ControllerAnswer(Kind.RAFT, clusterId);
  }
}
