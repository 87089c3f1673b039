package io.castellan.server.net;

import io.netty.buffer.ByteBuf;

/**
 * Finds the request boundaries at which an {@link InboundBackpressureHandler} may pause a
 * connection's input. It validates nothing; that is left to the decoder later in the pipeline.
 */
@FunctionalInterface
public interface RequestBoundaryFinder {
  /**
   * Returns how many of the readable bytes to pass to the decoder as the next chunk, at least 1.
   * The caller must pass on exactly that many bytes before it calls this method again.
   */
  int nextChunkBytes(ByteBuf input);

  /**
   * Returns whether the next chunk of input is the end of a large request, which may be slow to
   * process.
   */
  default boolean completesLargeRequest(ByteBuf input) {
    return false;
  }

  /**
   * Returns how many bytes of the current, incomplete request have been passed to the decoder, or 0
   * if that is unknown.
   */
  default long incompleteBytes() {
    return 0;
  }

  /** Returns how many more bytes the current request needs, or 0 if that is unknown. */
  default long missingBytes() {
    return 0;
  }

  /**
   * Returns a request boundary finder for one connection whose requests have a four-byte big-endian
   * length prefix.
   *
   * @param requestsPerChunk the maximum number of complete requests to pass to the decoder at a
   *     time
   */
  static RequestBoundaryFinder lengthPrefixed(int requestsPerChunk) {
    return new FrameBoundaries(requestsPerChunk);
  }
}
