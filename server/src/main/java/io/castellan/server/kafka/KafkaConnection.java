package io.castellan.server.kafka;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.castellan.server.kafka.quota.QuotaKey;
import io.castellan.server.net.InputEvent;
import io.castellan.server.net.Reply;
import io.castellan.server.net.ReplyQueue;
import io.castellan.server.net.RequestGate;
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
import java.util.List;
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
 * their order.
 */
final class KafkaConnection extends ChannelInboundHandlerAdapter {
  /**
   * Number of outstanding requests at which reading pauses, so that a flood cannot fill the memory.
   * By default, clients keep at most five in flight.
   */
  static final int MAX_OUTSTANDING = 16;

  /**
   * The higher limit for Produce requests. Their responses are small, and a lane needs fewer writes
   * when it can batch more of them.
   */
  private static final int MAX_OUTSTANDING_PRODUCE = 256;

  /** The weight of a non-Produce request, where a Produce request weighs 1. */
  private static final int WEIGHT = MAX_OUTSTANDING_PRODUCE / MAX_OUTSTANDING;

  /**
   * Total size of outstanding requests at which reading pauses. A single request may be as large as
   * {@code socket.request.max.bytes}.
   */
  static final long MAX_OUTSTANDING_BYTES = 16 << 20;

  /**
   * Up to this many fetches that an append woke on the same event loop are completed before the
   * Produce response, because consumers wait for the records and the producer only for an
   * acknowledgement. Each one slightly delays the Produce response, so with more pending tasks that
   * response is sent first.
   */
  private static final int MAX_AHEAD = 2;

  private static final Logger log = LoggerFactory.getLogger(KafkaConnection.class);

  private final ApiTable table;
  private final Codecs codecs;
  private final Authentication authentication;
  private final ReplyQueue replies;
  private final Reception reception;
  private final RequestBudget budget;
  private final CloseHooks closeHooks = new CloseHooks();
  private final ReadBurst burst = new ReadBurst();
  private final Opening opening;
  private final RebalanceWaits rebalances;
  private boolean inputDrained;

  /** Null once the broker serves clients. */
  private @Nullable EarlyRequests early;

  private @Nullable String lastClientId;
  private boolean refused;
  private final ClientWork work;
  private final ReadingPauses pauses;
  private boolean waitsForRoom;
  private boolean sentOtherRequest;
  private ClientCensus.@Nullable Kind kind;

  KafkaConnection(
      ApiTable table,
      Codecs codecs,
      Authentication authentication,
      RequestGate gate,
      Executor eventLoop,
      Reception reception) {
    this.table = table;
    this.codecs = codecs;
    this.authentication = authentication;
    this.replies =
        new ReplyQueue(
            gate,
            MAX_OUTSTANDING_PRODUCE,
            MAX_OUTSTANDING_BYTES,
            KafkaConnection::memoryBytes,
            frame -> ((OutboundFrame) frame).release(),
            eventLoop);
    this.rebalances = new RebalanceWaits(codecs);
    this.reception = reception;
    this.budget = reception.budget();
    this.opening = reception.opening();
    this.work = new ClientWork(reception.quotas());
    this.pauses = new ReadingPauses(replies);
    this.early = opening.isOpen() ? null : new EarlyRequests();
  }

