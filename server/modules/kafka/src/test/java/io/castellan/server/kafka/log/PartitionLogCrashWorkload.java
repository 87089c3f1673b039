package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.log.cleaner.CleanableRange;
import io.castellan.server.kafka.log.cleaner.LogCleanerBuffers;
import io.castellan.server.kafka.log.cleaner.LogCompactionPass;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.log.producer.ActiveProducer;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.simulation.files.SimulatedDiskChangeHistory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * A random workload on one log: transactional and plain appends, rolls, truncations, record
 * deletions, compactions and checkpoints. After each step it records the state that recovery must
 * preserve.
 */
final class PartitionLogCrashWorkload {
  /**
   * The expected contents of the log at one point in the recorded sequence of file operations.
   *
   * @param crashPoint the position in that sequence
   * @param records all data records by offset, as {@code producer:key=value}
   * @param aborted the offsets of aborted records
   * @param committed the offsets visible to a read_committed consumer
   * @param sequences the last sequence number of each producer
   */
  record ExpectedState(
      int crashPoint,
      TreeMap<Long, String> records,
      TreeSet<Long> aborted,
      TreeSet<Long> committed,
      Map<Long, Integer> sequences) {}

  /**
   * The kinds of step in the random workload. A step that appears several times in the list passed
   * to {@code run} is chosen more often.
   */
  enum Step {
    APPEND,
    TRANSACTION,
    ROLL,
    CHECKPOINT,
    DELETE_RECORDS,
    TRUNCATE,
    COMPACT,
    FLUSH_CLOSED,
    BECOME_LEADER,
    RECOVERY_MARK,
    RECREATE_TOPIC
  }

  private static final LogCleanerBuffers.Limits LIMITS =
      new LogCleanerBuffers.Limits(1 << 16, 0.9, 1000);

  private final Random random;
  private final SimulatedDiskChangeHistory journal;
  private final LogDirectory directory;
  private final TopicConfig config;
  private PartitionLog log;
  private final List<ExpectedState> expectedStates = new ArrayList<>();
  private final TreeMap<Long, String> records = new TreeMap<>();
  private final TreeSet<Long> aborted = new TreeSet<>();
  private final Map<Long, List<Long>> openTxns = new HashMap<>();
  private final Map<Long, Integer> sequences = new HashMap<>();
  private long lastMarker = -1;
  private int valueCount;
  private int epoch;

  PartitionLogCrashWorkload(
      long seed, SimulatedDiskChangeHistory journal, Path root, TopicConfig config) {
    this.random = new Random(seed);
    this.journal = journal;
    this.config = config;
    this.directory = LogDirectory.open(root);
    directory.markInUse();
    this.log = open();
  }

  private PartitionLog open() {
    PartitionLog opened =
        directory.openLog(
            PartitionLogFixture.PARTITION,
            config,
            new FileDeletionQueue(),
            () -> {},
            PartitionLogRecovery.ProgressListener.NONE,
            PartitionLogFixture.NOW);
    opened.becomeLeader(epoch);
    return opened;
  }

  /**
   * Performs random operations on the log and shuts it down cleanly. Returns the expected contents
   * of the log after each operation.
   */
  List<ExpectedState> run(int steps, List<Step> allowedSteps) {
    recordExpectedState();
    for (int i = 0; i < steps; i++) {
      step(allowedSteps.get(random.nextInt(allowedSteps.size())));
      recordExpectedState();
    }
    log.close();
    checkpoint(List.of(log.checkpointOffsets()));
    directory.markCleanShutdown();
    directory.close();
    recordExpectedState();
    return expectedStates;
  }

  private void checkpoint() {
    checkpoint(List.of(log.checkpointOffsets()));
  }

  private void flushClosed() {
    SegmentFlushTask task = log.pendingFlush();
    if (task != null) {
      task.run();
      log.onFlushed(task);
    }
  }

  private void checkpoint(List<LogCheckpointOffsets> offsets) {
    directory.checkpoints().writeRecoveryPointsAndStartOffsets(offsets);
    directory.checkpoints().writeHighWatermarks(offsets);
    directory.checkpoints().writeCleanerOffsets(offsets);
  }

  private void recordExpectedState() {
    TreeSet<Long> committed = new TreeSet<>(records.keySet());
    committed.removeAll(aborted);
    long stable = log.view().lastStableOffset();
    committed.removeIf(offset -> offset >= stable);
    expectedStates.add(
        new ExpectedState(
            journal.now(),
            new TreeMap<>(records),
            new TreeSet<>(aborted),
            committed,
            sequences(log)));
  }

  /** Returns the last sequence number of each active producer. */
  static Map<Long, Integer> sequences(PartitionLog log) {
    return log.activeProducers().stream()
        .collect(Collectors.toMap(ActiveProducer::producerId, ActiveProducer::lastSequence));
  }

  private void step(Step step) {
    switch (step) {
      case APPEND -> append(-1, 1 + random.nextInt(3));
      case TRANSACTION -> transaction();
      case ROLL -> log.roll(PartitionLogFixture.NOW);
      case CHECKPOINT -> checkpoint();
      case DELETE_RECORDS -> {
        long start = log.logStartOffset();
        long range = log.highWatermark() - start;
        log.advanceLogStartOffset(
            start + (range == 0 ? 0 : random.nextLong(range) / 2), PartitionLogFixture.NOW);
        records.headMap(log.logStartOffset()).clear();
      }
      case TRUNCATE -> truncate();
      case COMPACT -> compact();
      case FLUSH_CLOSED -> flushClosed();
      case BECOME_LEADER -> log.becomeLeader(++epoch);
      case RECOVERY_MARK -> log.maybeWriteRecoveryMark(0);
      case RECREATE_TOPIC -> recreateTopic();
    }
  }

