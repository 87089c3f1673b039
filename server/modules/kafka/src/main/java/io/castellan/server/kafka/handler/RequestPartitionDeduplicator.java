package io.castellan.server.kafka.handler;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/** Removes duplicate partitions from requests for which Apache Kafka uses only the last entry. */
public final class RequestPartitionDeduplicator {
  private RequestPartitionDeduplicator() {}

  /**
   * Removes duplicate topics and partitions from a request's topic list. If a partition is listed
   * more than once, its last entry is kept.
   *
   * @param <T> the request's topic type
   * @param <P> the request's partition type
   */
  public static <T, P> List<T> lastWins(
      List<T> topics,
      Function<T, String> name,
      Function<T, List<P>> partitions,
      ToIntFunction<P> index,
      BiFunction<String, List<P>, T> newTopic) {
    Map<String, Map<Integer, P>> merged = new LinkedHashMap<>();
    for (T topic : topics) {
      Map<Integer, P> byIndex =
          merged.computeIfAbsent(name.apply(topic), absent -> new LinkedHashMap<>());
      partitions
          .apply(topic)
          .forEach(partition -> byIndex.put(index.applyAsInt(partition), partition));
    }
    List<T> result = new ArrayList<>(merged.size());
    merged.forEach(
        (topic, byIndex) -> result.add(newTopic.apply(topic, List.copyOf(byIndex.values()))));
    return result;
  }
}
