package io.castellan.server.kafka.logcluster;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.membership.ControllerClient;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.replication.core.IsrChange;
import io.castellan.server.logs.ElectableLog;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A partition's replica on this broker, as a candidate for its leader. */
record LocalElectableLog(
    TopicPartition partition,
    HostedPartitionRegistry partitions,
    LogDirectories directories,
    MetadataCache metadata,
    ControllerClient controller)
    implements ElectableLog {
  @Override
  public void markIfInSync() {
    PartitionHandle handle = partitions.find(partition);
    // A follower's own role does not show that the leader has added it to the ISR.
    PartitionImage state = metadata.image().partition(partition.topic(), partition.partition());
    if (handle != null && state != null && state.isr().contains(metadata.brokerId())) {
      handle.markIntact();
    }
  }

  @Override
  public CompletableFuture<Tail> tail() {
    PartitionHandle handle = partitions.find(partition);
    return handle == null
        ? CompletableFuture.failedFuture(new IOException("no replica of " + partition))
        : handle.leaderlessTail();
  }

  @Override
  public int epochAt(long offset) {
    PartitionHandle handle = partitions.find(partition);
    return handle == null ? -1 : handle.view().leaderEpochForOffset(offset);
  }

  @Override
  public void claim(int leaderEpoch) {
    TopicImage topic = metadata.image().topic(partition.topic());
    PartitionImage state = topic == null ? null : topic.partition(partition.partition());
    if (topic != null
        && state != null
        && state.leader() == PartitionImage.NO_LEADER
        && state.leaderEpoch() == leaderEpoch) {
      IsrChange claim =
          new IsrChange(
              List.of(metadata.brokerId()),
              List.of(controller.brokerEpoch()),
              leaderEpoch,
              state.partitionEpoch());
      controller.ifSafeToClaim(
          () -> controller.isrChangeSubmitter().submit(partition, topic.id(), claim, result -> {}));
    }
  }

  @Override
  public void acceptLoss() {
    directories.online().forEach(directory -> directory.state().giveUp(partition));
  }
}
