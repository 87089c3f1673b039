package io.castellan.server.kafka.log.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LeaderEpochFileCache;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.PartitionLogFixture;
import io.castellan.server.kafka.log.segment.TimeIndex;
import io.castellan.server.kafka.log.segment.TimestampAndOffset;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that Castellan reads Apache Kafka's log files, and that Apache Kafka's classes read
 * Castellan's.
 */
class KafkaLogFormatCompatibilityTest {
  private static final String FIRST_SEGMENT = "00000000000000000000";

  private final Path root;

  KafkaLogFormatCompatibilityTest(@TempDir Path root) {
    this.root = root;
  }

  @Test
  void roundTripsApacheProducerSnapshot() throws Exception {
    // This snapshot was written by an Apache Kafka 3.4.1 broker.
    byte[] bytes =
        HexFormat.of()
            .parseHex(
                "000195b2872b000000010000000000000000000000000059000000000000005900000008000001a1fc7630a1ffffffffffffffffffffffff");
    Path file = root.resolve(FIRST_SEGMENT.substring(2) + "90.snapshot");
    Files.write(file, bytes);
    ProducerStateManager producers = new ProducerStateManager("topic-0");
    assertNull(ProducerStateSnapshotFile.read(file, producers));
    ProducerStateEntry producer = producers.get(0);
    assertNotNull(producer);
    assertEquals(89, producer.lastSequence());
    assertEquals(0x1a1fc7630a1L, producer.lastTimestamp);
    assertEquals(-1, producer.coordinatorEpoch);
    ProducerStateEntry.BatchMetadata last = producer.lastBatch();
    assertNotNull(last);
    assertEquals(81, last.firstSequence());
    assertEquals(81, last.firstOffset());
    Path again = ProducerStateSnapshotFile.write(root, 90, producers, true);
    assertEquals(file, again);
    assertEquals(
        HexFormat.of().formatHex(bytes), HexFormat.of().formatHex(Files.readAllBytes(again)));
  }

