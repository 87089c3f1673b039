package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.schema.MessageLimitExceededException;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;

/**
 * Bounds the total memory of large requests and responses across all connections of the process.
 * Most messages are small and are not counted, which avoids contention on the shared counters.
 * Thread-safe.
 */
final class LargeMessageMemoryLimiter {
  /** A request or response is large if it holds more memory than this. */
  static final int THRESHOLD_BYTES = 1 << 20;

  static final LargeMessageMemoryLimiter INSTANCE = new LargeMessageMemoryLimiter();

  private final AtomicLong requestBytes = new AtomicLong();

  /**
   * The allocator for large responses only. Its used-memory metric is therefore the total size of
   * the large responses not yet written to their sockets.
   */
  private final UnpooledByteBufAllocator responseBuffers = new UnpooledByteBufAllocator(true);

  /**
   * Charges a decoded request to the memory limit until {@link #releaseRequest} is called. If no
   * other request is charged, the request is admitted whatever its size.
   *
   * @throws RequestLimitExceededException if other requests already hold too much memory
   */
  void reserveRequest(long bytes, KafkaResourceLimits limits) throws RequestLimitExceededException {
    long before = requestBytes.getAndAdd(bytes);
    if (before > 0 && before + bytes > limits.maxHeldBytes()) {
      releaseRequest(bytes);
      throw new RequestLimitExceededException(
          limits.memoryExhaustedMessage("requests in flight"), true);
    }
  }

  void releaseRequest(long bytes) {
    requestBytes.addAndGet(-bytes);
  }

  /**
   * Encodes a large response, which counts against the memory limit until its buffer is released.
   *
   * @param encoder encodes the response within the given size limit, or within {@link
   *     RequestContext#maxBytesWithRepeats} if that is lower
   * @throws RequestLimitExceededException if the response is too large, or other responses already
   *     hold too much memory
   */
  OutboundFrame encode(
      BiFunction<ByteBufAllocator, Integer, OutboundFrame> encoder, KafkaResourceLimits limits)
      throws RequestLimitExceededException {
    long heldBytes = responseBuffers.metric().usedDirectMemory();
    int maxBytes =
        heldBytes == 0
            ? limits.maxResponseBytes()
            : (int)
                Math.max(0, Math.min(limits.maxResponseBytes(), limits.maxHeldBytes() - heldBytes));
    try {
      return encoder.apply(responseBuffers, maxBytes);
    } catch (MessageLimitExceededException e) {
      if (e.max() < maxBytes) {
        throw new RequestLimitExceededException(
            KafkaResourceLimits.tooManyRepeatsMessage(e.max()), false);
      }
      throw maxBytes == limits.maxResponseBytes()
          ? new RequestLimitExceededException(limits.responseTooLargeMessage(), false)
          : new RequestLimitExceededException(
              limits.memoryExhaustedMessage("responses that clients have not read"), true);
    }
  }
}
