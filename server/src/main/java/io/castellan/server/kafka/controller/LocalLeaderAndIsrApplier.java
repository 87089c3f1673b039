package io.castellan.server.kafka.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.LeaderAndIsrUpdate;
import io.castellan.server.kafka.metadata.ClusterDelta;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.partition.LeaderAndIsrState;
import io.castellan.server.kafka.partition.ReplicaLifecycle;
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
public final class LocalLeaderAndIsrApplier {
  private final ReplicaLifecycle host;
  private final Supplier<ClusterImage> image;
  private final Consumer<ClusterDelta> publish;
  private final Executor lane;
  private final ArrayDeque<PendingUpdate> pendingUpdates = new ArrayDeque<>();

  /** Results from the replicas' lanes. The controller lane is woken once per batch. */
  private final Queue<ReplicaResult> results = new ConcurrentLinkedQueue<>();

  private final AtomicBoolean drainScheduled = new AtomicBoolean();

  /** Receives the replicas' error codes by partition. */
  interface ResultListener {
    void onApplied(List<LeaderAndIsrUpdate> states, Map<TopicPartition, ErrorCode> errors);
  }

  /** A metadata change and the number of local replicas that have not applied it yet. */
  private static final class PendingUpdate {
    private final ClusterDelta delta;
    private final ResultListener listener;
    private int pendingReplicas;

    PendingUpdate(ClusterDelta delta, ResultListener listener, int pendingReplicas) {
      this.delta = delta;
      this.listener = listener;
      this.pendingReplicas = pendingReplicas;
    }
  }

  private record ReplicaResult(PendingUpdate update, LeaderAndIsrUpdate state, ErrorCode error) {}

  /**
   * Creates the applier.
   *
   * @param host this broker's replicas
   * @param image supplies topic configs
   * @param publish makes a metadata change visible
   */
  public LocalLeaderAndIsrApplier(
      ReplicaLifecycle host,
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
  void applyAndPublish(
      List<LeaderAndIsrUpdate> localStates, ClusterDelta delta, ResultListener listener) {
    PendingUpdate last = pendingUpdates.peekLast();
    if (localStates.isEmpty() && last != null) {
      // Merging keeps the queue from growing while replicas are slow.
      last.delta.merge(delta);
      return;
    }
    PendingUpdate update = new PendingUpdate(delta, listener, localStates.size());
    pendingUpdates.add(update);
    for (LeaderAndIsrUpdate state : localStates) {
      host.becomeLeaderOrFollower(leaderAndIsr(state))
          .thenAccept(error -> onApplied(new ReplicaResult(update, state, error)));
    }
    publishReady();
  }

  /** Queues a replica's result. May be called from any thread. */
  private void onApplied(ReplicaResult result) {
    results.add(result);
    if (drainScheduled.compareAndSet(false, true)) {
      lane.execute(this::drainResults);
    }
  }

  private void drainResults() {
    drainScheduled.set(false);
    PendingUpdate last = null;
    List<LeaderAndIsrUpdate> states = new ArrayList<>();
    Map<TopicPartition, ErrorCode> errors = new HashMap<>();
    ReplicaResult next;
    while ((next = results.poll()) != null) {
      if (last != null && last != next.update) {
        last.listener.onApplied(states, errors);
        states = new ArrayList<>();
        errors = new HashMap<>();
      }
      last = next.update;
      last.pendingReplicas--;
      states.add(next.state);
      errors.put(next.state.topicPartition(), next.error);
    }
    if (last != null) {
      last.listener.onApplied(states, errors);
    }
    publishReady();
  }

  private LeaderAndIsrState leaderAndIsr(LeaderAndIsrUpdate state) {
    return new LeaderAndIsrState(
        state.topicPartition(),
        state.topicId(),
        state.state().leader(),
        state.state().leaderEpoch(),
        state.state().isr(),
        state.replicas(),
        state.partitionEpoch(),
        state.isNew(),
        image.get().topicConfig(state.topicPartition().topic()),
        state.adding(),
        state.removing());
  }

  private void publishReady() {
    PendingUpdate next;
    while ((next = pendingUpdates.peek()) != null && next.pendingReplicas == 0) {
      pendingUpdates.poll();
      if (!next.delta.isEmpty()) {
        publish.accept(next.delta);
      }
    }
  }
}
