package io.castellan.server.kafka.handler.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ElectLeaders;
import io.castellan.kafka.protocol.message.ElectLeaders.Response.PartitionResult;
import io.castellan.kafka.protocol.message.ElectLeaders.Response.ReplicaElectionResult;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ElectionType;
import io.castellan.server.kafka.membership.ControllerAccess;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Handles ElectLeaders (KIP-183, KIP-460).
 *
 * <p>Versions 0 to 2. Version 1 adds unclean elections to preferred ones. A request for all
 * partitions omits from the response those that needed no election.
 */
public final class ElectLeadersHandler
    implements KafkaApiHandler<ElectLeaders.Request, ElectLeaders.Response> {
  private static final ElectionType[] TYPES = {ElectionType.PREFERRED, ElectionType.UNCLEAN};

  private final ControllerAccess access;
  private final MetadataCache metadataCache;

  public ElectLeadersHandler(ControllerAccess access, MetadataCache metadataCache) {
    this.access = access;
    this.metadataCache = metadataCache;
  }

  @Override
  public void handle(
      RequestContext context,
      ElectLeaders.Request request,
      KafkaRequestResponder<ElectLeaders.Response> responder) {
    if (!context.authorizeCluster(KafkaAclOperation.ALTER)) {
      responder.send(refusal(context, request, ErrorCode.CLUSTER_AUTHORIZATION_FAILED));
      return;
    }
    if (request.electionType() < 0 || request.electionType() >= TYPES.length) {
      responder.send(refusal(context, request, ErrorCode.INVALID_REQUEST));
      return;
    }
    ElectionType type = TYPES[request.electionType()];
    List<TopicPartition> requested = requestedPartitions(request);
    access.withController(controller -> {
      if (controller == null) {
        responder.send(refusal(context, request, ErrorCode.NOT_CONTROLLER));
      } else {
        controller.electLeaders(
            type,
            requested,
            outcomes -> {
              if (requested == null) {
                outcomes.values().removeIf(error -> error == ErrorCode.ELECTION_NOT_NEEDED);
              }
              responder.send(
                  response(
                      ErrorCode.NONE,
                      outcomes,
                      (partition, error) -> message(type, partition, error)));
            });
      }
    });
  }

  private static @Nullable List<TopicPartition> requestedPartitions(ElectLeaders.Request request) {
    List<ElectLeaders.Request.TopicPartitions> topics = request.topicPartitions();
    return topics == null
        ? null
        : topics.stream()
            .flatMap(topic ->
                topic.partitions().stream()
                    .map(partition -> new TopicPartition(topic.topic(), partition)))
            .distinct()
            .toList();
  }

  /** Fails the whole request. Version 0 has errors only for partitions. */
  private ElectLeaders.Response refusal(
      RequestContext context, ElectLeaders.Request request, ErrorCode error) {
    Map<TopicPartition, ErrorCode> errors = new LinkedHashMap<>();
    List<TopicPartition> requested = requestedPartitions(request);
    if (requested != null) {
      requested.forEach(partition -> errors.put(partition, error));
    } else if (context.version() == 0) {
      for (TopicImage topic : metadataCache.image().topics().values()) {
        if (context.canDescribe(ResourceType.TOPIC, topic.name())) {
          topic
              .partitions()
              .forEach(
                  each -> errors.put(new TopicPartition(topic.name(), each.partition()), error));
        }
      }
    }
    // Apache Kafka in ZooKeeper mode reports NOT_CONTROLLER only for the partitions.
    boolean partitionsOnly =
        context.version() == 0
            || (error == ErrorCode.NOT_CONTROLLER
                && requested != null
                && !metadataCache.image().isKraft());
    return response(partitionsOnly ? ErrorCode.NONE : error, errors, (partition, same) -> null);
  }

  private static ElectLeaders.Response response(
      ErrorCode overall,
      Map<TopicPartition, ErrorCode> outcomes,
      BiFunction<TopicPartition, ErrorCode, @Nullable String> messages) {
    Map<String, List<PartitionResult>> topics = new LinkedHashMap<>();
    outcomes.forEach((partition, error) ->
        topics
            .computeIfAbsent(partition.topic(), name -> new ArrayList<>())
            .add(
                new PartitionResult(
                    partition.partition(), error.code(), messages.apply(partition, error))));
    return new ElectLeaders.Response(
        0,
        overall.code(),
        topics.entrySet().stream()
            .map(topic -> new ReplicaElectionResult(topic.getKey(), topic.getValue()))
            .toList());
  }

  /** Returns Apache Kafka's message for an error, which the admin tools print. */
  private @Nullable String message(ElectionType type, TopicPartition partition, ErrorCode error) {
    ClusterImage image = metadataCache.image();
    return switch (error) {
      case NONE, NOT_CONTROLLER -> null;
      case ELECTION_NOT_NEEDED -> "Leader election not needed for topic partition.";
      case UNKNOWN_TOPIC_OR_PARTITION -> {
        if (!image.isKraft()) {
          yield "The partition does not exist.";
        }
        yield image.topic(partition.topic()) == null
            ? "No such topic as " + partition.topic()
            : "No such partition as " + partition.topic() + "-" + partition.partition();
      }
      default ->
          image.isKraft()
              ? null
              : "Failed to elect leader for partition "
                  + partition.topic()
                  + "-"
                  + partition.partition()
                  + " under strategy "
                  + switch (type) {
                    case PREFERRED -> "PreferredReplicaPartitionLeaderElectionStrategy";
                    case UNCLEAN -> "OfflinePartitionLeaderElectionStrategy(true)";
                  };
    };
  }
}
