package io.castellan.server.kafka.kraft.image;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.AssignedReplica;
import io.castellan.server.kafka.metadata.MetadataSize;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.store.TopicStore;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The reading half of a topic store, which brokers and controllers both answer from their image.
 */
public abstract class ImageTopics implements TopicStore {
  private final Supplier<MetadataImage> image;
  private final Scope state;

  protected ImageTopics(Supplier<MetadataImage> image, Scope state) {
    this.image = image;
    this.state = state;
  }

  @Override
  public boolean assignsTopicIds() {
    return true;
  }

  @Override
  public CompletableFuture<Map<TopicPartition, AssignedReplica>> assignedTo(int brokerId) {
    Map<TopicPartition, AssignedReplica> assigned = new HashMap<>();
    for (TopicImage topic : image.get().cluster().topics().values()) {
      for (PartitionImage partition : topic.partitions()) {
        if (partition.replicas().contains(brokerId)) {
          assigned.put(
              new TopicPartition(topic.name(), partition.partition()),
              new AssignedReplica(
                  topic.id(),
                  partition.replicas().size(),
                  partition.leader() == brokerId,
                  partition.candidates().contains(brokerId),
                  partition.candidates().equals(List.of(brokerId)),
                  // A peer that reports a loss, as a restored one does, needs no check here. The
                  // controller takes it out of the ISR and the ELR when it registers (see
                  // ReplicationControl.retire), so it is a candidate beside this broker only once
                  // it has caught up with a leader.
                  partition.candidates().stream()
                      .filter(id -> id != brokerId)
                      .map(id -> image.get().cluster().broker(id))
                      .filter(Objects::nonNull)
                      .toList()));
        }
      }
    }
    return completedFuture(assigned);
  }

  @Override
  public CompletableFuture<Boolean> hasTopics() {
    return completedFuture(!image.get().cluster().topics().isEmpty());
  }

  @Override
  public boolean hasRoom(String topic, SortedMap<Integer, List<Integer>> replicas) {
    return state
        .budget()
        .admitsNew(StateKind.TOPICS, MetadataSize.ofPartitions(topic, true, replicas.values()));
  }

  /** Returns false, because one record deletes a topic. Brokers that are down catch up later. */
  @Override
  public boolean isMarkedForDeletion(String topic) {
    return false;
  }

  @Override
  public boolean isDeletionBlocked(String topic) {
    return false;
  }

  @Override
  public void loadConfigs(Collection<String> topics, Runnable onLoaded) {
    onLoaded.run();
  }
}