  /**
   * Returns the memory that a response holds. Records stay in their files until they are sent and
   * do not count.
   */
  private static int memoryBytes(Object response) {
    ByteBuf whole = ((OutboundFrame) response).whole();
    return whole == null ? 0 : whole.readableBytes();
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf frame = (ByteBuf) message;
    if (refused) {
      frame.release(); // Ignore frames after a request that closed the connection.
      return;
    }
    if (authentication.takesRawTokens()) {
      onRawToken(ctx, frame);
      return;
    }
    EarlyRequests before = early;
    if (before != null && !before.passes(frame)) {
      if (before.keep(frame)) {
        pauses.begin();
        opening.whenOpen(() -> ctx.executor().execute(() -> answerEarly(ctx, before)));
      }
      return;
    }
    burst.begin();
    work.begin();
    RequestHeader header;
    int begin = frame.readerIndex();
    try {
      header = RequestHeader.read(frame, lastClientId);
    } catch (DecodeException bad) {
      if (authentication.mayBeginRaw()) {
        authentication.choose("GSSAPI", true);
        onRawToken(ctx, frame.readerIndex(begin));
        return;
      }
      frame.release();
      refuse(String.valueOf(bad.getMessage()));
      return;
    }
    lastClientId = header.clientId();
    String objection = authentication.objection(header.apiKey());
    if (objection == null) {
      objection = ApiAccess.objection(reception.authorizer(), identity(), header.apiKey());
    }
    if (objection != null) {
      frame.release();
      refuse(objection);
      return;
    }
    ApiTable.Served served = table.find(header.apiKey());
    if (served != null && served.serves(header.apiVersion())) {
      served.counts().increment(header.apiVersion());
      dispatch(ctx, served.route(), served.times(), header, frame);
      return;
    }
    frame.release();
    if (served != null && header.apiKey() == ApiKey.API_VERSIONS) {
      answerUnsupportedApiVersions(ctx, header, served);
    } else if (served != null) {
      refuse(
          "unsupported %s version %d (supported: %d-%d) client=%s"
              .formatted(
                  header.apiKey(),
                  header.apiVersion(),
                  served.minVersion(),
                  served.maxVersion(),
                  header.clientId()));
    } else {
      refuse("unsupported API %s".formatted(header.apiKey()));
    }
  }

  private void answerEarly(ChannelHandlerContext ctx, EarlyRequests waiting) {
    early = null;
    pauses.end();
    ByteBuf frame;
    while ((frame = waiting.next()) != null) {
      channelRead(ctx, frame);
    }
    channelReadComplete(ctx);
    if (inputDrained) {
      replies.onInputDrained();
    }
  }

  private <Q extends Record, R extends Record> void dispatch(
      ChannelHandlerContext ctx,
      ApiRoute<Q, R> route,
      AnswerTimes times,
      RequestHeader header,
      ByteBuf frame) {
    int requestBytes = frame.readableBytes();
    boolean counted = header.apiKey() == ApiKey.PRODUCE;
    RequestContext context =
        new RequestContext(
            header,
            authentication,
            reception,
            ctx.channel().eventLoop(),
            closeHooks,
            burst,
            frame,
            counted ? budget : null);
    work.onRequest(context);
    if (counted && budget.hold(requestBytes)) {
      waitForRoom(ctx);
    }
    Q request;
    try {
      request = context.decode(codecs.of(route.requestType(), header.apiVersion()));
    } catch (RequestRejectedException e) {
      context.releaseFrame();
      refused |=
          Rejections.reject(
              context,
              e,
              codecs.of(route.responseType(), header.apiVersion()),
              ctx.alloc(),
              replies.next());
      return;
    } catch (DecodeException bad) {
      context.releaseFrame();
      refuse("%s v%d: %s".formatted(header.apiKey(), header.apiVersion(), bad.getMessage()));
      return;
    }
    look(ctx, header, request);
    if (kind != null) {
      context.runsOn(kind.software());
    }
    Codec<R> codec = codecs.of(route.responseType(), header.apiVersion());
    Reply reply = replies.next(context.weightBytes(), counted ? 1 : WEIGHT);
    rebalances.onRequest(ctx.channel(), header, request, reply);
    PendingAnswer<R> answer =
        new PendingAnswer<>(
            context,
            codec,
            ctx.alloc(),
            reply,
            times.of(request),
            ms -> hold(ctx, context.heldBy(), ms));
    try {
      route.handler().handle(context, request, answer);
    } catch (RuntimeException bug) {
      log.error("Unexpected error while handling request=[{}]", context, bug);
      answer.close("unexpected error in the request handler");
    }
  }

  /**
   * Handles a SASL token without a request header. The challenge is sent without a header too, and
   * a failure gets no response.
   */
  private void onRawToken(ChannelHandlerContext ctx, ByteBuf frame) {
    byte[] token = ByteBufUtil.getBytes(frame);
    frame.release();
    try {
      byte @Nullable [] challenge = authentication.answer(token);
      if (challenge != null) {
        replies.next().send(OutboundFrame.of(ctx.alloc(), challenge));
      }
    } catch (SaslException e) {
      refuse("authentication failed: " + e.getMessage());
    }
  }

