package io.castellan.server.kafkaclient;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.kafkaclient.TopicCalls.Found;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * The leaders of some partitions, and the offsets that they report. The owner decides when to ask
 * for new metadata, and what to retry. Several threads may use it while none updates it.
 */
public final class PartitionLeaders {
  /** A partition's leader, whose id is -1 if there is none. */
  public record Leader(int id, int epoch, Uuid topicId) {
    private static final Leader UNKNOWN = new Leader(-1, -1, Uuid.ZERO);

    public boolean exists() {
      return id >= 0;
    }
  }

  private final ClusterClient cluster;
  private final boolean checksEpochs;
  private final Map<PartitionId, Leader> leaders = new HashMap<>();

  private PartitionLeaders(ClusterClient cluster, boolean checksEpochs) {
    this.cluster = cluster;
    this.checksEpochs = checksEpochs;
  }

  /** Returns the leaders for a report, which takes a broker's answer in any epoch. */
  public static PartitionLeaders of(
      ClusterClient cluster, Collection<Metadata.Response.Topic> topics) {
    var leaders = new PartitionLeaders(cluster, false);
    topics.forEach(leaders::update);
    return leaders;
  }

  /**
   * Returns an empty cache whose requests name the leader epoch, so that no other leader's log is
   * taken for the known one's (KIP-320).
   */
  public static PartitionLeaders checkingEpochs(ClusterClient cluster) {
    return new PartitionLeaders(cluster, true);
  }

  public void update(Metadata.Response.Topic topic) {
    topic.partitions().forEach(partition -> update(topic, partition));
  }

  public void update(Metadata.Response.Topic topic, Metadata.Response.Partition partition) {
    leaders.put(
        new PartitionId(String.valueOf(topic.name()), partition.partitionIndex()),
        new Leader(partition.leaderId(), partition.leaderEpoch(), topic.topicId()));
  }

  public Leader get(PartitionId id) {
    return leaders.getOrDefault(id, Leader.UNKNOWN);
  }

  /** Returns the known partitions, with or without a leader. */
  public Set<PartitionId> partitions() {
    return Collections.unmodifiableSet(leaders.keySet());
  }

  /** Groups partitions by their leader's id, and leaves out those that have none. */
  public Map<Integer, List<PartitionId>> byLeader(Collection<PartitionId> ids) {
    Map<Integer, List<PartitionId>> groups = new TreeMap<>();
    for (PartitionId id : ids) {
      if (get(id).exists()) {
        groups.computeIfAbsent(get(id).id, broker -> new ArrayList<>()).add(id);
      }
    }
    return groups;
  }

  /**
   * Returns each known partition's offset for a time or a constant of {@link TopicCalls}. Like
   * {@link #search} it leaves out what fails, and also a partition that has no record that late.
   */
  public Map<PartitionId, Long> offsets(long timestamp, Consumer<String> onFailure) {
    return offsets(timestamp, false, onFailure);
  }

  /** Returns the last stable offsets, where {@code read_committed} consumers stop. */
  public Map<PartitionId, Long> stableOffsets(Consumer<String> onFailure) {
    return offsets(TopicCalls.LATEST, true, onFailure);
  }

  private Map<PartitionId, Long> offsets(
      long timestamp, boolean readCommitted, Consumer<String> onFailure) {
    Map<PartitionId, Long> offsets = new HashMap<>();
    search(at(partitions(), timestamp), readCommitted, onFailure)
        .forEach((id, found) -> {
          // That nothing has been uploaded yet is an answer.
          if (found.offset() >= 0 || timestamp == TopicCalls.LATEST_TIERED) {
            offsets.put(id, found.offset());
          }
        });
    return offsets;
  }

  /**
   * Like {@link #find}, for a report, which leaves out the partitions that fail.
   *
   * @param onFailure receives a message for each silent broker, and for each failed search by time,
   *     which would look as if no record were that late
   */
  public Map<PartitionId, Found> search(
      Map<PartitionId, Long> timestamps, boolean readCommitted, Consumer<String> onFailure) {
    Map<PartitionId, Found> results =
        find(timestamps, readCommitted, (ids, failure) -> onFailure.accept(failure.getMessage()));
    if (isByTime(timestamps)) {
      for (Found found : results.values()) {
        if (found.error() != ErrorCode.NONE) {
          onFailure.accept(
              ClusterException.describe(
                  found.error().code(), null, "search topic " + found.topic() + " by time"));
        }
      }
    }
    results.values().removeIf(found -> found.error() != ErrorCode.NONE);
    return results;
  }

  /**
   * Asks all leaders at once for the offsets at some timestamps. A result may be an error.
   * Partitions without a leader are left out.
   *
   * @param onSilence receives the partitions of each leader that has not responded
   */
  public Map<PartitionId, Found> find(
      Map<PartitionId, Long> timestamps,
      boolean readCommitted,
      BiConsumer<List<PartitionId>, ClusterException> onSilence) {
    record Request(List<PartitionId> ids, CompletableFuture<List<Found>> response) {}
    boolean byTime = isByTime(timestamps);
    List<Request> requests = new ArrayList<>();
    byLeader(timestamps.keySet())
        .forEach((broker, ids) -> {
          var call = listOffsets(ids, timestamps, readCommitted);
          requests.add(new Request(ids, cluster.submit(broker, call, byTime)));
        });
    Map<PartitionId, Found> results = new HashMap<>();
    for (Request request : requests) {
      try {
        ClusterClient.await(request.response)
            .forEach(
                found -> results.put(new PartitionId(found.topic(), found.partition()), found));
      } catch (ClusterException e) {
        onSilence.accept(request.ids, e);
      }
    }
    return results;
  }

  /** Returns the call that asks each leader for the ends of its partitions. */
  public Map<Integer, KafkaCall<?, List<Found>>> endCalls() {
    Map<PartitionId, Long> timestamps = at(partitions(), TopicCalls.LATEST);
    Map<Integer, KafkaCall<?, List<Found>>> calls = new TreeMap<>();
    byLeader(partitions())
        .forEach((broker, ids) -> calls.put(broker, listOffsets(ids, timestamps, false)));
    return calls;
  }

  /** Gives all partitions the same timestamp. */
  public static Map<PartitionId, Long> at(Collection<PartitionId> ids, long timestamp) {
    Map<PartitionId, Long> timestamps = new HashMap<>();
    ids.forEach(id -> timestamps.put(id, timestamp));
    return timestamps;
  }

  private KafkaCall<?, List<Found>> listOffsets(
      List<PartitionId> ids, Map<PartitionId, Long> timestamps, boolean readCommitted) {
    List<TopicCalls.Lookup> lookups = new ArrayList<>();
    for (PartitionId id : ids) {
      long timestamp = requireNonNull(timestamps.get(id));
      int epoch = checksEpochs ? get(id).epoch : -1;
      lookups.add(new TopicCalls.Lookup(id.topic(), id.partition(), timestamp, epoch));
    }
    return TopicCalls.listOffsets(lookups, readCommitted, ClusterClient.ADMIN_TIMEOUT_MS);
  }

  private static boolean isByTime(Map<PartitionId, Long> timestamps) {
    return timestamps.values().stream().anyMatch(timestamp -> timestamp >= 0);
  }
}
