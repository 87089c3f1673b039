package io.castellan.kafka.protocol.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that truncated or corrupt records and false lengths cause a clear exception and no
 * oversized allocation.
 */
class MalformedRecordsTest {
  @Test
  void iteratorStopsAtTruncatedBatchWithoutError() throws InvalidRecordException {
    ByteBuf whole =
        ApacheRecordBatchFixtures.magic2(
            0, Compression.NONE, ApacheRecordBatchFixtures.random(new Random(5), 3));
    for (int length = 0; length < whole.readableBytes(); length++) {
      Records records = new Records().wrap(whole, 0, length);
      assertFalse(records.next());
      assertEquals(length, records.trailingBytes());
    }
  }

  @Test
  void batchWithInvalidLengthOrMagicIsReportedAsCorrupt() {
    ByteBuf buf =
        ApacheRecordBatchFixtures.magic2(
            0, Compression.NONE, ApacheRecordBatchFixtures.random(new Random(6), 3));
    for (int length : new int[] {Integer.MIN_VALUE, -1, 0, 13, 48}) {
      ByteBuf copy = buf.copy().setInt(8, length);
      assertEquals(InvalidRecordException.Kind.CORRUPT, iterationFailure(copy).kind());
    }
    for (int magic : new int[] {-1, 3, 127}) {
      assertEquals(
          InvalidRecordException.Kind.CORRUPT,
          iterationFailure(buf.copy().setByte(16, magic)).kind());
    }
  }

  @Test
  void checksumDetectsBitFlipInEveryCoveredByte() {
    ByteBuf buf =
        ApacheRecordBatchFixtures.magic2(
            0, Compression.NONE, ApacheRecordBatchFixtures.random(new Random(7), 3));
    for (int i = RecordBatch.CRC_OFFSET; i < buf.readableBytes(); i++) {
      ByteBuf copy = buf.copy();
      copy.setByte(i, copy.getByte(i) ^ 0x10);
      assertThrows(
          InvalidRecordException.class, () -> new RecordBatch().wrap(copy, 0).ensureValid());
    }
  }

  /**
   * This test does not verify the batch checksum, so corrupt bytes reach the record reader, which
   * must either read them or throw InvalidRecordException.
   */
  @ParameterizedTest
  @EnumSource
  void corruptBatchBodyThrowsOnlyInvalidRecordException(Compression codec) {
    long seed = System.nanoTime();
    Random random = new Random(seed);
    ByteBuf good =
        ApacheRecordBatchFixtures.magic2(0, codec, ApacheRecordBatchFixtures.random(random, 20));
    int failures = 0;
    for (int round = 0; round < 3000; round++) {
      ByteBuf bad = good.copy();
      for (int flips = 1 + random.nextInt(3); flips > 0; flips--) {
        bad.setByte(
            RecordBatch.HEADER_SIZE + random.nextInt(bad.readableBytes() - RecordBatch.HEADER_SIZE),
            random.nextInt());
      }
      for (RecordReader.Depth depth : RecordReader.Depth.values()) {
        try {
          readAll(bad, depth);
        } catch (InvalidRecordException e) {
          failures++;
        } catch (RuntimeException | Error e) {
          throw new AssertionError("seed " + seed + " round " + round, e);
        }
      }
    }
    assertTrue(failures > 0, "seed " + seed);
  }

  @ParameterizedTest
  @EnumSource
  void truncatedBatchBodyIsRejected(Compression codec) {
    ByteBuf good =
        ApacheRecordBatchFixtures.magic2(
            0, codec, ApacheRecordBatchFixtures.random(new Random(8), 4));
    // Truncate the batch by more than 16 bytes each time. A smaller truncation might remove only
    // the trailer of a gzip or zstd stream, which would leave all records readable.
    int bodyBytes = good.readableBytes() - RecordBatch.HEADER_SIZE;
    for (int keptBytes = 0; keptBytes < bodyBytes - 16; keptBytes++) {
      ByteBuf truncated = good.copy(0, RecordBatch.HEADER_SIZE + keptBytes);
      truncated.setInt(8, RecordBatch.HEADER_SIZE + keptBytes - RecordBatch.LOG_OVERHEAD);
      assertThrows(
          InvalidRecordException.class, () -> readAll(truncated, RecordReader.Depth.WHOLE));
      assertThrows(
          InvalidRecordException.class, () -> readAll(truncated, RecordReader.Depth.SHAPE));
    }
  }

  @Test
  void wrongRecordCountIsRejected() {
    ByteBuf good =
        ApacheRecordBatchFixtures.magic2(
            0, Compression.ZSTD, ApacheRecordBatchFixtures.random(new Random(9), 4));
    for (int count : new int[] {-1, 0, 3, 5, Integer.MAX_VALUE}) {
      ByteBuf bad = good.copy().setInt(57, count);
      assertThrows(InvalidRecordException.class, () -> readAll(bad, RecordReader.Depth.SHAPE));
    }
  }

