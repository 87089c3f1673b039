package io.castellan.server.kafka;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.message.JoinGroup;
import io.castellan.kafka.protocol.message.SyncGroup;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.castellan.server.net.Reply;
import io.netty.channel.Channel;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Bounds how long JoinGroup and SyncGroup keep a connection open after the client has stopped
 * sending. They wait for other members, possibly for minutes, and the client may be gone. After a
 * grace period the response is REBALANCE_IN_PROGRESS, on which a live client rejoins; the
 * coordinator's own response is then discarded. Owned by the connection's event loop.
 */
final class RebalanceWaits {
  /** Longer than an ordinary rebalance, including {@code group.initial.rebalance.delay.ms}. */
  static final long GRACE_MS = 10_000;

  private static final short ERROR = ErrorCode.REBALANCE_IN_PROGRESS.code();

  private record Wait(RequestHeader header, String memberId, Reply reply) {}

  private final Codecs codecs;

  /**
   * The most recent requests, which include all outstanding ones. A reply ignores a second
   * response.
   */
  private final ArrayDeque<Wait> latest = new ArrayDeque<>(0);

  private boolean inputClosed;

  RebalanceWaits(Codecs codecs) {
    this.codecs = codecs;
  }

  /**
   * Tracks a JoinGroup or SyncGroup request that is about to be handled, and ignores all others.
   */
  void onRequest(Channel channel, RequestHeader header, Record request, Reply reply) {
    if (header.apiKey() != ApiKey.JOIN_GROUP && header.apiKey() != ApiKey.SYNC_GROUP) {
      return;
    }
    Wait wait =
        new Wait(header, request instanceof JoinGroup.Request join ? join.memberId() : "", reply);
    if (inputClosed) {
      expireLater(channel, wait);
      return;
    }
    if (latest.size() == KafkaConnection.MAX_OUTSTANDING) {
      latest.removeFirst();
    }
    latest.addLast(wait);
  }

  void onInputClosed(Channel channel) {
    inputClosed = true;
    latest.forEach(wait -> expireLater(channel, wait));
    latest.clear();
  }

  private void expireLater(Channel channel, Wait wait) {
    Future<?> timer =
        channel.eventLoop().schedule(() -> expire(channel, wait), GRACE_MS, TimeUnit.MILLISECONDS);
    channel.closeFuture().addListener(closed -> timer.cancel(false));
  }

  private void expire(Channel channel, Wait wait) {
    short version = wait.header().apiVersion();
    if (wait.header().apiKey() == ApiKey.JOIN_GROUP) {
      send(
          channel,
          wait,
          codecs.of(JoinGroup.Response.class, version),
          new JoinGroup.Response(0, ERROR, -1, null, "", "", false, wait.memberId(), List.of()));
    } else {
      send(
          channel,
          wait,
          codecs.of(SyncGroup.Response.class, version),
          new SyncGroup.Response(0, ERROR, null, null, Bytes.EMPTY));
    }
  }

  private static <R extends Record> void send(
      Channel channel, Wait wait, Codec<R> codec, R response) {
    RequestHeader header = wait.header();
    wait.reply()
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
