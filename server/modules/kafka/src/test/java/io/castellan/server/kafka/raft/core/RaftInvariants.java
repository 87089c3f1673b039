package io.castellan.server.kafka.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The safety properties of the Raft paper's figure 3, over the whole history of a simulation. */
final class RaftInvariants {
  private final Map<Integer, ReplicaKey> leaders = new HashMap<>();
  private final Map<OffsetAndEpoch, List<Object>> batches = new HashMap<>();

  /** The epoch of each committed record, by offset. */
  private final List<Integer> committed = new ArrayList<>();

  /** How far each epoch's leader has committed. */
  private final TreeMap<Integer, Long> committedByEpoch = new TreeMap<>();

  int elections() {
    return leaders.size();
  }

  long committedOffset() {
    return committed.size();
  }

  /** Log matching: an offset and an epoch determine the batch and, by induction, all before it. */
  void onAppend(RaftBatch batch, int previousEpoch) {
    List<Object> content =
        List.of(previousEpoch, batch.controls(), Arrays.deepHashCode(batch.values().toArray()));
    OffsetAndEpoch place = new OffsetAndEpoch(batch.baseOffset(), batch.epoch());
    assertEquals(batches.computeIfAbsent(place, key -> content), content, "log matching");
  }

  void check(ReplicaKey key, RaftNode node, MemoryStorage disk) {
    if (node.isLeader()) {
      ReplicaKey earlier = leaders.putIfAbsent(node.epoch(), key);
      assertTrue(earlier == null || earlier.equals(key), "election safety");
      if (earlier == null) {
        committedByEpoch
            .headMap(node.epoch())
            .values()
            .forEach(offset -> assertHas(disk, offset, "leader completeness"));
      }
    }
    // A leader that has removed itself commits and resigns in one step.
    if (key.equals(leaders.get(node.epoch()))) {
      while (committed.size() < node.committedOffset()) {
        committed.add(disk.epochAt(committed.size()));
      }
      committedByEpoch.merge(node.epoch(), node.committedOffset(), Math::max);
    }
    assertTrue(node.committedOffset() <= committed.size(), "only a leader commits");
    assertHas(disk, node.committedOffset(), "state machine safety");
  }

  private void assertHas(MemoryStorage disk, long endOffset, String property) {
    if (endOffset > 0 && endOffset >= disk.start.offset()) {
      assertEquals(committed.get((int) endOffset - 1), disk.epochAt(endOffset - 1), property);
    }
  }
}
