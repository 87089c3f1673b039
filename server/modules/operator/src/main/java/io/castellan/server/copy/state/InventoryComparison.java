package io.castellan.server.copy.state;

import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.server.copy.core.CopiedConfig;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * Compares what was asked for with what is there. It is a pure function. Further topics, groups,
 * ACLs and older records are no difference, because a copy deletes nothing.
 */
public final class InventoryComparison {
  private final Inventory there;
  private final String place;
  private final List<Difference> found = new ArrayList<>();

  private InventoryComparison(Inventory there, String place) {
    this.there = there;
    this.place = place;
  }

  /**
   * Returns the differences.
   *
   * @param place what the sentences call the copy: {@code target} or {@code backup}
   */
  public static List<Difference> compare(Inventory asked, Inventory there, String place) {
    var comparison = new InventoryComparison(there, place);
    new TreeMap<>(asked.topics()).forEach(comparison::compareTopic);
    new TreeMap<>(asked.logs()).forEach(comparison::compareLog);
    return comparison.found;
  }

  private void compareTopic(String name, TopicSpec asked) {
    TopicSpec topic = there.topics().get(name);
    if (topic == null) {
      found.add(Kind.TOPIC.of(name, "The %s lacks topic %s.".formatted(place, name)));
      return;
    }
    if (topic.partitions() != asked.partitions()) {
      found.add(
          Kind.TOPIC.of(
              name,
              "Topic %s has %s in the %s instead of %d."
                  .formatted(
                      name, count(topic.partitions(), "partition"), place, asked.partitions())));
    }
    for (String key : CopiedConfig.changed(topic.config(), asked.config())) {
      found.add(
          Kind.CONFIG.of(
              name,
              "Topic %s has %s=%s in the %s instead of %s."
                  .formatted(
                      name,
                      key,
                      topic.config().getOrDefault(key, "(default)"),
                      place,
                      asked.config().getOrDefault(key, "the default"))));
    }
  }

  private void compareLog(PartitionId id, OffsetRange asked) {
    TopicSpec topic = there.topics().get(id.topic());
    if (topic == null || id.partition() >= topic.partitions()) {
      return; // The topic's own difference says so.
    }
    OffsetRange log = there.logs().getOrDefault(id, new OffsetRange(0, 0));
    lacks(id, asked.from(), Math.min(log.from(), asked.to()));
    if (asked.from() < asked.to() && log.to() < asked.to()) {
      lacks(id, Math.max(log.to(), asked.from()), asked.to());
    } else if (log.to() != asked.to()) {
      found.add(
          Kind.RECORDS.of(
              id.topic(),
              "%s ends at offset %d in the %s instead of %d."
                  .formatted(id, log.to(), place, asked.to())));
    }
  }

  private void lacks(PartitionId id, long from, long to) {
    if (from < to) {
      found.add(
          Kind.RECORDS.of(id.topic(), "%s lacks offsets %d to %d.".formatted(id, from, to - 1)));
    }
  }
}
