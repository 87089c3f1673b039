package io.castellan.server.kafka.jmx;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.partition.PartitionTable;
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
final class PartitionBeans {
  private static final String TOPIC = "kafka.server:type=BrokerTopicMetrics,name=";
  private static final List<String> TOPIC_METERS = List.of("MessagesInPerSec", "BytesInPerSec");
  private static final Map<String, Function<PartitionProxy, Object>> GAUGES = gauges();

  private final Map<TopicPartition, PartitionProxy> known = new HashMap<>();
  private final TopicTraffic traffic = new TopicTraffic();

  private static Map<String, Function<PartitionProxy, Object>> gauges() {
    String log = "kafka.log:type=Log,name=";
    String partition = "kafka.cluster:type=Partition,name=";
    Map<String, Function<PartitionProxy, Object>> gauges = new LinkedHashMap<>();
    gauges.put(log + "Size", one -> one.view().sizeInBytes());
    gauges.put(log + "NumLogSegments", one -> one.view().segmentCount());
    gauges.put(log + "LogStartOffset", one -> one.view().logStartOffset());
    gauges.put(log + "LogEndOffset", one -> one.view().logEndOffset());
    gauges.put(partition + "UnderReplicated", one -> flag(one, Replication.isUnder(one)));
    gauges.put(partition + "UnderMinIsr", one -> flag(one, Replication.isUnderMinIsr(one)));
    gauges.put(
        partition + "InSyncReplicasCount", one -> one.role().leads() ? one.role().isr().size() : 0);
    gauges.put(
        partition + "ReplicasCount", one -> one.role().leads() ? one.role().replicas().size() : 0);
    gauges.put(
        partition + "LastStableOffsetLag",
        one -> one.view().highWatermark() - one.view().lastStableOffset());
    return gauges;
  }

  private static int flag(PartitionProxy partition, boolean is) {
    return partition.role().leads() && is ? 1 : 0;
  }

  /** Adds and removes MBeans to match the partitions on this broker. */
  void update(BrokerBeans beans, PartitionTable partitions) {
    Map<TopicPartition, PartitionProxy> now =
        partitions
            .all()
            .collect(Collectors.toMap(PartitionProxy::topicPartition, Function.identity()));
    for (var before : List.copyOf(known.entrySet())) {
      if (now.get(before.getKey()) != before.getValue()) {
        known.remove(before.getKey());
        GAUGES.keySet().forEach(name -> beans.remove(name + tags(before.getKey())));
      }
    }
    now.forEach(
        (place, partition) -> {
          if (known.putIfAbsent(place, partition) == null) {
            GAUGES.forEach(
                (name, value) -> beans.gauge(name + tags(place), () -> value.apply(partition)));
          }
        });
    updateTopics(beans, partitions);
  }

  private static String tags(TopicPartition place) {
    return ",topic=" + place.topic() + ",partition=" + place.partition();
  }

  private void updateTopics(BrokerBeans beans, PartitionTable partitions) {
    Set<String> gone = new HashSet<>(traffic.topics().keySet());
    traffic.look(partitions);
    known.keySet().forEach(place -> gone.remove(place.topic()));
    for (String topic : gone) {
      traffic.forget(topic);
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
