package io.castellan.server.kafka.metrics.jmx;

import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Derives cluster metrics from the cluster image. As in Apache Kafka, controller metrics are 0 on
 * other brokers, so that a sum over all brokers is correct.
 *
 * @param image supplies the current image; must be thread-safe
 */
public record ClusterImageGauges(int brokerId, Supplier<ClusterImage> image) {
  String clusterId() {
    return image.get().clusterId();
  }

  /** Returns whether this broker is the controller. */
  public boolean isController() {
    return image.get().controllerId() == brokerId;
  }

  int brokerCount() {
    return isController() ? image.get().brokers().size() : 0;
  }

  int topicCount() {
    return isController() ? image.get().topics().size() : 0;
  }

  int partitionCount() {
    return count(partition -> true);
  }

  /** Returns the number of partitions without a leader. */
  public int offlinePartitionCount() {
    return count(partition -> partition.leader() < 0);
  }

  /**
   * Returns the number of this broker's replicas in failed log directories. Reported by every
   * broker.
   */
  public int offlineReplicaCount() {
    return (int)
        image.get().topics().values().stream()
            .flatMap(topic -> topic.partitions().stream())
            .filter(partition -> partition.failedReplicas().contains(brokerId))
            .count();
  }

  int preferredReplicaImbalanceCount() {
    return count(
        partition ->
            !partition.replicas().isEmpty() && partition.leader() != partition.replicas().get(0));
  }

  private int count(Predicate<PartitionImage> filter) {
    return isController()
        ? (int)
            image.get().topics().values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(filter)
                .count()
        : 0;
  }
}
