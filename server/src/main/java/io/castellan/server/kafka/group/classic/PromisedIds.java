package io.castellan.server.kafka.group.classic;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Member ids that were returned with MEMBER_ID_REQUIRED and not yet used to join (KIP-394), each
 * with its expiration time. Owned by its group.
 *
 * <p>A normal client uses its id immediately. To bound the memory used by a client that only
 * requests ids, the oldest ids are evicted when there are too many. A client whose id was evicted
 * has to request another.
 */
final class PromisedIds {
  /**
   * Limit on the total length of all ids; enough for ten thousand clients with typical client ids.
   */
  static final int MOST_CHARS = 1 << 20;

  private final LinkedHashMap<String, Long> lapseMsById = new LinkedHashMap<>();
  private int chars;

  void add(String id, long lapsesMs) {
    lapseMsById.put(id, lapsesMs);
    chars += id.length();
    for (Iterator<String> eldest = lapseMsById.keySet().iterator(); chars > MOST_CHARS; ) {
      chars -= eldest.next().length();
      eldest.remove();
    }
  }

  /** Removes an id and returns whether it was pending. */
  boolean remove(String id) {
    boolean promised = lapseMsById.remove(id) != null;
    chars -= promised ? id.length() : 0;
    return promised;
  }

  void expire(long nowMs) {
    for (Iterator<Map.Entry<String, Long>> all = lapseMsById.entrySet().iterator();
        all.hasNext(); ) {
      Map.Entry<String, Long> one = all.next();
      if (one.getValue() <= nowMs) {
        chars -= one.getKey().length();
        all.remove();
      }
    }
  }

  boolean isEmpty() {
    return lapseMsById.isEmpty();
  }

  /** Returns the earliest expiration time; {@link Long#MAX_VALUE} if there are no pending ids. */
  long nextLapseMs() {
    long next = Long.MAX_VALUE;
    for (long lapsesMs : lapseMsById.values()) {
      next = Math.min(next, lapsesMs);
    }
    return next;
  }
}
