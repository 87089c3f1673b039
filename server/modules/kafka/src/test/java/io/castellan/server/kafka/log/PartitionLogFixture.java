package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.RecordReader;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A test fixture for a log in its own directory, with a fixed clock. */
public final class PartitionLogFixture implements AutoCloseable {
  public static final TopicPartition PARTITION = new TopicPartition("topic", 0);
  public static final long NOW = 1_700_000_000_000L;

  public final Path directory;
  public final TopicConfig config;
  public final FileDeletionQueue deletions = new FileDeletionQueue();
  public PartitionLog log;

  private PartitionLogFixture(
      Path directory, TopicConfig config, PartitionLogRecovery.CheckpointState checkpoints) {
    this.directory = directory;
    this.config = config;
    this.log = open(checkpoints);
  }

  public static PartitionLogFixture create(Path root, String... overrides) throws IOException {
    Path directory = root.resolve(PARTITION.toString());
    Files.createDirectories(directory);
    return new PartitionLogFixture(
        directory, config(overrides), PartitionLogRecovery.CheckpointState.NONE);
  }

  /** Opens or creates the log of a tiered topic. */
  public static PartitionLogFixture tiered(
      Path root, PartitionLogRecovery.CheckpointState checkpoints) throws IOException {
    return new PartitionLogFixture(
        Files.createDirectories(root.resolve(PARTITION.toString())),
        LogConfigFixtures.tiered(Map.of("local.retention.bytes", "0")),
        checkpoints);
  }

  static PartitionLogFixture recover(Path root, PartitionLogRecovery.CheckpointState checkpoints) {
    return new PartitionLogFixture(root.resolve(PARTITION.toString()), config(), checkpoints);
  }

  public static TopicConfig config(String... overrides) {
    Map<String, String> map = new java.util.HashMap<>();
    for (int i = 0; i < overrides.length; i += 2) {
      map.put(overrides[i], overrides[i + 1]);
    }
    return LogConfigFixtures.with(map);
  }

  public PartitionLog open(PartitionLogRecovery.CheckpointState checkpoints) {
    return new PartitionLog(
        PartitionLogRecovery.open(
            PARTITION,
            directory,
            config,
            checkpoints,
            PartitionLogRecovery.ProgressListener.NONE,
            NOW),
        config,
        deletions,
        () -> {});
  }

  /** Simulates a process crash and reopens the log. Nothing more is written to the files. */
  public void crash() {
    crash(false);
  }

  /**
   * Simulates a host crash and reopens the log. No data is dropped here: the calling test removes
   * the unflushed data itself.
   */
  void crashHost() {
    crash(true);
  }

  private void crash(boolean hostCrashed) {
    long recoveryPoint = log.recoveryPoint();
    long highWatermark = log.highWatermark();
    log.closeWithoutFlush();
    log =
        open(
            new PartitionLogRecovery.CheckpointState(
                false, hostCrashed, recoveryPoint, 0, highWatermark, -1));
  }

  /** Closes the log cleanly and reopens it. */
  public void restart() {
    log.close();
    log =
        open(
            new PartitionLogRecovery.CheckpointState(
                true, false, log.recoveryPoint(), log.logStartOffset(), log.highWatermark(), -1));
  }

  public LogAppendResult append(ByteBuf records) {
    return append(records, 0);
  }

  public LogAppendResult append(ByteBuf records, int leaderEpoch) {
    try {
      LogAppendResult result = log.append(records, leaderEpoch, NOW, AppendOrigin.CLIENT);
      log.updateHighWatermark(log.logEndOffset());
      return result;
    } finally {
      records.release();
    }
  }

  /** Appends one batch, asserts success and returns its first offset. */
  public long appendValues(long timestamp, String... values) {
    LogAppendResult result = append(batch(timestamp, values));
    assertEquals(ErrorCode.NONE, result.error(), () -> "append was rejected: " + result.message());
    return result.firstOffset();
  }

  public static ByteBuf batch(long timestamp, String... values) {
    return batch(Compression.NONE, timestamp, values);
  }

