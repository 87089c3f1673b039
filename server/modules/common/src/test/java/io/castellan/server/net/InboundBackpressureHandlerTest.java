package io.castellan.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.MockTicker;
import io.netty.util.concurrent.Ticker;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests backpressure, fairness, half-close and the buffer budget on a mock clock. */
class InboundBackpressureHandlerTest {
  private static final int MIB = 1 << 20;

  private final MockTicker time = Ticker.newMockTicker();
  private final ConnectionBufferBudget budget = new ConnectionBufferBudget(5L * MIB);
  private final List<TestConnection> connections = new ArrayList<>();

  @AfterEach
  void close() {
    connections.forEach(connection -> connection.channel.finishAndReleaseAll());
  }

  @Test
  void stopsDispatchingRequestsAtOutstandingRequestLimit() {
    TestConnection connection = new TestConnection(3);
    connection.receive(10);
    assertEquals(3, connection.requests.size());
    assertFalse(connection.channel.config().isAutoRead());

    connection.requests.get(0).skip();
    connection.runTasks();
    assertEquals(4, connection.requests.size());

    for (int i = 1; i < 10; i++) {
      connection.requests.get(i).skip();
      connection.runTasks();
    }
    assertEquals(List.of(0, 1, 2, 3, 4, 5, 6, 7, 8, 9), connection.ids);
    assertTrue(connection.channel.config().isAutoRead());
  }

  @Test
  void resumesDispatchWhenHalfOfOutstandingRequestsComplete() {
    TestConnection connection = new TestConnection(8);
    connection.receive(20);
    connection.requests.subList(0, 3).forEach(ResponseSlot::skip);
    connection.runTasks();
    assertEquals(8, connection.requests.size());

    connection.requests.get(3).skip();
    connection.runTasks();
    assertEquals(12, connection.requests.size());
  }

  @Test
  void stopsDispatchingWhilePeerDoesNotRead() {
    TestConnection connection = new TestConnection(100);
    connection.stopReading();
    connection.onRequest = slot -> slot.send(Unpooled.wrappedBuffer(new byte[MIB]));
    connection.receive(50);
    assertEquals(1, connection.requests.size());
  }

  @Test
  void holdsRequestsWhileBulkResponseIsUnsent() {
    TestConnection connection = new TestConnection(100);
    connection.responses.limitUnsent("bulk"::equals);
    connection.stopReading();
    connection.onRequest = slot -> slot.send("bulk");
    connection.receive(1);
    assertTrue(connection.channel.config().isAutoRead(), "a consumer with one fetch in flight");

    connection.receive(5);
    assertEquals(1, connection.requests.size());
    assertFalse(connection.channel.config().isAutoRead());

    connection.channel.pipeline().removeFirst();
    connection.channel.flush();
    connection.runTasks();
    assertEquals(6, connection.channel.outboundMessages().size());
    assertTrue(connection.channel.config().isAutoRead());
  }

  @Test
  void pausesReadingWhenLargeResponsesWaitForEarlierRequestToFinish() {
    TestConnection connection = new TestConnection(100);
    connection.receive(1);
    connection.onRequest = slot -> slot.send(Unpooled.wrappedBuffer(new byte[MIB / 2]));
    connection.receive(6);
    assertEquals(1 + 2, connection.requests.size());

    connection.requests.get(0).skip();
    connection.runTasks();
    assertEquals(1 + 6, connection.requests.size());
  }

  @Test
  void yieldsEventLoopAfterDispatchingMaximumNumberOfRequestsInARow() {
    TestConnection connection = new TestConnection(Integer.MAX_VALUE);
    int turn = InboundBackpressureHandler.MAX_TURN_CHUNKS;
    connection.receive(2 * turn + 1);
    assertEquals(List.of(turn, 2 * turn, 2 * turn + 1), connection.turnEnds);
  }

  @Test
  void yieldsEventLoopEarlyWhenRequestsAreSlow() {
    TestConnection connection = new TestConnection(Integer.MAX_VALUE);
    connection.onRequest = slot -> time.advance(600, TimeUnit.MICROSECONDS);
    connection.receive(5);
    assertEquals(List.of(2, 4, 5), connection.turnEnds);
  }

  @Test
  void halfClosedConnectionStaysOpenUntilLastResponseIsSent() {
    TestConnection connection = new TestConnection(1);
    connection.receive(2);
    connection.endInput();
    assertEquals(List.of(ConnectionHalfCloseEvent.CLOSED), connection.events);

    connection.requests.get(0).send("first");
    connection.runTasks();
    assertEquals(
        List.of(ConnectionHalfCloseEvent.CLOSED, ConnectionHalfCloseEvent.DRAINED),
        connection.events);
    assertTrue(connection.channel.isOpen());

    connection.requests.get(1).send("second");
    connection.runTasks();
    assertEquals("first", connection.channel.readOutbound());
    assertEquals("second", connection.channel.readOutbound());
    assertFalse(connection.channel.isOpen());
  }

