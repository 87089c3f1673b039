package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.partition.ReplicaTrio.Replica;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UncleanRecoveryTest {
  private static final Map<String, String> ALL = Map.of("a", "1", "b", "2", "c", "3");

  @TempDir Path root;

  /**
   * Returns replicas that have three records each, of which they have fsynced one, two and three.
   */
  private ReplicaTrio staggered() throws IOException {
    ReplicaTrio trio = new ReplicaTrio(root, "orders", Map.of());
    for (int i = 0; i < 3; i++) {
      trio.put("abc".substring(i, i + 1), Integer.toString(i + 1));
      trio.replicate();
      trio.get(i).fsync();
    }
    return trio;
  }

  @Test
  void leaderServesNothingUntilALateReplicaHasGivenItsRecords() throws Exception {
    try (ReplicaTrio trio = staggered()) {
      trio.timeoutMs = 600_000;
      trio.cutPower(0, 1);
      trio.appoint(0);
      PartitionHandle leader = trio.leader().handle();
      CompletableFuture<Long> loadedUntil = new CompletableFuture<>();
      leader.whenRecovered(() -> loadedUntil.complete(leader.view().logEndOffset()));
      Await.strictly(() -> trio.leader().lookups.get() > 3);
      assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, leader.role().error());

      trio.get(2).start();
      trio.get(2).takeRole();
      trio.awaitLeader();
      assertEquals(ALL, trio.leader().table());
      assertEquals(3, ReplicaManagerFixture.await(loadedUntil));
      assertTrue(leader.mayHaveLostTail());
    }
  }

  @Test
  void waitForAReplicaThatStaysDownEnds() throws Exception {
    try (ReplicaTrio trio = staggered()) {
      trio.timeoutMs = 100;
      trio.cutPower(0, 1);
      trio.elect(1);
      assertEquals(Map.of("a", "1", "b", "2"), trio.leader().table());
    }
  }

  @Test
  void replicaThatSendsNothingIsGivenUp() throws Exception {
    try (ReplicaTrio trio = staggered()) {
      trio.timeoutMs = 100;
      trio.cutPower(0, 1, 2);
      trio.appoint(0);
      Await.strictly(() -> trio.leader().handle().role().isLeader());
      assertEquals(Map.of("a", "1"), trio.leader().table());
    }
  }

  @Test
  void nextLeaderRecoversIfTheFirstDidNotFinish() throws Exception {
    try (ReplicaTrio trio = staggered()) {
      trio.cutPower(0, 1, 2);
      trio.appoint(0);
      trio.elect(1);
      assertEquals(ALL, trio.leader().table());
    }
  }

  @Test
  void cleanRestartsAndLaterFailoversAskNobody() throws Exception {
    try (ReplicaTrio trio = staggered()) {
      trio.replicas.forEach(Replica::stop);
      trio.replicas.forEach(Replica::start);
      trio.elect(1);
      trio.cutPower(0, 1, 2);
      trio.elect(0);
      trio.replicate();
      trio.elect(1);
      assertEquals(0, trio.leader().lookups.get());
    }
  }

  @Test
  void restartBeforeTheElectionDoesNotHideThePowerCut() throws Exception {
    try (ReplicaTrio trio = staggered()) {
      trio.cutPower(0, 1, 2);
      trio.get(0).broker().directories.clearDataLossFlag(directory -> Runnable::run);
      trio.get(0).stop();
      trio.get(0).start();
      trio.elect(0);
      assertEquals(ALL, trio.leader().table());
      Await.strictly(trio.leader().broker().directories.online().get(0).state()::isSettled);
    }
  }

  @Test
  void singleReplicaServesAtOnce() throws Exception {
    try (ReplicaTrio trio = staggered()) {
      trio.cutPower(0);
      trio.get(0).broker().becomeLeader(new TopicPartition("orders", 0), 2);
      assertTrue(trio.get(0).handle().role().isLeader());
    }
  }

  @ParameterizedTest
  @CsvSource({"1000, false, later", "1000, true, own", "1, false, own"})
  void laterEpochWinsUnlessTheOwnRecordMayBeCommittedAndDurable(
      String flushMessages, boolean checkpointed, String winner) throws Exception {
    try (ReplicaTrio trio =
        new ReplicaTrio(root, "orders", Map.of("flush.messages", flushMessages))) {
      trio.put("a", "own");
      trio.put("a", "own");
      if (checkpointed) {
        trio.leader().checkpoint();
      }
      trio.elect(1);
      trio.put("a", "later");
      trio.replicas.forEach(Replica::fsync);
      trio.cutPower(0, 1, 2);
      trio.elect(0);
      assertEquals(Map.of("a", winner), trio.leader().table());
    }
  }
}
