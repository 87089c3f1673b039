package io.castellan.server.kafka.network;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ControlledShutdown;
import io.castellan.kafka.protocol.message.DescribeGroups;
import io.castellan.kafka.protocol.message.JoinGroup;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.message.SyncGroup;
import io.castellan.kafka.protocol.net.KafkaFrameDecoder;
import io.castellan.kafka.protocol.net.KafkaFrameEncoder;
import io.castellan.kafka.protocol.net.UnfinishedFrames;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.auth.Principal;
import io.castellan.server.config.AuthorizerSettings;
import io.castellan.server.kafka.quota.ClientQuotaManager;
import io.castellan.server.kafka.security.KafkaAclEntry;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.KafkaAclSnapshot;
import io.castellan.server.kafka.security.ResourcePattern;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.kafka.security.runtime.AclAuthorizer;
import io.castellan.server.lane.Clock;
import io.castellan.server.net.ConnectionHalfCloseEvent;
import io.castellan.server.net.InboundBackpressureHandler;
import io.castellan.server.net.RequestBoundaryFinder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.util.concurrent.MockTicker;
import io.netty.util.concurrent.Ticker;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests delayed requests on a connection whose client has stopped sending or reading, with a mock
 * clock.
 */
class KafkaConnectionTest {
  private static final short VERSION = 3;
  private static final int MAX_IDLE_MS = 30_000;

  private final MockTicker time = Ticker.newMockTicker();
  private final EmbeddedChannel connection = EmbeddedChannel.builder().ticker(time).build();
  private final Codecs codecs = Codecs.interpreted();
  private final StartupGate startupGate = new StartupGate();
  private final List<KafkaRequestResponder<JoinGroup.Response>> joins = new ArrayList<>();
  private final List<KafkaRequestResponder<SyncGroup.Response>> syncs = new ArrayList<>();

  private int queries;
  private RuntimeException failure = new IllegalStateException("a bug");
  private final AtomicBoolean aclsLoaded = new AtomicBoolean();
  private final AclAuthorizer authorizer =
      new AclAuthorizer(new AuthorizerSettings(Set.of(), false), aclsLoaded::get);

