package io.castellan.server.zkclient;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes a request that exceeds the server's {@code jute.maxbuffer}, which may be lower than
 * the client's. The server only closes the connection, so the caller would retry forever, and no
 * request behind it would get through. Owned by the session's event loop.
 */
final class OversizeDetector {
  private static final int MAX_LOSSES = 5;

  /** The largest request that the server is known, or at first assumed, to take. */
  private int acceptedBytes = 4096;

  /** Connections lost with a larger request in flight, by the size of that request. */
  private final Map<Integer, Integer> losses = new HashMap<>();

  void onResponse(int requestBytes) {
    if (requestBytes > acceptedBytes) {
      acceptedBytes = requestBytes;
      losses.clear();
    }
  }

  /** Returns the request to give up on after a lost connection, if any. */
  @Nullable PendingZkRequest<?> onLoss(Collection<PendingZkRequest<?>> inFlight) {
    PendingZkRequest<?> largest =
        inFlight.stream().max(Comparator.comparingInt(request -> request.bytes)).orElse(null);
    if (largest == null
        || largest.bytes <= acceptedBytes
        || losses.merge(largest.bytes, 1, Integer::sum) < MAX_LOSSES) {
      return null;
    }
    losses.remove(largest.bytes);
    return largest;
  }
}