  @Test
  void closesHalfClosedConnectionEvenWhileReadingIsPaused() {
    TestConnection connection = new TestConnection(1);
    connection.responses.pause(true);
    connection.endInput();
    assertFalse(connection.channel.isOpen());
  }

  @Test
  void releasesBufferedInputWhenConnectionCloses() {
    TestConnection connection = new TestConnection(1);
    ByteBuf input = connection.receive(5);
    assertEquals(1, input.refCnt());
    connection.channel.close();
    assertEquals(0, input.refCnt());
  }

  @Test
  void closesHalfClosedConnectionAfterStallTimeoutIfPeerDoesNotRead() {
    TestConnection connection = stalledConnection(1);
    // Add a request that never gets a response, so that the server writes nothing more on this
    // connection.
    connection.responses.next();
    connection.endInput();
    connection.advanceMs(StalledConnectionTimer.PERIOD_MS - 1);
    assertTrue(connection.channel.isOpen());
    connection.advanceMs(1);
    assertFalse(connection.channel.isOpen());
  }

  @Test
  void closesHalfClosedConnectionWhoseResponseNeverCompletes() {
    TestConnection connection = new TestConnection(1);
    connection.receive(1);
    connection.endInput();
    for (int i = 0; i < StalledConnectionTimer.MAX_SILENT_PERIODS; i++) {
      assertTrue(connection.channel.isOpen());
      connection.advanceMs(StalledConnectionTimer.PERIOD_MS);
    }
    assertFalse(connection.channel.isOpen());
  }

  @Test
  void closesLongestStalledConnectionsWhenBufferMemoryLimitIsExceeded() {
    for (int i = 0; i < 4; i++) {
      stalledConnection(2);
    }
    assertEquals(List.of(false, false, true, true), openConnections());
  }

  @Test
  void clientThatResumedReadingIsNotDisconnectedWhenBufferMemoryRunsOut() {
    // Flush the buffered response, as Netty does when the socket becomes writable.
    stalledConnection(2).channel.unsafe().flush();
    for (int i = 0; i < 3; i++) {
      stalledConnection(2);
    }
    assertEquals(List.of(true, false, true, true), openConnections());
  }

  @Test
  void closedConnectionNoLongerCountsTowardsBufferMemoryLimit() {
    stalledConnection(2);
    stalledConnection(2).channel.close();
    stalledConnection(2);
    assertEquals(List.of(true, false, true), openConnections());
  }

  @Test
  void singleResponseMayExceedBufferMemoryLimit() {
    assertTrue(stalledConnection(6).channel.isOpen());
  }

  @Test
  void unreadWatchEventsCountTowardsBufferMemoryLimit() {
    TestConnection watcher = stalledConnection(1);
    stalledConnection(1);
    for (int i = 0; i < 4; i++) {
      watcher.responses.push(Unpooled.wrappedBuffer(new byte[MIB]));
      watcher.runTasks();
    }
    assertEquals(List.of(false, true), openConnections());
  }

  @Test
  void partiallyReceivedRequestsCountTowardsBufferMemoryLimit() {
    connectionWithIncompleteRequest().channel.writeInbound(Unpooled.buffer().writeZero(1));
    for (int i = 0; i < 3; i++) {
      connectionWithIncompleteRequest();
    }
    assertEquals(List.of(true, false, true, true), openConnections());
  }

