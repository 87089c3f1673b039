package io.castellan.server.kafka.controller;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AlterPartition;
import io.castellan.kafka.protocol.message.AlterPartition.Request.BrokerState;
import io.castellan.kafka.protocol.message.AlterPartition.Request.PartitionData;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.IsrAsk;
import io.castellan.server.kafka.cluster.IsrVerdict;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.KnownVersions;
import io.castellan.server.kafka.interbroker.Reply;
import io.castellan.server.kafka.partition.IsrAnswer;
import io.castellan.server.kafka.partition.IsrRequests;
import io.castellan.server.kafka.replica.IsrChange;
import io.castellan.server.kafka.znodes.PartitionStateZnode;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.Timer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Submits the ISR changes of local leaders to the controller (KIP-497). A local controller is
 * called directly. Otherwise one AlterPartition request is in flight at a time and carries all
 * changes queued since the last. Owned by the controller lane.
 */
final class ControllerIsrRequests implements IsrRequests {
  /**
   * The inter-broker protocol version from which leaders use AlterPartition instead of writing to
   * ZooKeeper.
   */
  static final String SINCE = "2.7-IV2";

  /** The backoff before a change without a usable response is reported as lost. */
  private static final int RETRY_MS = 100;

  private static final int FIRST_WITH_TOPIC_IDS = 2;
  private static final int FIRST_WITH_EPOCHS = 3;

  private final ControllerClient controllerClient;
  private final ControllerLink controller;
  private final Lane lane;
  private final Map<TopicPartition, Ask> waiting = new LinkedHashMap<>();
  private @Nullable BrokerLink asked;
  private int version;
  private boolean sending;
  private boolean busy;

  private record Ask(Uuid topicId, IsrChange change, Consumer<IsrAnswer> whenDone) {}

  ControllerIsrRequests(ControllerClient controllerClient, ControllerLink controller, Lane lane) {
    this.controllerClient = controllerClient;
    this.controller = controller;
    this.lane = lane;
  }

  @Override
  public void ask(
      TopicPartition topicPartition, Uuid topicId, IsrChange change, Consumer<IsrAnswer> whenDone) {
    lane.execute(
        () -> {
          Ask older = waiting.put(topicPartition, new Ask(topicId, change, whenDone));
          if (older != null) {
            older.whenDone.accept(new IsrAnswer.Lost());
          }
          if (!sending) {
            // Send after the tasks already queued, so that one request carries their changes too.
            sending = true;
            lane.execute(
                () -> {
                  sending = false;
                  controllerClient.askController(this::send);
                });
          }
        });
  }

  private void send(@Nullable ControllerDesk desk) {
    if (desk == null) {
      send();
      return;
    }
    Map<IsrAsk, Consumer<IsrAnswer>> asks = new LinkedHashMap<>();
    waiting.forEach(
        (partition, ask) -> asks.put(toIsrChangeRequest(partition, ask.change), ask.whenDone));
    waiting.clear();
    desk.changeIsrs(
        List.copyOf(asks.keySet()),
        (ask, verdict) -> requireNonNull(asks.get(ask)).accept(answer(verdict)));
  }

  private IsrAsk toIsrChangeRequest(TopicPartition topicPartition, IsrChange change) {
    return new IsrAsk(
        topicPartition,
        controllerClient.brokerId(),
        change.isr(),
        change.brokerEpochs(),
        change.leaderEpoch(),
        change.partitionEpoch(),
        false,
        false);
  }

  private static IsrAnswer answer(IsrVerdict verdict) {
    PartitionStateZnode state = verdict.state();
    if (verdict.error() == ErrorCode.NONE && state != null) {
      return new IsrAnswer.Written(
          state.leader(),
          state.leaderEpoch(),
          state.isr(),
          state.recovering(),
          verdict.partitionEpoch());
    }
    return refused(verdict.error());
  }

  /**
   * Maps an error code to a result. Errors that say nothing about the partition state count as lost
   * responses.
   */
  private static IsrAnswer refused(ErrorCode error) {
    return error == ErrorCode.NOT_CONTROLLER
            || error == ErrorCode.STALE_BROKER_EPOCH
            || error == ErrorCode.UNKNOWN_SERVER_ERROR
        ? new IsrAnswer.Lost()
        : new IsrAnswer.Refused(error);
  }

  /** Sends the queued changes unless a request is in flight. */
  private void send() {
    if (busy || waiting.isEmpty()) {
      return;
    }
    busy = true;
    BrokerLink link = controller.link();
    if (link == null) {
      rest(Map.copyOf(waiting));
    } else if (link != asked) {
      learnVersion(link);
    } else {
      send(link);
    }
  }

