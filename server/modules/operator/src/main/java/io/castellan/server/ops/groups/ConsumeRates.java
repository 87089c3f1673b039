package io.castellan.server.ops.groups;

import io.castellan.server.kafkaclient.PartitionId;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** How fast groups consumed between the last two history samples. */
public interface ConsumeRates {
  /** Returns the records per second by topic, for a group in Kafka. */
  Map<String, Double> byTopic(String group);

  /**
   * Returns a group's records per second, or null if that is not known.
   *
   * @param partitions those that the viewer may see; other topics are not counted
   */
  default @Nullable Double total(String group, Collection<PartitionId> partitions) {
    Map<String, Double> rates = byTopic(group);
    return partitions.stream()
        .map(PartitionId::topic)
        .distinct()
        .map(rates::get)
        .filter(Objects::nonNull)
        .reduce(Double::sum)
        .orElse(null);
  }
}