  @Test
  void largeRequestIsDelayedIfPreviousOneWasSlowToDecode() {
    TestConnection connection = new TestConnection(10);
    List<Integer> chunkBytes = new ArrayList<>();
    connection
        .channel
        .pipeline()
        .replace(
            connection,
            "slow decoder",
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext ctx, Object chunk) {
                chunkBytes.add(((ByteBuf) chunk).readableBytes());
                if (chunkBytes.size() == 2) {
                  time.advance(LargeRequestThrottler.SLOW_NANOS, TimeUnit.NANOSECONDS);
                }
                ReferenceCountUtil.release(chunk);
              }
            });
    int large = FrameBoundaries.LARGE_BYTES;
    for (int i = 0; i < 2; i++) {
      connection.channel.writeInbound(Unpooled.buffer().writeInt(large));
      connection.channel.writeInbound(Unpooled.buffer().writeZero(large));
      connection.receive(1);
    }
    assertEquals(List.of(4, large, 8, 4), chunkBytes);

    connection.advanceMs(TimeUnit.NANOSECONDS.toMillis(LargeRequestThrottler.PAUSE_NANOS));
    assertEquals(List.of(4, large, 8, 4, large, 8), chunkBytes);
  }

  private TestConnection connectionWithIncompleteRequest() {
    TestConnection connection = new TestConnection(10);
    connection.backpressure.countIncompleteRequest();
    connection.channel.pipeline().remove(connection);
    connection.channel.writeInbound(Unpooled.buffer().writeInt(MIB + 1).writeZero(MIB));
    connection.channel.releaseInbound();
    return connection;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 5, 7, 100})
  void findsRequestBoundariesHoweverInputIsSplitAcrossReads(int readBytes) {
    ByteBuf stream = Unpooled.buffer();
    List<Integer> ends = new ArrayList<>();
    for (int length : new int[] {3, 0, 1, 300, 0, 0, 9}) {
      ends.add(stream.writeInt(length).writeZero(length).writerIndex());
    }
    RequestBoundaryFinder boundaryFinder = RequestBoundaryFinder.lengthPrefixed(1);
    int position = 0;
    while (stream.isReadable()) {
      ByteBuf read = stream.readSlice(Math.min(readBytes, stream.readableBytes()));
      while (read.isReadable()) {
        int bytes = boundaryFinder.nextChunkBytes(read);
        assertEquals(Math.min(ends.get(0) - position, read.readableBytes()), bytes);
        read.skipBytes(bytes);
        position += bytes;
        ends.remove(Integer.valueOf(position));
      }
    }
    assertEquals(List.of(), ends);
  }

  private List<Boolean> openConnections() {
    return connections.stream().map(connection -> connection.channel.isOpen()).toList();
  }

  private TestConnection stalledConnection(int mib) {
    TestConnection connection = new TestConnection(10);
    connection.stopReading();
    connection.onRequest = slot -> slot.send(Unpooled.wrappedBuffer(new byte[mib * MIB]));
    connection.receive(1);
    return connection;
  }

  /**
   * A connection with the server's backpressure pipeline, on which each test request consists of
   * just one integer.
   */
  private final class TestConnection extends ChannelInboundHandlerAdapter {
    final EmbeddedChannel channel = EmbeddedChannel.builder().ticker(time).build();
    final InboundBackpressureHandler backpressure;
    final ResponseQueue responses;
    final List<ResponseSlot> requests = new ArrayList<>();
    final List<Integer> ids = new ArrayList<>();
    final List<Integer> turnEnds = new ArrayList<>();
    final List<Object> events = new ArrayList<>();
    Consumer<ResponseSlot> onRequest = slot -> {};

    TestConnection(int maxOutstanding) {
      backpressure =
          new InboundBackpressureHandler(channel, RequestBoundaryFinder.lengthPrefixed(1), budget);
      responses =
          new ResponseQueue(
              backpressure,
              maxOutstanding,
              Long.MAX_VALUE,
              message -> message instanceof ByteBuf bytes ? bytes.readableBytes() : 0,
              ReferenceCountUtil::release,
              channel.eventLoop());
      backpressure.install(false);
      channel.pipeline().addLast(this);
      connections.add(this);
    }

    ByteBuf receive(int count) {
      ByteBuf input = Unpooled.buffer();
      for (int i = 0; i < count; i++) {
        input.writeInt(Integer.BYTES).writeInt(i);
      }
      channel.writeInbound(input);
      runTasks();
      return input;
    }

    void endInput() {
      channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
      runTasks();
    }

    /** Simulates a peer that stops reading, so that writes stay in the channel's buffer. */
    void stopReading() {
      channel
          .pipeline()
          .addFirst(
              new ChannelOutboundHandlerAdapter() {
                @Override
                public void flush(ChannelHandlerContext ctx) {
                  ctx.channel().unsafe().outboundBuffer().addFlush();
                }
              });
    }

    void advanceMs(long ms) {
      time.advanceMillis(ms);
      runTasks();
    }

    void runTasks() {
      do {
        channel.runPendingTasks();
      } while (channel.hasPendingTasks());
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      ByteBuf frame = (ByteBuf) message;
      ids.add(frame.skipBytes(Integer.BYTES).readInt());
      frame.release();
      ResponseSlot slot = responses.next();
      requests.add(slot);
      onRequest.accept(slot);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
      turnEnds.add(requests.size());
      responses.onReadComplete();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
      responses.onWritabilityChanged();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
      events.add(event);
      if (event == ConnectionHalfCloseEvent.DRAINED) {
        responses.onInputDrained();
      }
    }

    /** Ignores the failures of writes that were still pending at close. */
    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      if (!(cause instanceof ClosedChannelException)) {
        ctx.fireExceptionCaught(cause);
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
      responses.onInactive();
    }
  }
}
