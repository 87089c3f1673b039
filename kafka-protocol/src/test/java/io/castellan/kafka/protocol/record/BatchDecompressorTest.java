package io.castellan.kafka.protocol.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.github.luben.zstd.Zstd;
import com.sun.management.ThreadMXBean;
import io.castellan.kafka.protocol.record.RecordCompressionFramingVariants.Handling;
import io.castellan.kafka.protocol.record.RecordCompressionFramingVariants.Variant;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.util.ResourceLeakDetector;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that {@link BatchDecompressor} yields the same records as the streaming decompressors and
 * as Apache Kafka's consumer. Each test reuses one decompressor, which exposes any state that leaks
 * from one batch to the next.
 */
class BatchDecompressorTest {
  private static final int MAX_RECORD_BYTES = 1 << 20;
  private static final int MAX_BUFFER_BYTES = 4 << 20;
  private static final int ZSTD_RAW_BLOCK = 0;
  private static final int ZSTD_COMPRESSED_BLOCK = 2;
  private static final ResourceLeakDetector.Level LEAK_DETECTION = ResourceLeakDetector.getLevel();
  private static final int MUTATIONS = Integer.getInteger("castellan.mutations", 400);

  private record Entry(
      long offset,
      long timestamp,
      @Nullable ByteBuffer key,
      @Nullable ByteBuffer value,
      int headerCount) {}

  /** The records that a reader returned, and the error that stopped it. */
  private record Outcome(List<Entry> entries, @Nullable String error) {}

  private final BatchDecompressor decompressor = new BatchDecompressor(MAX_BUFFER_BYTES);
  private final ByteBuf buffer = Unpooled.directBuffer();

  /** The leak detector creates a stack trace for each buffer, which is slow and allocates. */
  @BeforeAll
  static void disableLeakDetection() {
    ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
  }

  @AfterAll
  static void restoreLeakDetection() {
    ResourceLeakDetector.setLevel(LEAK_DETECTION);
  }

  @AfterEach
  void release() {
    decompressor.close();
    buffer.release();
  }

  static List<Variant> variants() {
    return RecordCompressionFramingVariants.all();
  }

  @ParameterizedTest
  @MethodSource("variants")
  void decompressesEachFrameFormatToSameRecordsAsApacheKafka(Variant variant) throws IOException {
    for (int count : new int[] {1500, 30, 400}) {
      RecordBatch batch = batch(variant.codec(), count, variant.encoder().encode(records(count)));
      Outcome outcome = readBothWays(batch);
      if (variant.handling() == Handling.REJECTED) {
        assertNotNull(outcome.error);
      } else {
        assertNull(outcome.error);
        assertEquals(count, outcome.entries.size());
        assertEquals(readWithApache(batch), outcome.entries);
        assertEquals(variant.handling() == Handling.FAST_PATH, decompress(batch) != null);
      }
    }
  }

  @ParameterizedTest
  @MethodSource("variants")
  void corruptBatchFailsWithSameErrorAsInStreamingDecompression(Variant variant)
      throws IOException {
    Random random = new Random(variant.toString().hashCode());
    int rejected = 0;
    for (int count : new int[] {12, 400}) {
      byte[] records = records(count);
      byte[] body = variant.encoder().encode(records);
      for (int i = 0; i < MUTATIONS / (count == 400 ? 10 : 1); i++) {
        byte[] mutated =
            i % 8 == 0 ? variant.encoder().encode(mutate(records, random)) : mutate(body, random);
        rejected += readBothWays(batch(variant.codec(), count, mutated)).error == null ? 0 : 1;
      }
    }
    assertTrue(rejected > 0);
  }

