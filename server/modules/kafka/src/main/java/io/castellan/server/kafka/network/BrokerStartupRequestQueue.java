package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Holds the requests that a connection receives before the broker is ready to serve clients. Owned
 * by the connection's event loop.
 */
final class BrokerStartupRequestQueue {
  /**
   * The APIs that are served before the broker is ready: controller requests and the requests that
   * set up a connection.
   */
  static final Set<Short> ALLOWED_DURING_STARTUP =
      Set.copyOf(
          EnumSet.of(
                  ApiKey.LEADER_AND_ISR,
                  ApiKey.STOP_REPLICA,
                  ApiKey.UPDATE_METADATA,
                  ApiKey.API_VERSIONS,
                  ApiKey.SASL_HANDSHAKE,
                  ApiKey.SASL_AUTHENTICATE)
              .stream()
              .map(ApiKey::id)
              .toList());

  private final ArrayDeque<ByteBuf> frames = new ArrayDeque<>();

  /**
   * Returns whether the frame may be handled before the broker is ready: its API must be allowed
   * during startup, and no earlier frame may be queued.
   */
  boolean canBypass(ByteBuf frame) {
    return frames.isEmpty()
        && frame.readableBytes() >= Short.BYTES
        && ALLOWED_DURING_STARTUP.contains(frame.getShort(frame.readerIndex()));
  }

  /**
   * Queues a request frame until the broker is ready. Returns true if the queue was empty before.
   */
  boolean enqueue(ByteBuf frame) {
    frames.add(frame);
    return frames.size() == 1;
  }

  boolean isEmpty() {
    return frames.isEmpty();
  }

  /** Returns the next frame in arrival order, or null. */
  @Nullable ByteBuf poll() {
    return frames.poll();
  }

  void release() {
    frames.forEach(ByteBuf::release);
    frames.clear();
  }
}
