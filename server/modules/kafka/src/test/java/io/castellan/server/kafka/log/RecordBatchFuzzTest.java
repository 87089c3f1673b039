package io.castellan.server.kafka.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.DownConverter;
import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.fuzz.FuzzTarget;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.log.producer.ProducerBudget;
import io.castellan.server.kafka.log.producer.ProducerStateManager;
import io.castellan.server.kafka.log.producer.TxnVerificationState;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * Fuzzes the leader's validation with record batches and legacy message sets. Apache Kafka's
 * consumer must be able to read whatever is accepted, also after down-conversion.
 *
 * <p>Input: a byte that selects the topic config, a byte that selects a codec to apply after the
 * mutation (so that mutations also reach the records inside), and the records.
 */
class RecordBatchFuzzTest implements FuzzTarget {
  private static final int MAX_RECORD_BYTES = 1 << 20;
  private static final Compression[] CODECS = Compression.values();
  private static final List<TopicConfig> CONFIGS =
      List.of(
          PartitionLogFixture.config(),
          PartitionLogFixture.config("compression.type", "uncompressed"),
          PartitionLogFixture.config("compression.type", "snappy"),
          PartitionLogFixture.config("message.timestamp.type", "LogAppendTime"),
          PartitionLogFixture.config(
              "cleanup.policy", "compact", "message.timestamp.before.max.ms", "1000"),
          PartitionLogFixture.config("compression.type", "lz4", "max.message.bytes", "200"));

  private record Entry(@Nullable ByteBuffer key, @Nullable ByteBuffer value) {}

  @Override
  public List<byte[]> seeds(Path directory) throws InvalidRecordException {
    List<byte[]> seeds = new ArrayList<>();
    for (Compression codec : CODECS) {
      for (int magic = codec == Compression.ZSTD ? 2 : 0; magic <= 2; magic++) {
        seeds.add(seed(seeds.size(), Compression.NONE, downConvert(batch(codec), magic)));
        seeds.add(seed(seeds.size(), codec, downConvert(batch(Compression.NONE), magic)));
      }
    }
    return seeds;
  }

  private static ByteBuf batch(Compression codec) {
    ByteBuf batch = Unpooled.buffer();
    byte[] key = "key".getBytes(UTF_8);
    new RecordBatchBuilder(batch)
        .compression(codec)
        .producer(7, (short) 0, 0, false)
        .append(PartitionLogFixture.NOW, key, "value value value value".getBytes(UTF_8))
        .append(PartitionLogFixture.NOW + 1, key, null, List.of(new RecordHeader("header", key)))
        .finish();
    return batch;
  }

  private static byte[] seed(int config, Compression codec, ByteBuf records) {
    return ByteBufUtil.getBytes(
        Unpooled.buffer().writeByte(config).writeByte(codec.id()).writeBytes(records));
  }

  @Override
  public int mutations() {
    return 3000;
  }

  @Override
  public long allocationLimitBytes(int inputBytes) {
    // The allocation limit is high because every pass over an LZ4 batch allocates a block buffer of
    // up to 4 MiB, however small the batch is.
    return (96L << 20) + 4096L * inputBytes;
  }

  @Override
  public boolean fuzz(byte[] input, Path directory) throws Exception {
    if (input.length < 2) {
      return false;
    }
    ByteBuf sent = Unpooled.wrappedBuffer(input);
    TopicConfig config = CONFIGS.get(sent.readUnsignedByte() % CONFIGS.size());
    Compression codec = CODECS[sent.readUnsignedByte() % CODECS.length];
    FuzzedBatchCrcFixer.fixCrcs(sent, true);
    if (codec != Compression.NONE && sent.readableBytes() >= RecordBatch.HEADER_SIZE) {
      sent = compress(sent, codec);
    }
    // Also parse the input without validation, as followers and the log cleaner do.
    List<Entry> entries = read(sent);

    // Only a batch in a direct buffer takes the BatchDecompressor's fast path.
    ByteBuf storedFromDirect = Unpooled.buffer();
    ByteBuf direct = Unpooled.directBuffer(sent.readableBytes()).writeBytes(sent.slice());
    LogAppendResult directResult = append(direct, config, storedFromDirect);
    direct.release();

    ByteBuf stored = Unpooled.buffer();
    LogAppendResult result = append(sent, config, stored);
    assertEquals(result.error(), directResult.error());
    assertEquals(stored, storedFromDirect);
    assertEquals(1, sent.refCnt());
    if (result.error() != ErrorCode.NONE) {
      assertEquals(0, stored.readableBytes());
      return false;
    }
    if (entries != null) {
      assertEquals(entries.size() - 1, result.lastOffset());
      assertEquals(entries, readWithApache(stored));
      if (new RecordBatch().wrap(stored, 0).compression() != Compression.ZSTD) {
        assertEquals(entries, readWithApache(downConvert(stored, input[0] & 1)));
      }
    }
    return true;
  }

