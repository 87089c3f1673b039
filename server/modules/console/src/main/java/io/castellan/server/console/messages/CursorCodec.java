package io.castellan.server.console.messages;

import io.castellan.server.console.web.HttpFailure;
import io.castellan.server.failure.OperationException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Encodes and decodes paging cursors, which record how far a topic scan has read in each partition.
 * Thread-safe.
 *
 * <p>A cursor is URL-safe text that lists {@code partition-offset} pairs, such as {@code
 * 0-120.1-98}. If that list is too long for a URL, it is kept in memory and its hash is used as the
 * cursor.
 */
final class CursorCodec {
  private static final int MAX_INLINE_CHARS = 1_500;
  private static final int MAX_STORED_CHARS = 4 << 20;
  private static final String DIGEST_PREFIX = "_";

  /** The paging cursor that is used when no partition of the topic could be read. */
  private static final String EMPTY = "-";

  private final Map<String, String> leastRecentlyUsedFirst = new LinkedHashMap<>(16, 0.75f, true);
  private long storedChars;

  String encode(Map<Integer, Long> positions) {
    StringJoiner pairs = new StringJoiner(".").setEmptyValue(EMPTY);
    new TreeMap<>(positions).forEach((partition, offset) -> pairs.add(partition + "-" + offset));
    return pairs.length() <= MAX_INLINE_CHARS ? pairs.toString() : store(pairs.toString());
  }

  Map<Integer, Long> decode(String cursor) {
    Map<Integer, Long> positions = new HashMap<>();
    if (cursor.equals(EMPTY)) {
      return positions;
    }
    for (String pair :
        (cursor.startsWith(DIGEST_PREFIX) ? load(cursor) : cursor).split("\\.", -1)) {
      String[] numbers = pair.split("-", -1);
      try {
        if (numbers.length != 2) {
          throw invalid();
        }
        positions.put(Integer.parseInt(numbers[0]), Long.parseLong(numbers[1]));
      } catch (NumberFormatException e) {
        throw invalid();
      }
    }
    return positions;
  }

  private static OperationException invalid() {
    return OperationException.badRequest(
        "cursor is not valid. Use the cursor of the previous response, or none.");
  }

  private synchronized String store(String pairs) {
    String cursor =
        DIGEST_PREFIX + UUID.nameUUIDFromBytes(pairs.getBytes(StandardCharsets.US_ASCII));
    if (leastRecentlyUsedFirst.put(cursor, pairs) == null) {
      storedChars += pairs.length();
    }
    Iterator<String> oldest = leastRecentlyUsedFirst.values().iterator();
    while (storedChars > MAX_STORED_CHARS) {
      storedChars -= oldest.next().length();
      oldest.remove();
    }
    return cursor;
  }

  private synchronized String load(String cursor) {
    String pairs = leastRecentlyUsedFirst.get(cursor);
    if (pairs == null) {
      throw new HttpFailure(410, "This cursor has expired. Start again from the first page.");
    }
    return pairs;
  }
}
