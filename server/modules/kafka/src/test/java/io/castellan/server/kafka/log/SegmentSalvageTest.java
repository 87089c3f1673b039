package io.castellan.server.kafka.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A torn write of the definitions was never confirmed, and must not count as a lost record. */
class SegmentSalvageTest {
  private final ByteBuf batches = Unpooled.buffer();
  private int lastPosition;

  @TempDir Path directory;

  @BeforeEach
  void writeCompactedLog() {
    for (long offset : new long[] {0, 40, 41}) {
      lastPosition = batches.writerIndex();
      new RecordBatchBuilder(batches)
          .baseOffset(offset)
          .append(0, new byte[] {1}, "v".repeat(1000).getBytes(UTF_8))
          .finish();
    }
  }

  @Test
  void zerosDoNotDiscreditTheBatchAfterAGap() throws IOException {
    batches.setZero(lastPosition, batches.writerIndex() - lastPosition);
    assertLastBatchTorn(true);
  }

  @Test
  void writeMayEndAtASectorWithinAPage() throws IOException {
    int sector = (lastPosition / 512 + 1) * 512;
    batches.setZero(sector, batches.writerIndex() - sector);
    assertLastBatchTorn(true);
  }

  @Test
  void changedByteIsDamage() throws IOException {
    batches.setByte(lastPosition + 500, 0);
    assertLastBatchTorn(false);
  }

  private void assertLastBatchTorn(boolean expected) throws IOException {
    Path file =
        Files.write(directory.resolve("00000000000000000000.log"), ByteBufUtil.getBytes(batches));
    LogSegment segment = LogSegment.open(file, 0, 0);
    try {
      var salvage =
          new SegmentSalvage(
              new TopicPartition("__amqp_definitions", 0),
              segment,
              segment.sizeInBytes(),
              SegmentSalvage.UNKNOWN_END);
      assertEquals(41, salvage.firstLostOffset());
      assertEquals(expected, salvage.isTorn(true));
    } finally {
      segment.release();
    }
  }
}
