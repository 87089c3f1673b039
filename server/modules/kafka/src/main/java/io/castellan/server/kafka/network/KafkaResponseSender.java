package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.MessageLimitExceededException;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.castellan.server.kafka.quota.ClientQuotaType;
import io.castellan.server.net.ResponseSlot;
import io.netty.buffer.ByteBufAllocator;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The responder for a request that arrived on a connection. The completing thread encodes the
 * response, which keeps that work off the event loop, and the connection sends it in request order.
 */
final class KafkaResponseSender<R extends Record> implements KafkaRequestResponder<R> {
  private static final Logger log = LoggerFactory.getLogger(KafkaResponseSender.class);

  private final RequestContext context;
  private final Codec<R> codec;
  private final ByteBufAllocator allocator;
  private final ResponseSlot responseSlot;
  private final RequestMetrics.Requests metrics;
  private final SocketServerMetrics.Processor socketMetrics;
  private final IntConsumer throttler;
  private final long startNanos;
  private final AtomicBoolean completed = new AtomicBoolean();
  private boolean failed;

  /**
   * Creates the responder for one request.
   *
   * @param throttler throttles the client for the given milliseconds; called on any thread
   */
  KafkaResponseSender(
      RequestContext context,
      Codec<R> codec,
      ByteBufAllocator allocator,
      ResponseSlot responseSlot,
      RequestMetrics.Requests metrics,
      SocketServerMetrics.Processor socketMetrics,
      IntConsumer throttler) {
    this.socketMetrics = socketMetrics;
    this.metrics = metrics;
    this.throttler = throttler;
    this.context = context;
    this.startNanos = context.timer == null ? System.nanoTime() : context.timer.readNanos;
    this.codec = codec;
    this.allocator = allocator;
    this.responseSlot = responseSlot;
  }

  @Override
  public void send(R response) {
    send(response, responseSlot::send);
  }

  @Override
  public void sendAndClose(R response) {
    send(response, responseSlot::sendAndClose);
  }

  private void send(R response, Consumer<OutboundFrame> sender) {
    if (context.quotas().hasQuota(ClientQuotaType.REQUEST_PERCENTAGE)) {
      context.recordQuotaUsage(ClientQuotaType.REQUEST_PERCENTAGE, 0);
    }
    int throttleMs = context.throttleMs();
    OutboundFrame frame;
    try {
      frame =
          encode(
              throttleMs == 0
                  ? response
                  : ThrottleTimeSetter.withThrottleTime(response, throttleMs));
    } catch (RequestLimitExceededException e) {
      reject(e);
      return;
    } catch (RuntimeException encodeFailure) {
      fail(context, encodeFailure);
      return;
    } catch (OutOfMemoryError encodeFailure) {
      // Running out of direct memory must close only this connection and not stop the calling lane.
      log.error(
          "Failed to encode the response, closing the connection request=[{}]",
          context,
          encodeFailure);
      complete(responseSlot::close);
      return;
    }
    if (!completed.get()) {
      metrics.onResponse(frame.errorCounts());
      socketMetrics.outgoingBytes.add(frame.sizeInBytes());
    }
    if (!complete(() -> sender.accept(frame))) {
      frame.release();
    }
  }

  /**
   * Encodes a response. If it turns out to be large, it is encoded again into buffers that count
   * against the memory limit for large messages.
   */
  private OutboundFrame encode(R response) throws RequestLimitExceededException {
    ApiKey api = context.api();
    if (api == ApiKey.FETCH
        || api == ApiKey.SHARE_FETCH
        || api == ApiKey.PRODUCE
        || KafkaResourceLimits.isControlPlane(api)) {
      // Responses to Fetch, ShareFetch, Produce and controller requests are exempt from the
      // response size limit. They carry records or report work that is already done, and their size
      // is linear in the request size.
      return encode(response, allocator, Integer.MAX_VALUE);
    }
    try {
      return encodeWithinLimits(response);
    } catch (IllegalArgumentException e) {
      return encodeWithinLimits(ErrorTruncator.truncate(response));
    }
  }

  private OutboundFrame encodeWithinLimits(R response) throws RequestLimitExceededException {
    KafkaResourceLimits limits = KafkaResourceLimits.get();
    try {
      return encode(
          response,
          allocator,
          Math.min(LargeMessageMemoryLimiter.THRESHOLD_BYTES, limits.maxResponseBytes()));
    } catch (MessageLimitExceededException large) {
      return LargeMessageMemoryLimiter.INSTANCE.encode(
          (buffers, maxBytes) ->
              encode(response, buffers, Math.min(maxBytes, context.maxBytesWithRepeats())),
          limits);
    }
  }

  private OutboundFrame encode(R response, ByteBufAllocator buffers, int maxBytes) {
    return OutboundFrame.response(
        buffers,
        context.api(),
        context.version(),
        context.header().correlationId(),
        codec,
        response,
        maxBytes);
  }

  @Override
  public void sendError(ErrorCode error) {
    // A second call means that the error itself could not be encoded.
    R response = failed ? null : ErrorResponses.of(codec, context.body, error, null);
    failed = true;
    if (response == null) {
      close("the request failed with " + error);
    } else if (context.api() == ApiKey.SASL_HANDSHAKE
        || context.api() == ApiKey.SASL_AUTHENTICATE) {
      sendAndClose(response);
    } else {
      send(response);
    }
  }

  @Override
  public void reject(String reason) {
    reject(new RequestLimitExceededException(reason, false));
  }

  private void reject(RequestLimitExceededException reason) {
    complete(() ->
        RequestRejector.reject(context, context.body, reason, codec, allocator, responseSlot));
  }

  @Override
  public void sendNoResponse() {
    complete(responseSlot::skip);
  }

  @Override
  public void close(String reason) {
    if (complete(responseSlot::close)) {
      log.warn("Closing connection without a response request=[{}] reason={}", context, reason);
    }
  }

  private boolean complete(Runnable completion) {
    if (!completed.compareAndSet(false, true)) {
      return false;
    }
    long nowNanos = System.nanoTime();
    metrics.onCompleted(nowNanos - startNanos);
    if (context.timer != null) {
      context.timer.onCompleted(nowNanos, context.throttleMs());
    }
    context.releaseFrame();
    completion.run();
    int throttleMs = context.throttleMs();
    if (throttleMs > 0) {
      throttler.accept(throttleMs); // KIP-219: send the response now and delay the next request.
    }
    return true;
  }
}
