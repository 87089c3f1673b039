package io.castellan.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.local.LocalChannel;
import io.netty.channel.local.LocalIoHandler;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ResponseQueueTest {
  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final ResponseQueue responses = queue(channel, 3, Long.MAX_VALUE);

  private static ResponseQueue queue(Channel channel, int maxOutstanding, long maxBytes) {
    return new ResponseQueue(
        new InboundBackpressureHandler(channel, ByteBuf::readableBytes),
        maxOutstanding,
        maxBytes,
        message -> 0,
        ReferenceCountUtil::release,
        channel.eventLoop());
  }

  @Test
  void sendsResponsesInRequestOrder() {
    ResponseSlot first = responses.next();
    ResponseSlot second = responses.next();
    responses.onReadComplete();

    second.send("second");
    assertNull(channel.readOutbound());
    first.send("first");
    channel.runPendingTasks();

    assertEquals("first", channel.readOutbound());
    assertEquals("second", channel.readOutbound());
    assertEquals(0, responses.outstanding());
  }

  @Test
  void waitingRequestsCountLikeQueuedResponses() {
    ResponseSlot first = responses.next();
    ResponseSlot second = responses.next((int) ResponseQueue.PAUSE_QUEUED_BYTES, 1);
    responses.afterEarlierResponses(() -> second.send("second"));
    responses.onReadComplete();
    assertFalse(channel.config().isAutoRead());

    first.send("first");
    channel.runPendingTasks();

    assertEquals(List.of("first", "second"), List.copyOf(channel.outboundMessages()));
    assertTrue(channel.config().isAutoRead());
  }

  @Test
  void flushCanBeDelayedUntilQueuedEventLoopTasksHaveRun() {
    List<Object> sentBefore = new ArrayList<>();
    responses.next().send("receipt");
    Runnable otherResponse = () -> sentBefore.addAll(channel.outboundMessages());
    channel.eventLoop().execute(() -> channel.eventLoop().execute(otherResponse));

    responses.onReadCompleteAfterTasks();
    channel.runPendingTasks();

    assertEquals(List.of(), sentBefore);
    assertEquals("receipt", channel.readOutbound());
  }

  @Test
  void requestWithoutResponseDoesNotBlockLaterResponses() {
    ResponseSlot silent = responses.next();
    ResponseSlot next = responses.next();
    responses.onReadComplete();
    next.send("next");
    silent.skip();
    channel.runPendingTasks();
    assertEquals("next", channel.readOutbound());
  }

  @Test
  void acceptsResponsesFromOtherThreads() throws Exception {
    ResponseSlot first = responses.next();
    ResponseSlot second = responses.next();
    responses.onReadComplete();
    Thread lane =
        new Thread(() -> {
          first.send("first");
          responses.push("event");
          second.send("second");
        });
    lane.start();
    lane.join();
    channel.runPendingTasks();
    assertEquals("first", channel.readOutbound());
    assertEquals("event", channel.readOutbound());
    assertEquals("second", channel.readOutbound());
  }

  @Test
  void responseDoesNotOvertakeEarlierWatchEvent() throws Exception {
    EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, LocalIoHandler.newFactory());
    try {
      LocalChannel connection = new LocalChannel();
      group.register(connection).sync();
      List<Object> written = new ArrayList<>();
      connection
          .pipeline()
          .addLast(
              new ChannelOutboundHandlerAdapter() {
                @Override
                public void write(
                    ChannelHandlerContext context, Object message, ChannelPromise promise) {
                  written.add(message);
                }
              });
      ResponseQueue queue = queue(connection, 3, Long.MAX_VALUE);
      CountDownLatch allDone = new CountDownLatch(1);
      CompletableFuture<List<ResponseSlot>> reserved = new CompletableFuture<>();
      Future<?> loop =
          connection
              .eventLoop()
              .submit(() -> {
                reserved.complete(List.of(queue.next(), queue.next()));
                queue.onReadComplete();
                return allDone.await(10, TimeUnit.SECONDS);
              });
      List<ResponseSlot> responses = reserved.get(10, TimeUnit.SECONDS);
      responses.get(0).send("old data");
      queue.push("event");
      responses.get(1).send("new data");
      allDone.countDown();
      loop.get(10, TimeUnit.SECONDS);
      connection.eventLoop().submit(() -> {}).get(10, TimeUnit.SECONDS);
      assertEquals(List.of("old data", "event", "new data"), written);
    } finally {
      group.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
    }
  }

  @Test
  void holdsResponsesInOrderWhileChannelIsUnwritable() {
    ResponseSlot first = responses.next();
    ResponseSlot second = responses.next();
    responses.onReadComplete();
    channel.unsafe().outboundBuffer().setUserDefinedWritability(1, false);
    first.send("first");
    responses.push("event");
    second.send("second");
    channel.runPendingTasks();
    assertNull(channel.readOutbound());

    channel.unsafe().outboundBuffer().setUserDefinedWritability(1, true);
    responses.onWritabilityChanged();
    assertEquals("first", channel.readOutbound());
    assertEquals("event", channel.readOutbound());
    assertEquals("second", channel.readOutbound());
  }

  /** A Fetch response over TLS is flushed in parts, which can make the channel writable again. */
  @Test
  void nextResponseDoesNotInterruptResponseThatIsFlushedInParts() {
    List<String> parts = new ArrayList<>();
    channel
        .pipeline()
        .addLast(
            new ChannelDuplexHandler() {
              @Override
              public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
                parts.add(message + " begins");
                int highWaterMark = channel.config().getWriteBufferHighWaterMark();
                ctx.writeAndFlush(Unpooled.wrappedBuffer(new byte[highWaterMark]), promise);
                parts.add(message + " ends");
              }

              @Override
              public void channelWritabilityChanged(ChannelHandlerContext ctx) {
                responses.onWritabilityChanged();
              }
            });
    channel.unsafe().outboundBuffer().setUserDefinedWritability(1, false);
    responses.next().send("first");
    responses.next().send("second");
    responses.onReadComplete();
    channel.runPendingTasks();

    channel.unsafe().outboundBuffer().setUserDefinedWritability(1, true);
    channel.runPendingTasks();

    assertEquals(List.of("first begins", "first ends", "second begins", "second ends"), parts);
  }

  @Test
  void stopsWaitingForChannelWritabilityWhenTooManyMessagesAreQueued() {
    channel.unsafe().outboundBuffer().setUserDefinedWritability(1, false);
    for (int i = 0; i <= ResponseQueue.MAX_HELD; i++) {
      responses.push(i);
    }
    channel.runPendingTasks();
    assertEquals(Integer.valueOf(0), channel.readOutbound());
  }

  @Test
  void releasesQueuedMessageBuffersWhenConnectionCloses() {
    ByteBuf held = Unpooled.buffer(1);
    ByteBuf pushed = Unpooled.buffer(1);
    ResponseSlot first = responses.next();
    channel.unsafe().outboundBuffer().setUserDefinedWritability(1, false);
    first.send(held);
    responses.push(pushed);
    responses.onInactive();
    assertEquals(0, held.refCnt());
    assertEquals(0, pushed.refCnt());
  }

  @Test
  void pausesReadingWhileTooManyRequestsAreOutstanding() {
    ResponseSlot first = responses.next();
    responses.next();
    assertTrue(channel.config().isAutoRead());
    responses.next();
    assertFalse(channel.config().isAutoRead());
    first.send("first");
    assertTrue(channel.config().isAutoRead());
  }

  @Test
  void throttledConnectionIsLimitedToOneOutstandingRequest() {
    responses.setThrottled(true);
    assertTrue(channel.config().isAutoRead());
    ResponseSlot only = responses.next();
    assertFalse(channel.config().isAutoRead());
    only.send("only");
    assertTrue(channel.config().isAutoRead());
    responses.next();
    assertFalse(channel.config().isAutoRead());
    responses.setThrottled(false);
    assertTrue(channel.config().isAutoRead());
  }

  @Test
  void pausesReadingWhileOutstandingRequestsAreTooLarge() {
    ResponseQueue bounded = queue(channel, 100, 1000);
    ResponseSlot small = bounded.next(400, 1);
    assertTrue(channel.config().isAutoRead());
    ResponseSlot large = bounded.next(600, 1);
    assertFalse(channel.config().isAutoRead());
    large.send("large");
    assertFalse(channel.config().isAutoRead(), "the response waits for the earlier one");
    small.skip();
    assertTrue(channel.config().isAutoRead());
  }

  @Test
  void reportsZeroOutstandingRequestsWhileConnectionIsClosing() {
    ResponseSlot last = responses.next();
    responses.next();
    last.close();
    assertEquals(
        0,
        responses.outstanding(),
        "otherwise a peer that does not read would never count as idle");
  }

  @Test
  void closesConnectionOnlyAfterEarlierResponsesAreSent() {
    ResponseSlot first = responses.next();
    ResponseSlot last = responses.next();
    responses.onReadComplete();
    last.sendAndClose("bye");
    assertTrue(channel.isOpen());
    first.send("first");
    channel.runPendingTasks();
    assertEquals("first", channel.readOutbound());
    assertEquals("bye", channel.readOutbound());
    assertFalse(channel.isOpen());
  }

  @Test
  void ignoresAndReleasesSecondResponseToSameRequest() {
    ResponseSlot slot = responses.next();
    responses.onReadComplete();
    slot.send("once");
    ByteBuf twice = Unpooled.buffer(1);
    slot.send(twice);
    assertEquals(0, twice.refCnt());
    channel.runPendingTasks();
    assertEquals("once", channel.readOutbound());
    assertNull(channel.readOutbound());
  }

  @Test
  void releasesUnsentResponseBuffersWhenConnectionIsClosed() {
    ResponseSlot first = responses.next();
    ResponseSlot second = responses.next();
    ByteBuf held = Unpooled.buffer(1);
    second.send(held);
    responses.onInactive();
    assertEquals(0, held.refCnt());
    ByteBuf late = Unpooled.buffer(1);
    first.send(late);
    assertEquals(0, late.refCnt());
    ByteBuf pushed = Unpooled.buffer(1);
    responses.push(pushed);
    assertEquals(0, pushed.refCnt());
  }
}
