package io.castellan.server.kafka.log;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordReader;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.log.PartitionLogCrashWorkload.ExpectedState;
import io.castellan.server.kafka.log.PartitionLogCrashWorkload.Step;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.PostCrashDiskStateGenerator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Recovers a log from the state that a crash would leave after each file operation. A process kill
 * preserves everything written; a power loss preserves what was fsynced and a random part of the
 * rest.
 */
@Tag("slow")
class PartitionLogCrashConsistencyTest {
  private static final List<Step> ALL_STEPS =
      List.of(
          Step.APPEND,
          Step.APPEND,
          Step.APPEND,
          Step.TRANSACTION,
          Step.TRANSACTION,
          Step.TRANSACTION,
          Step.ROLL,
          Step.CHECKPOINT,
          Step.DELETE_RECORDS,
          Step.TRUNCATE,
          Step.BECOME_LEADER,
          Step.RECOVERY_MARK,
          Step.RECOVERY_MARK,
          Step.FLUSH_CLOSED);

  private static final List<Step> COMPACTION_STEPS =
      List.of(
          Step.APPEND,
          Step.APPEND,
          Step.APPEND,
          Step.TRANSACTION,
          Step.TRANSACTION,
          Step.CHECKPOINT,
          Step.COMPACT,
          Step.RECOVERY_MARK,
          Step.FLUSH_CLOSED);

  private static final List<Step> RECREATE_TOPIC_STEPS =
      List.of(
          Step.APPEND,
          Step.APPEND,
          Step.APPEND,
          Step.TRANSACTION,
          Step.CHECKPOINT,
          Step.DELETE_RECORDS,
          Step.RECREATE_TOPIC);

  private static final int STEPS = Integer.getInteger("castellan.crash.steps", 30);

  /**
   * The sampling interval: on average, the test checks one out of this many possible crash points.
   */
  private static final int SAMPLE_INTERVAL = Integer.getInteger("castellan.crash.every", 4);

  /** The leader epoch used for appends after recovery. */
  private static final int NEXT_EPOCH = 1000;

  /** The contents of a log after recovery. */
  private record RecoveredLog(
      NavigableMap<Long, String> records,
      TreeSet<Long> committed,
      TreeSet<Long> offsetsWithoutEpoch,
      Map<Long, Integer> sequences) {}

  /** Writes the files as a particular kind of crash would leave them. */
  private interface CrashMode {
    void writeState(PostCrashDiskStateGenerator replay, Path directory) throws IOException;
  }

  private final Path root;
  private final long seed = Long.getLong("castellan.seed", System.nanoTime());
  private int directoryCount;

  PartitionLogCrashConsistencyTest(@TempDir Path root) {
    this.root = root;
  }

  @Test
  void processKillLosesNoRecords() throws Exception {
    verifyCrashPoints(
        ALL_STEPS,
        PartitionLogFixture.config("segment.bytes", "600"),
        PostCrashDiskStateGenerator::afterKill);
    TopicConfig large =
        PartitionLogFixture.config("segment.bytes", "5000", "index.interval.bytes", "100");
    verifyCrashPoints(ALL_STEPS, large, PostCrashDiskStateGenerator::afterKill);
  }

  @Test
  void processKillDuringCompactionLosesNoRecords() throws Exception {
    verifyCrashPoints(COMPACTION_STEPS, compactedConfig(), PostCrashDiskStateGenerator::afterKill);
  }

  @Test
  void processKillLosesNoRecordsOfRecreatedTopic() throws Exception {
    verifyCrashPoints(
        RECREATE_TOPIC_STEPS,
        PartitionLogFixture.config("segment.bytes", "600"),
        PostCrashDiskStateGenerator::afterKill);
  }

  @Test
  void powerLossPreservesFlushedRecords() throws Exception {
    TopicConfig config = PartitionLogFixture.config("segment.bytes", "600", "flush.messages", "1");
    verifyCrashPoints(ALL_STEPS, config, powerLoss());
    verifyCrashPoints(ALL_STEPS, config, powerLossWithTornWrites());
  }

