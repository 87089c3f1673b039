package io.castellan.server.kafka.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.partition.IsrAnswer;
import io.castellan.server.kafka.partition.IsrRequests;
import io.castellan.server.kafka.replica.IsrChange;
import io.castellan.server.kafka.znodes.PartitionListZnode;
import io.castellan.server.kafka.znodes.PartitionStateZnode;
import io.castellan.server.kafka.znodes.ZnodeFormat;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.Timer;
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
final class ZnodeIsrRequests implements IsrRequests {
  private static final int TIMEOUT_MS = 10_000;

  /** How long changes are batched before the controller is notified. */
  private static final int NOTICE_MS = 1000;

  private static final String NOTICE = PartitionListZnode.ISR_CHANGE_PARENT + "/isr_change_";

  private final Znodes znodes;
  private final ZnodeFormat format;
  private final Lane lane;
  private final List<TopicPartition> changed = new ArrayList<>();

  ZnodeIsrRequests(Znodes znodes, ZnodeFormat format, Lane lane) {
    this.znodes = znodes;
    this.format = format;
    this.lane = lane;
  }

  @Override
  public void ask(
      TopicPartition topicPartition, Uuid topicId, IsrChange change, Consumer<IsrAnswer> whenDone) {
    lane.execute(
        () -> {
          // Time out, because an operation of an expired session may never complete.
          AtomicBoolean answered = new AtomicBoolean();
          Timer limit =
              lane.schedule(TIMEOUT_MS, () -> answer(answered, whenDone, new IsrAnswer.Lost()));
          read(
              topicPartition,
              change,
              answer -> {
                limit.cancel();
                answer(answered, whenDone, answer);
              });
        });
  }

  private static void answer(
      AtomicBoolean answered, Consumer<IsrAnswer> whenDone, IsrAnswer answer) {
    if (answered.compareAndSet(false, true)) {
      whenDone.accept(answer);
    }
  }

  private void read(TopicPartition topicPartition, IsrChange change, Consumer<IsrAnswer> whenDone) {
    String topic = topicPartition.topic();
    int partition = topicPartition.partition();
    String path = PartitionStateZnode.path(topic, partition);
    znodes.read(
        path,
        false,
        result -> {
          if (!result.isOk()) {
            whenDone.accept(
                result.error() == KeeperError.NO_NODE
                    ? new IsrAnswer.Refused(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
                    : new IsrAnswer.Lost());
            return;
          }
          PartitionStateZnode state =
              PartitionStateZnode.read(topic, partition, result.get().data());
          int version = result.get().stat().version();
          if (state.leaderEpoch() != change.leaderEpoch()) {
            whenDone.accept(new IsrAnswer.Refused(ErrorCode.FENCED_LEADER_EPOCH));
          } else if (state.isr().equals(change.isr())) {
            // An earlier attempt wrote it, but its response was lost.
            announce(topicPartition);
            whenDone.accept(written(state, version));
          } else if (version != change.partitionEpoch()) {
            whenDone.accept(new IsrAnswer.Refused(ErrorCode.INVALID_UPDATE_VERSION));
          } else {
            write(topicPartition, path, state, change, whenDone);
          }
        });
  }

  private void write(
      TopicPartition topicPartition,
      String path,
      PartitionStateZnode state,
      IsrChange change,
      Consumer<IsrAnswer> whenDone) {
    PartitionStateZnode next =
        new PartitionStateZnode(
            state.controllerEpoch(), state.leader(), state.leaderEpoch(), change.isr(), false);
    znodes.write(
        path,
        next.write(format),
        change.partitionEpoch(),
        result -> {
          if (result.isOk()) {
            announce(topicPartition);
            whenDone.accept(written(next, result.get().stat().version()));
          } else {
            whenDone.accept(new IsrAnswer.Lost());
          }
        });
  }

  private static IsrAnswer written(PartitionStateZnode state, int version) {
    return new IsrAnswer.Written(
        state.leader(), state.leaderEpoch(), state.isr(), state.recovering(), version);
  }

  private void announce(TopicPartition topicPartition) {
    if (changed.isEmpty()) {
      Timer unused =
          lane.schedule(
              NOTICE_MS,
              () -> {
                byte[] notice = PartitionListZnode.write(changed);
                changed.clear();
                znodes.create(NOTICE, notice, CreateMode.PERSISTENT_SEQUENTIAL, ignored -> {});
              });
    }
    changed.add(topicPartition);
  }
}
