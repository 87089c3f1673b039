package io.castellan.server.console.brokers;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.balance.core.ClusterLoad;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * The live brokers, and the partitions of all topics that a user may describe.
 *
 * @param controllerId the controller according to the Metadata response
 */
record ClusterReplicaAssignment(
    Map<Integer, Metadata.Response.Broker> liveBrokers,
    int controllerId,
    Map<PartitionId, Metadata.Response.Partition> partitions) {

  static ClusterReplicaAssignment fetch(KafkaClusterClient kafka) {
    return of(kafka.allMetadata());
  }

  static ClusterReplicaAssignment of(Metadata.Response metadata) {
    Map<Integer, Metadata.Response.Broker> brokers = new TreeMap<>();
    metadata.brokers().forEach(broker -> brokers.put(broker.nodeId(), broker));
    Map<PartitionId, Metadata.Response.Partition> partitions = new TreeMap<>();
    for (Metadata.Response.Topic topic : metadata.topics()) {
      for (Metadata.Response.Partition partition : topic.partitions()) {
        if (!partition.replicaNodes().isEmpty()) {
          partitions.put(
              new PartitionId(String.valueOf(topic.name()), partition.partitionIndex()), partition);
        }
      }
    }
    return new ClusterReplicaAssignment(brokers, metadata.controllerId(), partitions);
  }

  /** Returns the live brokers and those that are down but have replicas, in ascending order. */
  Set<Integer> brokerIds() {
    Set<Integer> ids = new TreeSet<>(liveBrokers.keySet());
    partitions.values().forEach(partition -> ids.addAll(partition.replicaNodes()));
    return ids;
  }

  /**
   * Throws a not-found error if the broker id belongs neither to a live broker nor to a broker that
   * has assigned replicas.
   */
  void requireKnown(int brokerId) {
    if (!brokerIds().contains(brokerId)) {
      throw OperationException.notFound(
          "Broker " + brokerId + " is not running and has no replicas.");
    }
  }

  /** Returns a planner's input that needs no permission on the cluster. */
  ClusterLoad withoutSizes() {
    ClusterLoad load = new ClusterLoad(new TreeMap<>(), new TreeMap<>());
    liveBrokers.forEach((id, broker) ->
        load.brokers()
            .put(id, new ClusterLoad.Broker(id, broker.rack(), true, 0, ClusterLoad.UNLIMITED)));
    partitions.forEach((id, p) ->
        load.partitions()
            .put(
                id,
                new ClusterLoad.Partition(
                    p.replicaNodes(), p.leaderId(), p.isrNodes(), 0, 0, p.leaderId() < 0)));
    return load;
  }

  /** Returns the partitions whose preferred leader is in sync but is not the leader. */
  List<PartitionId> electablePartitions() {
    List<PartitionId> electable = new ArrayList<>();
    partitions.forEach((id, partition) -> {
      int preferred = partition.replicaNodes().get(0);
      if (partition.leaderId() != preferred
          && partition.isrNodes().contains(preferred)
          && liveBrokers.containsKey(preferred)) {
        electable.add(id);
      }
    });
    return electable;
  }

  /**
   * Counts how often each broker id occurs in the lists that {@code brokerIds} returns for the
   * items.
   */
  static <T> Map<Integer, Integer> countByBroker(
      Collection<T> items, Function<T, List<Integer>> brokerIds) {
    Map<Integer, Integer> counts = new HashMap<>();
    items.forEach(item -> brokerIds.apply(item).forEach(id -> counts.merge(id, 1, Integer::sum)));
    return counts;
  }
}