  public static ByteBuf batch(Compression codec, long timestamp, String... values) {
    ByteBuf buf = Unpooled.directBuffer();
    RecordBatchBuilder builder = new RecordBatchBuilder(buf).compression(codec);
    for (String value : values) {
      builder.append(
          timestamp,
          "key".getBytes(StandardCharsets.UTF_8),
          value.getBytes(StandardCharsets.UTF_8));
    }
    builder.finish();
    return buf;
  }

  public static ByteBuf producerBatch(
      long producerId, int epoch, int firstSequence, boolean transactional, String... values) {
    ByteBuf buf = Unpooled.directBuffer();
    RecordBatchBuilder builder =
        new RecordBatchBuilder(buf)
            .producer(producerId, (short) epoch, firstSequence, transactional);
    for (String value : values) {
      builder.append(NOW, null, value.getBytes(StandardCharsets.UTF_8));
    }
    builder.finish();
    return buf;
  }

  /** Returns all records from an offset on, as {@code offset:value}. */
  public List<String> read(long offset, FetchIsolation isolation) {
    List<String> found = new ArrayList<>();
    long fetchOffset = offset;
    while (true) {
      LogReadResult read = log.view().read(fetchOffset, 1 << 20, isolation, true);
      assertEquals(ErrorCode.NONE, read.error());
      LogSegmentSlice slice = read.slice();
      if (slice == null) {
        return found;
      }
      fetchOffset = collect(slice, fetchOffset, found);
    }
  }

  public List<String> readAll() {
    return read(log.logStartOffset(), FetchIsolation.LOG_END);
  }

  public static byte[] bytes(LogSegmentSlice slice) {
    ByteBuffer bytes = ByteBuffer.allocate(slice.sizeInBytes());
    try {
      int read;
      do {
        read = slice.channel().read(bytes, slice.position() + bytes.position());
      } while (bytes.hasRemaining() && read >= 0);
    } catch (IOException e) {
      throw new AssertionError(e);
    } finally {
      slice.release();
    }
    return bytes.array();
  }

  private static long collect(LogSegmentSlice slice, long from, List<String> into) {
    long next = from;
    Records records = new Records().wrap(Unpooled.wrappedBuffer(bytes(slice)));
    try (RecordReader reader = new RecordReader(RecordReader.Depth.WHOLE, 1 << 20)) {
      while (records.next()) {
        RecordBatch batch = records.batch();
        batch.ensureValid();
        reader.open(batch);
        while (reader.next()) {
          ByteBuf value = reader.record().value();
          if (reader.record().offset() >= from && !batch.isControl()) {
            into.add(
                reader.record().offset()
                    + ":"
                    + (value == null ? "null" : value.toString(StandardCharsets.UTF_8)));
          }
        }
        next = batch.nextOffset();
      }
    } catch (InvalidRecordException e) {
      throw new AssertionError(e);
    }
    assertEquals(true, next > from, "each read must advance the offset");
    return next;
  }

  public List<String> files() throws IOException {
    try (var files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  @Override
  public void close() {
    log.closeWithoutFlush();
    deletions.deleteDue(Long.MAX_VALUE);
  }

  /** Appends a transaction marker with producer epoch 0. */
  public void appendMarker(long producerId, boolean committed, int leaderEpoch) {
    ByteBuf marker = Unpooled.buffer();
    new RecordBatchBuilder(marker)
        .producer(producerId, (short) 0, -1, true)
        .marker(
            NOW,
            new ControlRecord(committed ? ControlRecord.Type.COMMIT : ControlRecord.Type.ABORT, 0))
        .finish();
    assertTrue(log.append(marker, leaderEpoch, NOW, AppendOrigin.COORDINATOR).isAppended());
    log.updateHighWatermark(log.logEndOffset());
  }

  /** Gives the log an owner that lets it repair itself. */
  public void allowRepair() {
    log.setOwner(
        new PartitionLogEventListener() {
          @Override
          public RateLimitedPartitionLogger logger() {
            return NONE.logger();
          }

          @Override
          public boolean allowsRepair() {
            return true;
          }

          @Override
          public void onRecordsLost(long fromOffset) {}

          @Override
          public void onRepaired() {}
        });
  }
}
