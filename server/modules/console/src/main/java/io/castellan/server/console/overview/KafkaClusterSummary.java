package io.castellan.server.console.overview;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.console.history.ClusterMetricHistory.Throughput;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.PartitionHealth;
import io.castellan.server.ops.health.BrokerHealth;
import io.castellan.server.ops.health.ClusterHealthSnapshot.KafkaState;
import io.castellan.server.ops.health.SampledGroupLag;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The key figures of a Kafka cluster. They count only what the user may describe. */
public record KafkaClusterSummary(
    @Nullable String clusterId,
    @OpenApiDescription("The address of a broker that responds") String bootstrapServer,
    @OpenApiDescription("Null if there is none, or if the user may not describe a KRaft quorum")
        @Nullable Integer controllerId,
    List<BrokerHealth> brokers,
    @OpenApiDescription("Without internal topics") int topics,
    int internalTopics,
    @OpenApiDescription("With those of internal topics") int partitions,
    int underReplicatedPartitions,
    int offlinePartitions,
    @OpenApiDescription(
            "The groups with offsets or assigned partitions, at the last history sample")
        @Nullable Integer groups,
    @OpenApiDescription("In records, at the last history sample") @Nullable Long totalLag,
    @OpenApiDescription("Between the last two history samples; needs Describe on the cluster")
        @Nullable Throughput throughput,
    @OpenApiDescription("Like throughput, for what groups consumed according to their commits")
        @Nullable Throughput consumption) {
  static KafkaClusterSummary of(
      KafkaState kafka, @Nullable Throughput throughput, @Nullable Throughput consumption) {
    List<Metadata.Response.Topic> topics = kafka.metadata().topics();
    int internal = (int) topics.stream().filter(Metadata.Response.Topic::isInternal).count();
    Map<PartitionHealth, Integer> partitions =
        topics.stream()
            .flatMap(topic -> topic.partitions().stream())
            .collect(Collectors.toMap(PartitionHealth::of, partition -> 1, Integer::sum));
    List<SampledGroupLag> lags = kafka.lags();
    return new KafkaClusterSummary(
        kafka.metadata().clusterId(),
        kafka.bootstrapServer(),
        kafka.controllerId(),
        kafka.brokers(),
        topics.size() - internal,
        internal,
        partitions.values().stream().mapToInt(Integer::intValue).sum(),
        partitions.getOrDefault(PartitionHealth.UNDER_REPLICATED, 0),
        partitions.getOrDefault(PartitionHealth.OFFLINE, 0),
        lags == null ? null : lags.size(),
        lags == null ? null : lags.stream().mapToLong(SampledGroupLag::lag).sum(),
        throughput,
        consumption);
  }

  /** Returns the brokers that respond at their advertised addresses. */
  public List<BrokerHealth> brokersUp() {
    return brokers.stream().filter(broker -> broker.status() == BrokerHealth.Status.UP).toList();
  }

  /**
   * Returns a short summary of the cluster's partition health, such as "2 under-replicated" or "all
   * in sync".
   */
  public String partitionState() {
    if (offlinePartitions > 0) {
      return NumberAndTimeFormatter.number(offlinePartitions) + " without a leader";
    }
    if (underReplicatedPartitions > 0) {
      return NumberAndTimeFormatter.number(underReplicatedPartitions) + " under-replicated";
    }
    return partitions == 0 ? "none yet" : "all in sync";
  }
}
