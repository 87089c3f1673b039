package io.castellan.server.kafka.log;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordReader;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.kafka.log.CrashWorkload.Promise;
import io.castellan.server.kafka.log.CrashWorkload.Step;
import io.castellan.server.simulation.files.CrashReplay;
import io.castellan.server.simulation.files.FaultyDisk;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Recovers a log from the state that a crash would leave after each file operation. A process kill
 * preserves everything written; a power loss preserves what was fsynced and a random part of the
 * rest.
 */
class CrashPointsTest {
  private static final List<Step> ANY =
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
          Step.LEAD,
          Step.MARK,
          Step.MARK,
          Step.FLUSH_CLOSED);

  private static final List<Step> COMPACTED =
      List.of(
          Step.APPEND,
          Step.APPEND,
          Step.APPEND,
          Step.TRANSACTION,
          Step.TRANSACTION,
          Step.CHECKPOINT,
          Step.COMPACT,
          Step.MARK,
          Step.FLUSH_CLOSED);

  private static final List<Step> MADE_AGAIN =
      List.of(
          Step.APPEND,
          Step.APPEND,
          Step.APPEND,
          Step.TRANSACTION,
          Step.CHECKPOINT,
          Step.DELETE_RECORDS,
          Step.MAKE_AGAIN);

  private static final int STEPS = Integer.getInteger("castellan.crash.steps", 30);

  /** On average, one in this many crash points is tested. */
  private static final int EVERY = Integer.getInteger("castellan.crash.every", 4);

  /** The leader epoch used for appends after recovery. */
  private static final int NEXT_EPOCH = 1000;

  /** The contents of a log after recovery. */
  private record Found(
      NavigableMap<Long, String> records,
      TreeSet<Long> committed,
      TreeSet<Long> ofNoEpoch,
      Map<Long, Integer> sequences) {}

  /** Writes the files as a particular kind of crash would leave them. */
  private interface Crash {
    void leave(CrashReplay replay, Path directory) throws IOException;
  }

  private final Path root;
  private final long seed = Long.getLong("castellan.seed", System.nanoTime());
  private int opened;

  CrashPointsTest(@TempDir Path root) {
    this.root = root;
  }

  @Test
  void processKillLosesNoRecords() throws Exception {
    afterEach(ANY, TestLog.config("segment.bytes", "600"), CrashReplay::afterKill);
    LogConfig large = TestLog.config("segment.bytes", "5000", "index.interval.bytes", "100");
    afterEach(ANY, large, CrashReplay::afterKill);
  }

  @Test
  void processKillDuringCompactionLosesNoRecords() throws Exception {
    afterEach(COMPACTED, compacted(), CrashReplay::afterKill);
  }

  @Test
  void processKillLosesNoRecordsOfRecreatedTopic() throws Exception {
    afterEach(MADE_AGAIN, TestLog.config("segment.bytes", "600"), CrashReplay::afterKill);
  }

  @Test
  void powerLossPreservesFlushedRecords() throws Exception {
    LogConfig config = TestLog.config("segment.bytes", "600", "flush.messages", "1");
    afterEach(ANY, config, whole());
    afterEach(ANY, config, torn());
  }

  @Test
  void powerLossPreservesFlushedRecordsInPreallocatedSegment() throws Exception {
    LogConfig config =
        TestLog.config("segment.bytes", "600", "flush.messages", "1", "preallocate", "true");
    afterEach(ANY, config, whole());
    afterEach(ANY, config, torn());
  }

  @Test
  void powerLossDuringCompactionPreservesFlushedRecords() throws Exception {
    LogConfig config = compacted("flush.messages", "1");
    afterEach(COMPACTED, config, whole());
    afterEach(COMPACTED, config, torn());
  }

  @Test
  void logWithUnflushedRecordsIsRecoverableAfterPowerLoss() throws Exception {
    // Unflushed records may be lost, but the surviving ones must keep their offsets and have no
    // gaps.
    FaultyDisk disk = FaultyDisk.over(Files.createDirectory(root.resolve("work")));
    LogConfig config = TestLog.config("segment.bytes", "20000");
    new CrashWorkload(seed, disk.journal(), disk.root(), config).run(3 * STEPS, ANY);
    CrashReplay replay = new CrashReplay(disk.journal());
    while (replay.moment() < replay.end()) {
      replay.advanceTo(Math.min(replay.end(), replay.moment() + 7));
      Path left = left(replay, torn());
      open(left, config, replay.moment());
      delete(left);
    }
  }

  /** Otherwise a follower would resume fetching beyond records that it does not have. */
  @Test
  void processKillDuringTruncationLeavesLogPrefix() throws Exception {
    FaultyDisk disk = FaultyDisk.over(Files.createDirectory(root.resolve("work")));
    LogConfig config = TestLog.config("segment.bytes", "100");
    try (TestLog test = TestLog.create(disk.root(), "segment.bytes", "100")) {
      for (int i = 0; i < 5; i++) {
        test.appendValues(TestLog.NOW, "value " + i);
      }
      CrashReplay replay = new CrashReplay(disk.journal());
      int begun = replay.end();
      test.log.truncateTo(1, TestLog.NOW);
      replay = new CrashReplay(disk.journal());
      for (int moment = begun; moment <= replay.end(); moment++) {
        replay.advanceTo(moment);
        open(left(replay, CrashReplay::afterKill), config, moment);
      }
    }
  }

  /**
   * This happens to the future log of an empty partition, which is flushed before it is promoted.
   */
  @Test
  void directoryIsFsyncedAgainWhenFlushedEmptyLogGetsRecords() throws Exception {
    FaultyDisk disk = FaultyDisk.over(Files.createDirectory(root.resolve("work")));
    try (TestLog test = TestLog.create(disk.root())) {
      test.log.flush();
      // Use no leader epoch, as in older formats, because writing the epoch checkpoint would also
      // fsync the directory.
      ByteBuf first = TestLog.batch(TestLog.NOW, "first");
      assertTrue(test.log.append(first, -1, TestLog.NOW, AppendOrigin.REPLICATION).isAppended());
      first.release();
      test.log.flush();
      CrashReplay replay = new CrashReplay(disk.journal());
      replay.advanceTo(replay.end());
      Path file = test.directory.getFileName().resolve("00000000000000000000.log");
      Path left = left(replay, CrashReplay::afterPowerCut);
      assertTrue(Files.exists(left.resolve(file.toString())));
    }
  }

  private static LogConfig compacted(String... more) {
    String[] all = {"cleanup.policy", "compact", "segment.bytes", "600"};
    String[] both = Stream.concat(Stream.of(all), Stream.of(more)).toArray(String[]::new);
    return TestLog.config(both);
  }

  /** Returns a power loss that preserves only fsynced data. */
  private static Crash whole() {
    return (replay, directory) -> {
      replay.afterPowerCut(directory);
      startMachine(directory);
    };
  }

  /** Returns a power loss that also preserves a random part of the unflushed data. */
  private Crash torn() {
    Random seeds = new Random(seed);
    return (replay, directory) -> {
      replay.afterPowerCut(seeds.nextLong(), directory);
      startMachine(directory);
    };
  }

  /** Writes a different boot id to the directory, as if the host had rebooted. */
  private static void startMachine(Path directory) throws IOException {
    Files.writeString(directory.resolve(MachineStart.MARK), "another start");
  }

  private void afterEach(List<Step> steps, LogConfig config, Crash crash) throws IOException {
    Path work = Files.createDirectory(root.resolve("work" + opened++));
    FaultyDisk disk = FaultyDisk.over(work);
    List<Promise> promises =
        new CrashWorkload(seed, disk.journal(), disk.root(), config).run(STEPS, steps);
    CrashReplay replay = new CrashReplay(disk.journal());
    Random chance = new Random(seed);
    int next = 0;
    for (int moment = disk.journal().beginning(); moment <= replay.end(); moment++) {
      while (next < promises.size() && promises.get(next).moment() <= moment) {
        next++;
      }
      if (next == 0) {
        continue; // the log is still being created
      }
      if (chance.nextInt(EVERY) > 0) {
        continue;
      }
      replay.advanceTo(moment);
      Path left = left(replay, crash);
      Promise before = promises.get(next - 1);
      Promise after = promises.get(Math.min(next, promises.size() - 1));
      // Deleted records may reappear, because the log start offset is checkpointed only
      // periodically.
      Map<Long, Set<String>> ever = written(promises, next);
      String at = "seed " + seed + " crash point " + moment;
      if (chance.nextInt(20) == 0) {
        crashAgain(left, config, crash, chance, before, after, ever, at);
      }
      check(open(left, config, moment), before, after, ever, at);
      delete(left);
    }
    delete(work);
  }

  /** Crashes the recovery itself at random points and verifies the next recovery. */
  private void crashAgain(
      Path left,
      LogConfig config,
      Crash crash,
      Random chance,
      Promise before,
      Promise after,
      Map<Long, Set<String>> ever,
      String at)
      throws IOException {
    Path copy = Files.createDirectory(root.resolve("again" + opened++));
    copy(left, copy);
    FaultyDisk disk = FaultyDisk.over(copy);
    try (LogDirectory directory = LogDirectory.open(disk.root())) {
      directory.markInUse();
      openLog(directory, config).abandon();
    }
    CrashReplay replay = new CrashReplay(disk.journal());
    for (int moment = disk.journal().beginning(); moment <= replay.end(); moment++) {
      if (chance.nextInt(3 * EVERY) > 0) {
        continue;
      }
      replay.advanceTo(moment);
      Path second = left(replay, crash);
      check(
          open(second, config, moment),
          before,
          after,
          ever,
          at + " and during recovery at " + moment);
      delete(second);
    }
    delete(copy);
  }

  private static void check(
      Found found, Promise before, Promise after, Map<Long, Set<String>> ever, String at) {
    TreeMap<Long, String> kept = new TreeMap<>(before.records());
    kept.keySet().retainAll(after.records().keySet());
    kept.forEach(
        (offset, record) -> {
          assertEquals(record, found.records().get(offset), "record was lost, " + at);
          assertTrue(!found.ofNoEpoch().contains(offset), "leader epoch was lost, " + at);
        });
    before
        .sequences()
        .forEach(
            (producer, sequence) -> {
              if (sequence.equals(after.sequences().get(producer))
                  && kept.values().stream().anyMatch(r -> r.startsWith(producer + ":"))) {
                assertEquals(
                    sequence, found.sequences().get(producer), "wrong producer sequence, " + at);
              }
            });
    found
        .records()
        .forEach(
            (offset, record) ->
                assertTrue(
                    ever.getOrDefault(offset, Set.of()).contains(record),
                    () ->
                        "recovered a record that was never written: "
                            + offset
                            + ":"
                            + record
                            + ", "
                            + at));
    for (long offset : found.committed()) {
      assertTrue(
          !before.aborted().contains(offset),
          () -> "read_committed returned aborted offset " + offset + ", " + at);
    }
    TreeSet<Long> shown = new TreeSet<>(before.committed());
    shown.retainAll(after.committed());
    assertTrue(
        found.committed().containsAll(shown),
        () -> "read_committed omitted committed records, " + at);
  }

  /**
   * Returns every record written at each offset up to the step in progress. An offset has several
   * after a truncation, which a power loss can undo until the next fsync.
   */
  private static Map<Long, Set<String>> written(List<Promise> promises, int next) {
    Map<Long, Set<String>> all = new HashMap<>();
    for (int i = 0; i <= Math.min(next, promises.size() - 1); i++) {
      promises
          .get(i)
          .records()
          .forEach(
              (offset, record) -> all.computeIfAbsent(offset, none -> new HashSet<>()).add(record));
    }
    return all;
  }

  private Path left(CrashReplay replay, Crash crash) throws IOException {
    Path directory = Files.createDirectory(root.resolve("left" + opened++));
    crash.leave(replay, directory);
    return directory;
  }

  private static PartitionLog openLog(LogDirectory directory, LogConfig config) {
    return directory.openLog(
        TestLog.PARTITION,
        config,
        new DeletionQueue(),
        () -> {},
        LogRecovery.Progress.SILENT,
        TestLog.NOW);
  }

  /**
   * Recovers the log, reads it at both isolation levels, appends to it and checks that it reopens
   * cleanly.
   */
  private Found open(Path left, LogConfig config, int moment) throws IOException {
    // The simulated disk skips real fsyncs, which keeps the test fast.
    Path quick = FaultyDisk.over(left).root();
    NavigableMap<Long, String> records;
    TreeSet<Long> committed = new TreeSet<>();
    TreeSet<Long> ofNoEpoch;
    Map<Long, Integer> sequences;
    try (LogDirectory directory = LogDirectory.open(quick)) {
      directory.markInUse();
      PartitionLog log = openLog(directory, config);
      log.updateHighWatermark(log.logEndOffset());
      records = read(log, Isolation.LOG_END, new TreeSet<>());
      read(log, Isolation.COMMITTED, committed);
      sequences = CrashWorkload.sequences(log);
      ofNoEpoch = new TreeSet<>(records.keySet());
      ofNoEpoch.removeIf(offset -> log.view().leaderEpochOf(offset) >= 0);
      ByteBuf more = TestLog.batch(TestLog.NOW, "after " + moment);
      long end = log.logEndOffset();
      AppendResult result = log.append(more, NEXT_EPOCH, TestLog.NOW, AppendOrigin.CLIENT);
      more.release();
      assertEquals(ErrorCode.NONE, result.error());
      assertEquals(end, result.firstOffset());
      log.close();
      directory.writeCheckpoints(List.of(log.positions()));
      directory.writeHighWatermarks(List.of(log.positions()));
      directory.markMachineStart();
      directory.markCleanShutdown();
    }
    try (LogDirectory directory = LogDirectory.open(quick)) {
      PartitionLog log = openLog(directory, config);
      NavigableMap<Long, String> again = read(log, Isolation.LOG_END, new TreeSet<>());
      assertEquals("-1:key=after " + moment, again.pollLastEntry().getValue(), "seed " + seed);
      assertEquals(records, again, "seed " + seed);
      log.abandon();
    }
    return new Found(records, committed, ofNoEpoch, sequences);
  }

  /**
   * Reads the whole log, collecting in {@code unaborted} the offsets that are not part of an
   * aborted transaction.
   */
  private static NavigableMap<Long, String> read(
      PartitionLog log, Isolation isolation, Set<Long> unaborted) {
    TreeMap<Long, String> found = new TreeMap<>();
    long at = log.logStartOffset();
    while (true) {
      LogRead read = log.view().read(at, 1 << 20, isolation, true);
      assertEquals(ErrorCode.NONE, read.error());
      LogSlice slice = read.slice();
      if (slice == null) {
        return found;
      }
      List<AbortedTxn> aborted = log.view().abortedTxns(at, slice);
      Records records = new Records().wrap(Unpooled.wrappedBuffer(TestLog.bytes(slice)));
      try (RecordReader reader = new RecordReader(RecordReader.Depth.WHOLE, 1 << 20)) {
        while (records.next()) {
          RecordBatch batch = records.batch();
          batch.ensureValid();
          assertTrue(
              batch.baseOffset() <= at || log.config().cleanupCompact(),
              () -> "offset gap after " + found);
          int epoch = log.view().leaderEpochOf(Math.max(at, batch.baseOffset()));
          assertTrue(
              epoch == batch.partitionLeaderEpoch() || epoch < 0,
              () -> "leader epoch " + epoch + " after " + found);
          reader.open(batch);
          while (reader.next()) {
            long offset = reader.record().offset();
            if (offset >= at && !batch.isControl()) {
              found.put(
                  offset,
                  batch.producerId()
                      + ":"
                      + text(requireNonNull(reader.record().key()))
                      + "="
                      + text(requireNonNull(reader.record().value())));
              boolean gone =
                  aborted.stream()
                      .anyMatch(
                          txn ->
                              txn.producerId() == batch.producerId()
                                  && txn.firstOffset() <= offset
                                  && offset <= txn.lastOffset());
              if (!gone) {
                unaborted.add(offset);
              }
            }
          }
          at = Math.max(at, batch.nextOffset());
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
