package io.castellan.server.kafka;

import io.castellan.kafka.protocol.ApiKey;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a client has sent before the broker answers clients. Owned by the connection's event loop.
 */
final class EarlyRequests {
  /** What a controller says, and how anybody's connection may begin. */
  private static final Set<Short> HEARD =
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

  /** Whether a frame need not wait; if those before it do, it does as well. */
  boolean passes(ByteBuf frame) {
    return frames.isEmpty()
        && frame.readableBytes() >= Short.BYTES
        && HEARD.contains(frame.getShort(frame.readerIndex()));
  }

  /** Keep a frame; true if it is the first. */
  boolean keep(ByteBuf frame) {
    frames.add(frame);
    return frames.size() == 1;
  }

  boolean isEmpty() {
    return frames.isEmpty();
  }

  /** The next frame in order, or null. */
  @Nullable ByteBuf next() {
    return frames.poll();
  }

  void release() {
    frames.forEach(ByteBuf::release);
    frames.clear();
  }
}