  @Test
  void powerLossPreservesFlushedRecordsInPreallocatedSegment() throws Exception {
    TopicConfig config =
        PartitionLogFixture.config(
            "segment.bytes", "600", "flush.messages", "1", "preallocate", "true");
    verifyCrashPoints(ALL_STEPS, config, powerLoss());
    verifyCrashPoints(ALL_STEPS, config, powerLossWithTornWrites());
  }

  @Test
  void powerLossDuringCompactionPreservesFlushedRecords() throws Exception {
    TopicConfig config = compactedConfig("flush.messages", "1");
    verifyCrashPoints(COMPACTION_STEPS, config, powerLoss());
    verifyCrashPoints(COMPACTION_STEPS, config, powerLossWithTornWrites());
  }

  @Test
  void logWithUnflushedRecordsIsRecoverableAfterPowerLoss() throws Exception {
    // Unflushed records may be lost, but the surviving ones must keep their offsets and have no
    // gaps.
    FaultyDisk disk = FaultyDisk.over(Files.createDirectory(root.resolve("work")));
    TopicConfig config = PartitionLogFixture.config("segment.bytes", "20000");
    new PartitionLogCrashWorkload(seed, disk.journal(), disk.root(), config)
        .run(3 * STEPS, ALL_STEPS);
    PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
    while (replay.crashPoint() < replay.end()) {
      replay.advanceTo(Math.min(replay.end(), replay.crashPoint() + 7));
      Path crashedDirectory = materialize(replay, powerLossWithTornWrites());
      recoverAndVerify(crashedDirectory, config, replay.crashPoint());
      delete(crashedDirectory);
    }
  }

  /**
   * A crash during truncation must leave no gap between segments. Otherwise a follower would resume
   * fetching beyond records that it does not have.
   */
  @Test
  void processKillDuringTruncationLeavesLogPrefix() throws Exception {
    FaultyDisk disk = FaultyDisk.over(Files.createDirectory(root.resolve("work")));
    TopicConfig config = PartitionLogFixture.config("segment.bytes", "100");
    try (PartitionLogFixture test =
        PartitionLogFixture.create(disk.root(), "segment.bytes", "100")) {
      for (int i = 0; i < 5; i++) {
        test.appendValues(PartitionLogFixture.NOW, "value " + i);
      }
      PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
      int firstCrashPoint = replay.end();
      test.log.truncateTo(1, PartitionLogFixture.NOW);
      replay = new PostCrashDiskStateGenerator(disk.journal());
      for (int crashPoint = firstCrashPoint; crashPoint <= replay.end(); crashPoint++) {
        replay.advanceTo(crashPoint);
        recoverAndVerify(
            materialize(replay, PostCrashDiskStateGenerator::afterKill), config, crashPoint);
      }
    }
  }

  /**
   * Moving an empty partition between log directories flushes a log that has no segment file yet.
   * The first append creates that file, so the next flush must fsync the directory again.
   */
  @Test
  void flushedFirstSegmentFileStillExistsAfterPowerLoss() throws Exception {
    FaultyDisk disk = FaultyDisk.over(Files.createDirectory(root.resolve("work")));
    try (PartitionLogFixture test = PartitionLogFixture.create(disk.root())) {
      test.log.flush();
      // Append without a leader epoch, as older message formats do. A leader epoch would trigger a
      // checkpoint write, which fsyncs the directory. The test could then not detect whether the
      // flush itself fsyncs the directory.
      ByteBuf first = PartitionLogFixture.batch(PartitionLogFixture.NOW, "first");
      assertTrue(
          test.log
              .append(first, -1, PartitionLogFixture.NOW, AppendOrigin.REPLICATION)
              .isAppended());
      first.release();
      test.log.flush();
      PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
      replay.advanceTo(replay.end());
      Path file = test.directory.getFileName().resolve("00000000000000000000.log");
      Path crashedDirectory = materialize(replay, PostCrashDiskStateGenerator::afterPowerLoss);
      assertTrue(Files.exists(crashedDirectory.resolve(file.toString())));
    }
  }

