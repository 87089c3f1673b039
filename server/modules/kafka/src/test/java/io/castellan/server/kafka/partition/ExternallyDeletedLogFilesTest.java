package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.BrokerLoggingCapture;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.dir.PartitionMetadataFile;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a broker whose log files are deleted or corrupted externally. */
class ExternallyDeletedLogFilesTest {
  private static final TopicPartition PARTITION = new TopicPartition("one", 0);
  private static final int SELF = ReplicaManagerFixture.BROKER;
  private static final List<Integer> BOTH_REPLICAS = List.of(SELF, 8);

  /** With this config, each segment holds two batches, each containing a one-letter record. */
  private static final Map<String, String> CONFIG =
      Map.of("segment.bytes", "150", "index.interval.bytes", "1", "retention.ms", "-1");

  @TempDir Path root;

  @ParameterizedTest
  @CsvSource({
    "00000000000000000000.log, cdefghi",
    "00000000000000000002.log, abefghi",
    "00000000000000000004.log, abcdefghi",
    "00000000000000000002.index, abcdefghi",
    "00000000000000000002.timeindex, abcdefghi",
    "., efghi"
  })
  void externallyDeletingOneLogFileLosesNoRecordsStoredInOtherFiles(
      String name, String expectedValues) throws Exception {
    fill();
    try (ReplicaManagerFixture broker = start()) {
      broker.becomeLeader(PARTITION, 2);
      broker.assertAppends(PARTITION, "f");
      delete(root.resolve("one-0").resolve(name).normalize());
      for (String value : List.of("g", "h", "i")) {
        broker.assertAppends(PARTITION, value);
      }
      // A read that hits a missing segment file gets a retriable error and makes the broker repair
      // the log.
      for (long offset = 0; offset < 9; offset++) {
        long fetchOffset = offset;
        Await.strictly(() -> isReadable(broker, fetchOffset));
      }
      assertEquals(expectedValues, String.join("", broker.values(PARTITION)));
      assertEquals(List.of(), broker.offline);
    }
    try (ReplicaManagerFixture broker = start()) {
      broker.becomeLeader(PARTITION, 3);
      assertEquals(expectedValues, String.join("", broker.values(PARTITION)));
      assertEquals(9, broker.find(PARTITION).view().logEndOffset());
      assertEquals(
          broker.find(PARTITION).topicId(), PartitionMetadataFile.read(root.resolve("one-0")));
    }
  }

  @Test
  void externallyDeletedActiveSegmentIsRestoredSoItsRecordsSurviveCrash() throws Exception {
    ReplicaManagerFixture first = start();
    first.becomeLeader(PARTITION, 1);
    first.assertAppends(PARTITION, "a");
    delete(root.resolve("one-0"));
    first.assertAppends(PARTITION, "b");
    first.onLaneOf(
        PARTITION, () -> first.hosted(PARTITION).runMaintenance(PartitionLog::checkAppendedFile));
    first.kill();
    try (ReplicaManagerFixture broker = start()) {
      broker.becomeLeader(PARTITION, 2);
      assertEquals(List.of("a", "b"), broker.values(PARTITION));
    }
  }

  @Test
  void externallyDeletingActiveSegmentDoesNotCauseOffsetReuse() throws Exception {
    fill();
    try (ReplicaManagerFixture broker = start()) {
      broker.becomeLeader(PARTITION, 2);
      delete(root.resolve("one-0/00000000000000000004.log"));
      assertEquals(5, broker.append(PARTITION, "f").firstOffset());
      assertEquals("abcdf", String.join("", broker.values(PARTITION)));
    }
  }

