package io.castellan.server.kafka.zk.store;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.partition.AlterPartitionResult;
import io.castellan.server.kafka.partition.IsrChangeSubmitter;
import io.castellan.server.kafka.replication.core.IsrChange;
import io.castellan.server.kafka.zk.data.KafkaZnodeSchemaVersions;
import io.castellan.server.kafka.zk.data.PartitionListZnodeFormat;
import io.castellan.server.kafka.zk.data.PartitionStateZnode;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Writes ISR changes directly to the partition state znode and notifies the controller afterwards,
 * as brokers before 2.7 do. Every controller version supports this. Owned by the controller lane.
 */
public final class ZkIsrUpdater implements IsrChangeSubmitter {
  private static final int TIMEOUT_MS = 10_000;

  /** How long ISR changes are batched before the controller is notified. */
  private static final int NOTIFICATION_DELAY_MS = 1000;

  private static final String NOTIFICATION_PREFIX =
      PartitionListZnodeFormat.ISR_CHANGE_PARENT + "/isr_change_";

  private final RetryingZkClient znodes;
  private final KafkaZnodeSchemaVersions format;
  private final Lane lane;
  private final List<TopicPartition> changed = new ArrayList<>();

  public ZkIsrUpdater(RetryingZkClient znodes, KafkaZnodeSchemaVersions format, Lane lane) {
    this.znodes = znodes;
    this.format = format;
    this.lane = lane;
  }

  @Override
  public void submit(
      TopicPartition topicPartition,
      Uuid topicId,
      IsrChange change,
      Consumer<AlterPartitionResult> callback) {
    lane.execute(() -> {
      // Set a timeout, because a ZooKeeper operation may never complete if its session has
      // expired.
      AtomicBoolean completed = new AtomicBoolean();
      ScheduledTaskHandle timeout =
          lane.schedule(
              TIMEOUT_MS,
              () -> completeOnce(completed, callback, new AlterPartitionResult.Unknown()));
      read(
          topicPartition,
          change,
          outcome -> {
            timeout.cancel();
            completeOnce(completed, callback, outcome);
          });
    });
  }

  private static void completeOnce(
      AtomicBoolean completed,
      Consumer<AlterPartitionResult> callback,
      AlterPartitionResult outcome) {
    if (completed.compareAndSet(false, true)) {
      callback.accept(outcome);
    }
  }

  private void read(
      TopicPartition topicPartition, IsrChange change, Consumer<AlterPartitionResult> callback) {
    String topic = topicPartition.topic();
    int partition = topicPartition.partition();
    String path = PartitionStateZnode.path(topic, partition);
    znodes.read(
        path,
        false,
        result -> {
          if (!result.isOk()) {
            callback.accept(
                result.error() == KeeperError.NO_NODE
                    ? new AlterPartitionResult.Rejected(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
                    : new AlterPartitionResult.Unknown());
            return;
          }
          PartitionState state = PartitionStateZnode.decode(topic, partition, result.get().data());
          int version = result.get().stat().version();
          if (state.leaderEpoch() != change.leaderEpoch()) {
            callback.accept(new AlterPartitionResult.Rejected(ErrorCode.FENCED_LEADER_EPOCH));
          } else if (state.isr().equals(change.isr())) {
            // An earlier attempt already wrote this ISR, but its response was lost.
            scheduleNotification(topicPartition);
            callback.accept(committedResult(state, version));
          } else if (version != change.partitionEpoch()) {
            callback.accept(new AlterPartitionResult.Rejected(ErrorCode.INVALID_UPDATE_VERSION));
          } else {
            write(topicPartition, path, state, change, callback);
          }
        });
  }

  private void write(
      TopicPartition topicPartition,
      String path,
      PartitionState state,
      IsrChange change,
      Consumer<AlterPartitionResult> callback) {
    PartitionState next =
        new PartitionState(
            state.controllerEpoch(), state.leader(), state.leaderEpoch(), change.isr(), false);
    znodes.write(
        path,
        PartitionStateZnode.encode(next, format),
        change.partitionEpoch(),
        result -> {
          if (result.isOk()) {
            scheduleNotification(topicPartition);
            callback.accept(committedResult(next, result.get().stat().version()));
          } else {
            callback.accept(new AlterPartitionResult.Unknown());
          }
        });
  }

  private static AlterPartitionResult committedResult(PartitionState state, int version) {
    return new AlterPartitionResult.Committed(
        state.leader(), state.leaderEpoch(), state.isr(), state.recovering(), version);
  }

  private void scheduleNotification(TopicPartition topicPartition) {
    if (changed.isEmpty()) {
      ScheduledTaskHandle _ =
          lane.schedule(
              NOTIFICATION_DELAY_MS,
              () -> {
                byte[] notification = PartitionListZnodeFormat.encode(changed);
                changed.clear();
                znodes.create(
                    NOTIFICATION_PREFIX, notification, CreateMode.PERSISTENT_SEQUENTIAL, _ -> {});
              });
    }
    changed.add(topicPartition);
  }
}
