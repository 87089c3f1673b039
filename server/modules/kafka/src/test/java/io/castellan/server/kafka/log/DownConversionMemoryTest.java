package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.kafka.handler.fetch.DownConvertedLogSlice;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the memory held by down-converted responses that the consumer is not reading. */
class DownConversionMemoryTest {
  @TempDir Path root;

  private final List<DownConvertedLogSlice> pending = new ArrayList<>();

  @Test
  void doesNotRetainDecompressedRecords() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.append(
          PartitionLogFixture.batch(Compression.LZ4, PartitionLogFixture.NOW, "0".repeat(8 << 20)));
      long before = liveHeapBytes();
      for (int i = 0; i < 20; i++) {
        startDownConversion(test, 1 << 20, Runnable::run);
      }
      long held = liveHeapBytes() - before;
      assertTrue(held < 64 << 20, "bytes held: " + held);
    } finally {
      pending.forEach(DownConvertedLogSlice::release);
    }
  }

  @ParameterizedTest
  @CsvSource({"100", "500000", "900000", "2000000"})
  void downConvertedRecordsDroppedFromMemoryAreRegeneratedIdentically(int maxBytes)
      throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      for (String letter : List.of("a", "b", "c")) {
        test.appendValues(PartitionLogFixture.NOW, letter.repeat(400_000));
      }
      AtomicInteger chunksConverted = new AtomicInteger();
      for (int i = 0; i < 50; i++) {
        startDownConversion(
            test,
            maxBytes,
            task -> {
              chunksConverted.incrementAndGet();
              task.run();
            });
      }
      ByteBuf first = send(pending.get(0));
      int chunksOfFirst = chunksConverted.getAndSet(0);
      assertEquals(first, send(pending.get(49)));
      assertEquals(chunksOfFirst + 1, chunksConverted.get());
    } finally {
      pending.forEach(DownConvertedLogSlice::release);
    }
  }

  private void startDownConversion(PartitionLogFixture test, int maxBytes, Executor executor) {
    LogSegmentSlice slice = test.log.view().read(0, maxBytes, FetchIsolation.LOG_END, true).slice();
    assertNotNull(slice);
    DownConvertedLogSlice.Params params =
        new DownConvertedLogSlice.Params(1, 0, maxBytes, true, 64 << 20);
    DownConvertedLogSlice converted =
        DownConvertedLogSlice.start(slice, params, executor, records -> {}).records();
    assertNotNull(converted);
    pending.add(converted);
  }

  private static ByteBuf send(DownConvertedLogSlice converted) {
    ByteBuf sent = Unpooled.buffer();
    while (sent.readableBytes() < converted.sizeInBytes()) {
      converted.next(chunk -> {
        ByteBuf bytes = assertInstanceOf(ByteBuf.class, chunk);
        sent.writeBytes(bytes);
        bytes.release();
      });
    }
    assertEquals(converted.sizeInBytes(), sent.readableBytes());
    return sent;
  }

  private static long liveHeapBytes() {
    ManagementFactory.getMemoryMXBean().gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }
}
