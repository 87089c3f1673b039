package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.InitializeShareGroupState;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.share.coordinator.ShareCoordinatorShard;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.kafka.share.runtime.RemoteShareCoordinatorClient;
import java.util.function.Consumer;

/**
 * Handles InitializeShareGroupState: initializes a share group's state for some partitions, or
 * resets their start offsets (KIP-932). See {@link ShareCoordinatorShard#initialize}.
 *
 * <p>Version 0. Sent only by brokers.
 */
public final class InitializeShareGroupStateHandler
    implements KafkaApiHandler<
        InitializeShareGroupState.Request, InitializeShareGroupState.Response> {
  private static final ShareStateRequestSplitter<
          InitializeShareGroupState.Request.InitializeStateData,
          InitializeShareGroupState.Request.PartitionData,
          InitializeShareGroupState.Response.PartitionResult>
      DISPATCHER =
          new ShareStateRequestSplitter<>(
              InitializeShareGroupState.Request.InitializeStateData::topicId,
              InitializeShareGroupState.Request.InitializeStateData::partitions,
              InitializeShareGroupState.Request.PartitionData::partition);

  private final CoordinatorRouter<ShareCoordinatorShard> shards;

  public InitializeShareGroupStateHandler(CoordinatorRouter<ShareCoordinatorShard> shards) {
    this.shards = shards;
  }

  @Override
  public void handle(
      RequestContext context,
      InitializeShareGroupState.Request request,
      KafkaRequestResponder<InitializeShareGroupState.Response> responder) {
    // Apache Kafka resets an empty group's offsets without a new epoch. Castellan always takes one,
    // so its second request with an epoch is a retry, which must not undo any progress.
    boolean reusesEpochs = !RemoteShareCoordinatorClient.CLIENT_ID.equals(context.clientId());
    DISPATCHER.dispatch(
        context,
        request.groupId(),
        request.topics(),
        (key, partition, callback) -> initialize(key, partition, reusesEpochs, callback),
        InitializeShareGroupStateHandler::toResult,
        InitializeShareGroupState.Response.InitializeStateResult::new,
        results -> responder.send(new InitializeShareGroupState.Response(results)));
  }

  private void initialize(
      SharePartitionKey key,
      InitializeShareGroupState.Request.PartitionData partition,
      boolean reusesEpochs,
      Consumer<InitializeShareGroupState.Response.PartitionResult> callback) {
    shards.submit(
        key.asCoordinatorKey(),
        (shard, nowMs, out) ->
            shard.initialize(
                key,
                partition.stateEpoch(),
                partition.startOffset(),
                reusesEpochs && partition.startOffset() >= 0,
                error -> callback.accept(toResult(key, error)),
                nowMs,
                out),
        error -> callback.accept(toResult(key, error)));
  }

  private static InitializeShareGroupState.Response.PartitionResult toResult(
      SharePartitionKey key, ErrorCode error) {
    return new InitializeShareGroupState.Response.PartitionResult(
        key.partition(), error.code(), null);
  }
}
