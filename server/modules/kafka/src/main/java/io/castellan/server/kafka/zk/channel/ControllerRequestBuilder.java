package io.castellan.server.kafka.zk.channel;

import io.castellan.kafka.protocol.message.LeaderAndIsr;
import io.castellan.kafka.protocol.message.StopReplica;
import io.castellan.kafka.protocol.message.UpdateMetadata;
import io.castellan.server.kafka.controller.core.ControllerEventSideEffects;
import io.castellan.server.kafka.controller.core.ControllerToBrokerQueue;
import io.castellan.server.kafka.controller.core.LeaderAndIsrUpdate;
import io.castellan.server.kafka.interbroker.ControllerRpcVersions;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafkaclient.BrokerApiVersions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;

/**
 * Builds the controller's LeaderAndIsr, UpdateMetadata and StopReplica requests in the given API
 * versions.
 *
 * @param controllerEpoch fences earlier controllers
 * @param interBrokerListener the listener through which followers reach leaders
 */
record ControllerRequestBuilder(
    int controllerId,
    int controllerEpoch,
    ControllerRpcVersions versions,
    String interBrokerListener) {

  /** The first LeaderAndIsr version that groups partitions by topic. */
  private static final int GROUPED_LEADER_AND_ISR = 2;

  private static final int GROUPED_UPDATE_METADATA = 5;
  private static final int GROUPED_STOP_REPLICA = 1;
  private static final int STOP_REPLICA_BY_PARTITION = 3;
  private static final int LEADER_AND_ISR_WITH_RECOVERY_STATE = 6;

  /** The sentinel leader ID that makes a broker remove the partition from its metadata. */
  private static final int LEADER_DURING_DELETION = -2;

  private static final List<String> PROTOCOLS =
      List.of("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL");

  /**
   * Returns a copy of this request builder that uses only API versions that the given broker
   * supports.
   */
  ControllerRequestBuilder limitedTo(BrokerApiVersions broker) {
    return new ControllerRequestBuilder(
        controllerId, controllerEpoch, versions.limitedTo(broker), interBrokerListener);
  }

  /** Builds a LeaderAndIsr request. */
  LeaderAndIsr.Request leaderAndIsr(
      BrokerImage target,
      ControllerToBrokerQueue.LeaderAndIsrBatch batch,
      Map<Integer, BrokerImage> liveBrokers) {
    boolean grouped = versions.leaderAndIsr() >= GROUPED_LEADER_AND_ISR;
    List<LeaderAndIsr.Request.PartitionState> ungroupedStates = new ArrayList<>();
    Map<String, LeaderAndIsr.Request.TopicState> topics = new LinkedHashMap<>();
    Map<Integer, LeaderAndIsr.Request.LiveLeader> leaders = new LinkedHashMap<>();
    for (LeaderAndIsrUpdate update : batch.updates()) {
      LeaderAndIsr.Request.PartitionState state = state(update);
      if (grouped) {
        topics
            .computeIfAbsent(
                state.topicName(),
                name ->
                    new LeaderAndIsr.Request.TopicState(name, update.topicId(), new ArrayList<>()))
            .partitionStates()
            .add(state);
      } else {
        ungroupedStates.add(state);
      }
      BrokerImage leader = liveBrokers.get(state.leader());
      BrokerEndpoint endpoint = leader == null ? null : leader.endpoint(interBrokerListener);
      if (endpoint != null) {
        leaders.put(
            state.leader(),
            new LeaderAndIsr.Request.LiveLeader(state.leader(), endpoint.host(), endpoint.port()));
      }
    }
    return new LeaderAndIsr.Request(
        controllerId,
        false,
        controllerEpoch,
        target.epoch(),
        (byte) 0,
        ungroupedStates,
        List.copyOf(topics.values()),
        List.copyOf(leaders.values()));
  }

  private LeaderAndIsr.Request.PartitionState state(LeaderAndIsrUpdate update) {
    return new LeaderAndIsr.Request.PartitionState(
        update.topicPartition().topic(),
        update.topicPartition().partition(),
        update.state().controllerEpoch(),
        update.state().leader(),
        update.state().leaderEpoch(),
        update.state().isr(),
        update.partitionEpoch(),
        update.replicas(),
        update.adding(),
        update.removing(),
        update.isNew(),
        (byte)
            (update.state().recovering()
                    && versions.leaderAndIsr() >= LEADER_AND_ISR_WITH_RECOVERY_STATE
                ? 1
                : 0));
  }

  /** Builds an UpdateMetadata request. */
  UpdateMetadata.Request updateMetadata(
      BrokerImage target,
      ControllerToBrokerQueue.UpdateMetadataBatch batch,
      Map<Integer, BrokerImage> liveBrokers) {
    List<UpdateMetadata.Request.TopicState> topics = new ArrayList<>();
    for (TopicImage topic : batch.removedTopics()) {
      topics.add(topic(topic, liveBrokers::containsKey, true));
    }
    for (TopicImage topic : batch.topics()) {
      topics.add(topic(topic, liveBrokers::containsKey, false));
    }
    boolean grouped = versions.updateMetadata() >= GROUPED_UPDATE_METADATA;
    return new UpdateMetadata.Request(
        controllerId,
        false,
        (byte) 0,
        controllerEpoch,
        target.epoch(),
        grouped
            ? List.of()
            : topics.stream().flatMap(topic -> topic.partitionStates().stream()).toList(),
        grouped ? topics : List.of(),
        liveBrokers.values().stream().map(ControllerRequestBuilder::broker).toList());
  }

  private UpdateMetadata.Request.TopicState topic(
      TopicImage topic, IntPredicate live, boolean deleted) {
    List<UpdateMetadata.Request.PartitionState> partitions = new ArrayList<>();
    for (PartitionImage partition : topic.partitions()) {
      partitions.add(
          new UpdateMetadata.Request.PartitionState(
              topic.name(),
              partition.partition(),
              controllerEpoch,
              deleted ? LEADER_DURING_DELETION : partition.leader(),
              deleted ? 0 : partition.leaderEpoch(),
              partition.isr(),
              deleted ? 0 : partition.partitionEpoch(),
              partition.replicas(),
              offlineReplicas(partition, live)));
    }
    return new UpdateMetadata.Request.TopicState(topic.name(), topic.id(), partitions);
  }

  /**
   * Returns the replicas on offline brokers or in failed log directories. Avoids allocation in the
   * common case that there are none.
   */
  private static List<Integer> offlineReplicas(PartitionImage partition, IntPredicate live) {
    for (int replica : partition.replicas()) {
      if (!live.test(replica) || !partition.failedReplicas().isEmpty()) {
        return partition.replicas().stream()
            .filter(id -> !live.test(id) || partition.failedReplicas().contains(id))
            .toList();
      }
    }
    return List.of();
  }

  private static UpdateMetadata.Request.Broker broker(BrokerImage broker) {
    return new UpdateMetadata.Request.Broker(
        broker.id(),
        "",
        0,
        broker.endpoints().stream()
            .map(endpoint ->
                new UpdateMetadata.Request.Endpoint(
                    endpoint.port(),
                    endpoint.host(),
                    endpoint.listener(),
                    (short) PROTOCOLS.indexOf(endpoint.securityProtocol())))
            .toList(),
        broker.rack());
  }

  /**
   * Builds a StopReplica request.
   *
   * @param stops the replicas to stop; either all of their logs are to be deleted, or none
   */
  StopReplica.Request stopReplica(
      BrokerImage target, Collection<ControllerEventSideEffects.StopReplica> stops) {
    Map<String, StopReplica.Request.TopicState> byPartition = new LinkedHashMap<>();
    Map<String, StopReplica.Request.TopicV1> byTopic = new LinkedHashMap<>();
    List<StopReplica.Request.PartitionV0> ungrouped = new ArrayList<>();
    boolean deleteAll = false;
    for (ControllerEventSideEffects.StopReplica stop : stops) {
      String topic = stop.topicPartition().topic();
      int partition = stop.topicPartition().partition();
      if (versions.stopReplica() >= STOP_REPLICA_BY_PARTITION) {
        byPartition
            .computeIfAbsent(
                topic, name -> new StopReplica.Request.TopicState(name, new ArrayList<>()))
            .partitionStates()
            .add(
                new StopReplica.Request.PartitionState(
                    partition, stop.leaderEpoch(), stop.delete()));
      } else {
        deleteAll = stop.delete();
        if (versions.stopReplica() >= GROUPED_STOP_REPLICA) {
          byTopic
              .computeIfAbsent(
                  topic, name -> new StopReplica.Request.TopicV1(name, new ArrayList<>()))
              .partitionIndexes()
              .add(partition);
        } else {
          ungrouped.add(new StopReplica.Request.PartitionV0(topic, partition));
        }
      }
    }
    return new StopReplica.Request(
        controllerId,
        false,
        controllerEpoch,
        target.epoch(),
        deleteAll,
        ungrouped,
        List.copyOf(byTopic.values()),
        List.copyOf(byPartition.values()));
  }
}
