package io.castellan.server.kafka.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.ClusterDelta;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.PartitionDecision;
import io.castellan.server.kafka.partition.LeaderAndIsr;
import io.castellan.server.kafka.partition.PartitionHost;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Applies LeaderAndIsr updates to this broker's replicas and only then publishes the metadata
 * change, so that a client never finds a leader that is not leading yet. Changes are published in
 * submission order. Owned by the controller lane.
 */
final class Announcements {
  private final PartitionHost host;
  private final Supplier<ClusterImage> image;
  private final Consumer<ClusterDelta> publish;
  private final Executor lane;
  private final ArrayDeque<Announcement> waiting = new ArrayDeque<>();

  /** Results from the replicas' lanes. The controller lane is woken once per batch. */
  private final Queue<Taken> answers = new ConcurrentLinkedQueue<>();

  private final AtomicBoolean woken = new AtomicBoolean();

  /** Receives the replicas' error codes by partition. */
  interface Outcomes {
    void onTaken(List<PartitionDecision> decisions, Map<TopicPartition, ErrorCode> errors);
  }

  /** A metadata change and the number of local replicas that have not applied it yet. */
  private static final class Announcement {
    private final ClusterDelta delta;
    private final Outcomes outcomes;
    private int open;

    Announcement(ClusterDelta delta, Outcomes outcomes, int open) {
      this.delta = delta;
      this.outcomes = outcomes;
      this.open = open;
    }
  }

  private record Taken(Announcement announcement, PartitionDecision decision, ErrorCode error) {}

  /**
   * Creates the applier.
   *
   * @param host this broker's replicas
   * @param image supplies topic configs
   * @param publish makes a metadata change visible
   */
  Announcements(
      PartitionHost host,
      Supplier<ClusterImage> image,
      Consumer<ClusterDelta> publish,
      Executor lane) {
    this.host = host;
    this.image = image;
    this.publish = publish;
    this.lane = lane;
  }

  /**
   * Applies the local partition states, then publishes the delta.
   *
   * @param listener receives the replicas' error codes
   */
  void announce(List<PartitionDecision> local, ClusterDelta delta, Outcomes outcomes) {
    Announcement last = waiting.peekLast();
    if (local.isEmpty() && last != null) {
      // Merging keeps the queue from growing while replicas are slow.
      last.delta.add(delta);
      return;
    }
    Announcement announcement = new Announcement(delta, outcomes, local.size());
    waiting.add(announcement);
    for (PartitionDecision decision : local) {
      host.becomeLeaderOrFollower(leaderAndIsr(decision))
          .thenAccept(error -> onTaken(new Taken(announcement, decision, error)));
    }
    publishReady();
  }

  /** Queues a replica's result. May be called from any thread. */
  private void onTaken(Taken taken) {
    answers.add(taken);
    if (woken.compareAndSet(false, true)) {
      lane.execute(this::takeAnswers);
    }
  }

  private void takeAnswers() {
    woken.set(false);
    Announcement last = null;
    List<PartitionDecision> decisions = new ArrayList<>();
    Map<TopicPartition, ErrorCode> errors = new HashMap<>();
    Taken next;
    while ((next = answers.poll()) != null) {
      if (last != null && last != next.announcement) {
        last.outcomes.onTaken(decisions, errors);
        decisions = new ArrayList<>();
        errors = new HashMap<>();
      }
      last = next.announcement;
      last.open--;
      decisions.add(next.decision);
      errors.put(next.decision.topicPartition(), next.error);
    }
    if (last != null) {
      last.outcomes.onTaken(decisions, errors);
    }
    publishReady();
  }

  private LeaderAndIsr leaderAndIsr(PartitionDecision decision) {
    return new LeaderAndIsr(
        decision.topicPartition(),
        decision.topicId(),
        decision.state().leader(),
        decision.state().leaderEpoch(),
        decision.state().isr(),
        decision.replicas(),
        decision.partitionEpoch(),
        decision.isNew(),
        image.get().topicConfig(decision.topicPartition().topic()),
        decision.adding(),
        decision.removing());
  }

  private void publishReady() {
    Announcement next;
    while ((next = waiting.peek()) != null && next.open == 0) {
      waiting.poll();
      if (!next.delta.isEmpty()) {
        publish.accept(next.delta);
      }
    }
  }
}