  /**
   * Negotiates the AlterPartition version with ApiVersions, because the controller's support does
   * not follow from the inter-broker protocol version.
   */
  private void learnVersion(BrokerLink link) {
    KnownVersions.ask(
        link,
        known ->
            lane.execute(
                () -> {
                  asked = link;
                  version =
                      known.atMost(ApiKey.ALTER_PARTITION, ApiKey.ALTER_PARTITION.maxVersion());
                  busy = false;
                  send();
                }),
        reason -> lane.execute(() -> rest(Map.copyOf(waiting))));
  }

  private void send(BrokerLink link) {
    Map<TopicPartition, Ask> asks = new LinkedHashMap<>(waiting);
    waiting.clear();
    boolean allHaveIds = asks.values().stream().noneMatch(ask -> ask.topicId.isZero());
    int spoken = allHaveIds ? version : Math.min(version, FIRST_WITH_TOPIC_IDS - 1);
    link.send(
        ApiKey.ALTER_PARTITION,
        spoken,
        request(asks, spoken),
        AlterPartition.Response.class,
        new Reply<AlterPartition.Response>() {
          @Override
          public void onAnswer(AlterPartition.Response response) {
            Map<TopicPartition, IsrAnswer> answers = answers(asks, response);
            lane.execute(
                () -> {
                  Map<TopicPartition, Ask> lost = new LinkedHashMap<>(asks);
                  answers.forEach(
                      (partition, answer) -> {
                        Ask ask = lost.get(partition);
                        if (ask != null && !(answer instanceof IsrAnswer.Lost)) {
                          lost.remove(partition);
                          ask.whenDone.accept(answer);
                        }
                      });
                  rest(lost);
                });
          }

          @Override
          public void onFailure(String reason) {
            lane.execute(() -> rest(asks));
          }
        });
  }

  private AlterPartition.Request request(Map<TopicPartition, Ask> asks, int spoken) {
    Map<String, AlterPartition.Request.TopicData> topics = new LinkedHashMap<>();
    asks.forEach(
        (partition, ask) ->
            topics
                .computeIfAbsent(
                    partition.topic(),
                    name ->
                        new AlterPartition.Request.TopicData(name, ask.topicId, new ArrayList<>()))
                .partitions()
                .add(partition(partition.partition(), ask.change, spoken)));
    return new AlterPartition.Request(
        controllerClient.brokerId(), controllerClient.brokerEpoch(), List.copyOf(topics.values()));
  }

  private static PartitionData partition(int partition, IsrChange change, int spoken) {
    boolean epochs = spoken >= FIRST_WITH_EPOCHS;
    List<BrokerState> members = new ArrayList<>();
    for (int i = 0; epochs && i < change.isr().size(); i++) {
      members.add(new BrokerState(change.isr().get(i), change.brokerEpochs().get(i)));
    }
    return new PartitionData(
        partition,
        change.leaderEpoch(),
        epochs ? List.of() : change.isr(),
        members,
        (byte) 0,
        change.partitionEpoch());
  }

  private static Map<TopicPartition, IsrAnswer> answers(
      Map<TopicPartition, Ask> asks, AlterPartition.Response response) {
    // Since version 2, topics are identified only by ID.
    Map<Uuid, String> names = new HashMap<>();
    asks.forEach((partition, ask) -> names.put(ask.topicId, partition.topic()));
    Map<TopicPartition, IsrAnswer> answers = new LinkedHashMap<>();
    for (AlterPartition.Response.TopicData topic : response.topics()) {
      String name =
          topic.topicId().isZero() ? topic.topicName() : names.getOrDefault(topic.topicId(), "");
      for (AlterPartition.Response.PartitionData one : topic.partitions()) {
        TopicPartition partition = new TopicPartition(name, one.partitionIndex());
        Ask ask = asks.get(partition);
        if (ask != null && (topic.topicId().isZero() || topic.topicId().equals(ask.topicId))) {
          answers.put(partition, answer(one));
        }
      }
    }
    return answers;
  }

  private static IsrAnswer answer(AlterPartition.Response.PartitionData one) {
    ErrorCode error = ErrorCode.forCode(one.errorCode());
    return error == ErrorCode.NONE
        ? new IsrAnswer.Written(
            one.leaderId(),
            one.leaderEpoch(),
            one.isr(),
            one.leaderRecoveryState() == 1,
            one.partitionEpoch())
        : refused(error);
  }

  /**
   * Finishes a request and sends the next. Lost changes are reported after a backoff, so that a
   * failing controller is not flooded with retries.
   */
  private void rest(Map<TopicPartition, Ask> lost) {
    if (lost.isEmpty()) {
      busy = false;
      send();
      return;
    }
    Timer unused =
        lane.schedule(
            RETRY_MS,
            () -> {
              lost.forEach(
                  (partition, ask) -> {
                    waiting.remove(partition, ask);
                    ask.whenDone.accept(new IsrAnswer.Lost());
                  });
              busy = false;
              send();
            });
  }
}
