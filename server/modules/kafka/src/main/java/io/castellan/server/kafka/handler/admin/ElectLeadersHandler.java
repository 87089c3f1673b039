package io.castellan.server.kafka.handler.admin;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ElectLeaders;
import io.castellan.kafka.protocol.message.ElectLeaders.Response.PartitionResult;
import io.castellan.kafka.protocol.message.ElectLeaders.Response.ReplicaElectionResult;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ElectionType;
import io.castellan.server.kafka.membership.ControllerAccess;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.ErrorResponses;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
      // Version 0 has errors only for partitions.
      responder.send(
          requireNonNull(
              ErrorResponses.of(
                  Codecs.interpreted().of(ElectLeaders.Response.class, context.version()),
                  request,
                  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
                  null)));
      return;
    }
    if (request.electionType() < 0 || request.electionType() >= TYPES.length) {
      responder.send(new ElectLeaders.Response(0, ErrorCode.INVALID_REQUEST.code(), List.of()));
      return;
    }
    ElectionType type = TYPES[request.electionType()];
    List<TopicPartition> requested = requestedPartitions(request);
    access.withController(
        controller -> {
          if (controller == null) {
            Map<TopicPartition, ErrorCode> errors = new LinkedHashMap<>();
            if (requested != null) {
              requested.forEach(partition -> errors.put(partition, ErrorCode.NOT_CONTROLLER));
            }
            responder.send(response(type, errors));
          } else {
            controller.electLeaders(
                type,
                requested,
                outcomes -> {
                  if (requested == null) {
                    outcomes.values().removeIf(error -> error == ErrorCode.ELECTION_NOT_NEEDED);
                  }
                  responder.send(response(type, outcomes));
                });
          }
        });
  }

  private static @Nullable List<TopicPartition> requestedPartitions(ElectLeaders.Request request) {
    List<ElectLeaders.Request.TopicPartitions> topics = request.topicPartitions();
    return topics == null
        ? null
        : topics.stream()
            .flatMap(
                topic ->
                    topic.partitions().stream()
                        .map(partition -> new TopicPartition(topic.topic(), partition)))
            .distinct()
            .toList();
  }

  private ElectLeaders.Response response(
      ElectionType type, Map<TopicPartition, ErrorCode> outcomes) {
    Map<String, List<PartitionResult>> topics = new LinkedHashMap<>();
    outcomes.forEach(
        (partition, error) ->
            topics
                .computeIfAbsent(partition.topic(), name -> new ArrayList<>())
                .add(
                    new PartitionResult(
                        partition.partition(), error.code(), message(type, partition, error))));
    return new ElectLeaders.Response(
        0,
        ErrorCode.NONE.code(),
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
