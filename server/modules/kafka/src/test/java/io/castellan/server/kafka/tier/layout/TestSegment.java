package io.castellan.server.kafka.tier.layout;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.LegacySetBuilder;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.RecordReader;
import io.castellan.kafka.protocol.record.TimestampType;
import io.castellan.server.kafka.log.LeaderEpochFileCache;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.kafka.tier.metadata.RemotePartition;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.objectstore.UploadThrottle;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Builds a segment's log and indexes. Every batch but the first is indexed. */
final class TestSegment {
  static final RemotePartition PARTITION =
      new RemotePartition("orders", Uuid.parse("0123456789abcdefghijkA"), 7);

  /** The position of each batch. */
  final List<Integer> positions = new ArrayList<>();

  private final ByteBuf log = Unpooled.buffer();
  private final ByteBuf offsetIndex = Unpooled.buffer();
  private final ByteBuf timeIndex = Unpooled.buffer();
  private final ByteBuf txnIndex = Unpooled.buffer();
  private final long startOffset;
  private long nextOffset;
  private long maxTimestamp = -1;

  TestSegment(long startOffset) {
    this.startOffset = startOffset;
    this.nextOffset = startOffset;
  }

  /** Adds batches of ten records whose timestamps are ten times their offsets. */
  TestSegment batches(int count, int valueBytes) {
    for (int i = 0; i < count; i++) {
      batch(valueBytes, nextOffset * 10, 2, Compression.NONE);
    }
    return this;
  }

  /** Adds a batch of ten records whose timestamps rise by ten. */
  TestSegment batch(int valueBytes, long firstTimestamp, int magic, Compression codec) {
    ByteBuf bytes = Unpooled.buffer();
    RecordBatchBuilder builder = new RecordBatchBuilder(bytes).baseOffset(nextOffset);
    builder.compression(magic == 2 ? codec : Compression.NONE);
    for (int i = 0; i < 10; i++) {
      byte[] value = new byte[valueBytes];
      Arrays.fill(value, (byte) (nextOffset + i));
      builder.append(firstTimestamp + 10L * i, null, value);
    }
    RecordBatch batch = builder.finish();
    positions.add(log.writerIndex());
    if (magic == 2) {
      log.writeBytes(bytes);
    } else {
      convert(batch, new LegacySetBuilder(log, magic, codec, TimestampType.CREATE_TIME, 0));
    }
    nextOffset += 10;
    int relative = (int) (nextOffset - 1 - startOffset);
    if (positions.size() > 1) {
      offsetIndex.writeInt(relative).writeInt(positions.get(positions.size() - 1));
    }
    if (magic > 0 && firstTimestamp + 90 > maxTimestamp) {
      maxTimestamp = firstTimestamp + 90;
      timeIndex.writeLong(maxTimestamp).writeInt(relative);
    }
    return this;
  }

  private static void convert(RecordBatch batch, LegacySetBuilder messages) {
    try (RecordReader reader = new RecordReader(RecordReader.Depth.WHOLE, 1 << 20)) {
      for (reader.open(batch); reader.next(); ) {
        messages.append(reader.record());
      }
      messages.finish();
    } catch (InvalidRecordException e) {
      throw new AssertionError(e);
    }
  }

  /** Leaves out offsets, as compaction does. */
  TestSegment gap(int offsets) {
    nextOffset += offsets;
    return this;
  }

  TestSegment aborted(AbortedTxn txn) {
    txnIndex.writeShort(0).writeLong(txn.producerId()).writeLong(txn.firstOffset());
    txnIndex.writeLong(txn.lastOffset()).writeLong(txn.lastStableOffset());
    return this;
  }

  byte[] log() {
    return ByteBufUtil.getBytes(log);
  }

  RemoteSegment metadata() {
    return new RemoteSegment(
        PARTITION,
        new Uuid(1, startOffset),
        startOffset,
        nextOffset - 1,
        2,
        maxTimestamp,
        1234,
        List.of(new LeaderEpochFileCache.Entry(3, startOffset)),
        log.writerIndex(),
        null,
        RemoteSegment.State.COPY_STARTED,
        !txnIndex.isReadable());
  }

  /** Uploads the segment by way of a file in a directory, and returns its final metadata. */
  RemoteSegment copyTo(RemoteStorage storage, Path directory) throws IOException {
    try (FileChannel file = FileChannel.open(Files.write(directory.resolve("local.log"), log()))) {
      SegmentData data =
          new SegmentData(
              file,
              log.writerIndex(),
              ByteBufUtil.getBytes(offsetIndex),
              ByteBufUtil.getBytes(timeIndex),
              "snapshot".getBytes(StandardCharsets.UTF_8),
              "epochs".getBytes(StandardCharsets.UTF_8),
              txnIndex.isReadable() ? ByteBufUtil.getBytes(txnIndex) : null);
      return metadata().withCustomMetadata(storage.copy(metadata(), data, UploadThrottle.NONE));
    }
  }
}
