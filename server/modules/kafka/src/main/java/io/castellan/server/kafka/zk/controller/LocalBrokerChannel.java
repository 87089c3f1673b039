package io.castellan.server.kafka.zk.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ControllerEventSideEffects;
import io.castellan.server.kafka.controller.core.ControllerEventSideEffects.StopReplica;
import io.castellan.server.kafka.controller.core.LeaderAndIsrUpdate;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.partition.LeaderAndIsrPartitionState;
import io.castellan.server.kafka.partition.ReplicaStateChangeApplier;
import io.castellan.server.kafka.zk.channel.ControllerChannelManager.ResponseListener;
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
 * The controller's channel to its own broker, which uses direct calls instead of requests.
 * LeaderAndIsr updates are applied to the local replicas before the metadata change is published. A
 * client is therefore never directed to a replica that has not become leader yet. Changes are
 * published in submission order. Owned by the controller lane.
 */
public final class LocalBrokerChannel {
  private final int brokerId;
  private final ReplicaStateChangeApplier replicas;
  private final Supplier<ClusterImage> image;
  private final Consumer<ClusterMetadataDelta> publish;
  private final Executor lane;
  private final ArrayDeque<PendingUpdate> pendingUpdates = new ArrayDeque<>();

  /**
   * The queued results of the LeaderAndIsr updates that this broker's replicas have applied. Each
   * replica adds its result from its own lane. The controller lane is woken once for the whole
   * queue, not once per result.
   */
  private final Queue<ReplicaResult> results = new ConcurrentLinkedQueue<>();

  private final AtomicBoolean drainScheduled = new AtomicBoolean();

  /** A metadata change and the number of local replicas that have not applied it yet. */
  private static final class PendingUpdate {
    private final ClusterMetadataDelta delta;
    private final ResponseListener listener;
    private int pendingReplicas;

    PendingUpdate(ClusterMetadataDelta delta, ResponseListener listener, int pendingReplicas) {
      this.delta = delta;
      this.listener = listener;
      this.pendingReplicas = pendingReplicas;
    }
  }

  private record ReplicaResult(PendingUpdate update, LeaderAndIsrUpdate state, ErrorCode error) {}

  /**
   * Creates the controller's channel to its own broker.
   *
   * @param replicas this broker's replicas
   * @param image supplies the current cluster metadata
   * @param publish makes a metadata change visible on this broker
   */
  public LocalBrokerChannel(
      int brokerId,
      ReplicaStateChangeApplier replicas,
      Supplier<ClusterImage> image,
      Consumer<ClusterMetadataDelta> publish,
      Executor lane) {
    this.brokerId = brokerId;
    this.replicas = replicas;
    this.image = image;
    this.publish = publish;
    this.lane = lane;
  }

  int brokerId() {
    return brokerId;
  }

  /** Returns the cluster metadata that is visible on this broker. */
  ClusterImage image() {
    return image.get();
  }

  /**
   * Makes a metadata change visible on this broker immediately. It overtakes the queued metadata
   * changes, which wait until the local replicas have applied their LeaderAndIsr updates.
   */
  void publishNow(ClusterMetadataDelta delta) {
    publish.accept(delta);
  }

  /**
   * Applies the controller's LeaderAndIsr updates to this broker's own replicas, then publishes the
   * matching cluster metadata change.
   */
  void applyAndPublish(ControllerEventSideEffects output, ResponseListener listener) {
    List<LeaderAndIsrUpdate> localStates =
        output.leaderAndIsrUpdates().getOrDefault(brokerId, List.of());
    ClusterMetadataDelta delta = output.delta();
    PendingUpdate last = pendingUpdates.peekLast();
    if (localStates.isEmpty() && last != null) {
      // Merge this metadata change into the last queued one, so that the queue does not grow while
      // the local replicas are slow.
      last.delta.merge(delta);
      return;
    }
    PendingUpdate update = new PendingUpdate(delta, listener, localStates.size());
    pendingUpdates.add(update);
    for (LeaderAndIsrUpdate state : localStates) {
      replicas
          .becomeLeaderOrFollower(leaderAndIsr(state))
          .thenAccept(error -> onApplied(new ReplicaResult(update, state, error)));
    }
    publishReady();
  }

  /** Executes the StopReplica instructions of a controller event that apply to this broker. */
  void stopReplicas(ControllerEventSideEffects output, ResponseListener listener) {
    for (StopReplica stop : output.stopReplicas()) {
      if (stop.brokerId() == brokerId) {
        stopReplica(stop, listener);
      }
    }
  }

  private void stopReplica(StopReplica stop, ResponseListener listener) {
    replicas
        .stopReplica(stop.topicPartition(), stop.leaderEpoch(), stop.delete())
        .thenAccept(error ->
            lane.execute(() ->
                listener.onStopReplicaResponse(
                    brokerId, List.of(stop), Map.of(stop.topicPartition(), error))));
  }

  /**
   * Hands the outcome of a LeaderAndIsr update on a local replica to the controller lane. May be
   * called from any thread.
   */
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
        last.listener.onLeaderAndIsrResponse(brokerId, states, errors);
        states = new ArrayList<>();
        errors = new HashMap<>();
      }
      last = next.update;
      last.pendingReplicas--;
      states.add(next.state);
      errors.put(next.state.topicPartition(), next.error);
    }
    if (last != null) {
      last.listener.onLeaderAndIsrResponse(brokerId, states, errors);
    }
    publishReady();
  }

  private LeaderAndIsrPartitionState leaderAndIsr(LeaderAndIsrUpdate state) {
    return new LeaderAndIsrPartitionState(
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