  /**
   * An Apache Kafka follower leaves an empty leader epoch checkpoint file until it has seen a
   * leader epoch.
   */
  @Test
  void opensEmptyLogCreatedByApacheFollower() throws Exception {
    Path directory =
        Files.createDirectories(root.resolve(PartitionLogFixture.PARTITION.toString()));
    for (String file :
        List.of(FIRST_SEGMENT + ".log", FIRST_SEGMENT + ".index", LeaderEpochFileCache.FILE)) {
      Files.createFile(directory.resolve(file));
    }
    Files.write(directory.resolve(FIRST_SEGMENT + ".timeindex"), new byte[TimeIndex.ENTRY_BYTES]);
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      assertEquals(LeaderEpochFileCache.UNDEFINED_EPOCH, test.log.view().latestLeaderEpoch());
      test.restart();
      assertEquals(0, test.appendValues(PartitionLogFixture.NOW, "ours"));
    }
  }

  @Test
  void opensSegmentWithAllCodecsAndMessageFormats() throws Exception {
    ByteArrayOutputStream segment = new ByteArrayOutputStream();
    long offset = 0;
    List<Long> lastOffsets = new ArrayList<>();
    for (int magic = 0; magic <= 2; magic++) {
      for (CompressionType type : CompressionType.values()) {
        if (magic == 2 || type != CompressionType.ZSTD) {
          MemoryRecords records =
              MemoryRecords.withRecords(
                  (byte) magic,
                  offset,
                  Compression.of(type).build(),
                  TimestampType.CREATE_TIME,
                  apacheRecords(offset));
          for (MutableRecordBatch batch : records.batches()) {
            lastOffsets.add(batch.lastOffset());
          }
          byte[] bytes = new byte[records.sizeInBytes()];
          records.buffer().duplicate().get(bytes);
          segment.write(bytes);
          offset += 3;
        }
      }
    }
    Path directory =
        Files.createDirectories(root.resolve(PartitionLogFixture.PARTITION.toString()));
    Files.write(directory.resolve(FIRST_SEGMENT + ".log"), segment.toByteArray());
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      assertEquals(offset, test.log.logEndOffset());
      byte[] all = read(test, 0);
      assertEquals(HexFormat.of().formatHex(segment.toByteArray()), HexFormat.of().formatHex(all));
      for (long at = 0; at < offset; at++) {
        long fetchOffset = at;
        long found = firstBatch(read(test, at)).lastOffset();
        assertEquals(
            lastOffsets.stream().filter(last -> last >= fetchOffset).findFirst().orElseThrow(),
            found);
      }
      // The timestamp lookup must find the first record of message format 1, because format 0 has
      // no timestamps.
      TimestampAndOffset byTime = test.log.view().offsetForTimestamp(1);
      assertNotNull(byTime);
      assertEquals(PartitionLogFixture.NOW + 12, byTime.timestamp());
      assertEquals(12, byTime.offset());
      test.restart();
      assertEquals(offset, test.appendValues(PartitionLogFixture.NOW, "ours"));
      test.crash();
      assertEquals(offset + 1, test.log.logEndOffset());
    }
  }

  @Test
  void apacheClassesReadCastellanSegments() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      int count = 0;
      for (io.castellan.kafka.protocol.record.Compression codec :
          io.castellan.kafka.protocol.record.Compression.values()) {
        test.append(
            PartitionLogFixture.batch(
                codec, PartitionLogFixture.NOW + count, "a" + count, "b" + count),
            4);
        count += 2;
      }
      test.restart();
      byte[] file = Files.readAllBytes(test.directory.resolve(FIRST_SEGMENT + ".log"));
      long next = 0;
      for (MutableRecordBatch batch :
          MemoryRecords.readableRecords(ByteBuffer.wrap(file)).batches()) {
        batch.ensureValid();
        assertEquals(next, batch.baseOffset());
        assertEquals(4, batch.partitionLeaderEpoch());
        assertEquals(PartitionLogFixture.NOW + next, batch.maxTimestamp());
        List<String> values = new ArrayList<>();
        batch.forEach(
            record -> values.add(StandardCharsets.UTF_8.decode(record.value()).toString()));
        assertEquals(List.of("a" + next, "b" + next), values);
        next = batch.nextOffset();
      }
      assertEquals(count, next);
    }
  }

  @Test
  void storesApacheBatchUnchangedExceptForOffsetAndEpoch() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      for (CompressionType type : CompressionType.values()) {
        MemoryRecords records =
            MemoryRecords.withRecords(Compression.of(type).build(), apacheRecords(0));
        ByteBuf sent = Unpooled.copiedBuffer(records.buffer());
        long base = test.log.logEndOffset();
        assertEquals(base, test.append(sent.copy(), 9).firstOffset());
        sent.setLong(0, base).setInt(12, 9);
        assertEquals(sent, Unpooled.wrappedBuffer(read(test, base)));
        sent.release();
      }
      assertTrue(test.log.logEndOffset() > 0);
    }
  }

  private static SimpleRecord[] apacheRecords(long offset) {
    SimpleRecord[] records = new SimpleRecord[3];
    for (int i = 0; i < records.length; i++) {
      records[i] =
          new SimpleRecord(
              PartitionLogFixture.NOW + offset + i,
              ("k" + i).getBytes(StandardCharsets.UTF_8),
              new byte[100]);
    }
    return records;
  }

  private static MutableRecordBatch firstBatch(byte[] bytes) {
    return MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)).batches().iterator().next();
  }

  private static byte[] read(PartitionLogFixture test, long offset) throws IOException {
    LogSegmentSlice slice =
        test.log.view().read(offset, 1 << 20, FetchIsolation.LOG_END, true).slice();
    assertNotNull(slice);
    return PartitionLogFixture.bytes(slice);
  }
}
