package io.castellan.server.kafka.cluster;

import io.castellan.server.kafka.cluster.ControllerOutput.StopReplica;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The controller's pending requests for all other live brokers, one {@link Outbox} each. A
 * restarted broker has lost its state, so it gets a new queue with the full metadata.
 */
public final class Outboxes {
  private final int self;
  private final Map<Integer, Outbox> outboxes = new TreeMap<>();
  private final Map<String, TopicImage> topics = new HashMap<>();
  private Map<Integer, BrokerImage> live = Map.of();

  /**
   * Creates an instance without brokers.
   *
   * @param localBrokerId the controller's own broker, which needs no queue
   */
  public Outboxes(int self) {
    this.self = self;
  }

  /** Returns the queues by broker ID. */
  public Map<Integer, Outbox> all() {
    return Collections.unmodifiableMap(outboxes);
  }

  /** Returns the live brokers as sent in UpdateMetadata, including the controller's own. */
  public Map<Integer, BrokerImage> live() {
    return live;
  }

  /** Distributes a controller output to the brokers' queues. */
  public void add(ControllerOutput output) {
    ClusterDelta delta = output.delta();
    delta.removedTopics().forEach(topics::remove);
    delta.topics().values().forEach(this::show);
    Map<Integer, BrokerImage> brokers = delta.brokers();
    // After a failover, live brokers already have most of this state.
    boolean begins = live.isEmpty();
    Set<Integer> met =
        brokers != null && !brokers.equals(live) ? onBrokers(new TreeMap<>(brokers)) : Set.of();
    output.forgotten().forEach(topic -> outboxes.values().forEach(box -> box.forget(topic)));
    output
        .decisions()
        .forEach(
            (id, decisions) -> {
              Outbox outbox = outboxes.get(id);
              if (outbox != null) {
                decisions.forEach(begins && met.contains(id) ? outbox::addStanding : outbox::add);
              }
            });
    for (StopReplica stop : output.stops()) {
      Outbox outbox = outboxes.get(stop.brokerId());
      if (outbox != null) {
        outbox.add(stop);
      }
    }
  }

  private void show(TopicImage topic) {
    List<PartitionImage> changed = changed(topics.put(topic.name(), topic), topic);
    if (!changed.isEmpty()) {
      outboxes.values().forEach(outbox -> outbox.add(topic, changed));
    }
  }

  private static List<PartitionImage> changed(@Nullable TopicImage before, TopicImage topic) {
    return before == null || !before.id().equals(topic.id())
        ? topic.partitions()
        : topic.partitions().stream()
            .filter(partition -> !partition.equals(before.partition(partition.partition())))
            .toList();
  }

  /**
   * Queues the new set of live brokers and the partitions whose replicas went online or offline.
   *
   * @return the new and restarted brokers
   */
  private Set<Integer> onBrokers(Map<Integer, BrokerImage> brokers) {
    Set<Integer> changed = new HashSet<>(live.keySet());
    changed.addAll(brokers.keySet());
    changed.removeIf(id -> live.containsKey(id) && brokers.containsKey(id));
    outboxes.keySet().removeIf(id -> !isSame(live.get(id), brokers.get(id)));
    live = brokers;
    outboxes.values().forEach(Outbox::addBrokers);
    for (TopicImage topic : topics.values()) {
      List<PartitionImage> touched =
          topic.partitions().stream()
              .filter(partition -> partition.replicas().stream().anyMatch(changed::contains))
              .toList();
      if (!touched.isEmpty()) {
        outboxes.values().forEach(outbox -> outbox.add(topic, touched));
      }
    }
    Set<Integer> met = new HashSet<>();
    for (int id : brokers.keySet()) {
      if (id != self && !outboxes.containsKey(id)) {
        Outbox outbox = new Outbox();
        outboxes.put(id, outbox);
        outbox.introduce(topics.values());
        met.add(id);
      }
    }
    return met;
  }

  private static boolean isSame(@Nullable BrokerImage before, @Nullable BrokerImage now) {
    return before != null && now != null && before.epoch() == now.epoch();
  }
}
