package io.castellan.server.kafka.handler.controller;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.UpdateMetadata;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the change that an UpdateMetadata request makes to the cluster image.
 *
 * @param version the request version
 */
record UpdateMetadataDeltaBuilder(UpdateMetadata.Request request, int version) {
  /**
   * The special leader ID with which UpdateMetadata marks a partition as deleted. A topic is
   * removed when its last partition is deleted.
   */
  private static final int LEADER_DURING_DELETE = -2;

  private static final long UNKNOWN_EPOCH = -1;
  private static final int FIRST_WITH_ENDPOINTS = 1;
  private static final int FIRST_WITH_LISTENERS = 3;
  private static final List<String> PROTOCOLS =
      List.of("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL");

  /** Returns the topics that the image lacks, or has under an earlier ID. */
  List<String> newTopics(ClusterImage image) {
    return Stream.concat(
            request.topicStates().stream()
                .filter(topic -> sameTopic(image.topic(topic.topicName()), topic.topicId()) == null)
                .map(UpdateMetadata.Request.TopicState::topicName),
            request.ungroupedPartitionStates().stream()
                .map(UpdateMetadata.Request.PartitionState::topicName)
                .filter(name -> image.topic(name) == null))
        .distinct()
        .toList();
  }

  ClusterMetadataDelta deltaFrom(ClusterImage image) {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    delta.setController(request.controllerId());
    Map<Integer, BrokerImage> brokers = new TreeMap<>();
    for (UpdateMetadata.Request.Broker broker : request.liveBrokers()) {
      brokers.put(
          broker.id(),
          new BrokerImage(broker.id(), UNKNOWN_EPOCH, endpoints(broker), broker.rack()));
    }
    delta.setBrokers(brokers);
    for (UpdateMetadata.Request.TopicState topic : request.topicStates()) {
      putTopic(
          delta,
          brokers.keySet(),
          image,
          topic.topicName(),
          topic.topicId(),
          topic.partitionStates());
    }
    Map<String, List<UpdateMetadata.Request.PartitionState>> byTopic = new LinkedHashMap<>();
    for (UpdateMetadata.Request.PartitionState state : request.ungroupedPartitionStates()) {
      byTopic.computeIfAbsent(state.topicName(), topic -> new ArrayList<>()).add(state);
    }
    byTopic.forEach(
        (topic, states) -> putTopic(delta, brokers.keySet(), image, topic, Uuid.ZERO, states));
    return delta;
  }

  private List<BrokerEndpoint> endpoints(UpdateMetadata.Request.Broker broker) {
    if (version < FIRST_WITH_ENDPOINTS) {
      String plaintext = PROTOCOLS.get(0);
      return List.of(new BrokerEndpoint(plaintext, plaintext, broker.v0Host(), broker.v0Port()));
    }
    List<BrokerEndpoint> endpoints = new ArrayList<>(broker.endpoints().size());
    for (UpdateMetadata.Request.Endpoint endpoint : broker.endpoints()) {
      int code = endpoint.securityProtocol();
      String protocol = code >= 0 && code < PROTOCOLS.size() ? PROTOCOLS.get(code) : "?" + code;
      endpoints.add(
          new BrokerEndpoint(
              version < FIRST_WITH_LISTENERS ? protocol : endpoint.listener(),
              protocol,
              endpoint.host(),
              endpoint.port()));
    }
    return endpoints;
  }

  /**
   * Updates one topic. Partitions absent from the request are kept, unless the topic was re-created
   * with a new ID.
   */
  private static void putTopic(
      ClusterMetadataDelta delta,
      Set<Integer> liveBrokers,
      ClusterImage image,
      String name,
      Uuid id,
      List<UpdateMetadata.Request.PartitionState> states) {
    TopicImage before = sameTopic(image.topic(name), id);
    TreeMap<Integer, UpdateMetadata.Request.PartitionState> changes = new TreeMap<>();
    states.forEach(state -> changes.put(state.partitionIndex(), state));
    List<PartitionImage> partitions = new ArrayList<>();
    for (PartitionImage existing :
        before == null ? List.<PartitionImage>of() : before.partitions()) {
      boolean updated = false;
      while (!changes.isEmpty() && changes.firstKey() <= existing.partition()) {
        UpdateMetadata.Request.PartitionState state = changes.pollFirstEntry().getValue();
        updated = state.partitionIndex() == existing.partition();
        addUnlessDeleted(partitions, liveBrokers, state);
      }
      if (!updated) {
        partitions.add(existing);
      }
    }
    changes.values().forEach(state -> addUnlessDeleted(partitions, liveBrokers, state));
    if (partitions.isEmpty()) {
      delta.removeTopic(name);
      delta.putTopicConfig(name, Map.of());
    } else {
      delta.putTopic(
          new TopicImage(name, before != null && id.isZero() ? before.id() : id, partitions));
    }
  }

  private static void addUnlessDeleted(
      List<PartitionImage> partitions,
      Set<Integer> liveBrokers,
      UpdateMetadata.Request.PartitionState state) {
    if (state.leader() != LEADER_DURING_DELETE) {
      partitions.add(
          new PartitionImage(
              state.partitionIndex(),
              state.leader(),
              state.leaderEpoch(),
              state.replicas(),
              state.isr(),
              state.zkVersion(),
              // Keep only the offline replicas whose broker is live, because those are the ones in
              // a failed log directory.
              state.offlineReplicas().isEmpty()
                  ? List.of()
                  : state.offlineReplicas().stream().filter(liveBrokers::contains).toList()));
    }
  }

  /**
   * Returns the topic's previous metadata, or null if the topic ID shows that the topic has since
   * been deleted and recreated.
   */
  private static @Nullable TopicImage sameTopic(@Nullable TopicImage before, Uuid id) {
    return before == null || id.isZero() || before.id().isZero() || before.id().equals(id)
        ? before
        : null;
  }
}
