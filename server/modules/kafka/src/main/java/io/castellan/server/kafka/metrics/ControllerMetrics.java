package io.castellan.server.kafka.metrics;

import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.LaneMetrics;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricRegistry;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/**
 * Derives metrics from the cluster image. As in Apache Kafka, the controller's metrics are 0 on
 * other brokers, so that a sum over all brokers is correct.
 *
 * @param image supplies the current image; must be thread-safe
 */
public record ControllerMetrics(BooleanSupplier isController, Supplier<ClusterImage> image) {
  /** Registers the {@code KafkaController} metrics. */
  public void declare(MetricRegistry registry) {
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.controller", "KafkaController");
    registry.gauge(
        type.metric("ActiveControllerCount", "1 if this broker is the controller"),
        onController(cluster -> 1));
    registry.gauge(
        type.metric("ActiveBrokerCount", "Live brokers; reported by the controller"),
        onController(cluster -> cluster.brokers().size()));
    registry.gauge(
        type.metric("GlobalTopicCount", "Topics; reported by the controller"),
        onController(cluster -> cluster.topics().size()));
    registry.gauge(
        type.metric("GlobalPartitionCount", "Partitions; reported by the controller"),
        onController(cluster -> count(cluster, partition -> true)));
    registry.gauge(
        type.metric(
            "OfflinePartitionsCount", "Partitions without a leader; reported by the controller"),
        onController(cluster -> count(cluster, partition -> partition.leader() < 0)));
    registry.gauge(
        type.metric(
            "PreferredReplicaImbalanceCount",
            "Partitions not led by their preferred replica; reported by the controller"),
        onController(cluster -> count(cluster, ControllerMetrics::isImbalanced)));
  }

  /** Registers the count of a broker's own replicas that are offline. */
  public void declareOfflineReplicas(MetricRegistry registry, int brokerId) {
    registry.gauge(
        new MBeanNamePrefix("kafka.server", "ReplicaManager")
            .metric("OfflineReplicaCount", "Replicas on this broker in failed log directories"),
        () -> count(image.get(), partition -> partition.failedReplicas().contains(brokerId)));
  }

  private Supplier<Integer> onController(ToIntFunction<ClusterImage> value) {
    return () -> {
      ClusterImage cluster = image.get();
      return isController.getAsBoolean() ? value.applyAsInt(cluster) : 0;
    };
  }

  private static boolean isImbalanced(PartitionImage partition) {
    return !partition.replicas().isEmpty() && partition.leader() != partition.replicas().get(0);
  }

  private static int count(ClusterImage cluster, Predicate<PartitionImage> filter) {
    return (int)
        cluster.topics().values().stream()
            .flatMap(topic -> topic.partitions().stream())
            .filter(filter)
            .count();
  }

  /** Declares the metrics of the lane that runs the controller. */
  public static void declareEventQueue(MetricRegistry registry, Lane lane) {
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.controller", "ControllerEventManager");
    LaneMetrics tasks = new LaneMetrics(registry, List.of(lane));
    registry.gauge(
        type.metric("EventQueueSize", "Tasks that wait for the controller thread"), tasks::depth);
    registry.histogram(
        type.metric(
            "EventQueueTimeMs",
            "Time that a task waits for the controller thread, in milliseconds"),
        tasks.queueMicros());
    registry.histogram(
        type.metric(
            "EventQueueProcessingTimeMs",
            "Time that a task runs on the controller thread, in milliseconds"),
        tasks.runMicros());
    registry.gauge(
        type.metric("AvgIdleRatio", "Recent idle share of the controller thread, from 0 to 1"),
        tasks::idleRatio);
  }
}
