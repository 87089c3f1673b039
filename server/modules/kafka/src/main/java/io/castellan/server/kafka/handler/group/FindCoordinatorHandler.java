package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.FindCoordinator;
import io.castellan.kafka.protocol.message.FindCoordinator.Response.Coordinator;
import io.castellan.server.kafka.admin.AutoTopicCreationManager;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Handles FindCoordinator: returns the coordinator of a group, transactional ID or share partition,
 * which is the leader of the {@code __consumer_offsets}, {@code __transaction_state} or {@code
 * __share_group_state} partition that the key hashes to. If that topic is missing, it is created
 * and the client gets a retriable error.
 *
 * <p>Versions 0 to 6. Version 1 adds key types, version 4 multiple keys with one result each, and
 * version 6 share keys, which only brokers use.
 */
public final class FindCoordinatorHandler
    implements KafkaApiHandler<FindCoordinator.Request, FindCoordinator.Response> {
  private static final int FIRST_WITH_SEVERAL_KEYS = 4;
  private static final byte GROUP = 0;
  private static final byte TRANSACTION = 1;
  private static final byte SHARE = 2;
  private static final int FIRST_WITH_SHARE_GROUPS = 6;

  private final Supplier<ClusterImage> image;
  private final AutoTopicCreationManager autoCreation;

  /**
   * Creates the handler.
   *
   * @param autoCreation creates the internal topics
   */
  public FindCoordinatorHandler(
      Supplier<ClusterImage> image, AutoTopicCreationManager autoCreation) {
    this.image = image;
    this.autoCreation = autoCreation;
  }

  @Override
  public void handle(
      RequestContext context,
      FindCoordinator.Request request,
      KafkaRequestResponder<FindCoordinator.Response> responder) {
    Set<String> missingTopics = new HashSet<>();
    if (context.version() >= FIRST_WITH_SEVERAL_KEYS) {
      List<Coordinator> coordinators = new ArrayList<>(request.coordinatorKeys().size());
      for (String key : request.coordinatorKeys()) {
        coordinators.add(find(key, request.keyType(), context, missingTopics));
      }
      responder.send(
          new FindCoordinator.Response(0, ErrorCode.NONE.code(), "", 0, "", 0, coordinators));
      return;
    }
    Coordinator found = find(request.key(), request.keyType(), context, missingTopics);
    // Apache Kafka uses the error's name as the message, even for NONE.
    responder.send(
        new FindCoordinator.Response(
            0,
            found.errorCode(),
            ErrorCode.forCode(found.errorCode()).name(),
            found.nodeId(),
            found.host(),
            found.port(),
            List.of()));
  }

  private Coordinator find(
      String key, byte keyType, RequestContext context, Set<String> missingTopics) {
    boolean isShare = keyType == SHARE && context.version() >= FIRST_WITH_SHARE_GROUPS;
    if (keyType != GROUP && keyType != TRANSACTION && !isShare) {
      return errorResult(key, ErrorCode.INVALID_REQUEST);
    }
    if (isShare && !context.authorizeCluster(KafkaAclOperation.CLUSTER_ACTION)) {
      return errorResult(key, ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
    }
    if (keyType == GROUP && !context.authorizeGroup(KafkaAclOperation.DESCRIBE, key)) {
      return errorResult(key, ErrorCode.GROUP_AUTHORIZATION_FAILED);
    }
    if (keyType == TRANSACTION
        && !context.authorizeTransactionalId(KafkaAclOperation.DESCRIBE, key)) {
      return errorResult(key, ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    }
    ClusterImage current = image.get();
    String name =
        isShare
            ? TopicNames.SHARE_GROUP_STATE
            : keyType == GROUP ? TopicNames.CONSUMER_OFFSETS : TopicNames.TRANSACTION_STATE;
    TopicImage topic = current.topic(name);
    if (topic == null) {
      if (missingTopics.add(name)) {
        autoCreation.create(name);
      }
      return errorResult(key, ErrorCode.COORDINATOR_NOT_AVAILABLE);
    }
    PartitionImage partition =
        topic.partition(CoordinatorRouter.partitionOf(key, topic.partitions().size()));
    BrokerImage leader = partition == null ? null : current.broker(partition.leader());
    BrokerEndpoint endpoint = leader == null ? null : leader.endpoint(context.listenerName());
    if (leader == null || endpoint == null) {
      return errorResult(key, ErrorCode.COORDINATOR_NOT_AVAILABLE);
    }
    return new Coordinator(
        key, leader.id(), endpoint.host(), endpoint.port(), ErrorCode.NONE.code(), "");
  }

  private static Coordinator errorResult(String key, ErrorCode error) {
    return new Coordinator(key, -1, "", -1, error.code(), "");
  }
}
