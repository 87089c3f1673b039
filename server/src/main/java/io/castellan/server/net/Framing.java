package io.castellan.server.net;

import io.netty.buffer.ByteBuf;

/**
 * Tells a {@link RequestGate} where it may interrupt a connection's input. It validates nothing:
 * that is the job of the decoder behind the gate.
 */
@FunctionalInterface
public interface Framing {
  /**
   * Returns how many of the readable bytes to dispatch in one step, at least 1. The caller
   * dispatches exactly that many before it calls again.
   */
  int nextChunkBytes(ByteBuf input);

  /** Whether the next chunk of this input completes a request that is large enough to be slow. */
  default boolean completesLargeRequest(ByteBuf input) {
    return false;
  }

  /** How many bytes of a request that is not complete yet have been dispatched; 0 if unknown. */
  default long incompleteBytes() {
    return 0;
  }

  /**
   * Framing for one connection whose requests each follow a four-byte big-endian length.
   *
   * @param requestsPerChunk the most requests that one chunk completes
   */
  static Framing lengthPrefixed(int requestsPerChunk) {
    return new LengthPrefixFraming(requestsPerChunk);
  }
}