  @ParameterizedTest
  @EnumSource
  void readsReadOnlyAndCompositeBuffers(Compression codec) throws IOException {
    RecordBatch batch = batch(codec, 30, compress(codec, records(30)));
    List<Entry> expected = readWithApache(batch);
    ByteBuffer heap = ByteBuffer.wrap(ByteBufUtil.getBytes(buffer));
    int half = buffer.readableBytes() / 2;
    for (ByteBuf source :
        List.of(
            Unpooled.wrappedBuffer(buffer.nioBuffer().asReadOnlyBuffer()),
            Unpooled.wrappedBuffer(heap.asReadOnlyBuffer()),
            buffer.asReadOnly(),
            Unpooled.wrappedBuffer(
                buffer.slice(0, half), buffer.slice(half, buffer.readableBytes() - half)))) {
      Outcome outcome = readBothWays(new RecordBatch().wrap(source, batch.index()));
      assertEquals(new Outcome(expected, null), outcome, source::toString);
    }
  }

  /**
   * Returns a randomly corrupted copy of the data. Bytes are changed, mostly near the start or the
   * end, and are sometimes removed or appended.
   */
  private static byte[] mutate(byte[] data, Random random) {
    int extra = random.nextInt(6) == 0 ? random.nextInt(-12, 12) : 0;
    int length = random.nextInt(30) == 0 ? random.nextInt(1, 24) : data.length + extra;
    byte[] mutated = Arrays.copyOf(data, length);
    for (int changes = random.nextInt(3); changes > 0; changes--) {
      int fromEdge = random.nextInt(Math.min(length, 24));
      int index =
          switch (random.nextInt(3)) {
            case 0 -> fromEdge;
            case 1 -> length - 1 - fromEdge;
            default -> random.nextInt(length);
          };
      int flipped = mutated[index] ^ (1 << random.nextInt(8));
      mutated[index] = (byte) (random.nextInt(4) == 0 ? 0 : flipped);
    }
    return mutated;
  }

  @Test
  void doesNotDecompressZstdBlockAboveMaximumBlockSize() {
    int blockBytes = 200_000;
    // A single-segment frame with one RLE block. Only libzstd's single-pass mode accepts it.
    ByteBuf frame = Unpooled.buffer().writeIntLE(0xFD2FB528).writeByte(0xa0).writeIntLE(blockBytes);
    byte[] body = ByteBufUtil.getBytes(frame.writeMediumLE(blockBytes << 3 | 3).writeByte(0));
    assertEquals(blockBytes, Zstd.decompress(body, blockBytes).length);
    assertNull(decompress(batch(Compression.ZSTD, 1, body)));
  }

  @Test
  void rejectsZstdFrameWithWrongContentSizeAndEmptyLastBlock() {
    assertNull(readBothWays(zstdBatchWithEmptyLastBlock(0, ZSTD_RAW_BLOCK)).error);
    assertRejectedAsByApacheKafka(zstdBatchWithEmptyLastBlock(5, ZSTD_RAW_BLOCK));
  }

  @Test
  void rejectsZstdFrameWithContentSizeAndEmptyCompressedBlock() {
    assertRejectedAsByApacheKafka(zstdBatchWithEmptyLastBlock(0, ZSTD_COMPRESSED_BLOCK));
  }

  private void assertRejectedAsByApacheKafka(RecordBatch batch) {
    assertThrows(KafkaException.class, () -> readWithApache(batch));
    assertNotNull(readBothWays(batch).error);
  }