  private static LogAppendResult append(ByteBuf sent, TopicConfig config, ByteBuf stored) {
    ProducerStateManager producers = new ProducerStateManager("topic-0");
    TxnVerificationState verifications = new TxnVerificationState();
    return new LeaderLogAppender(
            producers,
            verifications,
            new ProducerBudget(producers, verifications, new StateBudget(Long.MAX_VALUE)),
            (batches, nextOffset, largest, nowMs) -> stored.writeBytes(batches))
        .appendAsLeader(
            sent,
            new LeaderLogAppender.Context(
                config, AppendOrigin.CLIENT, null, 0, 0, 0, PartitionLogFixture.NOW));
  }

  /**
   * Compresses the records of a batch, or wraps a legacy message set in a compressed wrapper
   * message, without parsing the records.
   */
  private static ByteBuf compress(ByteBuf plain, Compression codec) throws IOException {
    ByteBuf out = Unpooled.buffer();
    int magic = plain.getByte(plain.readerIndex() + RecordBatch.MAGIC_OFFSET);
    if (magic == RecordBatch.MAGIC) {
      out.writeBytes(plain, RecordBatch.HEADER_SIZE);
      int attributes = out.getShort(RecordBatch.ATTRIBUTES_OFFSET);
      out.setShort(RecordBatch.ATTRIBUTES_OFFSET, (attributes & ~7) | codec.id());
    } else {
      out.writeZero(RecordBatch.MAGIC_OFFSET).writeByte(magic).writeByte(codec.id());
      out.writeZero(magic == 0 ? 0 : Long.BYTES).writeInt(-1).writeInt(0);
    }
    int bodyIndex = out.writerIndex();
    try (OutputStream body = codec.newOutputStream(out, codec.defaultLevel(), magic)) {
      plain.readBytes(body, plain.readableBytes());
    }
    if (magic != RecordBatch.MAGIC) {
      out.setInt(bodyIndex - Integer.BYTES, out.writerIndex() - bodyIndex);
    }
    out.setInt(Long.BYTES, out.writerIndex() - RecordBatch.LOG_OVERHEAD);
    FuzzedBatchCrcFixer.fixCrcs(out, false);
    return out;
  }

  /**
   * Returns the keys and values of the records, or null if they are invalid or too large to
   * compare.
   */
  private static @Nullable List<Entry> read(ByteBuf buffer) {
    List<Entry> entries = new ArrayList<>();
    long bytes = 0;
    try (EntryReader reader = new EntryReader(MAX_RECORD_BYTES)) {
      for (Records records = new Records().wrap(buffer); records.next(); ) {
        for (reader.open(records); reader.next(); ) {
          assertEquals(reader.record().headerCount(), reader.record().headers().size());
          entries.add(new Entry(copy(reader.record().key()), copy(reader.record().value())));
          bytes += reader.record().sizeInBytes();
          if (bytes > MAX_RECORD_BYTES) {
            return null;
          }
        }
      }
      return entries;
    } catch (InvalidRecordException rejected) {
      return null;
    }
  }

  private static @Nullable ByteBuffer copy(@Nullable ByteBuf bytes) {
    return bytes == null ? null : ByteBuffer.wrap(ByteBufUtil.getBytes(bytes));
  }

  private static List<Entry> readWithApache(ByteBuf buffer) {
    List<Entry> entries = new ArrayList<>();
    ByteBuffer bytes = ByteBuffer.wrap(ByteBufUtil.getBytes(buffer));
    for (var batch : MemoryRecords.readableRecords(bytes).batches()) {
      batch.ensureValid();
      for (var record : batch) {
        assertEquals(entries.size(), record.offset());
        entries.add(new Entry(record.key(), record.value()));
      }
    }
    return entries;
  }

  private static ByteBuf downConvert(ByteBuf batch, int magic) throws InvalidRecordException {
    ByteBuf out = Unpooled.buffer();
    try (DownConverter converter = new DownConverter(magic, 0, MAX_RECORD_BYTES)) {
      for (Records records = new Records().wrap(batch); records.next(); ) {
        assertEquals(DownConverter.Outcome.CONVERTED, converter.convert(records, out));
      }
    }
    return out;
  }
}
