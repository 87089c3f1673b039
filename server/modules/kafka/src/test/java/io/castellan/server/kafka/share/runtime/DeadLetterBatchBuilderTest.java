package io.castellan.server.kafka.share.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.share.partition.DeadLetterOffsetRange;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeadLetterBatchBuilderTest {
  private static final int RECORDS = 20;
  private static final int VALUE_BYTES = 600_000;

  @Test
  void copiesHighlyCompressedLargeRecordsInChunks(@TempDir Path directory) throws Exception {
    try (PartitionLeaderFixture partitions = new PartitionLeaderFixture(directory)) {
      PartitionHandle partition = partitions.lead(0, 1);
      ByteBuf compressed = Unpooled.directBuffer();
      RecordBatchBuilder builder = new RecordBatchBuilder(compressed).compression(Compression.ZSTD);
      for (int i = 0; i < RECORDS; i++) {
        builder.append(1000, null, new byte[VALUE_BYTES]);
      }
      builder.finish();
      PartitionLeaderFixture.append(partition, compressed);

      DeadLetterOffsetRange all = new DeadLetterOffsetRange(0, RECORDS - 1, (short) 1, true);
      for (long next = 0; next < RECORDS; next += 2) {
        DeadLetterBatchBuilder batch =
            new DeadLetterBatchBuilder("g", partition.topicPartition(), all, 1 << 30);
        assertEquals(next + 2, batch.read(partition.view(), next));
        ByteBuf out = Unpooled.buffer();
        assertEquals(next + 2, batch.write(out, next, next + 2, 1000));
        assertTrue(out.readableBytes() > 2 * VALUE_BYTES, "the record values are copied");
      }
    }
  }

  @Test
  void skipsSourceRecordsThatWereDeletedFromLog(@TempDir Path directory) throws Exception {
    try (PartitionLeaderFixture partitions = new PartitionLeaderFixture(directory)) {
      PartitionHandle partition = partitions.lead(0, 1);
      for (int i = 0; i < 3; i++) {
        PartitionLeaderFixture.append(partition);
      }
      CompletableFuture<ErrorCode> deleted = new CompletableFuture<>();
      partition.deleteRecords(2, 10_000, (error, logStartOffset) -> deleted.complete(error));
      assertEquals(ErrorCode.NONE, deleted.get(10, TimeUnit.SECONDS));

      assertEquals(2, builderUpTo(partition, 2).read(partition.view(), 0));
      assertEquals(1, builderUpTo(partition, 0).read(partition.view(), 0));
    }
  }

  @Test
  void readingRecordsFromClosedLogThrowsIoException(@TempDir Path directory) throws Exception {
    PartitionHandle partition;
    try (PartitionLeaderFixture partitions = new PartitionLeaderFixture(directory)) {
      partition = partitions.lead(0, 1);
      PartitionLeaderFixture.append(partition);
    }
    DeadLetterBatchBuilder batch = builderUpTo(partition, 0);
    LogView view = partition.view();
    assertThrows(IOException.class, () -> batch.read(view, 0));
  }

  private static DeadLetterBatchBuilder builderUpTo(PartitionHandle partition, long lastOffset) {
    DeadLetterOffsetRange records = new DeadLetterOffsetRange(0, lastOffset, (short) 1, true);
    return new DeadLetterBatchBuilder("g", partition.topicPartition(), records, 1 << 20);
  }
}
