package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.server.kafka.partition.ReplicaTrio.Replica;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Replica 2 loses a segment, and its leader loses unflushed records. A value that is intact and
 * fsynced on a replica that returns in time must survive, unless a newer one replaces it.
 */
class DamagedReplicaTest {
  /** Each record has a segment of its own. */
  private static final Map<String, String> CONFIG =
      Map.of("cleanup.policy", "compact", "segment.bytes", "100");

  @TempDir Path root;

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void leaderGetsTheRecordsAfterTheDamageAndTheLostOneFromAnIntactLog(int intact) throws Exception {
    try (ReplicaTrio trio = new ReplicaTrio(root, "table", CONFIG)) {
      trio.put("a", "before");
      trio.put("b", "damaged");
      trio.replicate();
      trio.get(intact).fsync();
      trio.put("c", "after");
      trio.replicate();
      trio.get(2).fsync();
      trio.get(2).checkpoint();

      trio.cutPower(0, 1);
      startWithoutSegment(trio.get(2), 1);
      trio.elect(0);
      trio.replicate();

      for (Replica replica : trio.replicas) {
        assertEquals(Map.of("a", "before", "b", "damaged", "c", "after"), replica.table());
      }
    }
  }

  @Test
  void lateReplicaGetsBackTheValueThatItHadCompactedAway() throws Exception {
    try (ReplicaTrio trio = compacted()) {
      trio.cutPower(0, 1);
      trio.elect(0);
      startWithoutSegment(trio.get(2), 2);
      trio.get(2).takeRole();
      trio.replicate();

      assertEquals("old", trio.get(2).table().get("key"));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void repairStartsAgainIfTheLeaderLosesTheReplacementMeanwhile(boolean restart) throws Exception {
    try (ReplicaTrio trio = compacted()) {
      Replica damaged = truncateAtDamage(trio);

      for (Replica replica : restart ? trio.replicas : List.of(trio.get(0), trio.get(1))) {
        replica.cutPower(null);
        replica.start();
      }
      trio.elect(0);
      trio.replicate();

      assertEquals("old", damaged.table().get("key"));
    }
  }

  @Test
  void finishedRepairSurvivesAPowerCut() throws Exception {
    try (ReplicaTrio trio = compacted()) {
      Replica damaged = truncateAtDamage(trio);
      damaged.catchUp();

      trio.cutPower(0, 1, 2);
      trio.elect(0);

      assertFalse(damaged.handle().isIncomplete());
      assertEquals("new", trio.leader().table().get("key"));
    }
  }

  @Test
  void replicaThatIsElectedDuringItsRepairNoLongerCountsAsLost() throws Exception {
    try (ReplicaTrio trio = compacted()) {
      Replica damaged = truncateAtDamage(trio);
      Path marker = damaged.directory().resolve("castellan.lost");
      assertTrue(Files.exists(marker));

      trio.elect(2);

      assertFalse(Files.exists(marker));
    }
  }

  @Test
  void followerKeepsTheStartOfTheDefinitionsUntilANewLeaderAppends() throws Exception {
    try (ReplicaTrio trio = new ReplicaTrio(root, "__amqp_definitions", CONFIG)) {
      trio.put("a", "1");
      trio.put("b", "2");
      trio.replicate();
      trio.get(2).stop();
      startWithoutSegment(trio.get(2), 0);
      trio.elect(2);
      trio.replicate();
      assertEquals(0, trio.get(0).view().logStartOffset());

      trio.put("c", "3");
      trio.replicate();
      assertEquals(1, trio.get(0).view().logStartOffset());
    }
  }

  /** All have fsynced the key's old value, but replica 2 has replaced it with the new one. */
  private ReplicaTrio compacted() throws IOException {
    ReplicaTrio trio = new ReplicaTrio(root, "table", CONFIG);
    trio.put("key", "old");
    IntStream.range(0, 3).forEach(i -> trio.put("other" + i, "kept"));
    trio.replicate();
    trio.replicas.forEach(Replica::fsync);
    trio.put("key", "new");
    trio.replicate();
    trio.get(2).compact();
    return trio;
  }

  private static Replica truncateAtDamage(ReplicaTrio trio) throws IOException {
    Replica damaged = trio.get(2);
    damaged.stop();
    startWithoutSegment(damaged, 2);
    damaged.takeRole();
    damaged.fetch();
    assertEquals(2, damaged.handle().view().logEndOffset());
    return damaged;
  }

  private static void startWithoutSegment(Replica replica, long offset) throws IOException {
    Path segment = SegmentFiles.path(replica.directory(), offset, SegmentFiles.LOG);
    Files.delete(segment);
    Files.deleteIfExists(segment.resolveSibling(segment.getFileName() + SegmentFiles.DELETED));
    replica.start();
  }
}
