package io.castellan.server.kafka.interbroker;

import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.ResponseHeader;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import java.util.ArrayDeque;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One connection of an inter-broker client, which matches responses to requests. Owned by its event
 * loop.
 */
final class LinkConnection extends SimpleChannelInboundHandler<ByteBuf> {
  private static final int LEAST_TICK_MS = 10;

  /**
   * The fraction of the SASL session lifetime after which the connection is replaced, as in Apache
   * Kafka's clients.
   */
  private static final double USED = 0.85;

  private final BrokerLink link;
  private final Codecs codecs;
  private final LinkSettings settings;
  private final ArrayDeque<PendingRequest<?, ?>> sent = new ArrayDeque<>();
  private @Nullable ChannelHandlerContext context;
  private @Nullable ScheduledFuture<?> ticks;
  private @Nullable ScheduledFuture<?> retirement;
  private boolean retired;
  private String reason = "closed the connection";
  private int firstId;

  LinkConnection(BrokerLink link, Codecs codecs, LinkSettings settings) {
    this.link = link;
    this.codecs = codecs;
    this.settings = settings;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    context = added;
  }

  @Override
  public void channelActive(ChannelHandlerContext active) {
    int tickMs = Math.max(LEAST_TICK_MS, settings.requestTimeoutMs() / 4);
    ticks =
        active.executor().scheduleAtFixedRate(this::onTick, tickMs, tickMs, TimeUnit.MILLISECONDS);
  }

  /**
   * Schedules the replacement of this connection before its SASL session expires, when the other
   * broker would close it on the next request (KIP-368). The connection closes once all responses
   * have arrived.
   */
  void onLogin(long sessionMs) {
    ChannelHandlerContext open = context;
    if (open != null) {
      retirement =
          open.executor().schedule(this::retire, (long) (sessionMs * USED), TimeUnit.MILLISECONDS);
    }
  }

  private void retire() {
    retired = true;
    closeIfDone();
  }

  private void closeIfDone() {
    if (retired && sent.isEmpty()) {
      close("SASL session is about to expire");
    }
  }

  /** Returns whether the connection accepts no new requests and closes after the last response. */
  boolean isRetired() {
    return retired;
  }

  /** Writes a request. Its callback receives the response or the failure. */
  void send(PendingRequest<?, ?> pending) {
    ChannelHandlerContext open = context;
    if (open == null || !open.channel().isActive()) {
      pending.reply().onFailure(link.said(reason));
      return;
    }
    OutboundFrame frame;
    try {
      frame = pending.encode(open.alloc(), codecs, firstId + sent.size(), settings.clientId());
    } catch (IllegalArgumentException unsayable) {
      pending.reply().onFailure(pending.api() + " v" + pending.version() + ": " + unsayable);
      return;
    }
    sent.add(pending);
    open.writeAndFlush(frame, open.voidPromise());
  }

  void close(String why) {
    reason = why;
    if (context != null) {
      context.close();
    }
  }

  @Override
  protected void channelRead0(ChannelHandlerContext active, ByteBuf frame) {
    PendingRequest<?, ?> pending = sent.peek();
    if (pending == null) {
      close("sent a response without a request");
      return;
    }
    short layout = pending.api().responseHeaderVersion(pending.version());
    ResponseHeader header = ResponseHeader.read(frame, layout);
    if (header.correlationId() != firstId) {
      close("correlation id " + header.correlationId() + " (expected: " + firstId + ")");
      return;
    }
    sent.poll();
    firstId++;
    take(pending, frame);
    closeIfDone();
  }

  private <R extends Record> void take(PendingRequest<?, R> pending, ByteBuf frame) {
    R answer;
    try {
      answer = codecs.of(pending.answerType(), pending.version()).read(frame);
    } catch (DecodeException malformed) {
      pending.reply().onFailure(link.said(pending.api() + ": " + malformed.getMessage()));
      close("sent a malformed response");
      return;
    }
    pending.reply().onAnswer(answer);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext active, Throwable cause) {
    close(cause.getMessage() == null ? cause.toString() : cause.getMessage());
  }

  @Override
  public void channelInactive(ChannelHandlerContext inactive) {
    if (ticks != null) {
      ticks.cancel(false);
    }
    if (retirement != null) {
      retirement.cancel(false);
    }
    link.onClosed(this);
    PendingRequest<?, ?> pending;
    while ((pending = sent.poll()) != null) {
      pending.reply().onFailure(link.said(reason));
    }
  }

  private void onTick() {
    PendingRequest<?, ?> oldest = sent.peek();
    if (oldest != null) {
      long waitedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - oldest.sinceNanos());
      if (waitedMs > settings.requestTimeoutMs()) {
        close("no response to " + oldest.api() + " for " + waitedMs + " ms");
      }
    }
  }
}
