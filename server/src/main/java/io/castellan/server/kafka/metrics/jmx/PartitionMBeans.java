package io.castellan.server.kafka.metrics.jmx;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.partition.HostedPartitionHandle;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The per-partition MBeans, and the per-topic MBeans that are derived from the logs. Owned by the
 * MBean lane.
 */
final class PartitionMBeans {
  private static final String TOPIC = "kafka.server:type=BrokerTopicMetrics,name=";
  private static final List<String> TOPIC_METERS = List.of("MessagesInPerSec", "BytesInPerSec");
  private static final Map<String, Function<HostedPartitionHandle, Object>> GAUGES = gauges();

  private final Map<TopicPartition, HostedPartitionHandle> registered = new HashMap<>();
  private final TopicTrafficSampler traffic = new TopicTrafficSampler();

  private static Map<String, Function<HostedPartitionHandle, Object>> gauges() {
    String log = "kafka.log:type=Log,name=";
    String partition = "kafka.cluster:type=Partition,name=";
    Map<String, Function<HostedPartitionHandle, Object>> gauges = new LinkedHashMap<>();
    gauges.put(log + "Size", handle -> handle.view().sizeInBytes());
    gauges.put(log + "NumLogSegments", handle -> handle.view().segmentCount());
    gauges.put(log + "LogStartOffset", handle -> handle.view().logStartOffset());
    gauges.put(log + "LogEndOffset", handle -> handle.view().logEndOffset());
    gauges.put(
        partition + "UnderReplicated",
        handle -> flag(handle, PartitionIsrHealthPredicates.isUnderReplicated(handle)));
    gauges.put(
        partition + "UnderMinIsr",
        handle -> flag(handle, PartitionIsrHealthPredicates.isUnderMinIsr(handle)));
    gauges.put(
        partition + "InSyncReplicasCount",
        handle -> handle.role().isLeader() ? handle.role().isr().size() : 0);
    gauges.put(
        partition + "ReplicasCount",
        handle -> handle.role().isLeader() ? handle.role().replicas().size() : 0);
    gauges.put(
        partition + "LastStableOffsetLag",
        handle -> handle.view().highWatermark() - handle.view().lastStableOffset());
    return gauges;
  }

  private static int flag(HostedPartitionHandle partition, boolean condition) {
    return partition.role().isLeader() && condition ? 1 : 0;
  }

  /** Adds and removes MBeans to match the partitions on this broker. */
  void update(BrokerMBeanManager beans, HostedPartitionRegistry partitions) {
    Map<TopicPartition, HostedPartitionHandle> current =
        partitions
            .all()
            .collect(Collectors.toMap(HostedPartitionHandle::topicPartition, Function.identity()));
    for (var entry : List.copyOf(registered.entrySet())) {
      if (current.get(entry.getKey()) != entry.getValue()) {
        registered.remove(entry.getKey());
        GAUGES.keySet().forEach(name -> beans.remove(name + tags(entry.getKey())));
      }
    }
    current.forEach(
        (topicPartition, partition) -> {
          if (registered.putIfAbsent(topicPartition, partition) == null) {
            GAUGES.forEach(
                (name, value) ->
                    beans.gauge(name + tags(topicPartition), () -> value.apply(partition)));
          }
        });
    updateTopics(beans, partitions);
  }

  private static String tags(TopicPartition topicPartition) {
    return ",topic=" + topicPartition.topic() + ",partition=" + topicPartition.partition();
  }

  private void updateTopics(BrokerMBeanManager beans, HostedPartitionRegistry partitions) {
    Set<String> removedTopics = new HashSet<>(traffic.topics().keySet());
    traffic.sample(partitions);
    registered.keySet().forEach(topicPartition -> removedTopics.remove(topicPartition.topic()));
    for (String topic : removedTopics) {
      traffic.remove(topic);
      TOPIC_METERS.forEach(name -> beans.remove(TOPIC + name + ",topic=" + topic));
    }
    traffic
        .topics()
        .forEach(
            (topic, counts) -> {
              String tag = ",topic=" + topic;
              beans.meter(TOPIC + "MessagesInPerSec" + tag, "messages", counts.messages()::get);
              beans.meter(TOPIC + "BytesInPerSec" + tag, "bytes", counts.bytes()::get);
            });
  }
}