  KafkaConnectionTest() {
    KafkaApiHandlerRegistry handlers = new KafkaApiHandlerRegistry();
    handlers.<JoinGroup.Request, JoinGroup.Response>register(
        JoinGroup.Request.class, (context, request, responder) -> joins.add(responder));
    handlers.<SyncGroup.Request, SyncGroup.Response>register(
        SyncGroup.Request.class, (context, request, responder) -> syncs.add(responder));
    handlers.<ListOffsets.Request, ListOffsets.Response>register(
        ListOffsets.Request.class,
        (context, request, responder) -> {
          queries++;
          responder.send(new ListOffsets.Response(0, List.of()));
        });
    handlers.<DescribeGroups.Request, DescribeGroups.Response>register(
        DescribeGroups.Request.class,
        (context, request, responder) -> {
          throw failure;
        });
    handlers.<ControlledShutdown.Request, ControlledShutdown.Response>register(
        ControlledShutdown.Request.class,
        (context, request, responder) -> {
          throw failure;
        });
    KafkaConnectionIdentity identity =
        new KafkaConnectionIdentity(
            "PLAINTEXT",
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 1),
            Principal.ANONYMOUS);
    ListenerContext listenerContext =
        new ListenerContext(
            ConnectionQuotas.none(),
            ProduceMemoryLimiter.unbounded(),
            UnfinishedFrames.unbounded(),
            new SocketServerMetrics(),
            new AdvertisedListenerChecker(),
            startupGate,
            authorizer,
            ClientQuotaManager.none());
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
                listenerContext));
  }

  @AfterEach
  void close() {
    // A coordinator completes every request sooner or later, which releases its memory.
    joins.forEach(join ->
        join.send(new JoinGroup.Response(0, (short) 0, 1, null, "", "", false, "", List.of())));
    syncs.forEach(sync -> sync.send(syncResponse(0)));
    connection.finishAndReleaseAll();
  }

  @Test
  void servesRequestQueuedDuringStartupEvenIfClientHalfClosedConnection() {
    sendSyncGroup();
    halfClose();
    assertTrue(connection.isOpen());

    startupGate.open();
    advanceTime(0);
    syncs.get(0).send(syncResponse(0));
    advanceTime(0);

    assertEquals(0, receive(SyncGroup.Response.class).errorCode());
    assertFalse(connection.isOpen());
  }

  @Test
  void requestThatNeverGetsAResponseKeepsNoBuffer() {
    List<ByteBuf> reads = new ArrayList<>();
    connection
        .pipeline()
        .addFirst(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object read) {
                reads.add((ByteBuf) read);
                context.fireChannelRead(read);
              }
            });
    startupGate.open();
    sendSyncGroup();

    assertEquals(1, syncs.size());
    assertEquals(Set.of(0), reads.stream().map(ByteBuf::refCnt).collect(Collectors.toSet()));
  }

  @Test
  void pendingSyncGroupKeepsWaitingIfSuspectedHalfCloseWasData() {
    startupGate.open();
    sendSyncGroup();
    connection.pipeline().fireUserEventTriggered(ConnectionHalfCloseEvent.SUSPECTED);
    connection.pipeline().fireUserEventTriggered(ConnectionHalfCloseEvent.RESUMED);
    advanceTime(AbandonedRebalanceTimer.GRACE_MS);
    assertNull(connection.readOutbound());

    syncs.get(0).send(syncResponse(0));
    advanceTime(0);

    assertEquals(0, receive(SyncGroup.Response.class).errorCode());
  }

  @Test
  void pendingJoinGroupFailsWithRebalanceInProgressAfterClientHalfClosesConnection() {
    startupGate.open();
    sendSyncGroup();
    send(
        ApiKey.JOIN_GROUP,
        JoinGroup.Request.class,
        new JoinGroup.Request(
            "group", 10_000, 300_000, "member", null, "consumer", List.of(), null));
    sendSyncGroup();
    halfClose();
    advanceTime(AbandonedRebalanceTimer.GRACE_MS - 1);
    syncs.get(0).send(syncResponse(0));
    advanceTime(0);
    assertEquals(0, receive(SyncGroup.Response.class).errorCode());
    assertNull(connection.readOutbound());

    advanceTime(1);

    JoinGroup.Response joined = receive(JoinGroup.Response.class);
    assertEquals(ErrorCode.REBALANCE_IN_PROGRESS.code(), joined.errorCode());
    assertEquals("member", joined.memberId());
    assertEquals(
        ErrorCode.REBALANCE_IN_PROGRESS.code(), receive(SyncGroup.Response.class).errorCode());
    assertFalse(connection.isOpen());
  }

  @Test
  void handlerThatThrowsFailsOnlyItsRequest() {
    startupGate.open();
    send(
        ApiKey.DESCRIBE_GROUPS,
        DescribeGroups.Request.class,
        new DescribeGroups.Request(List.of("a", "b"), false));
    advanceTime(0);

    assertEquals(
        List.of("a -1", "b -1"),
        receive(DescribeGroups.Response.class).groups().stream()
            .map(group -> group.groupId() + " " + group.errorCode())
            .toList());
    assertTrue(connection.isOpen());
  }

  @Test
  void requestThatMeetsAStoppingThreadIsRepeated() {
    startupGate.open();
    failure = new RejectedExecutionException();
    send(
        ApiKey.DESCRIBE_GROUPS,
        DescribeGroups.Request.class,
        new DescribeGroups.Request(List.of("a"), false));
    advanceTime(0);

    assertFalse(connection.isOpen());
  }

  @Test
  void controlRequestThatThrowsIsRepeated() {
    aclsLoaded.set(true);
    authorizer.setAclSource(() ->
        KafkaAclSnapshot.of(
            Map.of(
                new ResourcePattern(ResourceType.CLUSTER, ResourceType.CLUSTER_NAME, false),
                Set.of(new KafkaAclEntry("User:*", "*", KafkaAclOperation.ALL, true)))));
    sendControlRequest();

    assertFalse(connection.isOpen());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void nodeIsDeniedOnlyOnceTheAclsAreLoaded(boolean loaded) {
    aclsLoaded.set(loaded);
    sendControlRequest();

    assertEquals(loaded, connection.isOpen());
    assertEquals(
        loaded,
        connection.outboundMessages().stream().anyMatch(frame -> ((ByteBuf) frame).isReadable()));
  }

  private void sendControlRequest() {
    startupGate.open();
    send(
        ApiKey.CONTROLLED_SHUTDOWN,
        ControlledShutdown.Request.class,
        new ControlledShutdown.Request(1, 1));
    advanceTime(0);
  }

  @Test
  void responseThatItsVersionCannotHoldBecomesAnError() {
    startupGate.open();
    send(
        ApiKey.JOIN_GROUP,
        JoinGroup.Request.class,
        new JoinGroup.Request("group", 1, 1, "member", null, "consumer", List.of(), null));
    // The protocol's name may be null only from version 7.
    joins
        .get(0)
        .send(new JoinGroup.Response(0, (short) 0, 1, null, null, "", false, "", List.of()));
    advanceTime(0);

    assertEquals(
        ErrorCode.UNKNOWN_SERVER_ERROR.code(), receive(JoinGroup.Response.class).errorCode());
    assertTrue(connection.isOpen());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void queryIsHandledWhenTheDelayedRequestBeforeItEnds(boolean disconnects) {
    startupGate.open();
    var query = new ListOffsets.Request(-1, (byte) 0, List.of(), 0);
    send(ApiKey.LIST_OFFSETS, ListOffsets.Request.class, query);
    sendSyncGroup();
    send(ApiKey.LIST_OFFSETS, ListOffsets.Request.class, query);
    send(ApiKey.LIST_OFFSETS, ListOffsets.Request.class, query);
    advanceTime(0);
    assertEquals(1, queries);

    if (disconnects) {
      connection.close();
    }
    syncs.get(0).send(syncResponse(1));
    advanceTime(0);

    assertEquals(3, queries);
    assertEquals(disconnects ? 1 : 4, connection.outboundMessages().size());
  }

  @Test
  void closesConnectionAsIdleWhenClientStopsReading() {
    startupGate.open();
    connection
        .pipeline()
        .addFirst(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void flush(ChannelHandlerContext ctx) {}
            });
    sendSyncGroup();
    sendSyncGroup();
    syncs.forEach(sync -> sync.send(syncResponse(500_000)));
    advanceTime(0);

    advanceTime(MAX_IDLE_MS);

    assertFalse(connection.isOpen());
  }

  @Test
  void theBufferOfAFrameInPartsCountsAsMemory() {
    var records =
        new Produce.Request.PartitionProduceData(
            0, RecordsPayload.of(Unpooled.wrappedBuffer(new byte[100_000])));
    var topic =
        new Produce.Request.TopicProduceData("t".repeat(30_000), Uuid.ZERO, List.of(records));
    OutboundFrame frame =
        OutboundFrame.request(
            connection.alloc(),
            new RequestHeader(ApiKey.PRODUCE, VERSION, 1, "client"),
            codecs.of(Produce.Request.class, VERSION),
            new Produce.Request(null, (short) 1, 1, List.of(topic)));

    assertEquals(frame.sizeInBytes() - 100_000, KafkaConnection.memoryBytes(frame));
    frame.release();
  }

  private static SyncGroup.Response syncResponse(int assignmentBytes) {
    return new SyncGroup.Response(0, (short) 0, null, null, Bytes.wrap(new byte[assignmentBytes]));
  }

  private void sendSyncGroup() {
    send(
        ApiKey.SYNC_GROUP,
        SyncGroup.Request.class,
        new SyncGroup.Request("group", 1, "member", null, null, null, List.of()));
  }

  private <Q extends Record> void send(ApiKey api, Class<Q> type, Q request) {
    RequestHeader header = new RequestHeader(api, VERSION, 1, "client");
    connection.writeInbound(
        OutboundFrame.request(connection.alloc(), header, codecs.of(type, VERSION), request)
            .whole());
  }

  private <R extends Record> R receive(Class<R> type) {
    ByteBuf frame = connection.readOutbound();
    try {
      return codecs.of(type, VERSION).read(frame.skipBytes(2 * Integer.BYTES));
    } finally {
      frame.release();
    }
  }

  private void halfClose() {
    connection.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
    advanceTime(0);
  }

  private void advanceTime(long ms) {
    time.advanceMillis(ms);
    do {
      connection.runPendingTasks();
    } while (connection.hasPendingTasks());
  }
}
