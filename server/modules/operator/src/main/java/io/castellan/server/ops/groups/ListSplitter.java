package io.castellan.server.ops.groups;

import java.util.ArrayList;
import java.util.List;

/**
 * Splits a list into batches, so that a caller can send several small Kafka requests instead of one
 * large request.
 */
final class ListSplitter {
  private ListSplitter() {}

  /** Returns consecutive views of a list, each with at most {@code size} items. */
  static <T> List<List<T>> of(List<T> items, int size) {
    List<List<T>> batches = new ArrayList<>();
    for (int from = 0; from < items.size(); from += size) {
      batches.add(items.subList(from, Math.min(items.size(), from + size)));
    }
    return batches;
  }
}