  /** Builds a single-segment frame of a raw block with one record, and an empty last block. */
  private RecordBatch zstdBatchWithEmptyLastBlock(int contentSizeError, int lastBlockType) {
    byte[] records = records(1);
    ByteBuf frame = Unpooled.buffer().writeIntLE(0xFD2FB528).writeByte(0xa0);
    frame.writeIntLE(records.length + contentSizeError);
    frame.writeMediumLE(records.length << 3).writeBytes(records);
    frame.writeMediumLE(lastBlockType << 1 | 1);
    return batch(Compression.ZSTD, 1, ByteBufUtil.getBytes(frame));
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void everyChangeOfOneByteGivesSameOutcomeAsStreamingDecompression(Compression codec) {
    byte[] body =
        body(
            new RecordBatchBuilder(Unpooled.buffer())
                .compression(codec)
                .append(0, null, new byte[] {1})
                .finish());
    for (int index = 0; index < body.length; index++) {
      for (int value = 0; value < 256; value++) {
        byte[] mutated = body.clone();
        mutated[index] = (byte) value;
        readBothWays(batch(codec, 1, mutated));
      }
    }
  }

  @Test
  void lz4MatchWithOffsetZeroDoesNotExposeThePreviousBatch() throws IOException {
    byte[] header = Arrays.copyOf(compress(Compression.LZ4, new byte[0]), 7);
    // Build an LZ4 block with one literal, a 119-byte match at the invalid offset 0, and 14 more
    // literals.
    ByteBuf block = Unpooled.buffer().writeByte(0x1f).writeZero(3).writeByte(100);
    block.writeByte(0xe0).writeZero(14);
    ByteBuf frame = Unpooled.buffer().writeBytes(header).writeIntLE(block.readableBytes());
    byte[] body = ByteBufUtil.getBytes(frame.writeBytes(block).writeIntLE(0));

    byte[] secret = "s".repeat(1000).getBytes(UTF_8);
    assertNotNull(decompress(batch(Compression.LZ4, 1, compress(Compression.LZ4, secret))));
    ByteBuf result = decompress(batch(Compression.LZ4, 1, body));
    assertEquals(-1, result == null ? -1 : result.bytesBefore((byte) 's'));
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void batchTooLargeForBufferFallsBackToStreamingDecompression(Compression codec)
      throws IOException {
    int count = MAX_BUFFER_BYTES / MAX_RECORD_BYTES * 2 + 1;
    ByteBuf plain = Unpooled.buffer();
    RecordBatchBuilder builder = new RecordBatchBuilder(plain);
    for (int i = 0; i < count; i++) {
      builder.append(0, null, new byte[MAX_RECORD_BYTES / 2]);
    }
    RecordBatch batch = batch(codec, count, compress(codec, body(builder.finish())));
    assertNull(decompress(batch));
    assertEquals(count, readBothWays(batch).entries.size());
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void enforcesRecordSizeLimits(Compression codec) throws Exception {
    RecordBatch batch = batch(codec, 3, compress(codec, records(3)));
    assertNotNull(read(batch, new RecordReader(RecordReader.Depth.WHOLE, 10, decompressor)).error);
    RecordReader limited = new RecordReader(RecordReader.Depth.WHOLE, 1 << 20, decompressor);
    assertNotNull(read(batch, limited.maxExpandedBytes(10)).error);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void allocatesNoBuffersAfterTheFirstBatch(Compression codec) throws Exception {
    RecordBatch batch = batch(codec, 400, compress(codec, records(400)));
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    try (RecordReader reader = new RecordReader(RecordReader.Depth.SHAPE, 0, decompressor)) {
      assertEquals(400, countRecords(reader.open(batch)));
      long before = threads.getCurrentThreadAllocatedBytes();
      for (int i = 0; i < 100; i++) {
        countRecords(reader.open(batch));
      }
      long bytesPerBatch = (threads.getCurrentThreadAllocatedBytes() - before) / 100;
      assertTrue(bytesPerBatch < 2000, () -> "allocated " + bytesPerBatch + " bytes per batch");
    }
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void closedDecompressorFreesItsBufferAndCanBeReused(Compression codec) throws IOException {
    byte[] records = records(3);
    RecordBatch batch = batch(codec, 3, compress(codec, records));
    ByteBuf first = decompress(batch);
    assertNotNull(first);
    decompressor.close();
    assertEquals(0, first.refCnt());
    assertEquals(Unpooled.wrappedBuffer(records), decompress(batch));
  }

  private static int countRecords(RecordReader reader) throws InvalidRecordException {
    int count = 0;
    while (reader.next()) {
      count++;
    }
    return count;
  }

  /**
   * Returns uncompressed test records. Records 501 to 1299 have random values, which do not
   * compress.
   */
  private static byte[] records(int count) {
    Random random = new Random(count);
    RecordBatchBuilder builder = new RecordBatchBuilder(Unpooled.buffer());
    for (int i = 0; i < count; i++) {
      byte[] key = ("key-" + random.nextInt(100)).getBytes(UTF_8);
      byte[] value = ("{\"id\":" + random.nextInt() + "}").repeat(12).getBytes(UTF_8);
      if (i > 500 && i < 1300) {
        random.nextBytes(value);
      }
      List<RecordHeader> headers = i % 3 == 0 ? List.of(new RecordHeader("h", key)) : List.of();
      builder.append(i, i % 5 == 4 ? null : key, i % 7 == 6 ? null : value, headers);
    }
    return body(builder.finish());
  }

  private static byte[] body(RecordBatch batch) {
    return ByteBufUtil.getBytes(
        batch.buffer(), RecordBatch.HEADER_SIZE, batch.sizeInBytes() - RecordBatch.HEADER_SIZE);
  }

  private static byte[] compress(Compression codec, byte[] data) throws IOException {
    ByteBuf out = Unpooled.buffer();
    try (var stream = codec.newOutputStream(out)) {
      stream.write(data);
    }
    return ByteBufUtil.getBytes(out);
  }

  /** Builds a batch in the middle of the test's direct buffer, as in a Produce request. */
  private RecordBatch batch(Compression codec, int count, byte[] body) {
    int start = 19;
    RecordBatch batch =
        new RecordBatchBuilder(buffer.clear().writeZero(start)).append(0, null, null).finish();
    buffer.writerIndex(start + RecordBatch.HEADER_SIZE).writeBytes(body);
    buffer
        .setInt(
            start + RecordBatch.LENGTH_OFFSET,
            buffer.writerIndex() - start - RecordBatch.LOG_OVERHEAD)
        .setShort(start + RecordBatch.ATTRIBUTES_OFFSET, codec.id())
        .setInt(start + RecordBatch.LAST_OFFSET_DELTA_OFFSET, count - 1)
        .setInt(start + RecordBatch.COUNT_OFFSET, count)
        .setInt(start + RecordBatch.CRC_OFFSET, batch.computeCrc())
        .writeZero(32);
    return batch;
  }

  private @Nullable ByteBuf decompress(RecordBatch batch) {
    return decompressor.decompress(
        requireNonNull(batch.compression()),
        batch.buffer(),
        batch.index() + RecordBatch.HEADER_SIZE,
        batch.sizeInBytes() - RecordBatch.HEADER_SIZE);
  }

  private Outcome readBothWays(RecordBatch batch) {
    Outcome expected = read(batch, new RecordReader(RecordReader.Depth.WHOLE, MAX_RECORD_BYTES));
    assertEquals(
        expected,
        read(batch, new RecordReader(RecordReader.Depth.WHOLE, MAX_RECORD_BYTES, decompressor)));
    return expected;
  }

  private static Outcome read(RecordBatch batch, RecordReader reader) {
    List<Entry> entries = new ArrayList<>();
    try (reader) {
      for (reader.open(batch); reader.next(); ) {
        Record record = reader.record();
        entries.add(
            new Entry(
                record.offset(),
                record.timestamp(),
                copy(record.key()),
                copy(record.value()),
                record.headers().size()));
      }
      return new Outcome(entries, null);
    } catch (InvalidRecordException e) {
      return new Outcome(entries, e.kind() + ": " + e.getMessage());
    }
  }

  private static @Nullable ByteBuffer copy(@Nullable ByteBuf bytes) {
    return bytes == null ? null : ByteBuffer.wrap(ByteBufUtil.getBytes(bytes));
  }

  private static List<Entry> readWithApache(RecordBatch batch) {
    byte[] bytes = ByteBufUtil.getBytes(batch.buffer(), batch.index(), batch.sizeInBytes());
    List<Entry> entries = new ArrayList<>();
    for (var record : MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)).records()) {
      entries.add(
          new Entry(
              record.offset(),
              record.timestamp(),
              record.key(),
              record.value(),
              record.headers().length));
    }
    return entries;
  }
}