  /** Deletes the topic, rewrites the checkpoints and creates a new topic with the same name. */
  private void recreateTopic() {
    directory.deleteLog(log, new FileDeletionQueue(), PartitionLogFixture.NOW);
    checkpoint(List.of());
    log = open();
    records.clear();
    aborted.clear();
    openTxns.clear();
    sequences.clear();
    lastMarker = -1;
  }

  private void transaction() {
    long producer = 100L + random.nextInt(3);
    List<Long> offsets = openTxns.get(producer);
    if (offsets == null || random.nextInt(3) > 0) {
      openTxns
          .computeIfAbsent(producer, none -> new ArrayList<>())
          .addAll(append(producer, 1 + random.nextInt(2)));
      return;
    }
    boolean abort = random.nextBoolean();
    ByteBuf marker = Unpooled.directBuffer();
    new RecordBatchBuilder(marker)
        .producer(producer, (short) 0, -1, true)
        .marker(
            PartitionLogFixture.NOW,
            new ControlRecord(abort ? ControlRecord.Type.ABORT : ControlRecord.Type.COMMIT, 0))
        .finish();
    lastMarker = log.logEndOffset();
    write(marker, AppendOrigin.COORDINATOR);
    openTxns.remove(producer);
    if (abort) {
      aborted.addAll(offsets);
    }
  }

  private List<Long> append(long producer, int count) {
    ByteBuf buf = Unpooled.directBuffer();
    RecordBatchBuilder builder = new RecordBatchBuilder(buf);
    if (producer >= 0) {
      int sequence = sequences.merge(producer, count, Integer::sum) - count;
      builder.producer(producer, (short) 0, sequence, true);
    }
    Map<Long, String> added = new TreeMap<>();
    for (int i = 0; i < count; i++) {
      String key = "k" + random.nextInt(4);
      String value = "v" + valueCount++ + "x".repeat(random.nextInt(100));
      builder.append(
          PartitionLogFixture.NOW,
          key.getBytes(StandardCharsets.UTF_8),
          value.getBytes(StandardCharsets.UTF_8));
      added.put(log.logEndOffset() + i, producer + ":" + key + "=" + value);
    }
    builder.finish();
    write(buf, AppendOrigin.CLIENT);
    records.putAll(added);
    return List.copyOf(added.keySet());
  }

  private void write(ByteBuf buf, AppendOrigin origin) {
    try {
      LogAppendResult result = log.append(buf, epoch, PartitionLogFixture.NOW, origin);
      assertEquals(
          ErrorCode.NONE, result.error(), () -> "append was rejected: " + result.message());
      log.updateHighWatermark(log.logEndOffset());
    } finally {
      buf.release();
    }
  }

  /** Truncates the log as a follower does, but never removes transactional records or markers. */
  private void truncate() {
    if (!openTxns.isEmpty() || records.isEmpty() || random.nextInt(3) > 0) {
      return;
    }
    long end = log.logEndOffset() - random.nextInt(4);
    if (end <= log.logStartOffset()
        || end <= lastMarker
        || !allProducersHaveRecords()
        || records.tailMap(end).values().stream()
            .anyMatch(PartitionLogCrashWorkload::isTransactional)) {
      return;
    }
    log.truncateTo(end, PartitionLogFixture.NOW);
    records.tailMap(log.logEndOffset()).clear();
  }

  /**
   * Returns true if every producer still has a data record in the log. If a producer has none, a
   * truncation discards its sequence number and its next batch is rejected, as in Apache Kafka.
   */
  private boolean allProducersHaveRecords() {
    return sequences.keySet().stream()
        .allMatch(producer ->
            records.values().stream().anyMatch(record -> record.startsWith(producer + ":")));
  }

  private static boolean isTransactional(String record) {
    return !record.startsWith("-1:");
  }

  private void compact() {
    CleanableRange range = CleanableRange.of(log.view(), config, PartitionLogFixture.NOW);
    if (range.dirtyBytes() == 0) {
      return;
    }
    // Flush the closed segments first, as the log cleaner does before it compacts them.
    flushClosed();
    checkpoint();
    try (LogCleanerBuffers resources = new LogCleanerBuffers(LIMITS, bytes -> {}, () -> false);
        LogCompactionPass compaction =
            LogCompactionPass.begin(log, config, range, resources, PartitionLogFixture.NOW)) {
      while (compaction.hasNext()) {
        log.replaceSegments(compaction.cleanNext(log.lastRecords()), PartitionLogFixture.NOW);
      }
      log.onCleaned(compaction);
      removeSuperseded(compaction.endOffset());
    }
  }

  private void removeSuperseded(long until) {
    Map<String, Long> last = new HashMap<>();
    records
        .headMap(until)
        .forEach((offset, record) -> {
          if (!aborted.contains(offset)) {
            last.put(key(record), offset);
          }
        });
    records
        .headMap(until)
        .entrySet()
        .removeIf(entry ->
            aborted.contains(entry.getKey())
                || !entry.getKey().equals(last.get(key(entry.getValue()))));
  }

  private static String key(String record) {
    return record.substring(record.indexOf(':') + 1, record.indexOf('='));
  }
}
