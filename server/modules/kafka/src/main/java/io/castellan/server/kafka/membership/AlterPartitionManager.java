package io.castellan.server.kafka.membership;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AlterPartition;
import io.castellan.kafka.protocol.message.AlterPartition.Request.BrokerState;
import io.castellan.kafka.protocol.message.AlterPartition.Request.PartitionData;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.ActiveController;
import io.castellan.server.kafka.controller.core.IsrChangeRequest;
import io.castellan.server.kafka.controller.core.IsrChangeResult;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.partition.AlterPartitionResult;
import io.castellan.server.kafka.partition.IsrChangeSubmitter;
import io.castellan.server.kafka.replication.core.IsrChange;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Submits the ISR changes of local leaders to the controller (KIP-497). A local controller is
 * called directly. Otherwise one AlterPartition request is in flight at a time and carries all
 * changes queued since the last. Owned by the controller lane.
 */
public final class AlterPartitionManager implements IsrChangeSubmitter {

  /**
   * When AlterPartition gets no usable response, wait this long before notifying the partition
   * leader that the outcome of its ISR change is unknown.
   */
  private static final int RETRY_MS = 100;

  private static final int FIRST_VERSION_WITH_TOPIC_IDS = 2;
  private static final int FIRST_VERSION_WITH_BROKER_EPOCHS = 3;

  private final ControllerClient controllerClient;
  private final IntSupplier brokerId;
  private final Sender sender;
  private final Lane lane;
  private final Map<TopicPartition, PendingChange> unsent = new LinkedHashMap<>();

  private boolean sendScheduled;
  private boolean requestInFlight;

  private record PendingChange(
      Uuid topicId, IsrChange change, Consumer<AlterPartitionResult> callback) {}

  /** Sends AlterPartition to a controller that is not called directly. */
  public interface Sender {
    /**
     * Sends a request once.
     *
     * @param request builds the request in the version that is sent
     * @param done receives the response on the lane, or null if there is none
     */
    void send(
        IntFunction<AlterPartition.Request> request,
        int maxVersion,
        Consumer<AlterPartition.@Nullable Response> done);
  }

  public AlterPartitionManager(
      ControllerClient controllerClient, IntSupplier brokerId, Sender sender, Lane lane) {
    this.brokerId = brokerId;
    this.controllerClient = controllerClient;
    this.sender = sender;
    this.lane = lane;
  }

  @Override
  public void submit(
      TopicPartition topicPartition,
      Uuid topicId,
      IsrChange change,
      Consumer<AlterPartitionResult> callback) {
    lane.execute(() -> {
      PendingChange older =
          unsent.put(topicPartition, new PendingChange(topicId, change, callback));
      if (older != null) {
        older.callback.accept(new AlterPartitionResult.Unknown());
      }
      if (!sendScheduled) {
        // Send only after the tasks already queued on the lane have run, so that one
        // AlterPartition request carries their ISR changes too.
        sendScheduled = true;
        lane.execute(() -> {
          sendScheduled = false;
          controllerClient.withController(this::send);
        });
      }
    });
  }

  private void send(@Nullable ActiveController controllerApi) {
    if (controllerApi == null) {
      send();
      return;
    }
    Map<IsrChangeRequest, Consumer<AlterPartitionResult>> batch = new LinkedHashMap<>();
    unsent.forEach((partition, pending) ->
        batch.put(toIsrChangeRequest(partition, pending.change), pending.callback));
    unsent.clear();
    controllerApi.alterIsrs(
        List.copyOf(batch.keySet()),
        (pending, result) -> requireNonNull(batch.get(pending)).accept(toResult(result)));
  }

  private IsrChangeRequest toIsrChangeRequest(TopicPartition topicPartition, IsrChange change) {
    return new IsrChangeRequest(
        topicPartition,
        brokerId.getAsInt(),
        change.isr(),
        change.brokerEpochs(),
        change.leaderEpoch(),
        change.partitionEpoch(),
        false,
        false);
  }

  private static AlterPartitionResult toResult(IsrChangeResult result) {
    PartitionState state = result.state();
    if (result.error() == ErrorCode.NONE && state != null) {
      return new AlterPartitionResult.Committed(
          state.leader(),
          state.leaderEpoch(),
          state.isr(),
          state.recovering(),
          result.partitionEpoch());
    }
    return errorResult(result.error());
  }

  /**
   * Converts an AlterPartition error code to a result. An error that leaves open whether the ISR
   * change was applied, such as NOT_CONTROLLER, gives an unknown outcome, as a lost response does.
   */
  private static AlterPartitionResult errorResult(ErrorCode error) {
    return error == ErrorCode.NOT_CONTROLLER
            || error == ErrorCode.STALE_BROKER_EPOCH
            || error == ErrorCode.UNKNOWN_SERVER_ERROR
        ? new AlterPartitionResult.Unknown()
        : new AlterPartitionResult.Rejected(error);
  }

