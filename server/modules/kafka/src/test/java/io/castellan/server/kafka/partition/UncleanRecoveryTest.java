package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.partition.ReplicaTrio.Replica;
import io.castellan.testing.Await;
import io.castellan.testing.RealTimers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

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
      trio.timeoutMs = 1000;
      trio.untimedSources = List.of(1);
      trio.cutPower(0, 1);
      trio.elect(0);
      assertEquals(Map.of("a", "1", "b", "2"), trio.leader().table());
    }
  }

  @Test
  void waitForAReplicaThatIsOnlyCutOffGoesOn() throws Exception {
    try (ReplicaTrio trio = staggered()) {
      trio.timeoutMs = 1000;
      trio.untimedSources = List.of(1, 2);
      trio.isCutOff = true;
      trio.cutPower(0, 1);
      trio.appoint(0);
      Await.strictly(() -> trio.cutOffChecks.get() > 1);
      assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, trio.leader().handle().role().error());

      trio.get(2).start();
      trio.get(2).takeRole();
      trio.awaitLeader();
      assertEquals(ALL, trio.leader().table());
    }
  }

  @Test
  void replicaThatSendsNothingIsGivenUp() throws Exception {
    try (ReplicaTrio trio = staggered()) {
      trio.timeoutMs = 1000;
      trio.untimedSources = List.of(1);
      trio.cutPower(0, 1, 2);
      trio.appoint(0);
      Await.strictly(() -> trio.leader().sources.contains(2));
      trio.get(2).stop();
      trio.awaitLeader();
      assertEquals(Map.of("a", "1", "b", "2"), trio.leader().table());
    }
  }

  @Test
  @Tag("slow")
  @RealTimers
  void leaderWithAFullDiskGivesNothingUp() throws Exception {
    try (ReplicaTrio trio = staggered()) {
      trio.timeoutMs = 3000;
      trio.cutPower(0, 1, 2);
      trio.appoint(0);
      trio.leader().disk.setFreeSpace(0);
      Await.strictly(() -> trio.leader().fetch());
      trio.leader().awaitTimers(2 * trio.timeoutMs);
      trio.leader().disk.heal();
      Await.strictly(() -> !trio.leader().fetch());
      trio.awaitLeader();
      assertEquals(ALL, trio.leader().table());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void leaderResignsUntilRestoredMetadataHasPassedAFollowersEpoch(boolean skipsEpochs)
      throws Exception {
    try (ReplicaTrio trio = staggered()) {
      trio.epoch = 11;
      trio.elect(2);
      trio.put("d", "4");
      trio.leader().fsync();
      trio.cutPower(0, 1, 2);
      if (skipsEpochs) {
        trio.get(0).broker().replicaManager.epochGuard().enable();
      }
      trio.epoch = 7;
      trio.appoint(0);
      Await.strictly(() -> trio.leader().broker().leaderAndIsrRequests.get() > 0);
      assertEquals(
          skipsEpochs ? ErrorCode.KAFKA_STORAGE_ERROR : ErrorCode.NONE, trio.leader().offerRole());
      Await.strictly(() -> trio.leader().handle().role().leaderEpoch() < 0);

      trio.epoch = 12;
      trio.elect(0);
      assertEquals("4", trio.leader().table().get("d"));
    }
  }

  @Test
  void isrMemberThatHoldsTheHighWatermarkBackStaysInDoubt() throws Exception {
    try (ReplicaTrio trio = staggered()) {
      trio.wholeIsr = true;
      trio.cutPower(0, 1, 2);
      trio.elect(2);
      trio.leader().onLog(log -> log.updateHighWatermark(1));
      trio.starved = true;
      trio.get(0).fetch();
      trio.starved = false;
      trio.elect(0);
      assertEquals(ALL, trio.leader().table());
    }
  }

  @Test
  void isrMemberOfAnIdlePartitionDoesNotStayInDoubt() throws Exception {
    try (ReplicaTrio trio = staggered()) {
      trio.wholeIsr = true;
      trio.maxLagMs = 50;
      trio.cutPower(0, 1, 2);
      trio.elect(2);
      trio.leader().onLog(log -> log.updateHighWatermark(3));
      trio.replicate();
      Await.strictly(() -> !trio.get(0).isInDoubt());
    }
  }

  @Test
  @Tag("slow")
  void newEpochDuringTheFetchWaitsForTheSourceAgain() throws Exception {
    try (ReplicaTrio trio = staggered()) {
      trio.timeoutMs = 2000;
      trio.untimedSources = List.of(2);
      trio.cutPower(0, 1, 2);
      trio.appoint(0);
      Await.strictly(() -> trio.leader().source() == 2);
      trio.get(2).stop();
      trio.timeoutMs = 600_000;
      trio.appoint(0);
      trio.leader().awaitTimers(3100);
      trio.get(2).start();
      trio.get(2).takeRole();
      trio.awaitLeader();
      assertEquals(ALL, trio.leader().table());
    }
  }

  @Test
  void logBelowItsCheckpointPutsTheOthersOnItsDiskInDoubt() throws Exception {
    TopicPartition other = new TopicPartition("other", 0);
    try (var broker = new ReplicaManagerFixture(List.of(root), Map.of())) {
      for (TopicPartition id : List.of(new TopicPartition("short", 0), other)) {
        broker.becomeLeader(id, 1);
        broker.assertAppends(id, "a");
      }
    }
    Files.write(root.resolve("short-0/00000000000000000000.log"), new byte[0]);
    try (var broker = new ReplicaManagerFixture(List.of(root), Map.of())) {
      assertTrue(broker.directories.online().get(0).state().isTailInDoubt(other));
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
  void olderSnapshotOnTheSameHostFetchesWhatTheOthersHave() throws Exception {
    try (ReplicaTrio trio = staggered()) {
      trio.get(1).kill();
      trio.put("d", "4");
      trio.get(1).start();

      trio.elect(1);

      assertEquals("4", trio.leader().table().get("d"));
    }
  }

  @Test
  void killedLeaderTruncatesNothingForALaterEpoch() throws Exception {
    try (ReplicaTrio trio = new ReplicaTrio(root, "orders", Map.of())) {
      trio.put("a", "own");
      trio.get(0).kill();
      trio.elect(1);
      trio.put("a", "later");
      trio.get(0).start();
      trio.get(0).takeRole();
      trio.get(0).onLog(log -> log.updateHighWatermark(0));

      trio.elect(0);

      assertEquals(Map.of("a", "own"), trio.leader().table());
      assertFalse(trio.leader().handle().mayHaveLostTail());
    }
  }

  @Test
  void killedFollowerThatHasCaughtUpAsksNobody() throws Exception {
    try (ReplicaTrio trio = staggered()) {
      trio.get(1).kill();
      trio.get(1).start();
      trio.get(1).takeRole();
      trio.replicate();

      trio.elect(1);

      assertEquals(0, trio.leader().lookups.get());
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
