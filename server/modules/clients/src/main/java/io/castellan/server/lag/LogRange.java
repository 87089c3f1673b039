package io.castellan.server.lag;

import java.util.HashMap;
import java.util.Map;

/**
 * The offsets of a partition that consumers can read.
 *
 * @param start the log start offset
 * @param end the high watermark
 */
public record LogRange(long start, long end) {

  /** Returns the range of each partition for which both offsets are known. */
  public static <P> Map<P, LogRange> join(Map<P, Long> starts, Map<P, Long> ends) {
    Map<P, LogRange> ranges = new HashMap<>();
    starts.forEach((partition, start) -> {
      Long end = ends.get(partition);
      if (end != null) {
        ranges.put(partition, new LogRange(start, end));
      }
    });
    return ranges;
  }
}