  /**
   * Identifies the client software from the first request and from ApiVersions requests, and feeds
   * the advertised listener check.
   */
  private void look(ChannelHandlerContext ctx, RequestHeader header, Record request) {
    ApiKey api = header.apiKey();
    if (kind == null || api == ApiKey.API_VERSIONS) {
      ClientSoftware software = ClientSoftware.of(header, request);
      if (kind == null || !kind.software().equals(software)) {
        leave();
        kind = reception.clients().enter(identity().listenerName(), software);
      }
    }
    if (sentOtherRequest || api == ApiKey.API_VERSIONS) {
      return;
    }
    if (api != ApiKey.METADATA) {
      sentOtherRequest = true;
      reception.advertised().onServed(identity().remoteAddress());
    } else if (ctx.channel().localAddress() instanceof InetSocketAddress local) {
      reception
          .advertised()
          .onMetadata(identity().listenerName(), identity().remoteAddress(), local);
    }
  }

  private ConnectionIdentity identity() {
    return authentication.identity();
  }

  private void leave() {
    if (kind != null) {
      reception.clients().leave(kind);
      kind = null;
    }
  }

  /**
   * Pauses reading until enough queued Produce requests, from any connection, have been written.
   */
  private void waitForRoom(ChannelHandlerContext ctx) {
    if (!waitsForRoom) {
      waitsForRoom = true;
      pauses.begin();
      budget.whenThereIsRoom(
          () ->
              ctx.executor()
                  .execute(
                      () -> {
                        waitsForRoom = false;
                        pauses.end();
                      }));
    }
  }

  /** Throttles the client by pausing reads from its connection. May be called from any thread. */
  private void hold(ChannelHandlerContext ctx, QuotaKey limit, int ms) {
    try {
      if (ctx.executor().inEventLoop()) {
        pauses.begin();
        reception.quotas().onHeld(limit, 1);
        ScheduledFuture<?> unused =
            ctx.executor()
                .schedule(
                    () -> {
                      reception.quotas().onHeld(limit, -1);
                      pauses.end();
                    },
                    ms,
                    TimeUnit.MILLISECONDS);
      } else {
        ctx.executor().execute(() -> hold(ctx, limit, ms));
      }
    } catch (RejectedExecutionException eventLoopEnded) {
      log.debug(
          "Not throttling the connection because the broker is shutting down peer={}",
          identity().peer());
    }
  }

  /**
   * Responds to an ApiVersions request of an unsupported version with the supported range, so that
   * the client can retry (KIP-511).
   */
  private void answerUnsupportedApiVersions(
      ChannelHandlerContext ctx, RequestHeader header, ApiTable.Served served) {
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
    Reply reply = replies.next();
    reply.send(
        OutboundFrame.response(
            ctx.alloc(),
            ApiKey.API_VERSIONS,
            (short) 0,
            header.correlationId(),
            codecs.of(ApiVersions.Response.class, 0),
            response));
  }

  private void refuse(String why) {
    refused = true;
    log.warn(
        "Closing connection listener={} peer={} reason={}",
        identity().listenerName(),
        identity().peer(),
        why);
    replies.next().close();
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    int tasksBefore = pendingTasks(ctx);
    burst.end(); // May append records and wake delayed fetches.
    work.end();
    int tasks = pendingTasks(ctx);
    if (tasks > tasksBefore && tasks <= MAX_AHEAD) {
      replies.onReadCompleteAfterTasks();
    } else {
      replies.onReadComplete();
    }
  }

  private static int pendingTasks(ChannelHandlerContext ctx) {
    return ctx.executor() instanceof SingleThreadEventExecutor loop ? loop.pendingTasks() : 0;
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    replies.onWritabilityChanged();
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    refused = true;
    if (early != null) {
      early.release();
    }
    leave();
    replies.onInactive();
    authentication.close();
    closeHooks.onClosed();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event == InputEvent.CLOSED) {
      closeHooks.onInputClosed();
      rebalances.onInputClosed(ctx.channel());
    } else if (event == InputEvent.DRAINED) {
      inputDrained = true;
      if (early == null || early.isEmpty()) {
        replies.onInputDrained();
      }
    } else if (event instanceof IdleStateEvent
        && (replies.outstanding() == 0 || !ctx.channel().isWritable())) {
      // A connection with a delayed fetch is not idle, but one whose client stopped reading is.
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
    if (frameError instanceof DecodeException bad) {
      if (!refused) {
        refuse(String.valueOf(bad.getMessage()));
      }
      return;
    }
    log.error("Closing connection after an unexpected error peer={}", identity().peer(), cause);
    ctx.close();
  }
}