  private static TopicConfig compactedConfig(String... overrides) {
    String[] baseConfig = {"cleanup.policy", "compact", "segment.bytes", "600"};
    String[] merged =
        Stream.concat(Stream.of(baseConfig), Stream.of(overrides)).toArray(String[]::new);
    return PartitionLogFixture.config(merged);
  }

  /** Returns a crash mode that simulates a power loss in which only fsynced data survives. */
  private static CrashMode powerLoss() {
    return (replay, directory) -> {
      replay.afterPowerLoss(directory);
      simulateReboot(directory);
    };
  }

  /**
   * Returns a crash mode that simulates a power loss in which fsynced data and a random part of the
   * unflushed data survive.
   */
  private CrashMode powerLossWithTornWrites() {
    Random seeds = new Random(seed);
    return (replay, directory) -> {
      replay.afterPowerLoss(seeds.nextLong(), directory);
      simulateReboot(directory);
    };
  }

  /** Writes a different boot id to the directory, as if the host had rebooted. */
  private static void simulateReboot(Path directory) throws IOException {
    Files.writeString(directory.resolve(HostCrashDetector.FILE), "another start");
  }

  private void verifyCrashPoints(List<Step> steps, TopicConfig config, CrashMode crash)
      throws IOException {
    Path work = Files.createDirectory(root.resolve("work" + directoryCount++));
    FaultyDisk disk = FaultyDisk.over(work);
    List<ExpectedState> expectedStates =
        new PartitionLogCrashWorkload(seed, disk.journal(), disk.root(), config).run(STEPS, steps);
    PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
    Random random = new Random(seed);
    int next = 0;
    for (int crashPoint = disk.journal().beginning(); crashPoint <= replay.end(); crashPoint++) {
      while (next < expectedStates.size() && expectedStates.get(next).crashPoint() <= crashPoint) {
        next++;
      }
      if (next == 0) {
        continue; // Skip crash points at which the log was still being created.
      }
      if (random.nextInt(SAMPLE_INTERVAL) > 0) {
        continue;
      }
      replay.advanceTo(crashPoint);
      Path crashedDirectory = materialize(replay, crash);
      ExpectedState before = expectedStates.get(next - 1);
      ExpectedState after = expectedStates.get(Math.min(next, expectedStates.size() - 1));
      // Records removed by DeleteRecords may reappear after a crash, because the log start offset
      // is checkpointed only periodically.
      Map<Long, Set<String>> everWritten = recordsEverWritten(expectedStates, next);
      String context = "seed " + seed + " crash point " + crashPoint;
      if (random.nextInt(20) == 0) {
        verifyCrashDuringRecovery(
            crashedDirectory, config, crash, random, before, after, everWritten, context);
      }
      assertRecovered(
          recoverAndVerify(crashedDirectory, config, crashPoint),
          before,
          after,
          everWritten,
          context);
      delete(crashedDirectory);
    }
    delete(work);
  }

  /**
   * Simulates crashes at random points during log recovery, and verifies that the next recovery
   * still succeeds.
   */
  private void verifyCrashDuringRecovery(
      Path crashedDirectory,
      TopicConfig config,
      CrashMode crash,
      Random random,
      ExpectedState before,
      ExpectedState after,
      Map<Long, Set<String>> everWritten,
      String context)
      throws IOException {
    Path copy = Files.createDirectory(root.resolve("again" + directoryCount++));
    copy(crashedDirectory, copy);
    FaultyDisk disk = FaultyDisk.over(copy);
    try (LogDirectory directory = LogDirectory.open(disk.root())) {
      directory.markInUse();
      openLog(directory, config).closeWithoutFlush();
    }
    PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
    for (int crashPoint = disk.journal().beginning(); crashPoint <= replay.end(); crashPoint++) {
      if (random.nextInt(3 * SAMPLE_INTERVAL) > 0) {
        continue;
      }
      replay.advanceTo(crashPoint);
      Path secondCrashDirectory = materialize(replay, crash);
      assertRecovered(
          recoverAndVerify(secondCrashDirectory, config, crashPoint),
          before,
          after,
          everWritten,
          context + " and during recovery at " + crashPoint);
      delete(secondCrashDirectory);
    }
    delete(copy);
  }

