package io.castellan.server.kafkaclient;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.FrameTooLargeException;
import io.castellan.kafka.protocol.ResponseHeader;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.castellan.server.kafkaclient.BrokerException.Kind;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.util.ArrayDeque;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One connection of a broker client, which matches responses to requests. Owned by its event loop.
 */
final class BrokerClientConnection extends SimpleChannelInboundHandler<ByteBuf> {
  private static final int MIN_TICK_MS = 10;

  /**
   * The fraction of the SASL session lifetime after which a request waits for a new login, as in
   * Apache Kafka's clients.
   */
  private static final double SESSION_LIFETIME_FRACTION = 0.85;

  private enum Session {
    VALID,
    /** It is about to expire, and the requests in flight are being answered. */
    DRAINING,
    RENEWING
  }

  private final BrokerClient client;
  private final Codecs codecs;
  private final BrokerClientConfig config;
  private final @Nullable ClientTraffic traffic;
  private final ArrayDeque<PendingBrokerRequest<?>> inFlight = new ArrayDeque<>();
  private @Nullable ChannelHandlerContext context;
  private @Nullable ScheduledFuture<?> timeoutCheck;
  private long tickNanos;

  /** When the connection was opened, or the last response came. */
  private long idleSinceNanos;

  private Session session = Session.VALID;

  /** Null if the session does not expire. */
  private @Nullable Consumer<ChannelHandlerContext> reauthentication;

  /** When the session or its renewal began. */
  private long sessionStartNanos;

  private long renewAfterNanos;
  private String closeReason = "closed the connection";
  private Kind closeKind = Kind.NO_RESPONSE;
  private int oldestCorrelationId;

  BrokerClientConnection(
      BrokerClient client,
      Codecs codecs,
      BrokerClientConfig config,
      @Nullable ClientTraffic traffic) {
    this.traffic = traffic;
    this.client = client;
    this.codecs = codecs;
    this.config = config;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    context = ctx;
  }

  @Override
  public void channelActive(ChannelHandlerContext ctx) {
    long shortestMs = Math.min(config.timeouts().requestMs(), config.timeouts().idleMs());
    tickNanos = TimeUnit.MILLISECONDS.toNanos(Math.max(MIN_TICK_MS, shortestMs / 4));
    idleSinceNanos = System.nanoTime();
    // All connections tick together, so that thousands of idle ones wake their loop only once.
    long firstNanos = tickNanos - Math.floorMod(System.nanoTime(), tickNanos);
    timeoutCheck =
        ctx.executor()
            .scheduleAtFixedRate(() -> onTick(ctx), firstNanos, tickNanos, TimeUnit.NANOSECONDS);
  }

  /** Starts a SASL session, whose lifetime is 0 if it does not expire. */
  void onAuthenticated(long sessionMs, Consumer<ChannelHandlerContext> reauthenticate) {
    reauthentication = sessionMs > 0 ? reauthenticate : null;
    sessionStartNanos = System.nanoTime();
    renewAfterNanos = TimeUnit.MILLISECONDS.toNanos((long) (sessionMs * SESSION_LIFETIME_FRACTION));
    if (isRenewing()) {
      session = Session.VALID;
      client.sendUnsent(this);
    }
  }

  /**
   * Renews the SASL session if it is about to expire, because the broker would then close the
   * connection at the next request (KIP-368). An idle connection needs no timer: an expired session
   * can still be renewed.
   */
  void renewIfDue() {
    if (reauthentication != null
        && session == Session.VALID
        && System.nanoTime() - sessionStartNanos >= renewAfterNanos) {
      session = Session.DRAINING;
      renewIfDrained();
    }
  }

  private void renewIfDrained() {
    if (session == Session.DRAINING
        && inFlight.isEmpty()
        && context != null
        && context.channel().isActive()) {
      session = Session.RENEWING;
      sessionStartNanos = System.nanoTime();
      requireNonNull(reauthentication).accept(context);
    }
  }

  /** Returns whether new requests must wait for a new SASL session. */
  boolean isRenewing() {
    return session != Session.VALID;
  }

  /** Writes a request. Its callback receives the response or the failure. */
  void send(PendingBrokerRequest<?> pending) {
    ChannelHandlerContext ctx = context;
    if (ctx == null || !ctx.channel().isActive()) {
      failAfterClose(pending);
      return;
    }
    OutboundFrame frame;
    try {
      frame =
          pending.encode(
              ctx.alloc(), codecs, oldestCorrelationId + inFlight.size(), config.clientId());
    } catch (IllegalArgumentException encodeFailure) {
      pending.fail(
          Kind.INVALID_REQUEST,
          pending.api() + " v" + pending.version() + ": " + encodeFailure.getMessage());
      return;
    }
    if (traffic != null) {
      traffic.onRequest(frame.sizeInBytes());
    }
    inFlight.add(pending);
    ctx.writeAndFlush(frame, ctx.voidPromise());
  }