  @Test
  void replicaThatLostRecordsLeavesIsrAndTruncates() throws Exception {
    fill();
    try (ReplicaManagerFixture broker = start()) {
      AtomicInteger reports = broker.leaderAndIsrRequests;
      broker.becomeLeader(PARTITION, 2, BOTH_REPLICAS, BOTH_REPLICAS);
      delete(root.resolve("one-0/00000000000000000002.log"));
      broker.find(PARTITION).onReadFailure();
      Await.strictly(() -> reports.get() > 0);
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.append(PARTITION, "refused").error());
      assertEquals(
          ErrorCode.KAFKA_STORAGE_ERROR,
          broker.becomeLeader(PARTITION, 2, BOTH_REPLICAS, BOTH_REPLICAS));
      assertEquals(
          ErrorCode.NONE, broker.applyLeaderAndIsr(PARTITION, 8, 3, List.of(8), BOTH_REPLICAS));
      assertTrue(broker.find(PARTITION).role().isFollower());
      assertTruncatesOnceTheLeaderResponds(broker);
      assertEquals(List.of(), broker.offline);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void replicaThatLostSegmentStillRefusesLeadershipAfterRestart(boolean killed) throws Exception {
    fill();
    ReplicaManagerFixture first = start();
    first.becomeLeader(PARTITION, 2, BOTH_REPLICAS, BOTH_REPLICAS);
    delete(root.resolve("one-0/00000000000000000002.log"));
    first.onLaneOf(PARTITION, () -> first.hosted(PARTITION).runMaintenance(PartitionLog::repair));
    if (killed) {
      first.kill();
    } else {
      first.close();
    }
    try (ReplicaManagerFixture broker = start()) {
      assertEquals(
          ErrorCode.KAFKA_STORAGE_ERROR,
          broker.becomeLeader(PARTITION, 3, BOTH_REPLICAS, BOTH_REPLICAS));
      assertEquals(
          ErrorCode.NONE, broker.applyLeaderAndIsr(PARTITION, 8, 4, List.of(8), BOTH_REPLICAS));
      assertTruncatesOnceTheLeaderResponds(broker);
    }
    try (ReplicaManagerFixture broker = start()) {
      assertEquals(ErrorCode.NONE, broker.becomeLeader(PARTITION, 5, BOTH_REPLICAS, BOTH_REPLICAS));
    }
  }

  @Test
  void replicaThatLostCommittedRecordsBecomesLeaderOnlyIfAloneInIsr() throws Exception {
    fill();
    delete(root.resolve("one-0/00000000000000000004.log"));
    try (ReplicaManagerFixture broker = start()) {
      assertEquals(
          ErrorCode.KAFKA_STORAGE_ERROR,
          broker.becomeLeader(PARTITION, 2, BOTH_REPLICAS, BOTH_REPLICAS));
      assertEquals(ErrorCode.NONE, broker.becomeLeader(PARTITION, 3, List.of(SELF), BOTH_REPLICAS));
      assertEquals("abcd", String.join("", broker.values(PARTITION)));
    }
  }

  @Test
  void restoresDeletedCheckpointsAndMetaProperties() throws Exception {
    fill();
    try (ReplicaManagerFixture broker = start()) {
      broker.directories.verifyAndWriteMetaProperties(SELF, "cluster", List.of(), 0);
      List<Path> files =
          Stream.of(
                  "meta.properties",
                  "log-start-offset-checkpoint",
                  "recovery-point-offset-checkpoint",
                  "replication-offset-checkpoint")
              .map(root::resolve)
              .toList();
      for (Path file : files) {
        delete(file);
      }
      broker.writeHighWatermarks();
      Await.strictly(() -> files.stream().allMatch(Files::exists));
      assertEquals(SELF, broker.directories.brokerId());
    }
  }

  /** Unmounting leaves an empty mount point directory, which must not be written to. */
  @Test
  void unmountedLogDirectoryGoesOffline() throws Exception {
    Path volume = root.resolve("volume");
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(List.of(volume), CONFIG)) {
      broker.becomeLeader(PARTITION, 1);
      broker.assertAppends(PARTITION, "a");
      Files.move(volume, root.resolve("unmounted"));
      Files.createDirectory(volume);
      broker.find(PARTITION).onReadFailure();
      Await.strictly(() -> broker.offline.equals(List.of(volume)));
      assertFalse(Files.exists(volume.resolve("one-0")));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "replication-offset-checkpoint",
        "recovery-point-offset-checkpoint",
        "log-start-offset-checkpoint",
        "cleaner-offset-checkpoint",
        ".kafka_cleanshutdown",
        "one-0/partition.metadata",
        "one-0/leader-epoch-checkpoint"
      })
  void zeroFilledMetadataFileIsRebuiltWithOneWarning(String name) throws Exception {
    fill();
    Files.write(root.resolve(name), new byte[32]);
    for (int warnings = 1; warnings >= 0; warnings--) {
      try (BrokerLoggingCapture lines = new BrokerLoggingCapture();
          ReplicaManagerFixture broker = start()) {
        assertEquals(ErrorCode.NONE, broker.becomeLeader(PARTITION, 3 - warnings));
        assertEquals("abcde", String.join("", broker.values(PARTITION)));
        assertEquals(1, broker.find(PARTITION).view().leaderEpochForOffset(0));
        assertEquals(warnings, lines.containing("WARN", name).size());
      }
    }
  }

