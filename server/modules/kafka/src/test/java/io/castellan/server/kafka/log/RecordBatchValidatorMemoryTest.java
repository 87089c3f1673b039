package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.record.BatchDecompressor;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.RecordReader;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class RecordBatchValidatorMemoryTest {
  @Test
  void stoppingALaneFreesItsDecompressor() throws Exception {
    ByteBuf buffer = Unpooled.directBuffer();
    RecordBatch batch =
        new RecordBatchBuilder(buffer)
            .compression(Compression.ZSTD)
            .append(0, null, new byte[100])
            .finish();
    FutureTask<ByteBuf> readValue =
        new FutureTask<>(() -> {
          BatchDecompressor decompressor = RecordBatchValidator.threadLocal().decompressor();
          try (RecordReader reader =
              new RecordReader(RecordReader.Depth.WHOLE, 1000, decompressor)) {
            assertTrue(reader.open(batch).next());
            return Objects.requireNonNull(reader.record().value());
          }
        });

    ByteBuf sliceOfDecompressorBuffer;
    try (Lane lane = new Lane("storage", 1, Clock.SYSTEM, (failed, cause) -> {})) {
      lane.start();
      lane.execute(readValue);
      sliceOfDecompressorBuffer = readValue.get();
      assertEquals(1, sliceOfDecompressorBuffer.refCnt());
    } finally {
      buffer.release();
    }

    assertEquals(0, sliceOfDecompressorBuffer.refCnt());
  }
}