  private static void assertRecovered(
      RecoveredLog found,
      ExpectedState before,
      ExpectedState after,
      Map<Long, Set<String>> everWritten,
      String context) {
    TreeMap<Long, String> required = new TreeMap<>(before.records());
    required.keySet().retainAll(after.records().keySet());
    required.forEach((offset, record) -> {
      assertEquals(record, found.records().get(offset), "record was lost, " + context);
      assertTrue(
          !found.offsetsWithoutEpoch().contains(offset), "leader epoch was lost, " + context);
    });
    before
        .sequences()
        .forEach((producer, sequence) -> {
          if (sequence.equals(after.sequences().get(producer))
              && required.values().stream().anyMatch(r -> r.startsWith(producer + ":"))) {
            assertEquals(
                sequence, found.sequences().get(producer), "wrong producer sequence, " + context);
          }
        });
    found
        .records()
        .forEach((offset, record) ->
            assertTrue(
                everWritten.getOrDefault(offset, Set.of()).contains(record),
                () ->
                    "recovered a record that was never written: "
                        + offset
                        + ":"
                        + record
                        + ", "
                        + context));
    for (long offset : found.committed()) {
      assertTrue(
          !before.aborted().contains(offset),
          () -> "read_committed returned aborted offset " + offset + ", " + context);
    }
    TreeSet<Long> visible = new TreeSet<>(before.committed());
    visible.retainAll(after.committed());
    assertTrue(
        found.committed().containsAll(visible),
        () -> "read_committed omitted committed records, " + context);
  }

  /**
   * Returns, for each offset, every record that the workload has written there up to the current
   * step. An offset can have several records if it was truncated and written again. A power loss
   * before the next fsync may bring back an earlier one.
   */
  private static Map<Long, Set<String>> recordsEverWritten(
      List<ExpectedState> expectedStates, int next) {
    Map<Long, Set<String>> all = new HashMap<>();
    for (int i = 0; i <= Math.min(next, expectedStates.size() - 1); i++) {
      expectedStates
          .get(i)
          .records()
          .forEach(
              (offset, record) -> all.computeIfAbsent(offset, none -> new HashSet<>()).add(record));
    }
    return all;
  }

  private Path materialize(PostCrashDiskStateGenerator replay, CrashMode crash) throws IOException {
    Path directory = Files.createDirectory(root.resolve("left" + directoryCount++));
    crash.writeState(replay, directory);
    return directory;
  }

  private static PartitionLog openLog(LogDirectory directory, TopicConfig config) {
    return directory.openLog(
        PartitionLogFixture.PARTITION,
        config,
        new FileDeletionQueue(),
        () -> {},
        PartitionLogRecovery.ProgressListener.NONE,
        PartitionLogFixture.NOW);
  }

