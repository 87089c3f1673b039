package io.castellan.server.kafka.partition;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.heap.LoadGuard;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.LogConfigFixtures;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.log.dir.PartitionMetadataFile;
import io.castellan.server.kafka.log.dir.StrayLog;
import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.server.kafka.metadata.AssignedReplica;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.metrics.MetricRegistry;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what a broker concludes from the logs that it finds at startup. */
class LogStartupTest {
  @TempDir Path root;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void tornTailCountsAsLossOnlyUntilAnotherReplicaLeads(boolean followed) throws Exception {
    Files.write(file(SegmentFiles.LOG), new byte[1]);
    try (LogDirectories directories = LogDirectories.open(List.of(root));
        LaneGroup lanes = lanes()) {
      ReplicaManager replicas = TestReplicaManagerFactory.open(1, directories, lanes);
      try {
        if (followed) {
          elect(replicas, 2, 1);
        }
        elect(replicas, 1, 2);
        assertEquals(!followed, requireNonNull(replicas.registry().find("t", 0)).mayHaveLostTail());
      } finally {
        replicas.logManager().close();
      }
    }
  }

  @Test
  void producerStateThatCannotFitNamesTheHeap() throws Exception {
    // Sparse, and too long for an array on any heap.
    long bytes = Math.max(Runtime.getRuntime().maxMemory(), 1L << 31) / 46 * 46 + 46;
    try (RandomAccessFile file = new RandomAccessFile(file(SegmentFiles.SNAPSHOT).toFile(), "rw")) {
      file.setLength(bytes);
    }
    try (LogDirectories directories = LogDirectories.open(List.of(root));
        LaneGroup lanes = lanes()) {
      String message =
          String.valueOf(
              assertThrows(
                      LoadGuard.HeapTooSmall.class,
                      () -> TestReplicaManagerFactory.open(1, directories, lanes))
                  .getMessage());
      long named = Long.parseLong(message.replaceAll(".*producer ids.*-Xmx|m$", ""));
      assertTrue(named >= StateBudget.heapMibFor(bytes / 46 * 340), message);
    }
  }

  @Test
  void reportsTheLogsThatRemainOnlyWhileItLoadsThem() throws Exception {
    Files.createDirectories(root.resolve("t-0"));
    Files.createDirectories(root.resolve("t-1"));
    try (LogDirectories directories = LogDirectories.open(List.of(root));
        LaneGroup lanes = lanes()) {
      MetricRegistry registry = new MetricRegistry();
      directories.recovery().declareMetrics(registry);
      List<Integer> remaining = new CopyOnWriteArrayList<>();
      LogManager logManager =
          new LogManager(
              directories,
              directory -> new LogDirLanes(lanes, lanes.forHash(0), Runnable::run, Runnable::run),
              lanes.forHash(0),
              100);
      var loader =
          new PartitionLogStartupLoader(
              directories,
              partition -> {
                remaining.add(GaugeReader.read(registry, "remainingLogsToRecover"));
                return logManager.placement(partition).owner();
              },
              topic -> LogConfigFixtures.DEFAULTS,
              Clock.SYSTEM);
      loader.run(1, topic -> null);
      loader.loadedLogs().forEach(loaded -> loaded.partitionLog().closeWithoutFlush());
      assertEquals(List.of(2, 1), remaining);
      assertEquals(List.of(), registry.read().families().get(0).samples());
    }
  }

  @Test
  void segmentThatIsBeingRecoveredStillRemains() {
    RecoveryProgress progress = new RecoveryProgress();
    MetricRegistry registry = new MetricRegistry();
    progress.declareMetrics(registry);
    RecoveryProgress.Loader loader = progress.addLoader(root, 0);
    loader.onSegment(0);
    assertEquals(1, GaugeReader.read(registry, "remainingSegmentsToRecover"));
    loader.onLoaded();
    assertEquals(0, GaugeReader.read(registry, "remainingSegmentsToRecover"));
  }

  private Path file(String suffix) throws Exception {
    return SegmentFiles.path(Files.createDirectories(root.resolve("t-0")), 0, suffix);
  }

  private static LaneGroup lanes() {
    return new LaneGroup("test-storage", 1, 1000, Clock.SYSTEM, (lane, error) -> {});
  }

  private static void elect(ReplicaManager replicas, int leader, int epoch) throws Exception {
    var state =
        new LeaderAndIsrPartitionState(
            new TopicPartition("t", 0),
            new Uuid(1, 2),
            leader,
            epoch,
            List.of(leader),
            List.of(1, 2),
            epoch,
            false,
            Map.of());
    assertEquals(
        ErrorCode.NONE, replicas.becomeLeaderOrFollower(state).toCompletableFuture().get());
  }

  @Test
  void aRestoredStrayLogInheritsNoCheckpointAfterAFailedStart(@TempDir Path logDir)
      throws Exception {
    TopicPartition partition = new TopicPartition("t", 0);
    Uuid topicId = new Uuid(5, 5);
    PartitionMetadataFile.write(Files.createDirectory(logDir.resolve("t-0")), new Uuid(6, 6));
    PartitionMetadataFile.write(
        Files.createDirectory(logDir.resolve("t-0." + "a".repeat(32) + "-stray")), topicId);
    Files.writeString(logDir.resolve("log-start-offset-checkpoint"), "0\n1\nt 0 40\n");
    try (LogDirectories opened = LogDirectories.open(List.of(logDir))) {
      StrayLogs.restore(
          StrayLog.in(opened.online().get(0)),
          Map.of(partition, new AssignedReplica(topicId, 1, true, true, true, List.of())),
          opened);
    }
    assertEquals(topicId, PartitionMetadataFile.read(logDir.resolve("t-0")));
    try (LogDirectory reopened = LogDirectory.open(logDir)) {
      assertFalse(reopened.checkpoints().hasEntry(partition));
    }
  }

  @Test
  void aLostLogOfTheAmqpServerIsWaitedFor(@TempDir Path logDir) throws Exception {
    Files.writeString(
        logDir.resolve("replication-offset-checkpoint"), "0\n2\n__amqp_definitions 0 40\nt 0 40\n");
    try (ReplicaManagerFixture restarted = new ReplicaManagerFixture(List.of(logDir), Map.of())) {
      assertEquals(
          ErrorCode.KAFKA_STORAGE_ERROR,
          restarted.becomeLeader(new TopicPartition("__amqp_definitions", 0), 2));
      assertEquals(ErrorCode.NONE, restarted.becomeLeader(new TopicPartition("t", 0), 2));
    }
  }
}
