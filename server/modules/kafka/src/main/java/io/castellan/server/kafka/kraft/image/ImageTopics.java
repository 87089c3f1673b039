package io.castellan.server.kafka.kraft.image;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.MetadataSize;
import io.castellan.server.kafka.store.TopicStore;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;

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
  public CompletableFuture<Set<TopicPartition>> assignedTo(int brokerId) {
    return completedFuture(
        image.get().cluster().topics().values().stream()
            .flatMap(
                topic ->
                    topic.partitions().stream()
                        .filter(partition -> partition.replicas().contains(brokerId))
                        .map(partition -> new TopicPartition(topic.name(), partition.partition())))
            .collect(Collectors.toCollection(TreeSet::new)));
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
