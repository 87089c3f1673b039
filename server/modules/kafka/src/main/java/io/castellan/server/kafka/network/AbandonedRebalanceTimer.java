package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.message.JoinGroup;
import io.castellan.kafka.protocol.message.SyncGroup;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.castellan.server.net.ResponseSlot;
import io.netty.channel.Channel;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Times out JoinGroup and SyncGroup requests after the client has half-closed its connection. These
 * requests can wait minutes for other members, and would keep the connection open although the
 * client may be gone.
 *
 * <p>After a grace period the broker responds with REBALANCE_IN_PROGRESS, which makes a live client
 * rejoin. The coordinator's later response is discarded. Owned by the connection's event loop.
 */
final class AbandonedRebalanceTimer {
  /**
   * How long a JoinGroup or SyncGroup request may stay pending after the client has half-closed the
   * connection. It is longer than an ordinary rebalance, including {@code
   * group.initial.rebalance.delay.ms}.
   */
  static final long GRACE_MS = 10_000;

  private static final short ERROR = ErrorCode.REBALANCE_IN_PROGRESS.code();

  private record DelayedRequest(RequestHeader header, String memberId, ResponseSlot responseSlot) {}

  private final Codecs codecs;

  /**
   * The connection's most recent JoinGroup and SyncGroup requests. Some may already have been
   * answered. Timing those out is harmless, because a second response to a request is ignored.
   */
  private final ArrayDeque<DelayedRequest> recentRequests = new ArrayDeque<>(0);

  private boolean inputClosed;

  AbandonedRebalanceTimer(Codecs codecs) {
    this.codecs = codecs;
  }

  /**
   * Tracks a JoinGroup or SyncGroup request that is about to be handled, and ignores all others.
   */
  void onRequest(Channel channel, RequestHeader header, Record request, ResponseSlot responseSlot) {
    if (header.apiKey() != ApiKey.JOIN_GROUP && header.apiKey() != ApiKey.SYNC_GROUP) {
      return;
    }
    DelayedRequest delayed =
        new DelayedRequest(
            header, request instanceof JoinGroup.Request join ? join.memberId() : "", responseSlot);
    if (inputClosed) {
      expireLater(channel, delayed);
      return;
    }
    if (recentRequests.size() == KafkaConnection.MAX_OUTSTANDING) {
      recentRequests.removeFirst();
    }
    recentRequests.addLast(delayed);
  }

  void onInputClosed(Channel channel) {
    inputClosed = true;
    recentRequests.forEach(delayed -> expireLater(channel, delayed));
    recentRequests.clear();
  }

  void onInputResumed() {
    inputClosed = false;
  }

  private void expireLater(Channel channel, DelayedRequest delayed) {
    Future<?> timer =
        channel
            .eventLoop()
            .schedule(() -> expire(channel, delayed), GRACE_MS, TimeUnit.MILLISECONDS);
    channel.closeFuture().addListener(closed -> timer.cancel(false));
  }

  private void expire(Channel channel, DelayedRequest delayed) {
    if (!inputClosed) {
      // The input resumed, so the client is still there.
      if (recentRequests.size() < KafkaConnection.MAX_OUTSTANDING) {
        recentRequests.addLast(delayed);
      }
      return;
    }
    short version = delayed.header().apiVersion();
    if (delayed.header().apiKey() == ApiKey.JOIN_GROUP) {
      send(
          channel,
          delayed,
          codecs.of(JoinGroup.Response.class, version),
          new JoinGroup.Response(0, ERROR, -1, null, "", "", false, delayed.memberId(), List.of()));
    } else {
      send(
          channel,
          delayed,
          codecs.of(SyncGroup.Response.class, version),
          new SyncGroup.Response(0, ERROR, null, null, Bytes.EMPTY));
    }
  }

  private static <R extends Record> void send(
      Channel channel, DelayedRequest delayed, Codec<R> codec, R response) {
    RequestHeader header = delayed.header();
    delayed
        .responseSlot()
        .send(
            OutboundFrame.response(
                channel.alloc(),
                header.apiKey(),
                header.apiVersion(),
                header.correlationId(),
                codec,
                response));
  }
}