  /** Sends the queued changes unless a request is in flight. */
  private void send() {
    if (requestInFlight || unsent.isEmpty()) {
      return;
    }
    requestInFlight = true;
    Map<TopicPartition, PendingChange> batch = new LinkedHashMap<>(unsent);
    unsent.clear();
    boolean allHaveIds = batch.values().stream().noneMatch(pending -> pending.topicId.isZero());
    sender.send(
        version -> buildRequest(batch, version),
        allHaveIds ? ApiKey.ALTER_PARTITION.maxVersion() : FIRST_VERSION_WITH_TOPIC_IDS - 1,
        response -> {
          if (response != null) {
            parseResults(batch, response)
                .forEach((partition, result) -> {
                  if (!(result instanceof AlterPartitionResult.Unknown)) {
                    requireNonNull(batch.remove(partition)).callback.accept(result);
                  }
                });
          }
          finishRequest(batch);
        });
  }

  private AlterPartition.Request buildRequest(
      Map<TopicPartition, PendingChange> batch, int apiVersion) {
    Map<String, AlterPartition.Request.TopicData> topics = new LinkedHashMap<>();
    batch.forEach((partition, pending) ->
        topics
            .computeIfAbsent(
                partition.topic(),
                name ->
                    new AlterPartition.Request.TopicData(name, pending.topicId, new ArrayList<>()))
            .partitions()
            .add(toPartitionData(partition.partition(), pending.change, apiVersion)));
    return new AlterPartition.Request(
        brokerId.getAsInt(), controllerClient.brokerEpoch(), List.copyOf(topics.values()));
  }

  private static PartitionData toPartitionData(int partition, IsrChange change, int apiVersion) {
    boolean hasBrokerEpochs = apiVersion >= FIRST_VERSION_WITH_BROKER_EPOCHS;
    List<BrokerState> members = new ArrayList<>();
    for (int i = 0; hasBrokerEpochs && i < change.isr().size(); i++) {
      members.add(new BrokerState(change.isr().get(i), change.brokerEpochs().get(i)));
    }
    return new PartitionData(
        partition,
        change.leaderEpoch(),
        hasBrokerEpochs ? List.of() : change.isr(),
        members,
        (byte) 0,
        change.partitionEpoch());
  }

  private static Map<TopicPartition, AlterPartitionResult> parseResults(
      Map<TopicPartition, PendingChange> batch, AlterPartition.Response response) {
    // Since AlterPartition version 2, topics are identified only by ID.
    Map<Uuid, String> names = new HashMap<>();
    batch.forEach((partition, pending) -> names.put(pending.topicId, partition.topic()));
    Map<TopicPartition, AlterPartitionResult> results = new LinkedHashMap<>();
    for (AlterPartition.Response.TopicData topic : response.topics()) {
      String name =
          topic.topicId().isZero() ? topic.topicName() : names.getOrDefault(topic.topicId(), "");
      for (AlterPartition.Response.PartitionData partitionData : topic.partitions()) {
        TopicPartition partition = new TopicPartition(name, partitionData.partitionIndex());
        PendingChange pending = batch.get(partition);
        if (pending != null
            && (topic.topicId().isZero() || topic.topicId().equals(pending.topicId))) {
          results.put(partition, toResult(partitionData));
        }
      }
    }
    return results;
  }

  private static AlterPartitionResult toResult(
      AlterPartition.Response.PartitionData partitionData) {
    ErrorCode error = ErrorCode.forCode(partitionData.errorCode());
    return error == ErrorCode.NONE
        ? new AlterPartitionResult.Committed(
            partitionData.leaderId(),
            partitionData.leaderEpoch(),
            partitionData.isr(),
            partitionData.leaderRecoveryState() == 1,
            partitionData.partitionEpoch())
        : errorResult(error);
  }

  /**
   * Completes an AlterPartition request and sends the next one. ISR changes that got no usable
   * response are reported to their partitions only after a backoff, so that a failing controller is
   * not flooded with retries.
   */
  private void finishRequest(Map<TopicPartition, PendingChange> unanswered) {
    if (unanswered.isEmpty()) {
      requestInFlight = false;
      send();
      return;
    }
    ScheduledTaskHandle _ =
        lane.schedule(
            RETRY_MS,
            () -> {
              unanswered.forEach((partition, pending) -> {
                pending.callback.accept(new AlterPartitionResult.Unknown());
              });
              requestInFlight = false;
              send();
            });
  }
}
