package io.castellan.server.kafka.handler.controller;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AlterPartition;
import io.castellan.kafka.protocol.message.AlterPartition.Request.BrokerState;
import io.castellan.kafka.protocol.message.AlterPartition.Request.PartitionData;
import io.castellan.kafka.protocol.message.AlterPartition.Response;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.ActiveController;
import io.castellan.server.kafka.controller.core.IsrChangeRequest;
import io.castellan.server.kafka.controller.core.IsrChangeResult;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.membership.ControllerAccess;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Handles AlterPartition: a partition leader asks the controller to change the ISR (KIP-497).
 *
 * <p>Versions 0 to 3. Version 1 adds the leader recovery state. Version 2 adds topic IDs and {@code
 * INELIGIBLE_REPLICA}. Version 3 adds the broker epochs of the ISR members, which the controller
 * checks (KIP-903).
 */
public final class AlterPartitionHandler
    implements KafkaApiHandler<AlterPartition.Request, AlterPartition.Response> {
  private static final int FIRST_WITH_TOPIC_IDS = 2;
  private static final int FIRST_WITH_EPOCHS = 3;

  private final MetadataCache metadataCache;
  private final ControllerAccess access;

  public AlterPartitionHandler(MetadataCache metadataCache, ControllerAccess access) {
    this.metadataCache = metadataCache;
    this.access = access;
  }

  @Override
  public void handle(
      RequestContext context,
      AlterPartition.Request request,
      KafkaRequestResponder<AlterPartition.Response> responder) {
    if (!context.authorizeCluster(KafkaAclOperation.CLUSTER_ACTION)) {
      responder.send(new Response(0, ErrorCode.CLUSTER_AUTHORIZATION_FAILED.code(), List.of()));
      return;
    }
    access.withController(controller -> {
      if (controller == null) {
        responder.send(new Response(0, ErrorCode.NOT_CONTROLLER.code(), List.of()));
      } else if (!controller.isBrokerEpochCurrent(request.brokerId(), request.brokerEpoch())) {
        responder.send(new Response(0, ErrorCode.STALE_BROKER_EPOCH.code(), List.of()));
      } else {
        alterIsrs(controller, context.version(), request, responder);
      }
    });
  }

  private void alterIsrs(
      ActiveController controller,
      int version,
      AlterPartition.Request request,
      KafkaRequestResponder<AlterPartition.Response> responder) {
    OrderedAsyncResultCollector<Response.TopicData> topics =
        new OrderedAsyncResultCollector<>(
            request.topics().size(),
            all -> responder.send(new Response(0, ErrorCode.NONE.code(), all)));
    Map<IsrChangeRequest, Consumer<IsrChangeResult>> changes = new LinkedHashMap<>();
    Map<Uuid, String> names =
        version < FIRST_WITH_TOPIC_IDS ? Map.of() : topicNames(controller, request);
    for (int i = 0; i < request.topics().size(); i++) {
      AlterPartition.Request.TopicData topic = request.topics().get(i);
      int slot = i;
      OrderedAsyncResultCollector<Response.PartitionData> partitions =
          new OrderedAsyncResultCollector<>(
              topic.partitions().size(),
              all ->
                  topics.set(
                      slot, new Response.TopicData(topic.topicName(), topic.topicId(), all)));
      String name = version < FIRST_WITH_TOPIC_IDS ? topic.topicName() : names.get(topic.topicId());
      for (int j = 0; j < topic.partitions().size(); j++) {
        PartitionData partition = topic.partitions().get(j);
        int resultIndex = j;
        int partitionIndex = partition.partitionIndex();
        IsrChangeRequest change =
            name == null
                ? null
                : toIsrChange(
                    request.brokerId(),
                    new TopicPartition(name, partitionIndex),
                    version,
                    partition);
        if (change == null) {
          partitions.set(resultIndex, errorResult(partitionIndex, ErrorCode.UNKNOWN_TOPIC_ID));
        } else if (changes.putIfAbsent(
                change,
                result ->
                    partitions.set(
                        resultIndex, toPartitionResponse(version, partitionIndex, result)))
            != null) {
          // The request already contains an identical entry for this partition.
          partitions.set(resultIndex, errorResult(partitionIndex, ErrorCode.INVALID_REQUEST));
        }
      }
    }
    controller.alterIsrs(
        changes.keySet(), (change, result) -> requireNonNull(changes.get(change)).accept(result));
  }

  /**
   * Returns the names of the request's topics by ID. If the metadata cache lacks a topic, the
   * controller's state is used, because the cache may lag behind a newly elected controller.
   *
   * <p>An existing topic must never be reported as unknown. After that error, an Apache Kafka
   * leader does not retry AlterPartition until the leader epoch changes.
   */
  private Map<Uuid, String> topicNames(
      ActiveController controller, AlterPartition.Request request) {
    Map<Uuid, String> names = new HashMap<>();
    Set<Uuid> uncached = new HashSet<>();
    for (AlterPartition.Request.TopicData requested : request.topics()) {
      // A KRaft controller may already have given the name to a topic that is not committed yet.
      TopicImage topic =
          metadataCache.image().isKraft() ? null : metadataCache.image().topic(requested.topicId());
      if (topic == null) {
        uncached.add(requested.topicId());
      } else {
        names.put(requested.topicId(), topic.name());
      }
    }
    if (!uncached.isEmpty()) {
      names.putAll(controller.topicNamesById(uncached));
    }
    return names;
  }

  private static IsrChangeRequest toIsrChange(
      int leader, TopicPartition topicPartition, int version, PartitionData partition) {
    boolean hasBrokerEpochs = version >= FIRST_WITH_EPOCHS;
    return new IsrChangeRequest(
        topicPartition,
        leader,
        hasBrokerEpochs
            ? partition.newIsrWithEpochs().stream().map(BrokerState::brokerId).toList()
            : partition.newIsr(),
        hasBrokerEpochs
            ? partition.newIsrWithEpochs().stream().map(BrokerState::brokerEpoch).toList()
            : List.of(),
        partition.leaderEpoch(),
        partition.partitionEpoch(),
        partition.leaderRecoveryState() == 1,
        version < FIRST_WITH_TOPIC_IDS);
  }

  private static Response.PartitionData toPartitionResponse(
      int version, int partition, IsrChangeResult result) {
    PartitionState state = result.state();
    if (result.error() != ErrorCode.NONE || state == null) {
      boolean unsupportedError =
          result.error() == ErrorCode.INELIGIBLE_REPLICA && version < FIRST_WITH_TOPIC_IDS;
      return errorResult(
          partition, unsupportedError ? ErrorCode.OPERATION_NOT_ATTEMPTED : result.error());
    }
    return new Response.PartitionData(
        partition,
        ErrorCode.NONE.code(),
        state.leader(),
        state.leaderEpoch(),
        state.isr(),
        (byte) (state.recovering() ? 1 : 0),
        result.partitionEpoch());
  }

  private static Response.PartitionData errorResult(int partition, ErrorCode error) {
    return new Response.PartitionData(partition, error.code(), 0, 0, List.of(), (byte) 0, 0);
  }
}
