package io.castellan.server.kafka.controller.core;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ControllerEventSideEffects.StopReplica;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The controller's pending requests for one broker. A newer update for a partition replaces a
 * queued older one. The queue of a slow broker therefore stays about as small as the cluster state,
 * and holds no stale data.
 *
 * <p>Requests are sent in rounds. A round sends the list of live brokers if it changed, then
 * LeaderAndIsr, UpdateMetadata and StopReplica. An update that follows a queued deletion of the
 * same partition or topic goes into the next round, so that it cannot overtake the deletion.
 *
 * <p>A newly registered broker first gets the full metadata, because clients may ask it for any
 * topic. It then gets all of its partition states in one LeaderAndIsr request. If they were split,
 * an Apache Kafka broker would checkpoint a high watermark of 0 for the partitions missing from the
 * first request.
 *
 * <p>After a controller failover, the broker already has its partition states. They are resent in
 * batches, so that new updates need not wait for all of them.
 */
public final class ControllerToBrokerQueue {

  /**
   * The maximum number of new replicas in one LeaderAndIsr request. Creating logs is slow, and the
   * broker responds only after it has created all of them.
   */
  static final int MAX_NEW_REPLICAS_PER_REQUEST = 1000;

  /**
   * The maximum number of partition states per LeaderAndIsr request when a new controller resends
   * states that have not changed.
   */
  static final int MAX_UNCHANGED_STATES_PER_REQUEST = 1000;

  /** The content of one request from the controller to a broker. */
  public sealed interface QueuedRequest {}

  /** The partition states for one LeaderAndIsr request. */
  public record LeaderAndIsrBatch(List<LeaderAndIsrUpdate> updates) implements QueuedRequest {}

  /**
   * The content of one UpdateMetadata request, apart from the live brokers.
   *
   * @param topics the changed topics, each with only its changed partitions
   * @param removedTopics the last images of removed topics
   */
  public record UpdateMetadataBatch(
      Collection<TopicImage> topics, Collection<TopicImage> removedTopics)
      implements QueuedRequest {}

  /**
   * The replicas for one StopReplica request. Either all of their logs are to be deleted, or none.
   */
  public record StopReplicaBatch(List<StopReplica> stops) implements QueuedRequest {}

  private final ArrayDeque<Round> rounds = new ArrayDeque<>();

  /**
   * A queued metadata update for one topic: the topic's latest metadata, and the partitions that
   * still have to be sent to the broker.
   */
  private static final class PendingTopicUpdate {
    private TopicImage topic;
    private boolean allPartitions;
    private final Map<Integer, PartitionImage> changed = new TreeMap<>();

    PendingTopicUpdate(TopicImage topic) {
      this.topic = topic;
    }

    void add(TopicImage current, Collection<PartitionImage> partitions) {
      topic = current;
      allPartitions |= partitions.size() == current.partitions().size();
      if (allPartitions) {
        changed.clear();
      } else {
        partitions.forEach(partition -> changed.put(partition.partition(), partition));
      }
    }

    TopicImage image() {
      return allPartitions
          ? topic
          : new TopicImage(topic.name(), topic.id(), List.copyOf(changed.values()));
    }
  }

  /**
   * A batch of queued updates for one broker. They can safely be sent as a LeaderAndIsr, an
   * UpdateMetadata and a StopReplica request, in that order.
   */
  private static final class Round {
    final Map<TopicPartition, LeaderAndIsrUpdate> leaderAndIsr = new LinkedHashMap<>();
    final Map<TopicPartition, LeaderAndIsrUpdate> unchangedStates = new LinkedHashMap<>();
    final Map<String, PendingTopicUpdate> topicUpdates = new LinkedHashMap<>();
    final Map<String, TopicImage> removedTopics = new LinkedHashMap<>();
    final Map<TopicPartition, StopReplica> stopReplicas = new LinkedHashMap<>();
    boolean hasMetadataUpdate;

    /** Whether UpdateMetadata must be sent first, because the broker has no metadata yet. */
    boolean metadataFirst;

    /**
     * Whether the next LeaderAndIsr request should carry unchanged partition states, which a new
     * controller resends after a failover. These resends alternate with real changes, so that
     * neither is starved.
     */
    boolean unchangedStatesDue;

    /**
     * Whether the set of live brokers has changed, so that UpdateMetadata must be sent before
     * LeaderAndIsr. A follower ignores a new leader that is not in its list of live brokers.
     */
    boolean brokersFirst;
  }

  /** Queues the metadata of all topics for a new broker, to be sent first. */
  void addFullMetadata(Collection<TopicImage> topics) {
    addLiveBrokersUpdate();
    topics.forEach(topic -> add(topic, topic.partitions()));
    lastRound().metadataFirst = true;
  }

  /**
   * Queues a partition state to resend after a controller failover. The broker has most likely
   * already received this state from the previous controller.
   */
  void addUnchangedState(LeaderAndIsrUpdate update) {
    lastRound().unchangedStates.put(update.topicPartition(), update);
  }

  /** Queues a LeaderAndIsr update. */
  public void add(LeaderAndIsrUpdate update) {
    TopicPartition partition = update.topicPartition();
    Round last = lastRound();
    StopReplica stop = last.stopReplicas.get(partition);
    if (stop != null && stop.delete()) {
      last = openRound();
    } else {
      last.stopReplicas.remove(partition);
    }
    last.unchangedStates.remove(partition);
    LeaderAndIsrUpdate older = last.leaderAndIsr.remove(partition);
    boolean isNew = update.isNew() || (older != null && older.isNew());
    last.leaderAndIsr.put(partition, update.withNew(isNew));
  }

