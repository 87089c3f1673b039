package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Appends batches with a valid CRC but otherwise arbitrary bytes. An append must never throw, which
 * would stop the storage lane and the broker, and every accepted batch must be readable, searchable
 * and recoverable.
 */
class MalformedRecordBatchAppendTest {
  private static final int ROUNDS = 1500;
  private static final int SIZE_END = 12;
  private static final int CRC_OFFSET = 17;
  private static final byte[] EXTREMES = {0, 1, -1, Byte.MIN_VALUE, Byte.MAX_VALUE};

  @TempDir Path root;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "compression.type=producer",
        "compression.type=zstd",
        "compression.type=uncompressed",
        "message.timestamp.type=LogAppendTime",
        "cleanup.policy=compact",
        "segment.bytes=2000"
      })
  void appendingMalformedBatchNeverThrows(String setting) throws Exception {
    long seed = Long.getLong("castellan.seed", System.nanoTime());
    Random random = new Random(seed);
    String[] keyAndValue = setting.split("=", 2);
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, keyAndValue[0], keyAndValue[1])) {
      int accepted = 0;
      for (int i = 0; i < ROUNDS; i++) {
        LogAppendResult result = test.append(malformedBatch(random));
        accepted += result.error() == ErrorCode.NONE ? 1 : 0;
        test.log.view().offsetForTimestamp(random.nextLong());
      }
      assertTrue(accepted > 0, "no batch was accepted, so the test covered nothing");
      List<String> all = test.readAll();
      long end = test.log.logEndOffset();
      test.crash();
      assertEquals(end, test.log.logEndOffset());
      assertEquals(all, test.readAll());
      test.restart();
      assertEquals(all, test.readAll());
    } catch (Exception | AssertionError e) {
      throw new AssertionError("seed: " + seed, e);
    }
  }

  @Test
  void recompressionRejectsRecordTooLargeForHeap() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(
            root, "compression.type", "lz4", "max.message.bytes", "2000000000")) {
      ByteBuf bomb = Unpooled.directBuffer();
      new RecordBatchBuilder(bomb)
          .compression(Compression.ZSTD)
          .append(
              PartitionLogFixture.NOW,
              null,
              new byte[(int) (Runtime.getRuntime().maxMemory() / 30)])
          .finish();
      assertEquals(ErrorCode.INVALID_RECORD, test.append(bomb).error());
      assertEquals(0, test.appendValues(PartitionLogFixture.NOW, "the log is served on"));
    }
  }

  private static ByteBuf malformedBatch(Random random) {
    Compression[] codecs = Compression.values();
    ByteBuf batch =
        random.nextBoolean()
            ? PartitionLogFixture.batch(
                codecs[random.nextInt(codecs.length)], PartitionLogFixture.NOW, "a", "b", "c")
            : PartitionLogFixture.producerBatch(
                random.nextInt(3), 0, random.nextInt(3), false, "d", "e");
    int changes = random.nextInt(4);
    for (int i = 0; i < changes; i++) {
      // Put most corruptions in the batch header. Rarely touch the magic and size fields, or every
      // batch would be rejected for the same reason.
      int end = random.nextInt(4) == 0 ? batch.readableBytes() : RecordBatch.HEADER_SIZE;
      int index = CRC_OFFSET + 4 + random.nextInt(end - CRC_OFFSET - 4);
      batch.setByte(
          index,
          random.nextBoolean() ? EXTREMES[random.nextInt(EXTREMES.length)] : random.nextInt());
    }
    if (random.nextInt(20) == 0) {
      batch.setByte(random.nextInt(SIZE_END), random.nextInt());
    }
    if (batch.getInt(8) == batch.readableBytes() - SIZE_END) {
      batch.setInt(CRC_OFFSET, new RecordBatch().wrap(batch, 0).computeCrc());
    }
    return batch;
  }
}
