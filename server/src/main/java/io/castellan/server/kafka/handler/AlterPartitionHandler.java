package io.castellan.server.kafka.handler;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AlterPartition;
import io.castellan.kafka.protocol.message.AlterPartition.Request.BrokerState;
import io.castellan.kafka.protocol.message.AlterPartition.Request.PartitionData;
import io.castellan.kafka.protocol.message.AlterPartition.Response;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.cluster.IsrAsk;
import io.castellan.server.kafka.cluster.IsrVerdict;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.controller.ControllerClient;
import io.castellan.server.kafka.controller.ControllerDesk;
import io.castellan.server.kafka.controller.MetadataCache;
import io.castellan.server.kafka.znodes.PartitionStateZnode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles AlterPartition: a partition leader asks the controller to change the ISR (KIP-497).
 *
 * <p>Versions 0 to 3. Version 1 adds the leader recovery state. Version 2 adds topic IDs and {@code
 * INELIGIBLE_REPLICA}. Version 3 adds the broker epochs of the ISR members, which the controller
 * checks (KIP-903).
 */
public final class AlterPartitionHandler
    implements Handler<AlterPartition.Request, AlterPartition.Response> {
  private static final int FIRST_WITH_TOPIC_IDS = 2;
  private static final int FIRST_WITH_EPOCHS = 3;

  private final MetadataCache metadataCache;
  private final ControllerClient controllerClient;

  public AlterPartitionHandler(MetadataCache metadataCache, ControllerClient controllerClient) {
    this.metadataCache = metadataCache;
    this.controllerClient = controllerClient;
  }

  @Override
  public void handle(
      RequestContext context,
      AlterPartition.Request request,
      Answer<AlterPartition.Response> answer) {
    if (!context.mayInCluster(Operation.CLUSTER_ACTION)) {
      answer.send(new Response(0, ErrorCode.CLUSTER_AUTHORIZATION_FAILED.code(), List.of()));
      return;
    }
    controllerClient.askController(
        desk -> {
          if (desk == null) {
            answer.send(new Response(0, ErrorCode.NOT_CONTROLLER.code(), List.of()));
          } else if (!desk.knows(request.brokerId(), request.brokerEpoch())) {
            answer.send(new Response(0, ErrorCode.STALE_BROKER_EPOCH.code(), List.of()));
          } else {
            change(desk, context.version(), request, answer);
          }
        });
  }

  private void change(
      ControllerDesk desk,
      int version,
      AlterPartition.Request request,
      Answer<AlterPartition.Response> answer) {
    Outcomes<Response.TopicData> topics =
        new Outcomes<>(
            request.topics().size(),
            all -> answer.send(new Response(0, ErrorCode.NONE.code(), all)));
    Map<IsrAsk, Consumer<IsrVerdict>> asks = new LinkedHashMap<>();
    for (int i = 0; i < request.topics().size(); i++) {
      AlterPartition.Request.TopicData topic = request.topics().get(i);
      int slot = i;
      Outcomes<Response.PartitionData> partitions =
          new Outcomes<>(
              topic.partitions().size(),
              all ->
                  topics.set(
                      slot, new Response.TopicData(topic.topicName(), topic.topicId(), all)));
      String name =
          version < FIRST_WITH_TOPIC_IDS ? topic.topicName() : name(desk, topic.topicId());
      for (int j = 0; j < topic.partitions().size(); j++) {
        PartitionData partition = topic.partitions().get(j);
        int place = j;
        int number = partition.partitionIndex();
        IsrAsk ask =
            name == null
                ? null
                : ask(request.brokerId(), new TopicPartition(name, number), version, partition);
        if (ask == null) {
          partitions.set(place, refused(number, ErrorCode.UNKNOWN_TOPIC_ID));
        } else if (asks.putIfAbsent(
                ask, verdict -> partitions.set(place, outcome(version, number, verdict)))
            != null) {
          // duplicate entry
          partitions.set(place, refused(number, ErrorCode.INVALID_REQUEST));
        }
      }
    }
    desk.changeIsrs(asks.keySet(), (ask, verdict) -> requireNonNull(asks.get(ask)).accept(verdict));
  }

  /**
   * Returns the name of the topic with this ID. Falls back to the controller's state, because the
   * image may lag behind a newly elected controller, and an Apache Kafka leader that gets an
   * unknown topic error does not retry until its epoch changes.
   */
  private @Nullable String name(ControllerDesk desk, Uuid topicId) {
    TopicImage topic = metadataCache.image().topic(topicId);
    return topic == null ? desk.topicName(topicId) : topic.name();
  }

  private static IsrAsk ask(
      int leader, TopicPartition topicPartition, int version, PartitionData partition) {
    boolean epochs = version >= FIRST_WITH_EPOCHS;
    return new IsrAsk(
        topicPartition,
        leader,
        epochs
            ? partition.newIsrWithEpochs().stream().map(BrokerState::brokerId).toList()
            : partition.newIsr(),
        epochs
            ? partition.newIsrWithEpochs().stream().map(BrokerState::brokerEpoch).toList()
            : List.of(),
        partition.leaderEpoch(),
        partition.partitionEpoch(),
        partition.leaderRecoveryState() == 1,
        version < FIRST_WITH_TOPIC_IDS);
  }

  private static Response.PartitionData outcome(int version, int partition, IsrVerdict verdict) {
    PartitionStateZnode state = verdict.state();
    if (verdict.error() != ErrorCode.NONE || state == null) {
      boolean unknownToOld =
          verdict.error() == ErrorCode.INELIGIBLE_REPLICA && version < FIRST_WITH_TOPIC_IDS;
      return refused(partition, unknownToOld ? ErrorCode.OPERATION_NOT_ATTEMPTED : verdict.error());
    }
    return new Response.PartitionData(
        partition,
        ErrorCode.NONE.code(),
        state.leader(),
        state.leaderEpoch(),
        state.isr(),
        (byte) (state.recovering() ? 1 : 0),
        verdict.partitionEpoch());
  }

  private static Response.PartitionData refused(int partition, ErrorCode error) {
    return new Response.PartitionData(partition, error.code(), 0, 0, List.of(), (byte) 0, 0);
  }
}
