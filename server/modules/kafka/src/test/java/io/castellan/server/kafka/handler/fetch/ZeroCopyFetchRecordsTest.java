package io.castellan.server.kafka.handler.fetch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.PartitionLogTestReader;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.buffer.UnpooledHeapByteBuf;
import io.netty.channel.FileRegion;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests when records are copied into the response buffer and when they are sent from their file.
 */
class ZeroCopyFetchRecordsTest {
  private static final short VERSION = 9;

  private final Path root;
  private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(false);
  private final List<FileChannel> files = new ArrayList<>();
  private final List<Object> parts = new ArrayList<>();

  ZeroCopyFetchRecordsTest(@TempDir Path root) {
    this.root = root;
  }

  @AfterEach
  void assertNothingLeaked() {
    parts.forEach(ReferenceCountUtil::release);
    assertTrue(files.stream().noneMatch(FileChannel::isOpen));
    assertEquals(0, allocator.metric().usedHeapMemory());
  }

  private LogSegmentSlice slice(int bytes) throws IOException {
    LogSegmentSlice slice =
        PartitionLogTestReader.slice(Files.createDirectory(root.resolve("" + files.size())), bytes);
    files.add(slice.channel());
    return slice;
  }

  private void send(RecordsPayload... records) {
    OutboundFrame.request(
            allocator,
            new RequestHeader(ApiKey.PRODUCE, VERSION, 1, "test"),
            Codecs.compiling(Runnable::run, Codecs.HOT_AFTER).of(Produce.Request.class, VERSION),
            new Produce.Request(
                null,
                (short) 1,
                1000,
                List.of(
                    new Produce.Request.TopicProduceData(
                        "t",
                        Uuid.ZERO,
                        Stream.of(records)
                            .map(each -> new Produce.Request.PartitionProduceData(0, each))
                            .toList()))))
        .transferTo(parts);
  }

  private long regions() {
    return parts.stream().filter(FileRegion.class::isInstance).count();
  }

  @Test
  void smallFetchedRecordsAreCopiedIntoResponseInsteadOfUsingSendfile() throws Exception {
    send(
        new ZeroCopyFetchRecords(slice(1000)),
        RecordsPayload.of(allocator.buffer()),
        new ZeroCopyFetchRecords(slice(1000)));
    assertEquals(1, parts.size());
    assertEquals(0, regions());
    assertTrue(
        files.stream().noneMatch(FileChannel::isOpen),
        "the files are closed once the records are copied");
  }

  @Test
  void usesZeroCopyWhenFetchResponseIsTooLargeToCopy() throws Exception {
    send(
        new ZeroCopyFetchRecords(slice(20_000)),
        new ZeroCopyFetchRecords(slice(20_000)),
        new ZeroCopyFetchRecords(slice(20_000)));
    assertEquals(2, regions());
  }

  @Test
  void callerStillOwnsCopiedRecordsIfTheFrameFails() throws Exception {
    RecordsPayload copied = new ZeroCopyFetchRecords(slice(1000));
    RecordsPayload tooLarge =
        RecordsPayload.of(
            new UnpooledHeapByteBuf(allocator, 0, 0) {
              @Override
              public int readableBytes() {
                return Integer.MAX_VALUE - 1;
              }
            });

    assertThrows(IllegalArgumentException.class, () -> send(copied, tooLarge));

    assertTrue(files.get(0).isOpen());
    copied.release();
  }

  @Test
  void fallsBackToFileRegionWhenOutOfMemory() throws Exception {
    ByteBuf frame =
        new UnpooledHeapByteBuf(allocator, 16, Integer.MAX_VALUE) {
          @Override
          public ByteBuf capacity(int bytes) {
            throw new OutOfMemoryError("test");
          }
        };
    ZeroCopyFetchRecords records = new ZeroCopyFetchRecords(slice(1000));
    assertFalse(records.copyTo(frame));
    assertEquals(0, frame.readableBytes());
    Object part = records.transfer(1000);
    parts.add(part);
    assertInstanceOf(FileRegion.class, part);
  }

  @Test
  void failureToSendOnePartitionReleasesRecordsOfAllPartitionsInResponse() throws Exception {
    ZeroCopyFetchRecords delegate = new ZeroCopyFetchRecords(slice(1000));
    RecordsPayload failing =
        new RecordsPayload() {
          @Override
          public int sizeInBytes() {
            return delegate.sizeInBytes();
          }

          @Override
          public Object transfer(int frameBytes) {
            throw new OutOfMemoryError("test");
          }

          @Override
          public void release() {
            delegate.release();
          }
        };
    RecordsPayload before = new ZeroCopyFetchRecords(slice(50_000));
    RecordsPayload after = new ZeroCopyFetchRecords(slice(50_000));
    assertThrows(OutOfMemoryError.class, () -> send(before, failing, after));
    assertEquals(List.of(), parts);
  }
}