  @Test
  void replicaWithMissingDirectoryRefusesLeadershipIfOtherReplicasExist() throws Exception {
    fill();
    delete(root.resolve("one-0"));
    try (BrokerLoggingCapture lines = new BrokerLoggingCapture();
        ReplicaManagerFixture broker = start()) {
      lines.assertOne("WARN Some partition directories are missing", "[one-0=5]");
      assertEquals(
          ErrorCode.KAFKA_STORAGE_ERROR,
          broker.becomeLeader(PARTITION, 2, BOTH_REPLICAS, BOTH_REPLICAS));
      assertEquals(ErrorCode.NONE, broker.becomeLeader(PARTITION, 3));
      lines.assertOne(
          "WARN The directory of a partition with a single replica is missing", "partition=one-0");
    }
  }

  @Test
  void logOfEarlierTopicWithSameNameIsRenamedToStray() throws Exception {
    fill();
    try (BrokerLoggingCapture lines = new BrokerLoggingCapture();
        ReplicaManagerFixture broker = start()) {
      assertEquals(ErrorCode.INCONSISTENT_TOPIC_ID, leadWithAnotherId(broker, false));
      lines.assertOne("ERROR", "topic ID in its log differs", "partition=one-0");
      Path checkpoint = root.resolve("replication-offset-checkpoint");
      assertTrue(Files.readAllLines(checkpoint).contains("one 0 5"));
      assertEquals(ErrorCode.NONE, leadWithAnotherId(broker, true));
      assertEquals(List.of("0", "1", "one 0 0"), Files.readAllLines(checkpoint));
      assertEquals(0, broker.append(PARTITION, "new").firstOffset());
      try (Stream<Path> files = Files.list(root)) {
        Path stray =
            files.filter(file -> file.toString().endsWith("-stray")).findAny().orElseThrow();
        assertTrue(Files.size(stray.resolve("00000000000000000004.log")) > 0);
        lines.assertOne("WARN Renamed the log of an earlier topic", stray.toString());
      }
    }
  }

  private static void applyRetentionToAllLogs(ReplicaManagerFixture broker) {
    applyRetentionToAllLogs(broker, 300_000);
  }

  private static void applyRetentionToAllLogs(ReplicaManagerFixture broker, long intervalMs) {
    for (StorageLane owner : broker.logManager.storageLanes()) {
      ReplicaManagerFixture.await(
          CompletableFuture.runAsync(
              () ->
                  owner
                      .all()
                      .forEach(hosted ->
                          LogMaintenanceScheduler.applyRetention(hosted.partition(), intervalMs)),
              owner.lane()));
    }
  }