  /** Queues a StopReplica instruction. */
  public void add(StopReplica stop) {
    Round last = lastRound();
    last.leaderAndIsr.remove(stop.topicPartition());
    last.unchangedStates.remove(stop.topicPartition());
    StopReplica older = last.stopReplicas.get(stop.topicPartition());
    if (older == null || !older.delete()) {
      last.stopReplicas.put(stop.topicPartition(), stop);
    }
  }

  /**
   * Queues a topic's metadata.
   *
   * @param changed the partitions that changed
   */
  public void add(TopicImage topic, Collection<PartitionImage> changed) {
    Round last = lastRound().removedTopics.containsKey(topic.name()) ? openRound() : lastRound();
    last.hasMetadataUpdate = true;
    last.topicUpdates
        .computeIfAbsent(topic.name(), name -> new PendingTopicUpdate(topic))
        .add(topic, changed);
  }

  /** Queues the removal of a topic from the broker's metadata. */
  public void removeTopic(TopicImage topic) {
    Round last = lastRound();
    last.hasMetadataUpdate = true;
    last.topicUpdates.remove(topic.name());
    last.removedTopics.put(topic.name(), topic);
  }

  /** Queues an UpdateMetadata request to notify the broker of the current set of live brokers. */
  public void addLiveBrokersUpdate() {
    lastRound().hasMetadataUpdate = true;
    lastRound().brokersFirst = true;
  }

  /** Returns the number of requests that wait. One that is sent in parts counts once. */
  public int size() {
    int size = 0;
    for (Round round : rounds) {
      size += round.leaderAndIsr.isEmpty() && round.unchangedStates.isEmpty() ? 0 : 1;
      size += round.hasMetadataUpdate ? 1 : 0;
      size += round.stopReplicas.isEmpty() ? 0 : 1;
    }
    return size;
  }

  /** Removes and returns the next request, or null if the queue is empty. */
  public @Nullable QueuedRequest next() {
    Round first;
    while ((first = rounds.peek()) != null) {
      QueuedRequest request = next(first);
      if (request != null) {
        return request;
      }
      rounds.poll();
    }
    return null;
  }

  private static @Nullable QueuedRequest next(Round round) {
    boolean brokersFirst = round.brokersFirst && !round.leaderAndIsr.isEmpty();
    round.brokersFirst = false;
    if (round.metadataFirst) {
      round.metadataFirst = false;
      return takeUpdateMetadata(round);
    }
    if (brokersFirst) {
      return new UpdateMetadataBatch(List.of(), List.of());
    }
    if (round.unchangedStatesDue && !round.unchangedStates.isEmpty()) {
      return takeUnchangedStates(round);
    }
    round.unchangedStatesDue = true;
    if (!round.leaderAndIsr.isEmpty()) {
      return takeLeaderAndIsr(round);
    }
    if (round.hasMetadataUpdate) {
      return takeUpdateMetadata(round);
    }
    if (!round.stopReplicas.isEmpty()) {
      return takeStopReplicas(round);
    }
    return round.unchangedStates.isEmpty() ? null : takeUnchangedStates(round);
  }

  private static UpdateMetadataBatch takeUpdateMetadata(Round round) {
    round.hasMetadataUpdate = false;
    List<TopicImage> topics =
        round.topicUpdates.values().stream().map(PendingTopicUpdate::image).toList();
    UpdateMetadataBatch request =
        new UpdateMetadataBatch(topics, List.copyOf(round.removedTopics.values()));
    round.topicUpdates.clear();
    round.removedTopics.clear();
    return request;
  }

  private static LeaderAndIsrBatch takeUnchangedStates(Round round) {
    round.unchangedStatesDue = false;
    List<LeaderAndIsrUpdate> batch = new ArrayList<>();
    Iterator<LeaderAndIsrUpdate> iterator = round.unchangedStates.values().iterator();
    while (iterator.hasNext() && batch.size() < MAX_UNCHANGED_STATES_PER_REQUEST) {
      batch.add(iterator.next());
      iterator.remove();
    }
    return new LeaderAndIsrBatch(batch);
  }

  private static LeaderAndIsrBatch takeLeaderAndIsr(Round round) {
    List<LeaderAndIsrUpdate> batch = new ArrayList<>();
    int newReplicas = 0;
    Iterator<LeaderAndIsrUpdate> iterator = round.leaderAndIsr.values().iterator();
    while (iterator.hasNext() && newReplicas < MAX_NEW_REPLICAS_PER_REQUEST) {
      LeaderAndIsrUpdate update = iterator.next();
      newReplicas += update.isNew() ? 1 : 0;
      batch.add(update);
      iterator.remove();
    }
    return new LeaderAndIsrBatch(batch);
  }

  /**
   * Removes the next batch of StopReplica instructions from the queue. Replicas that keep their
   * logs are sent before those that delete them, because older StopReplica versions cannot mix the
   * two kinds.
   */
  private static StopReplicaBatch takeStopReplicas(Round round) {
    boolean delete = round.stopReplicas.values().stream().allMatch(StopReplica::delete);
    List<StopReplica> batch =
        round.stopReplicas.values().stream().filter(stop -> stop.delete() == delete).toList();
    batch.forEach(stop -> round.stopReplicas.remove(stop.topicPartition()));
    return new StopReplicaBatch(batch);
  }

  private Round lastRound() {
    Round last = rounds.peekLast();
    return last == null ? openRound() : last;
  }

  private Round openRound() {
    Round round = new Round();
    rounds.add(round);
    return round;
  }
}
