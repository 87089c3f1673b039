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
final class PendingMemberIds {
  /**
   * The maximum total length of all pending member ids. It is enough for ten thousand clients with
   * typical client ids.
   */
  static final int MAX_TOTAL_CHARS = 1 << 20;

  private static final int ENTRY_BYTES = 120;

  private final LinkedHashMap<String, Long> expiryMsById = new LinkedHashMap<>();
  private int chars;

  void add(String id, long expiryMs) {
    expiryMsById.put(id, expiryMs);
    chars += id.length();
    for (Iterator<String> eldest = expiryMsById.keySet().iterator(); chars > MAX_TOTAL_CHARS; ) {
      chars -= eldest.next().length();
      eldest.remove();
    }
  }

  /** Removes a pending member id and returns whether it was present. */
  boolean remove(String id) {
    boolean wasPending = expiryMsById.remove(id) != null;
    chars -= wasPending ? id.length() : 0;
    return wasPending;
  }

  void expire(long nowMs) {
    for (Iterator<Map.Entry<String, Long>> iterator = expiryMsById.entrySet().iterator();
        iterator.hasNext(); ) {
      Map.Entry<String, Long> entry = iterator.next();
      if (entry.getValue() <= nowMs) {
        chars -= entry.getKey().length();
        iterator.remove();
      }
    }
  }

  long heapBytes() {
    return 2L * chars + (long) ENTRY_BYTES * expiryMsById.size();
  }

  boolean isEmpty() {
    return expiryMsById.isEmpty();
  }

  /** Returns the earliest expiration time; {@link Long#MAX_VALUE} if there are no pending ids. */
  long nextExpiryMs() {
    long next = Long.MAX_VALUE;
    for (long expiryMs : expiryMsById.values()) {
      next = Math.min(next, expiryMs);
    }
    return next;
  }
}
