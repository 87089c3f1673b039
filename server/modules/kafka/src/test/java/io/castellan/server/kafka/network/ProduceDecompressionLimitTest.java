package io.castellan.server.kafka.network;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.DecompressionCost;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.partition.PartitionAppendRequest;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.partition.ReplicaManagerFixture;
import io.castellan.testing.Await;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that appends obey the limit on what an event loop decompresses per socket read. */
class ProduceDecompressionLimitTest {
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
  private static final int LIMIT_BYTES = DecompressionCost.MAX_COMPRESSED_BYTES;

  @TempDir Path root;

  @Test
  void onlyCompressedBatchesBeyondTheLimitGoToTheLaneThread() {
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(List.of(root), Map.of())) {
      assertEquals(ErrorCode.NONE, broker.becomeLeader(ORDERS, 1));
      PartitionHandle partition = broker.find(ORDERS);
      for (int i = 0; i < 50; i++) {
        awaitInlineAppend(partition, Compression.LZ4, 0);
        assertFalse(appendsInline(partition, Compression.LZ4, LIMIT_BYTES));
      }
      awaitInlineAppend(partition, Compression.NONE, LIMIT_BYTES);
    }
  }

  /** Retries, because an append runs inline only while the lane's own thread is idle. */
  private static void awaitInlineAppend(
      PartitionHandle partition, Compression codec, int earlierBytes) {
    Await.strictly(() -> appendsInline(partition, codec, earlierBytes));
  }

  /** Appends a small batch in a socket read that already had this many compressed bytes. */
  private static boolean appendsInline(
      PartitionHandle partition, Compression codec, int earlierBytes) {
    ByteBuf records = Unpooled.buffer();
    new RecordBatchBuilder(records).compression(codec).append(1000, null, new byte[10]).finish();
    CompletableFuture<Thread> appender = new CompletableFuture<>();
    LaneTaskBatcher batcher = new LaneTaskBatcher();
    batcher.begin();
    assertTrue(batcher.reserveDecompression(earlierBytes));
    partition.append(
        new PartitionAppendRequest(
            records,
            AppendOrigin.CLIENT,
            (short) 1,
            10_000,
            result -> appender.complete(Thread.currentThread())),
        batcher);
    batcher.end();
    return ReplicaManagerFixture.await(appender) == Thread.currentThread();
  }
}
