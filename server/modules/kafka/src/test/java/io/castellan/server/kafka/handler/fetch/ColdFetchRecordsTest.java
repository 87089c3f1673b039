package io.castellan.server.kafka.handler.fetch;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.schema.RecordsStream;
import io.castellan.kafka.protocol.schema.Streamable;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.PartitionLogTestReader;
import io.castellan.server.lane.ManualClock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.FileRegion;
import io.netty.util.ReferenceCountUtil;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests when a Fetch response with old records that are not in the page cache is throttled. */
class ColdFetchRecordsTest {
  private final ArrayDeque<Runnable> loop = new ArrayDeque<>();
  private final CatchUpFetchThrottler scheduler =
      new CatchUpFetchThrottler((delayNanos, task) -> loop.add(task), new ManualClock(), 25);
  private final List<Object> parts = new ArrayList<>();
  private final byte[] stored;
  private final FileChannel file;
  private final LogSegmentSlice slice;

  ColdFetchRecordsTest(@TempDir Path root) throws IOException {
    slice = PartitionLogTestReader.slice(root, 300_000);
    stored = Files.readAllBytes(slice.path());
    file = slice.channel();
  }

  @AfterEach
  void assertFileClosed() {
    parts.forEach(ReferenceCountUtil::release);
    assertFalse(file.isOpen());
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void fetchFromDiskIsNotThrottledWithoutCaughtUpConsumers() throws Exception {
    int third = stored.length / 3;
    file.force(false);
    Process evict =
        new ProcessBuilder("dd", "if=" + slice.path(), "iflag=nocache", "count=0").start();
    assertEquals(0, evict.waitFor());
    ColdFetchRecords backfill = ColdFetchRecords.create(scheduler, false);
    parts.add(
        assertInstanceOf(
            FileRegion.class,
            backfill.toPayload(slice.subSlice(0, third), Runnable::run).transfer(third)));
    backfill.startReadAhead();
    assertTrue(file.map(FileChannel.MapMode.READ_ONLY, third, third).isLoaded());
  }

  @Test
  void followerFetchFromDiskIsNeverThrottled() throws IOException {
    scheduler.onTailRead();
    ColdFetchRecords backfill = ColdFetchRecords.create(scheduler, true);
    parts.add(
        assertInstanceOf(
            FileRegion.class, backfill.toPayload(slice, Runnable::run).transfer(stored.length)));
    backfill.startReadAhead();
    assertArrayEquals(stored, sent());
  }

  @Test
  void throttlesFetchFromDiskToProtectConsumersReadingLogTail() throws IOException {
    takeAll((RecordsStream) pacedPayload());
    assertTrue(parts.stream().allMatch(FileRegion.class::isInstance));
    assertArrayEquals(stored, sent(), "the chunks keep the file open after the stream is released");
  }

  @Test
  void fetchFromDiskIsAlsoThrottledOnTlsConnections() throws IOException {
    takeAll(((Streamable) pacedPayload()).stream());
    assertTrue(parts.stream().allMatch(ByteBuf.class::isInstance));
    assertArrayEquals(stored, sent());
  }

  private Object pacedPayload() {
    scheduler.onTailRead();
    return ColdFetchRecords.create(scheduler, false)
        .toPayload(slice, Runnable::run)
        .transfer(stored.length);
  }

  private void takeAll(RecordsStream stream) {
    for (int taken = 0; taken < 3; taken++) {
      stream.next(parts::add);
      assertEquals(taken, parts.size(), "no chunk is sent before the scheduler runs");
      loop.remove().run();
    }
    stream.release();
  }

  private byte[] sent() throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (Object part : parts) {
      if (part instanceof FileRegion region) {
        while (region.transferred() < region.count()) {
          region.transferTo(Channels.newChannel(all), region.transferred());
        }
      } else {
        all.write(ByteBufUtil.getBytes((ByteBuf) part));
      }
    }
    return all.toByteArray();
  }
}
