package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.testing.Await;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests which appends may run inline on an event loop. */
class ProduceAppendOnEventLoopTest {
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

  @TempDir Path root;

  @ParameterizedTest
  @CsvSource({
    "GZIP, 1, compression.type, producer",
    "ZSTD, 1500000, compression.type, producer",
    "LZ4, 3000000, compression.type, producer",
    "SNAPPY, 3000000, compression.type, producer",
    "LZ4, 1, compression.type, gzip",
    "LZ4, 1, compression.lz4.level, 17",
    "ZSTD, 1, compression.zstd.level, 19",
    "NONE, 1, compression.type, gzip",
    "NONE, 1, flush.messages, 1000",
    "NONE, 700000, segment.bytes, 1048576"
  })
  void appendsThatMayBeSlowDoNotRunOnEventLoop(
      Compression codec, int valueBytes, String setting, String value) {
    try (ReplicaManagerFixture broker =
        new ReplicaManagerFixture(List.of(root), Map.of(setting, value))) {
      assertEquals(ErrorCode.NONE, broker.becomeLeader(ORDERS, 1));
      ByteBuf batch = batch(codec, valueBytes);
      for (int i = 0; i < 100; i++) {
        assertFalse(runsOnCallingThread(broker.find(ORDERS), batch.copy()));
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"NONE", "LZ4", "SNAPPY", "ZSTD"})
  void uncompressedOrQuicklyDecompressedAppendRunsOnCallingThread(Compression codec) {
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(List.of(root), Map.of())) {
      assertEquals(ErrorCode.NONE, broker.becomeLeader(ORDERS, 1));
      Await.strictly(() -> runsOnCallingThread(broker.find(ORDERS), batch(codec, 300_000)));
    }
  }

  private static ByteBuf batch(Compression codec, int valueBytes) {
    ByteBuf records = Unpooled.buffer();
    new RecordBatchBuilder(records)
        .compression(codec)
        .append(1000, null, new byte[valueBytes])
        .finish();
    return records;
  }

  private static boolean runsOnCallingThread(PartitionHandle partition, ByteBuf records) {
    CompletableFuture<Boolean> inline = new CompletableFuture<>();
    partition.appendInline(
        new PartitionAppendRequest(
            records,
            AppendOrigin.CLIENT,
            (short) 1,
            10_000,
            result -> inline.complete(partition.lane().isRunningInline())));
    partition.lane().runInline();
    return ReplicaManagerFixture.await(inline);
  }
}