  /**
   * Recovers the log, reads it at both isolation levels, appends to it and checks that it reopens
   * cleanly.
   */
  private RecoveredLog recoverAndVerify(Path crashedDirectory, TopicConfig config, int crashPoint)
      throws IOException {
    // The simulated disk skips real fsyncs, which keeps the test fast.
    Path fastDirectory = FaultyDisk.over(crashedDirectory).root();
    NavigableMap<Long, String> records;
    TreeSet<Long> committed = new TreeSet<>();
    TreeSet<Long> offsetsWithoutEpoch;
    Map<Long, Integer> sequences;
    try (LogDirectory directory = LogDirectory.open(fastDirectory)) {
      directory.markInUse();
      PartitionLog log = openLog(directory, config);
      log.updateHighWatermark(log.logEndOffset());
      records = read(log, FetchIsolation.LOG_END, new TreeSet<>());
      read(log, FetchIsolation.TXN_COMMITTED, committed);
      sequences = PartitionLogCrashWorkload.sequences(log);
      offsetsWithoutEpoch = new TreeSet<>(records.keySet());
      offsetsWithoutEpoch.removeIf(offset -> log.view().leaderEpochForOffset(offset) >= 0);
      ByteBuf newBatch = PartitionLogFixture.batch(PartitionLogFixture.NOW, "after " + crashPoint);
      long end = log.logEndOffset();
      LogAppendResult result =
          log.append(newBatch, NEXT_EPOCH, PartitionLogFixture.NOW, AppendOrigin.CLIENT);
      newBatch.release();
      assertEquals(ErrorCode.NONE, result.error());
      assertEquals(end, result.firstOffset());
      log.close();
      directory.checkpoints().writeRecoveryPointsAndStartOffsets(List.of(log.checkpointOffsets()));
      directory.checkpoints().writeHighWatermarks(List.of(log.checkpointOffsets()));
      directory.clearDataLossFlag();
      directory.markCleanShutdown();
    }
    try (LogDirectory directory = LogDirectory.open(fastDirectory)) {
      PartitionLog log = openLog(directory, config);
      NavigableMap<Long, String> reopenedRecords =
          read(log, FetchIsolation.LOG_END, new TreeSet<>());
      assertEquals(
          "-1:key=after " + crashPoint, reopenedRecords.pollLastEntry().getValue(), "seed " + seed);
      assertEquals(records, reopenedRecords, "seed " + seed);
      log.closeWithoutFlush();
    }
    return new RecoveredLog(records, committed, offsetsWithoutEpoch, sequences);
  }

  /**
   * Reads the whole log, collecting in {@code unaborted} the offsets that are not part of an
   * aborted transaction.
   */
  private static NavigableMap<Long, String> read(
      PartitionLog log, FetchIsolation isolation, Set<Long> unaborted) {
    TreeMap<Long, String> found = new TreeMap<>();
    long fetchOffset = log.logStartOffset();
    while (true) {
      LogReadResult read = log.view().read(fetchOffset, 1 << 20, isolation, true);
      assertEquals(ErrorCode.NONE, read.error());
      LogSegmentSlice slice = read.slice();
      if (slice == null) {
        return found;
      }
      List<AbortedTxn> aborted = slice.abortedTxns(fetchOffset);
      Records records =
          new Records().wrap(Unpooled.wrappedBuffer(PartitionLogFixture.bytes(slice)));
      try (RecordReader reader = new RecordReader(RecordReader.Depth.WHOLE, 1 << 20)) {
        while (records.next()) {
          RecordBatch batch = records.batch();
          batch.ensureValid();
          assertTrue(
              batch.baseOffset() <= fetchOffset || log.config().compact(),
              () -> "offset gap after " + found);
          int epoch = log.view().leaderEpochForOffset(Math.max(fetchOffset, batch.baseOffset()));
          assertTrue(
              epoch == batch.partitionLeaderEpoch() || epoch < 0,
              () -> "leader epoch " + epoch + " after " + found);
          reader.open(batch);
          while (reader.next()) {
            long offset = reader.record().offset();
            if (offset >= fetchOffset && !batch.isControl()) {
              found.put(
                  offset,
                  batch.producerId()
                      + ":"
                      + text(requireNonNull(reader.record().key()))
                      + "="
                      + text(requireNonNull(reader.record().value())));
              boolean isAborted =
                  aborted.stream()
                      .anyMatch(txn ->
                          txn.producerId() == batch.producerId()
                              && txn.firstOffset() <= offset
                              && offset <= txn.lastOffset());
              if (!isAborted) {
                unaborted.add(offset);
              }
            }
          }
          fetchOffset = Math.max(fetchOffset, batch.nextOffset());
        }
      } catch (InvalidRecordException e) {
        throw new AssertionError(e);
      }
    }
  }

  private static String text(ByteBuf buf) {
    return buf.toString(StandardCharsets.UTF_8);
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> tree = Files.walk(from)) {
      for (Path file : tree.toList()) {
        Path target = to.resolve(from.relativize(file));
        if (Files.isDirectory(file)) {
          Files.createDirectories(target);
        } else {
          Files.copy(file, target);
        }
      }
    }
  }

  private static void delete(Path directory) throws IOException {
    try (Stream<Path> tree = Files.walk(directory)) {
      for (Path file : tree.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
