package io.castellan.server.kafka;

import io.castellan.kafka.protocol.schema.LimitExceededException;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;

/**
 * Bounds the memory that large requests and responses hold together, over all connections of the
 * process. Small ones, which are nearly all, touch no shared counter. Any thread.
 */
final class LargeMessages {
  /** A request or response is large if it holds more memory than this. */
  static final int THRESHOLD_BYTES = 1 << 20;

  static final LargeMessages OF_PROCESS = new LargeMessages();

  private final AtomicLong requestBytes = new AtomicLong();

  /** Its metric is the sum of the large responses that have not been written to their sockets. */
  private final UnpooledByteBufAllocator responseBuffers = new UnpooledByteBufAllocator(true);

  /**
   * Counts a decoded request until {@link #releaseRequest}. One request alone is always admitted.
   *
   * @throws RequestRejectedException if others hold too much
   */
  void holdRequest(long bytes, RequestLimits limits) throws RequestRejectedException {
    long before = requestBytes.getAndAdd(bytes);
    if (before > 0 && before + bytes > limits.maxHeldBytes()) {
      releaseRequest(bytes);
      throw new RequestRejectedException(limits.tooMuchHeld("requests in flight"), true);
    }
  }

  void releaseRequest(long bytes) {
    requestBytes.addAndGet(-bytes);
  }

  /**
   * Encodes a large response, which counts until its buffer is released.
   *
   * @param encoder applies the given limit, or the lower one for repeated results
   * @throws RequestRejectedException if it is too large, or others hold too much
   */
  OutboundFrame encode(
      BiFunction<ByteBufAllocator, Integer, OutboundFrame> encoder, RequestLimits limits)
      throws RequestRejectedException {
    long held = responseBuffers.metric().usedDirectMemory();
    int maxBytes =
        held == 0
            ? limits.maxResponseBytes()
            : (int) Math.max(0, Math.min(limits.maxResponseBytes(), limits.maxHeldBytes() - held));
    try {
      return encoder.apply(responseBuffers, maxBytes);
    } catch (LimitExceededException e) {
      if (e.max() < maxBytes) {
        throw new RequestRejectedException(RequestLimits.tooManyRepeats(e.max()), false);
      }
      throw maxBytes == limits.maxResponseBytes()
          ? new RequestRejectedException(limits.responseTooLarge(), false)
          : new RequestRejectedException(
              limits.tooMuchHeld("responses that clients have not read"), true);
    }
  }
}
