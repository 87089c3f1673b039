package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.castellan.server.kafka.quota.ClientQuotaType;
import io.castellan.server.net.ConnectionHalfCloseEvent;
import io.castellan.server.net.InboundBackpressureHandler;
import io.castellan.server.net.ResponseQueue;
import io.castellan.server.net.ResponseSlot;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.util.concurrent.ScheduledFuture;
import io.netty.util.concurrent.SingleThreadEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One Kafka client connection: decodes frames, dispatches them to handlers and sends the responses
 * in order. Owned by its event loop.
 *
 * <p>Requests are dispatched in order without waiting for earlier responses. Requests that must not
 * be reordered, such as two Produce requests for one partition, run on the same lane, which keeps
 * their order. Only {@link #QUERIES} wait.
 */
final class KafkaConnection extends ChannelInboundHandlerAdapter {
  /**
   * Number of outstanding requests at which reading pauses, so that a flood cannot fill the memory.
   * By default, clients keep at most five in flight.
   */
  static final int MAX_OUTSTANDING = 16;

  /**
   * The number of outstanding Produce requests at which reading from the connection pauses. It is
   * higher than for other APIs, because Produce responses are small and more queued requests can be
   * combined into fewer disk writes.
   */
  private static final int MAX_OUTSTANDING_PRODUCE = 256;

  /**
   * The weight of a non-Produce request in the limit on a connection's outstanding requests. A
   * Produce request has weight 1.
   */
  private static final int NON_PRODUCE_WEIGHT = MAX_OUTSTANDING_PRODUCE / MAX_OUTSTANDING;

  /**
   * Total size of outstanding requests at which reading pauses. A single request may be as large as
   * {@code socket.request.max.bytes}.
   */
  static final long MAX_OUTSTANDING_BYTES = 16 << 20;

  /**
   * The most pending event loop tasks that may run ahead of a Produce response. Such tasks send the
   * new records to waiting consumers, so running them first lowers consumer latency. If more tasks
   * are pending, the Produce response is sent first.
   */
  private static final int MAX_TASKS_BEFORE_RESPONSE = 2;

  /**
   * The APIs that read a partition's state. They are handled once the earlier requests have been
   * answered. Their response cannot leave sooner, and must not describe an older state than the one
   * before it. A ListOffsets behind a delayed fetch would take back the consumer's high watermark,
   * and Kafka Streams would wait for that partition's next record.
   */
  private static final Set<ApiKey> QUERIES =
      EnumSet.of(
          ApiKey.LIST_OFFSETS,
          ApiKey.METADATA,
          ApiKey.OFFSET_FETCH,
          ApiKey.OFFSET_FOR_LEADER_EPOCH);

  /** The size of records above which a response is worth tracking until it has been sent. */
  private static final int BULK_BYTES = 32 * 1024;

  private static final Logger log = LoggerFactory.getLogger(KafkaConnection.class);
  private static final Logger requestLog = LoggerFactory.getLogger("kafka.request.logger");

  private final KafkaApiHandlerRegistry handlers;
  private final Codecs codecs;
  private final KafkaConnectionAuthenticator authenticator;
  private final InboundBackpressureHandler backpressure;
  private final ResponseQueue responses;
  private final ListenerContext listenerContext;
  private final ProduceMemoryLimiter produceLimiter;
  private final ConnectionCloseHooks closeHooks = new ConnectionCloseHooks();
  private final LaneTaskBatcher taskBatcher = new LaneTaskBatcher();
  private final StartupGate startupGate;
  private final AbandonedRebalanceTimer rebalanceTimer;
  private final SocketServerMetrics.Processor socketMetrics;
  private boolean inputDrained;

  /**
   * The requests that arrived before the broker was ready, or null once the broker serves clients.
   */
  private @Nullable BrokerStartupRequestQueue startupQueue;

  private @Nullable String lastClientId;
  private boolean closing;
  private final RequestQuotaUsageTimer requestTimeMeter;

  /** The number of reasons for which reading from the connection is paused. */
  private int pauses;

  /** Whether the current socket read has had a timed request, and when the first one came. */
  private boolean timingRead;

  private long readNanos;
  private boolean waitingForProduceMemory;
  private boolean sentOtherRequest;
  private SocketServerMetrics.@Nullable CountKey countKey;

  KafkaConnection(
      KafkaApiHandlerRegistry handlers,
      Codecs codecs,
      KafkaConnectionAuthenticator authenticator,
      InboundBackpressureHandler backpressure,
      Executor eventLoop,
      ListenerContext listenerContext) {
    this.handlers = handlers;
    this.codecs = codecs;
    this.authenticator = authenticator;
    this.backpressure = backpressure;
    this.responses =
        new ResponseQueue(
            backpressure,
            MAX_OUTSTANDING_PRODUCE,
            MAX_OUTSTANDING_BYTES,
            KafkaConnection::memoryBytes,
            frame -> ((OutboundFrame) frame).release(),
            eventLoop);
    responses.limitUnsent(frame -> ((OutboundFrame) frame).insertedBytes() > BULK_BYTES);
    this.rebalanceTimer = new AbandonedRebalanceTimer(codecs);
    this.listenerContext = listenerContext;
    this.produceLimiter = listenerContext.produceLimiter();
    this.startupGate = listenerContext.startupGate();
    this.requestTimeMeter = new RequestQuotaUsageTimer(listenerContext.quotas());
    this.socketMetrics = listenerContext.metrics().processor(identity().listenerName(), eventLoop);
    socketMetrics.opened.increment();
    socketMetrics.responseQueues.add(responses);
    authenticator.onAuthenticated(() ->
        (authenticator.isReauthentication()
                ? socketMetrics.reauthenticated
                : socketMetrics.authenticated)
            .increment());
    this.startupQueue = startupGate.isOpen() ? null : new BrokerStartupRequestQueue();
    backpressure.expectResponsesWhile(() -> startupQueue != null && !startupQueue.isEmpty());
  }

  /**
   * Returns the memory that a response holds. Records that are sent from their files do not count.
   */
  static int memoryBytes(Object response) {
    OutboundFrame frame = (OutboundFrame) response;
    return frame.sizeInBytes() - frame.insertedBytes();
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf frame = (ByteBuf) message;
    if (closing) {
      // An earlier request is closing the connection, so later frames are discarded.
      frame.release();
      return;
    }
    if (authenticator.isPreparing()) {
      frame.release();
      closeWithReason("request before the response to a SASL token");
      return;
    }
    if (authenticator.expectsRawTokens()) {
      onRawToken(ctx, frame);
      return;
    }
    BrokerStartupRequestQueue queue = startupQueue;
    if (queue != null && !queue.canBypass(frame)) {
      if (queue.enqueue(frame)) {
        pauseReading();
        startupGate.whenOpen(() -> ctx.executor().execute(() -> processStartupQueue(ctx, queue)));
      }
      return;
    }
    if (PeerUpgrade.isRequest(frame)) {
      frame.release();
      upgradeToPeer(ctx);
      return;
    }
    taskBatcher.begin();
    requestTimeMeter.begin();
    RequestHeader header;
    int frameStart = frame.readerIndex();
    socketMetrics.incomingBytes.add(Integer.BYTES + frame.readableBytes());
    try {
      header = RequestHeader.read(frame, lastClientId);
    } catch (DecodeException malformed) {
      if (authenticator.allowsRawGssapiStart()) {
        authenticator.selectMechanism("GSSAPI", true);
        onRawToken(ctx, frame.readerIndex(frameStart));
        return;
      }
      frame.release();
      closeWithReason(String.valueOf(malformed.getMessage()));
      return;
    }
    lastClientId = header.clientId();
    String rejectionReason = authenticator.rejectionReason(header.apiKey());
    if (rejectionReason != null) {
      frame.release();
      if (authenticator.isExchangingTokens()) {
        tryRefuse(ctx, header, ErrorCode.ILLEGAL_SASL_STATE);
      } else if (authenticator.isComplete() && authenticator.isSessionExpired()) {
        socketMetrics.expired.increment();
      }
      closeWithReason(rejectionReason);
      return;
    }
    if (startupGate.refuses(header.apiKey())) {
      frame.release();
      closing = true;
      responses.next().close();
      return;
    }
    KafkaApiHandlerRegistry.ServedApi served = handlers.find(header.apiKey());
    if (served != null && served.serves(header.apiVersion())) {
      String denial =
          InterBrokerApiAuthorizer.denialReason(
              listenerContext.authorizer(), identity(), header.apiKey());
      if (denial == null) {
        dispatch(ctx, served.binding(), served.metrics(), header, frame);
      } else if (listenerContext.authorizer().isLoaded()) {
        deny(ctx, served, header, frame, denial);
      } else {
        // The denial may be wrong, and would stop the Apache Kafka node that receives it.
        frame.release();
        closeWithReason(denial + " in the ACLs that have been loaded so far");
      }
      return;
    }
    frame.release();
    if (served != null && header.apiKey() == ApiKey.API_VERSIONS) {
      sendUnsupportedApiVersions(ctx, header, served);
    } else if (served != null) {
      closeWithReason(
          "unsupported %s version %d (supported: %d-%d) client=%s"
              .formatted(
                  header.apiKey(),
                  header.apiVersion(),
                  served.minVersion(),
                  served.maxVersion(),
                  header.clientId()));
    } else {
      closeWithReason("unsupported API %s".formatted(header.apiKey()));
    }
  }

  /** Decodes the request only if it must, because the controller's requests have laxer limits. */
  private void deny(
      ChannelHandlerContext ctx,
      KafkaApiHandlerRegistry.ServedApi served,
      RequestHeader header,
      ByteBuf frame,
      String reason) {
    log.warn(
        "Refused a {} listener={} peer={}", reason, identity().listenerName(), identity().peer());
    ErrorCode error = ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
    if (InterBrokerApiAuthorizer.isFromController(header)) {
      // The broker needs this request once the ACL is there. The controllers of Apache Kafka and of
      // release 0.4 repeat only a request that got no response.
      frame.release();
      closing = true;
      responses.next().close();
    } else if (tryRefuse(ctx, header, error)) {
      frame.release();
    } else {
      dispatch(ctx, served.binding().guarded(() -> false, error), served.metrics(), header, frame);
    }
  }

  /**
   * Responds without decoding the request. Returns false if the response has no top-level error
   * code.
   */
  private boolean tryRefuse(ChannelHandlerContext ctx, RequestHeader header, ErrorCode error) {
    KafkaApiHandlerRegistry.ServedApi served = handlers.find(header.apiKey());
    return served != null
        && served.serves(header.apiVersion())
        && tryRefuse(
            ctx, header, error, codecs.of(served.binding().responseType(), header.apiVersion()));
  }

  private <R extends Record> boolean tryRefuse(
      ChannelHandlerContext ctx, RequestHeader header, ErrorCode error, Codec<R> codec) {
    R response = ErrorResponses.of(codec, null, error, null);
    if (response != null) {
      responses
          .next(0, NON_PRODUCE_WEIGHT)
          .send(
              OutboundFrame.response(
                  ctx.alloc(),
                  header.apiKey(),
                  header.apiVersion(),
                  header.correlationId(),
                  codec,
                  response));
    }
    return response != null;
  }

  private void upgradeToPeer(ChannelHandlerContext ctx) {
    // The stream needs the same authority as a forwarded request.
    String refusal = authenticator.rejectionReason(ApiKey.ENVELOPE);
    if (refusal == null) {
      refusal =
          InterBrokerApiAuthorizer.denialReason(
              listenerContext.authorizer(), identity(), ApiKey.ENVELOPE);
    }
    PeerUpgrade upgrade = handlers.peerUpgrade();
    if (refusal != null) {
      closeWithReason("AMQP peer connection, authorized like an " + refusal);
    } else if (upgrade == null) {
      // Not worth a warning: peers keep trying while this node's AMQP server starts.
      closing = true;
      responses.next().close();
    } else if (!upgrade.listener().equals(identity().listenerName())) {
      closeWithReason("AMQP peer connection on another listener than " + upgrade.listener());
    } else if (responses.outstanding() > 0) {
      closeWithReason("AMQP peer connection with requests in flight");
    } else {
      closing = true;
      // In a new task, because the handlers that it removes are in the middle of this read.
      ctx.executor()
          .execute(() -> {
            if (ctx.channel().isActive()) {
              channelInactive(ctx);
              backpressure.uninstall();
              upgrade.apply(ctx.channel());
            }
          });
    }
  }

  private void processStartupQueue(ChannelHandlerContext ctx, BrokerStartupRequestQueue queue) {
    startupQueue = null;
    resumeReading();
    ByteBuf frame;
    while ((frame = queue.poll()) != null) {
      channelRead(ctx, frame);
    }
    channelReadComplete(ctx);
    if (inputDrained) {
      responses.onInputDrained();
    }
  }

  private <Q extends Record, R extends Record> void dispatch(
      ChannelHandlerContext ctx,
      KafkaApiHandlerBinding<Q, R> binding,
      RequestMetrics apiMetrics,
      RequestHeader header,
      ByteBuf frame) {
    int requestBytes = frame.readableBytes();
    boolean isProduce = header.apiKey() == ApiKey.PRODUCE;
    boolean timed = apiMetrics.isTimed();
    if (timed && !timingRead) {
      timingRead = true;
      readNanos = System.nanoTime();
    }
    RequestContext context =
        new RequestContext(
            header,
            authenticator,
            listenerContext,
            ctx.channel().eventLoop(),
            closeHooks,
            taskBatcher,
            frame,
            isProduce ? produceLimiter : null);
    requestTimeMeter.onRequest(context);
    if (isProduce && produceLimiter.acquire(requestBytes)) {
      pauseUntilProduceMemoryAvailable(ctx);
    }
    Q request;
    try {
      request = context.decode(codecs.of(binding.requestType(), header.apiVersion()));
    } catch (RequestLimitExceededException e) {
      context.releaseFrame();
      closing |=
          RequestRejector.reject(
              context,
              null,
              e,
              codecs.of(binding.responseType(), header.apiVersion()),
              ctx.alloc(),
              responses.next());
      return;
    } catch (DecodeException malformed) {
      context.releaseFrame();
      closeWithReason(
          "%s v%d: %s".formatted(header.apiKey(), header.apiVersion(), malformed.getMessage()));
      return;
    }
    trackClient(ctx, header, request);
    if (countKey != null) {
      context.setSoftware(countKey.software());
    }
    Codec<R> codec = codecs.of(binding.responseType(), header.apiVersion());
    ResponseSlot responseSlot =
        responses.next(context.weightBytes(), isProduce ? 1 : NON_PRODUCE_WEIGHT);
    rebalanceTimer.onRequest(ctx.channel(), header, request, responseSlot);
    RequestMetrics.Requests requestMetrics = apiMetrics.forRequest(request);
    requestMetrics.onRequest(header.apiVersion());
    listenerContext
        .metrics()
        .deprecated
        .onRequest(header.apiKey(), header.apiVersion(), context.software());
    if (timed) {
      context.timer = new RequestTimer(requestMetrics, readNanos, requestBytes);
      responseSlot.observe(context.timer);
      taskBatcher.produceTimer = isProduce ? context.timer : null;
    }
    KafkaResponseSender<R> responder =
        new KafkaResponseSender<>(
            context,
            codec,
            ctx.alloc(),
            responseSlot,
            requestMetrics,
            socketMetrics,
            ms -> throttleChannel(ctx, context.throttledBy(), ms));
    // A large request must not keep the memory that all connections share while it waits.
    if (QUERIES.contains(header.apiKey())
        && context.weightBytes() < LargeMessageMemoryLimiter.THRESHOLD_BYTES) {
      responses.afterEarlierResponses(() -> handle(binding, context, request, responder));
    } else {
      handle(binding, context, request, responder);
    }
    taskBatcher.produceTimer = null;
  }

  private static <Q extends Record, R extends Record> void handle(
      KafkaApiHandlerBinding<Q, R> binding,
      RequestContext context,
      Q request,
      KafkaResponseSender<R> responder) {
    // A Produce request still has to wait for its lanes.
    RequestTimer timer = context.api() == ApiKey.PRODUCE ? null : context.timer;
    if (timer != null) {
      timer.endQueueTime();
    }
    try {
      binding
          .handler()
          .handle(
              context,
              request,
              requestLog.isDebugEnabled()
                  ? new RequestLog<>(requestLog, context, request, responder)
                  : responder);
    } catch (RuntimeException | StackOverflowError failure) {
      responder.fail(context, failure);
    }
    // A fetch marks the end of its read. Any other request is local while its handler runs.
    if (timer != null && context.api() != ApiKey.FETCH) {
      timer.endLocalTime();
    }
  }

  /**
   * Handles a SASL token without a request header. The challenge is sent without a header too, and
   * a failure gets no response.
   */
  private void onRawToken(ChannelHandlerContext ctx, ByteBuf frame) {
    byte[] token = ByteBufUtil.getBytes(frame);
    frame.release();
    ResponseSlot slot = responses.next();
    CompletionStage<?> prepared = authenticator.prepare(token);
    if (prepared == null) {
      evaluateRawToken(ctx, token, slot);
    } else {
      prepared.whenCompleteAsync(
          (result, failure) -> evaluateRawToken(ctx, token, slot), ctx.executor());
    }
  }

  private void evaluateRawToken(ChannelHandlerContext ctx, byte[] token, ResponseSlot slot) {
    try {
      byte @Nullable [] challenge = authenticator.evaluateToken(token);
      if (challenge == null) {
        slot.skip();
      } else {
        slot.send(OutboundFrame.of(ctx.alloc(), challenge));
      }
    } catch (SaslException e) {
      slot.close();
      closeWithReason("authentication failed: " + authenticator.describeFailure(e.getMessage()));
    }
  }

  /**
   * Identifies the client software from the first request and from ApiVersions requests. Also
   * reports requests to the {@link AdvertisedListenerChecker}, which detects unreachable advertised
   * addresses.
   */
  private void trackClient(ChannelHandlerContext ctx, RequestHeader header, Record request) {
    ApiKey api = header.apiKey();
    if (countKey == null || api == ApiKey.API_VERSIONS) {
      ClientSoftwareInfo software = ClientSoftwareInfo.of(header, request);
      if (countKey == null || !countKey.software().equals(software)) {
        untrackClient();
        countKey = listenerContext.metrics().increment(socketMetrics, software);
      }
    }
    if (sentOtherRequest || api == ApiKey.API_VERSIONS) {
      return;
    }
    if (api != ApiKey.METADATA) {
      sentOtherRequest = true;
      listenerContext.advertisedChecker().onOtherRequest(identity().remoteAddress());
    } else if (ctx.channel().localAddress() instanceof InetSocketAddress local) {
      listenerContext
          .advertisedChecker()
          .onMetadata(identity().listenerName(), identity().remoteAddress(), local);
    }
  }

  private KafkaConnectionIdentity identity() {
    return authenticator.identity();
  }

  private void untrackClient() {
    if (countKey != null) {
      listenerContext.metrics().decrement(countKey);
      countKey = null;
    }
  }

  /**
   * Pauses reading until enough queued Produce requests, from any connection, have been written.
   */
  private void pauseUntilProduceMemoryAvailable(ChannelHandlerContext ctx) {
    if (!waitingForProduceMemory) {
      waitingForProduceMemory = true;
      pauseReading();
      produceLimiter.whenAvailable(() ->
          ctx.executor()
              .execute(() -> {
                waitingForProduceMemory = false;
                resumeReading();
              }));
    }
  }

  private void pauseReading() {
    pauses++;
    responses.pause(true);
  }

  /** Removes one reason for pausing. Reading resumes if none is left. */
  private void resumeReading() {
    pauses--;
    responses.pause(pauses > 0);
  }

  /** Throttles the client by pausing reads from its connection. May be called from any thread. */
  private void throttleChannel(ChannelHandlerContext ctx, ClientQuotaType quotaType, int ms) {
    try {
      if (ctx.executor().inEventLoop()) {
        pauseReading();
        listenerContext.quotas().updateThrottledCount(quotaType, 1);
        ScheduledFuture<?> _ =
            ctx.executor()
                .schedule(
                    () -> {
                      listenerContext.quotas().updateThrottledCount(quotaType, -1);
                      resumeReading();
                    },
                    ms,
                    TimeUnit.MILLISECONDS);
      } else {
        ctx.executor().execute(() -> throttleChannel(ctx, quotaType, ms));
      }
    } catch (RejectedExecutionException eventLoopStopped) {
      log.debug(
          "Not throttling the connection because the broker is shutting down peer={}",
          identity().peer());
    }
  }

  /**
   * Responds to an ApiVersions request of an unsupported version with the supported range, so that
   * the client can retry (KIP-511).
   */
  private void sendUnsupportedApiVersions(
      ChannelHandlerContext ctx, RequestHeader header, KafkaApiHandlerRegistry.ServedApi served) {
    ApiVersions.Response response =
        new ApiVersions.Response(
            ErrorCode.UNSUPPORTED_VERSION.code(),
            List.of(
                new ApiVersions.Response.ApiVersion(
                    served.api().id(), served.minVersion(), served.maxVersion())),
            0,
            List.of(),
            -1,
            List.of(),
            false);
    ResponseSlot responseSlot = responses.next();
    responseSlot.send(
        OutboundFrame.response(
            ctx.alloc(),
            ApiKey.API_VERSIONS,
            (short) 0,
            header.correlationId(),
            codecs.of(ApiVersions.Response.class, 0),
            response));
  }

  private void closeWithReason(String reason) {
    closing = true;
    log.warn(
        "Closing connection listener={} peer={} reason={}",
        identity().listenerName(),
        identity().peer(),
        reason);
    responses.next().close();
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    timingRead = false;
    int tasksBefore = pendingTasks(ctx);
    // Run the lane tasks collected during this socket read. They may append records and wake
    // delayed fetches, which adds tasks to this event loop.
    taskBatcher.end();
    requestTimeMeter.end();
    int tasks = pendingTasks(ctx);
    if (tasks > tasksBefore && tasks <= MAX_TASKS_BEFORE_RESPONSE) {
      responses.onReadCompleteAfterTasks();
    } else {
      responses.onReadComplete();
    }
  }

  private static int pendingTasks(ChannelHandlerContext ctx) {
    return ctx.executor() instanceof SingleThreadEventExecutor loop ? loop.pendingTasks() : 0;
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    responses.onWritabilityChanged();
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    closing = true;
    if (startupQueue != null) {
      startupQueue.release();
    }
    untrackClient();
    socketMetrics.closed.increment();
    socketMetrics.responseQueues.remove(responses);
    if (authenticator.hasFailed()) {
      socketMetrics.authenticationFailures.increment();
      if (authenticator.isReauthentication()) {
        socketMetrics.reauthenticationFailures.increment();
      }
    }
    responses.onInactive();
    authenticator.close();
    closeHooks.onClosed();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event == ConnectionHalfCloseEvent.CLOSED || event == ConnectionHalfCloseEvent.SUSPECTED) {
      closeHooks.onInputClosed();
      rebalanceTimer.onInputClosed(ctx.channel());
    } else if (event == ConnectionHalfCloseEvent.RESUMED) {
      closeHooks.onInputResumed();
      rebalanceTimer.onInputResumed();
    } else if (event == ConnectionHalfCloseEvent.DRAINED) {
      inputDrained = true;
      if (startupQueue == null || startupQueue.isEmpty()) {
        responses.onInputDrained();
      }
    } else if (event instanceof IdleStateEvent
        && (responses.outstanding() == 0 || !ctx.channel().isWritable())) {
      // Close the connection if it has no outstanding request or its client has stopped reading. A
      // client that is merely waiting for a delayed fetch is not idle.
      log.debug("Closing idle connection peer={}", identity().peer());
      ctx.close();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    if (cause instanceof IOException) {
      log.debug(
          "Lost connection to client peer={} reason={}", identity().peer(), cause.getMessage());
      ctx.close();
      return;
    }
    Throwable frameError = cause instanceof DecoderException ? cause.getCause() : cause;
    if (frameError instanceof DecodeException malformed) {
      if (!closing) {
        closeWithReason(String.valueOf(malformed.getMessage()));
      }
      return;
    }
    log.error("Closing connection after an unexpected error peer={}", identity().peer(), cause);
    ctx.close();
  }
}