  @ParameterizedTest
  @EnumSource
  void hugeDeclaredRecordLengthIsRejectedWithoutAllocating(Compression codec) throws IOException {
    ByteBuf body = Unpooled.buffer();
    Varint.writeInt(body, Integer.MAX_VALUE - 64);
    body.writeZero(40);
    ByteBuf batch = batchWithBody(codec, body);
    // The declared record length exceeds the test JVM's heap, so a reader that tried to allocate
    // that much would fail with an OutOfMemoryError.
    assertThrows(InvalidRecordException.class, () -> readAll(batch, RecordReader.Depth.SHAPE));
    assertThrows(InvalidRecordException.class, () -> readAll(batch, RecordReader.Depth.WHOLE));
  }

  @Test
  void decompressionBombIsScannedWithoutBufferingIt() throws InvalidRecordException, IOException {
    int valueBytes = 400 << 20;
    ByteBuf out = Unpooled.buffer();
    out.writeZero(RecordBatch.HEADER_SIZE);
    try (OutputStream zstd = Compression.ZSTD.newOutputStream(out)) {
      ByteBuf head = Unpooled.buffer();
      int length = 1 + 1 + 1 + 1 + Varint.sizeOf(valueBytes) + valueBytes + 1;
      Varint.writeInt(head, length);
      head.writeZero(3);
      Varint.writeInt(head, -1);
      Varint.writeInt(head, valueBytes);
      head.readBytes(zstd, head.readableBytes());
      byte[] zeros = new byte[1 << 20];
      for (int i = 0; i < 400; i++) {
        zstd.write(zeros);
      }
      zstd.write(0);
    }
    finishHeader(out, Compression.ZSTD);
    assertTrue(out.readableBytes() < 100_000);
    try (RecordReader reader = new RecordReader(RecordReader.Depth.SHAPE, 0)) {
      reader.open(new RecordBatch().wrap(out, 0));
      assertTrue(reader.next());
      assertEquals(valueBytes, reader.record().valueSize());
      assertFalse(reader.next());
    }
    try (RecordReader reader = new RecordReader(RecordReader.Depth.WHOLE, 1 << 20)) {
      reader.open(new RecordBatch().wrap(out, 0));
      assertThrows(InvalidRecordException.class, reader::next);
    }
  }

  @Test
  void rejectsSnappyBlockWithImpossibleCompressionRatio() {
    ByteBuf body =
        Unpooled.buffer()
            .writeBytes(new byte[] {(byte) 0xff, (byte) 0xff, (byte) 0xff, (byte) 0xff, 7, 0});
    assertThrows(
        IOException.class, () -> Compression.SNAPPY.newInputStream(body, 0, body.readableBytes()));
  }

  @Test
  void rejectsSnappyBlockWhoseDeclaredSizeIsTooLargeForHeap() {
    int claimed = (int) (Runtime.getRuntime().maxMemory() / 7);
    ByteBuf body = Unpooled.buffer();
    for (int rest = claimed; rest > 0; rest >>= 7) {
      body.writeByte(rest > 0x7f ? rest | 0x80 : rest);
    }
    // Pad the block so that it passes the compression ratio check and is rejected only for its
    // declared size.
    body.writeZero(claimed / 20);
    IOException error =
        assertThrows(
            IOException.class,
            () -> Compression.SNAPPY.newInputStream(body, 0, body.readableBytes()));
    assertTrue(error.toString().contains("expands to: " + claimed), error::toString);
  }

  @Test
  void readsUnframedSnappyBlock() throws IOException {
    byte[] text = "a bare block, as librdkafka sends it, it, it, it".getBytes(UTF_8);
    ByteBuf body = Unpooled.wrappedBuffer(org.xerial.snappy.Snappy.compress(text));
    try (InputStream in = Compression.SNAPPY.newInputStream(body, 0, body.readableBytes())) {
      assertEquals(new String(text, UTF_8), new String(in.readAllBytes(), UTF_8));
    }
  }

  @Test
  void unknownCompressionCodecIsRejected() {
    ByteBuf buf =
        ApacheRecordBatchFixtures.magic2(
            0, Compression.NONE, ApacheRecordBatchFixtures.random(new Random(10), 1));
    buf.setShort(21, 5);
    InvalidRecordException e =
        assertThrows(InvalidRecordException.class, () -> readAll(buf, RecordReader.Depth.SHAPE));
    assertEquals(InvalidRecordException.Kind.INVALID, e.kind());
  }

  private static ByteBuf batchWithBody(Compression codec, ByteBuf body) throws IOException {
    ByteBuf out = Unpooled.buffer();
    out.writeZero(RecordBatch.HEADER_SIZE);
    try (OutputStream stream = codec.newOutputStream(out)) {
      body.getBytes(0, stream, body.readableBytes());
    }
    finishHeader(out, codec);
    return out;
  }

  private static void finishHeader(ByteBuf out, Compression codec) {
    out.setInt(8, out.readableBytes() - RecordBatch.LOG_OVERHEAD)
        .setByte(16, 2)
        .setShort(21, codec.id())
        .setInt(57, 1);
  }

  private static void readAll(ByteBuf buf, RecordReader.Depth depth) throws InvalidRecordException {
    try (RecordReader reader = new RecordReader(depth, 1 << 20)) {
      reader.open(new RecordBatch().wrap(buf, 0));
      while (reader.next()) {
        assertTrue(reader.record().keySize() >= -1);
      }
    }
  }

  private static InvalidRecordException iterationFailure(ByteBuf buf) {
    return assertThrows(InvalidRecordException.class, () -> new Records().wrap(buf).next());
  }
}
