package io.castellan.server.kafka.network;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.message.Heartbeat;
import io.castellan.kafka.protocol.net.KafkaFrameDecoder;
import io.castellan.kafka.protocol.net.KafkaFrameEncoder;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.castellan.server.auth.Principal;
import io.castellan.server.lane.Clock;
import io.castellan.server.net.InboundBackpressureHandler;
import io.castellan.server.net.RequestBoundaryFinder;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.MockTicker;
import io.netty.util.concurrent.Ticker;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests {@code connections.max.idle.ms} with a mock clock. */
class IdleConnectionTimerTest {
  private static final int MAX_IDLE_MS = 600_000;
  private static final short VERSION = 2;

  private final MockTicker time = Ticker.newMockTicker();
  private final EmbeddedChannel connection = EmbeddedChannel.builder().ticker(time).build();
  private final Codecs codecs = Codecs.interpreted();
  private final Queue<KafkaRequestResponder<Heartbeat.Response>> pending = new ArrayDeque<>();

  IdleConnectionTimerTest() {
    KafkaApiHandlerRegistry handlers = new KafkaApiHandlerRegistry();
    handlers.register(Heartbeat.Request.class, new DeferringHandler());
    KafkaConnectionIdentity identity =
        new KafkaConnectionIdentity(
            "PLAINTEXT",
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 1),
            Principal.ANONYMOUS);
    InboundBackpressureHandler backpressure =
        new InboundBackpressureHandler(connection, RequestBoundaryFinder.lengthPrefixed(1));
    connection
        .pipeline()
        .addLast(
            new IdleConnectionTimer(MAX_IDLE_MS),
            backpressure,
            new KafkaFrameDecoder(1000),
            new KafkaFrameEncoder(),
            new KafkaConnection(
                handlers,
                codecs,
                new KafkaConnectionAuthenticator(identity, null, Clock.SYSTEM),
                backpressure,
                connection.eventLoop(),
                ListenerContext.unlimited()));
  }

  @AfterEach
  void close() {
    connection.finishAndReleaseAll();
  }

  @Test
  void closesIdleConnection() {
    advanceTime(MAX_IDLE_MS - 1);
    sendRequest();
    sendResponse();
    advanceTime(MAX_IDLE_MS - 1);
    assertTrue(connection.isOpen());
    advanceTime(1);
    assertFalse(connection.isOpen());
  }

  /** Models a group member whose JoinGroup request waits for the other members. */
  @Test
  void idleTimeStartsAfterPendingResponseIsSent() {
    sendRequest();
    for (int i = 0; i < 10; i++) {
      advanceTime(MAX_IDLE_MS / 3);
    }
    sendResponse();
    advanceTime(MAX_IDLE_MS - 1);
    assertTrue(connection.isOpen());
    advanceTime(1);
    assertFalse(connection.isOpen());
  }

  private void advanceTime(int ms) {
    time.advanceMillis(ms);
    connection.runPendingTasks();
  }

  private void sendRequest() {
    OutboundFrame frame =
        OutboundFrame.request(
            connection.alloc(),
            new RequestHeader(ApiKey.HEARTBEAT, VERSION, 1, "client"),
            codecs.of(Heartbeat.Request.class, VERSION),
            new Heartbeat.Request("group", 1, "member", null));
    connection.writeInbound(frame.whole());
  }

  private void sendResponse() {
    pending.remove().send(new Heartbeat.Response(0, (short) 0));
    connection.runPendingTasks();
    Object sent = connection.readOutbound();
    assertNotNull(sent);
    ReferenceCountUtil.release(sent);
  }

  private final class DeferringHandler
      implements KafkaApiHandler<Heartbeat.Request, Heartbeat.Response> {
    @Override
    public void handle(
        RequestContext context,
        Heartbeat.Request request,
        KafkaRequestResponder<Heartbeat.Response> responder) {
      pending.add(responder);
    }
  }
}
