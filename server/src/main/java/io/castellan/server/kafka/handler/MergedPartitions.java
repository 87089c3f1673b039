package io.castellan.server.kafka.handler;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/** For the APIs in which Apache Kafka takes only the last entry of a repeated partition. */
final class MergedPartitions {
  private MergedPartitions() {}

  /**
   * Each topic once, with the last entry of each of its partitions.
   *
   * @param <T> a topic of the request
   * @param <P> one of its partitions
   */
  static <T, P> List<T> lastWins(
      List<T> topics,
      Function<T, String> name,
      Function<T, List<P>> partitions,
      ToIntFunction<P> index,
      BiFunction<String, List<P>, T> newTopic) {
    Map<String, Map<Integer, P>> merged = new LinkedHashMap<>();
    for (T topic : topics) {
      Map<Integer, P> ofTopic =
          merged.computeIfAbsent(name.apply(topic), absent -> new LinkedHashMap<>());
      partitions
          .apply(topic)
          .forEach(partition -> ofTopic.put(index.applyAsInt(partition), partition));
    }
    List<T> result = new ArrayList<>(merged.size());
    merged.forEach(
        (topic, ofTopic) -> result.add(newTopic.apply(topic, List.copyOf(ofTopic.values()))));
    return result;
  }
}