  @Test
  void retentionDeletesNothingUntilTopicConfigIsKnown() {
    fill();
    try (BrokerLoggingCapture lines = new BrokerLoggingCapture();
        ReplicaManagerFixture broker = new ReplicaManagerFixture(List.of(root), Map.of())) {
      // However long the controller is down, its silence says nothing of the log.
      for (int check = 0; check < 5; check++) {
        applyRetentionToAllLogs(broker);
      }
      broker.logManager.onRolesReceived();
      applyRetentionToAllLogs(broker);
      assertEquals(List.of(), lines.containing("No controller has assigned this log"));
      applyRetentionToAllLogs(broker);
      applyRetentionToAllLogs(broker);
      lines.assertOne("WARN No controller has assigned this log", "partition=one-0");
      broker.becomeLeader(PARTITION, 2);
      assertEquals("abcde", String.join("", broker.values(PARTITION)));
      broker.onLaneOf(
          PARTITION,
          () -> LogMaintenanceScheduler.applyRetention(broker.hosted(PARTITION), 300_000));
      assertEquals(List.of(), broker.values(PARTITION));
    }
  }

  @Test
  void frequentRetentionChecksGiveTheControllerAMinute() {
    fill();
    try (BrokerLoggingCapture lines = new BrokerLoggingCapture();
        ReplicaManagerFixture broker = new ReplicaManagerFixture(List.of(root), Map.of())) {
      broker.logManager.onRolesReceived();
      for (int second = 0; second <= 60; second++) {
        applyRetentionToAllLogs(broker, 1000);
      }
      assertEquals(List.of(), lines.containing("No controller has assigned this log"));
      applyRetentionToAllLogs(broker, 1000);
      lines.assertOne("WARN No controller has assigned this log", "partition=one-0");
    }
  }

  @Test
  void logThatIsOfflineForItsTopicIdIsNotCalledUnassigned() {
    fill();
    try (BrokerLoggingCapture lines = new BrokerLoggingCapture();
        ReplicaManagerFixture broker = new ReplicaManagerFixture(List.of(root), Map.of())) {
      assertEquals(ErrorCode.INCONSISTENT_TOPIC_ID, leadWithAnotherId(broker, false));
      broker.logManager.onRolesReceived();
      applyRetentionToAllLogs(broker);
      applyRetentionToAllLogs(broker);
      assertEquals(List.of(), lines.containing("No controller has assigned this log"));
    }
  }

  private static ErrorCode leadWithAnotherId(ReplicaManagerFixture broker, boolean isNew) {
    return ReplicaManagerFixture.await(
        broker.replicaManager.becomeLeaderOrFollower(
            new LeaderAndIsrPartitionState(
                PARTITION,
                new Uuid(9, 9),
                SELF,
                0,
                List.of(SELF),
                List.of(SELF),
                0,
                isNew,
                CONFIG)));
  }

  private static boolean isReadable(ReplicaManagerFixture broker, long offset) {
    var read = broker.find(PARTITION).view().read(offset, 1, FetchIsolation.LOG_END, true);
    if (read.slice() != null) {
      read.slice().release();
    }
    return read.error() != ErrorCode.NOT_LEADER_OR_FOLLOWER;
  }

  private ReplicaManagerFixture start() {
    return new ReplicaManagerFixture(List.of(root), CONFIG);
  }

  /** Creates a log with the five records "a" to "e", two per segment. */
  private void fill() {
    try (ReplicaManagerFixture broker = start()) {
      broker.becomeLeader(PARTITION, 1);
      List.of("a", "b", "c", "d", "e").forEach(value -> broker.assertAppends(PARTITION, value));
    }
  }

  private static void delete(Path path) throws IOException {
    try (Stream<Path> tree = Files.walk(path)) {
      for (Path file : tree.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  private static void assertTruncatesOnceTheLeaderResponds(ReplicaManagerFixture broker) {
    PartitionHandle replica = broker.find(PARTITION);
    assertEquals(5, replica.view().logEndOffset());
    broker.onLaneOf(
        PARTITION,
        () ->
            replica
                .partition()
                .fetchFrom(8, replica.role().leaderEpoch())
                .onEpochEnd(replica.logEnd()));
    assertEquals(2, replica.view().logEndOffset());
  }
}
