package io.castellan.server.kafka.partition;

import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import java.util.function.Predicate;

/**
 * Registers the metrics of the partitions on this broker. The values are computed only when they
 * are scraped, so they cost nothing in between.
 */
public final class HostedPartitionMetrics {
  private HostedPartitionMetrics() {}

  /** Declares the metrics of each partition and each topic, and their broker-wide summaries. */
  public static void declare(MetricRegistry registry, HostedPartitionRegistry partitions) {
    PerEntityMetrics<PartitionHandle> each =
        registry.forEach(
            () -> partitions.all().toList(),
            partition ->
                MetricLabels.of(
                    "topic", partition.topicPartition().topic(),
                    "partition", Integer.toString(partition.topicPartition().partition())));
    declareLogs(each);
    declareReplicas(each);
    declareSummaries(registry, partitions);
    partitions.topicStats().declareMetrics(registry);
  }

  private static void declareLogs(PerEntityMetrics<PartitionHandle> each) {
    MBeanNamePrefix log = new MBeanNamePrefix("kafka.log", "Log");
    each.gauge(log.metric("Size", "Size of the log in bytes"), p -> p.view().sizeInBytes());
    each.gauge(
        log.metric(
            "RetentionSizeInPercent",
            "Size of the log as a percentage of retention.bytes; 0 without that limit or with tiered storage"),
        HostedPartitionMetrics::retentionPercent);
    each.gauge(log.metric("NumLogSegments", "Segments in the log"), p -> p.view().segmentCount());
    each.gauge(
        log.metric("LogStartOffset", "First offset in the log"), p -> p.view().logStartOffset());
    each.gauge(
        log.metric("LogEndOffset", "Offset of the next record"), p -> p.view().logEndOffset());
  }

  private static int retentionPercent(PartitionHandle partition) {
    TopicConfig config = partition.config();
    return config.retentionBytes() <= 0 || config.tiering().enabled()
        ? 0
        : (int) (100.0 * partition.view().sizeInBytes() / config.retentionBytes());
  }

  private static void declareReplicas(PerEntityMetrics<PartitionHandle> each) {
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.cluster", "Partition");
    each.gauge(
        type.metric("UnderReplicated", "1 on the leader if a replica is outside the ISR"),
        p -> isUnderReplicated(p) ? 1 : 0);
    each.gauge(
        type.metric(
            "UnderMinIsr", "1 on the leader if the ISR is smaller than min.insync.replicas"),
        p -> isUnderMinIsr(p) ? 1 : 0);
    each.gauge(
        type.metric("AtMinIsr", "1 on the leader if the ISR size equals min.insync.replicas"),
        p -> isAtMinIsr(p) ? 1 : 0);
    each.gauge(
        type.metric("InSyncReplicasCount", "Size of the ISR on the leader, otherwise 0"),
        p -> p.role().isLeader() ? p.role().isr().size() : 0);
    each.gauge(
        type.metric("ReplicasCount", "Number of replicas on the leader, otherwise 0"),
        p -> p.role().isLeader() ? p.role().replicas().size() : 0);
    each.gauge(
        type.metric(
            "LastStableOffsetLag", "Offsets between the last stable offset and the high watermark"),
        p -> {
          LogView view = p.view();
          return view.highWatermark() - view.lastStableOffset();
        });
  }

  private static void declareSummaries(
      MetricRegistry registry, HostedPartitionRegistry partitions) {
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.server", "ReplicaManager");
    registry.gauge(
        type.metric("PartitionCount", "Replicas on this broker"),
        () -> count(partitions, p -> true));
    registry.gauge(
        type.metric(
            "ProducerIdCount", "Producer ids with state, summed over the replicas on this broker"),
        () -> partitions.all().mapToInt(p -> p.partition().log().producerCount()).sum());
    registry.gauge(
        type.metric("LeaderCount", "Partitions that this broker leads"),
        () -> count(partitions, p -> p.role().isLeader()));
    registry.gauge(
        type.metric(
            "UnderReplicatedPartitions",
            "Partitions led by this broker that have a replica outside the ISR"),
        () -> count(partitions, HostedPartitionMetrics::isUnderReplicated));
    registry.gauge(
        type.metric(
            "UnderMinIsrPartitionCount",
            "Partitions led by this broker whose ISR is smaller than min.insync.replicas"),
        () -> count(partitions, HostedPartitionMetrics::isUnderMinIsr));
    registry.gauge(
        type.metric(
            "AtMinIsrPartitionCount",
            "Partitions led by this broker whose ISR size equals min.insync.replicas"),
        () -> count(partitions, HostedPartitionMetrics::isAtMinIsr));
    registry.gauge(
        type.metric(
            "ReassigningPartitions", "Partitions led by this broker that are being reassigned"),
        () -> count(partitions, p -> p.role().isLeader() && p.role().isReassigning()));
  }

  private static int count(HostedPartitionRegistry partitions, Predicate<PartitionHandle> filter) {
    return (int) partitions.all().filter(filter).count();
  }

  private static boolean isUnderReplicated(PartitionHandle partition) {
    PartitionRole role = partition.role();
    return role.isLeader() && role.isUnderReplicated();
  }

  private static boolean isUnderMinIsr(PartitionHandle partition) {
    PartitionRole role = partition.role();
    return role.isLeader() && role.isr().size() < minIsr(partition, role);
  }

  private static boolean isAtMinIsr(PartitionHandle partition) {
    PartitionRole role = partition.role();
    return role.isLeader() && role.isr().size() == minIsr(partition, role);
  }

  private static int minIsr(PartitionHandle partition, PartitionRole role) {
    return role.effectiveMinIsr(partition.config().minInsyncReplicas());
  }
}
