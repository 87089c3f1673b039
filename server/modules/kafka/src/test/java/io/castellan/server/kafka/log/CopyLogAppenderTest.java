package io.castellan.server.kafka.log;

import static io.castellan.server.kafka.log.PartitionLogFixture.NOW;
import static io.castellan.server.kafka.log.PartitionLogFixture.batch;
import static io.castellan.server.kafka.log.PartitionLogFixture.config;
import static io.castellan.server.kafka.log.PartitionLogFixture.producerBatch;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafkaclient.CopyAppend;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CopyLogAppenderTest {
  private static final String SOURCE = "cluster/topic";
  private PartitionLogFixture copy;

  @BeforeEach
  void create(@TempDir Path root) throws IOException {
    copy =
        PartitionLogFixture.create(
            root,
            TopicConfig.COPY_KEY,
            SOURCE,
            "compression.type",
            "gzip",
            "message.timestamp.type",
            "LogAppendTime",
            "max.message.bytes",
            "10");
  }

  @AfterEach
  void close() {
    copy.close();
  }

  private static ByteBuf at(long offset, String... values) {
    return batch(Compression.LZ4, 1234, values).setLong(0, offset);
  }

  private static ByteBuf gap(long offset, int span) {
    return new RecordBatchBuilder(Unpooled.buffer())
        .baseOffset(offset + span - 1)
        .finishEmpty(-1)
        .buffer();
  }

  private ErrorCode append(long end, ByteBuf... batches) {
    ByteBuf records =
        CopyAppend.of(
            SOURCE,
            end == 0 ? batches[0].getLong(0) : end,
            end == 0,
            Unpooled.copiedBuffer(batches));
    Stream.of(batches).forEach(ByteBuf::release);
    return copy.log.append(records, 7, NOW, AppendOrigin.COPY).error();
  }

  @Test
  void keepsOffsetsAcrossHugeGapsAndACrash() {
    long start = 5_000_000_000L;
    int span = CopyAppend.MAX_GAP;
    long later = start + 2 + 3L * span;
    assertEquals(
        ErrorCode.NONE,
        append(
            0,
            at(start, "a", "b"),
            gap(start + 2, span),
            gap(start + 2 + span, span),
            gap(later - span, span),
            at(later, "c")));
    assertEquals(ErrorCode.NONE, append(later + 1, gap(later + 1, 5)));
    copy.crashHost();
    assertEquals(
        List.of(start, later + 6), List.of(copy.log.logStartOffset(), copy.log.logEndOffset()));
    assertEquals(List.of(start + ":a", (start + 1) + ":b", later + ":c"), copy.readAll());
  }

  @Test
  void changesOnlyTheLeaderEpoch() {
    ByteBuf batch = at(0, "a");
    new RecordBatch().wrap(batch, 0).setPartitionLeaderEpoch(7);
    byte[] expected = ByteBufUtil.getBytes(batch);
    new RecordBatch().wrap(batch, 0).setPartitionLeaderEpoch(900);
    assertEquals(ErrorCode.NONE, append(0, batch));
    assertArrayEquals(
        expected,
        PartitionLogFixture.bytes(
            requireNonNull(
                copy.log.view().read(0, 1 << 20, FetchIsolation.LOG_END, true).slice())));
  }

  @Test
  void refusesWhatDoesNotContinueTheLog() {
    assertEquals(ErrorCode.INVALID_RECORD, append(0, at(-5, "a")));
    assertEquals(ErrorCode.INVALID_RECORD, append(0, at(Long.MAX_VALUE, "a")));
    assertEquals(ErrorCode.OFFSET_OUT_OF_RANGE, append(10, at(10, "a")));
    assertEquals(ErrorCode.NONE, append(0, at(10, "a")));
    assertEquals(ErrorCode.OFFSET_OUT_OF_RANGE, append(0, at(20, "b")));
    assertEquals(ErrorCode.INVALID_RECORD, append(11));
    assertEquals(ErrorCode.INVALID_RECORD, append(11, at(5_000_000_000L, "b")));
    assertEquals(
        ErrorCode.INVALID_RECORD,
        append(
            11,
            new RecordBatchBuilder(Unpooled.buffer())
                .baseOffset(11)
                .control()
                .append(0, null, null)
                .finish()
                .buffer()));
    assertEquals(ErrorCode.INVALID_RECORD, append(11, at(11, "b"), at(11, "c")));
    assertEquals(ErrorCode.INVALID_RECORD, append(11, at(11, "b"), at(12, "c").writerIndex(65)));
    assertEquals(ErrorCode.INVALID_RECORD, append(11, at(11, "b").setByte(30, 9)));
    assertEquals(
        ErrorCode.INVALID_RECORD, append(11, producerBatch(1, 0, 0, true, "b").setLong(0, 11)));
    assertEquals(
        ErrorCode.INVALID_RECORD,
        append(
            11,
            new RecordBatchBuilder(Unpooled.buffer())
                .baseOffset(11)
                .append(0, null, null)
                .append(0, null, null)
                .lastOffsetDelta(0)
                .finish()
                .buffer()));
    assertEquals(List.of("10:a"), copy.readAll());
  }

  @Test
  void theMarkDecidesWhoMayAppend() {
    assertEquals(ErrorCode.POLICY_VIOLATION, copy.append(batch(NOW, "a")).error());
    copy.appendMarker(1, false, 0);
    assertEquals(0, copy.log.logEndOffset());

    copy.log.updateConfig(config(TopicConfig.COPY_KEY, "another"));
    assertEquals(ErrorCode.POLICY_VIOLATION, append(0, at(0, "a")));
    copy.log.updateConfig(config());
    assertEquals(ErrorCode.POLICY_VIOLATION, append(0, at(0, "a")));
    assertEquals(ErrorCode.NONE, copy.append(producerBatch(1, 0, 0, true, "a")).error());

    copy.log.updateConfig(config(TopicConfig.COPY_KEY, SOURCE));
    copy.appendMarker(1, true, 0);
    assertNull(copy.log.openTransaction(1));
  }

  @Test
  void anOrdinaryAppendRefusesTheHeader() {
    copy.log.updateConfig(config());
    assertEquals(
        ErrorCode.INVALID_RECORD, copy.append(CopyAppend.of(SOURCE, 0, true, at(0, "a"))).error());
  }
}