  /** Closes the connection if it is idle, and another one to its host has fallen silent since. */
  void closeIfSuspect() {
    if (inFlight.isEmpty()
        && !isRenewing()
        && SilentHosts.isSuspect(client.host(), idleSinceNanos)) {
      closeIdle();
    }
  }

  /** The client hears of it at once, so that it sends no request into the closing channel. */
  private void closeIdle() {
    close("was idle");
    client.onClosed(this);
  }

  void close(String reason) {
    closeReason = reason;
    if (context != null) {
      context.close();
    }
  }

  @Override
  protected void channelRead0(ChannelHandlerContext ctx, ByteBuf frame) {
    PendingBrokerRequest<?> pending = inFlight.peek();
    if (pending == null) {
      close("sent a response without a request");
      return;
    }
    if (traffic != null) {
      traffic.onResponse(Integer.BYTES + (long) frame.readableBytes());
    }
    short headerVersion = pending.api().responseHeaderVersion(pending.version());
    ResponseHeader header = ResponseHeader.read(frame, headerVersion);
    if (header.correlationId() != oldestCorrelationId) {
      close(
          "correlation id " + header.correlationId() + " (expected: " + oldestCorrelationId + ")");
      return;
    }
    inFlight.poll();
    oldestCorrelationId++;
    idleSinceNanos = System.nanoTime();
    completeRequest(pending, frame);
    renewIfDrained();
  }

  private <R extends Record> void completeRequest(PendingBrokerRequest<R> pending, ByteBuf frame) {
    R response;
    try {
      response = codecs.of(pending.responseType(), pending.version()).read(frame);
    } catch (DecodeException malformed) {
      pending.fail(
          Kind.NO_RESPONSE,
          client.withBrokerAddress(pending.api() + ": " + malformed.getMessage()));
      close("sent a malformed response");
      return;
    }
    pending.onResponse().accept(response);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    String reason = cause.getMessage() == null ? cause.toString() : cause.getMessage();
    if (cause instanceof SaslLoginException) {
      closeKind = Kind.AUTHENTICATION_FAILED;
    } else if (cause instanceof SslHandshakeTimeoutException) {
      closeKind = Kind.TIMED_OUT;
    }
    // Responses arrive in order, so an oversized one belongs to the oldest request.
    PendingBrokerRequest<?> oversized =
        cause instanceof FrameTooLargeException ? inFlight.poll() : null;
    close(reason);
    if (oversized != null) {
      oversized.fail(Kind.RESPONSE_TOO_LARGE, client.withBrokerAddress(reason));
    }
  }

  private void failAfterClose(PendingBrokerRequest<?> pending) {
    pending.fail(closeKind, client.withBrokerAddress(closeReason));
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    if (timeoutCheck != null) {
      timeoutCheck.cancel(false);
    }

    client.onClosed(this);
    PendingBrokerRequest<?> pending;
    while ((pending = inFlight.poll()) != null) {
      failAfterClose(pending);
    }
  }

  private void onTick(ChannelHandlerContext ctx) {
    long leftNanos = nanosLeft();
    if (leftNanos < tickNanos) {
      // The next tick would be late.
      var _ = ctx.executor().schedule(this::checkTimeout, leftNanos, TimeUnit.NANOSECONDS);
    }
  }

  /** Returns how much longer the broker may stay silent. */
  private long nanosLeft() {
    PendingBrokerRequest<?> oldest = inFlight.peek();
    boolean idle = oldest == null && session != Session.RENEWING;
    long limitMs = idle ? config.timeouts().idleMs() : config.timeouts().requestMs();
    long sinceNanos =
        oldest != null ? oldest.createdNanos() : idle ? idleSinceNanos : sessionStartNanos;
    return TimeUnit.MILLISECONDS.toNanos(limitMs) - (System.nanoTime() - sinceNanos);
  }

  private void checkTimeout() {
    if (nanosLeft() > 0) {
      return;
    }
    PendingBrokerRequest<?> oldest = inFlight.peek();
    if (oldest != null) {
      long waitedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - oldest.createdNanos());
      SilentHosts.onTimeout(client.host(), oldest.createdNanos());
      timeOut(oldest.api() + " for " + waitedMs + " ms");
    } else if (session == Session.RENEWING) {
      timeOut(ApiKey.SASL_AUTHENTICATE.toString());
    } else {
      closeIdle();
    }
  }

  private void timeOut(String request) {
    closeKind = Kind.TIMED_OUT;
    close("no response to " + request);
  }
}
