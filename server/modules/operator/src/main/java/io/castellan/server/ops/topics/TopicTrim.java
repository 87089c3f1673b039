package io.castellan.server.ops.topics;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.PartitionLeaders;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The deletion of a topic's oldest records, for a user to look at before it is applied. The offsets
 * are fixed, so records that arrive meanwhile are kept.
 */
public record TopicTrim(String topic, List<Cut> cuts) {
  /** Where one partition starts now, and where it will. */
  public record Cut(int partition, long startOffset, long newStartOffset, long endOffset) {
    public long records() {
      return newStartOffset - startOffset;
    }
  }

  /** What the first record to keep is chosen by. */
  public enum Bound {
    OFFSET,
    TIME,
    END
  }

  /**
   * Looks up the offsets, and throws if the records must not or cannot be deleted.
   *
   * @param partitions none for all
   * @param value the offset, or the time in milliseconds since 1970
   */
  public static TopicTrim plan(
      KafkaClusterClient kafka,
      TopicGuard guard,
      String name,
      List<Integer> partitions,
      Bound bound,
      long value) {
    Metadata.Response.Topic topic = kafka.topic(name);
    guard.check(kafka, name, "trim");
    checkPolicy(kafka, name);
    Set<PartitionId> selected = RecordDeletion.select(topic, partitions);
    PartitionLeaders leaders = kafka.leaders(List.of(topic));
    Map<PartitionId, Long> starts = lookUp(leaders, selected, TopicCalls.EARLIEST);
    // Before the search: a record that arrives after it is not known to be older.
    Map<PartitionId, Long> ends = lookUp(leaders, selected, TopicCalls.LATEST);
    Map<PartitionId, Long> found = bound == Bound.TIME ? lookUp(leaders, selected, value) : ends;
    List<Cut> cuts = new ArrayList<>();
    for (PartitionId id : selected) {
      long start = requireNonNull(starts.get(id));
      long end = requireNonNull(ends.get(id));
      long wanted = bound == Bound.OFFSET ? value : requireNonNull(found.get(id));
      if (bound == Bound.OFFSET && wanted > end) {
        throw OperationException.badRequest(
            "%s ends at offset %s, before %s. Nothing was deleted.".formatted(id, end, wanted));
      }
      long first = wanted < 0 ? end : Math.min(wanted, end);
      cuts.add(new Cut(id.partition(), start, Math.max(start, first), end));
    }
    return new TopicTrim(name, cuts);
  }

  /** Counts offsets, so a compacted topic loses fewer records. */
  public long records() {
    return cuts.stream().mapToLong(Cut::records).sum();
  }

  public void apply(KafkaClusterClient kafka) {
    Map<PartitionId, Long> offsets = new TreeMap<>();
    cuts.stream()
        .filter(cut -> cut.records() > 0)
        .forEach(cut -> offsets.put(new PartitionId(topic, cut.partition), cut.newStartOffset));
    if (!offsets.isEmpty()) {
      // The leaders may have changed while the user was asked.
      Metadata.Response.Topic now = kafka.topic(topic);
      RecordDeletion.select(now, offsets.keySet().stream().map(PartitionId::partition).toList());
      RecordDeletion.delete(kafka, now, offsets, "trim", "Trimmed");
    }
  }

  /** The brokers check this too, but only after the user has been asked. */
  private static void checkPolicy(KafkaClusterClient kafka, String topic) {
    Set<String> policy;
    try {
      policy =
          ConfigRisks.words(kafka.configs().value(ConfigTarget.topic(topic), "cleanup.policy"));
    } catch (OperationException notPermitted) {
      return;
    }
    if (policy.equals(Set.of("compact"))) {
      throw OperationException.conflict(
          "Cannot trim topic "
              + topic
              + ": Kafka deletes records only if the topic's cleanup.policy includes delete.");
    }
  }

  /** A failed search must not look like one that has found no later record, which gives -1. */
  private static Map<PartitionId, Long> lookUp(
      PartitionLeaders leaders, Set<PartitionId> ids, long timestamp) {
    Map<PartitionId, Long> offsets = new TreeMap<>();
    leaders
        .find(
            PartitionLeaders.at(ids, timestamp),
            false,
            (silent, failure) -> {
              throw failure;
            })
        .forEach((id, found) -> {
          ClusterException.check(found.error().code(), null, "look up the offsets of " + id);
          offsets.put(id, found.offset());
        });
    if (!offsets.keySet().containsAll(ids)) {
      throw OperationException.badResponse(
          "A leader has not reported all its partitions. Nothing was deleted.");
    }
    return offsets;
  }
}
