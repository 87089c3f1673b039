package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ReadShareGroupState;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.share.coordinator.ShareCoordinatorShard;
import io.castellan.server.kafka.share.partition.PersistedSharePartitionState;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import java.util.List;
import java.util.function.Consumer;

/**
 * Handles ReadShareGroupState: a partition leader loads a share group's state for the partition
 * (KIP-932). See {@link ShareCoordinatorShard#read}.
 *
 * <p>Version 0. Sent only by brokers.
 */
public final class ReadShareGroupStateHandler
    implements KafkaApiHandler<ReadShareGroupState.Request, ReadShareGroupState.Response> {
  private static final ShareStateRequestSplitter<
          ReadShareGroupState.Request.ReadStateData,
          ReadShareGroupState.Request.PartitionData,
          ReadShareGroupState.Response.PartitionResult>
      DISPATCHER =
          new ShareStateRequestSplitter<>(
              ReadShareGroupState.Request.ReadStateData::topicId,
              ReadShareGroupState.Request.ReadStateData::partitions,
              ReadShareGroupState.Request.PartitionData::partition);

  private final CoordinatorRouter<ShareCoordinatorShard> shards;

  public ReadShareGroupStateHandler(CoordinatorRouter<ShareCoordinatorShard> shards) {
    this.shards = shards;
  }

  @Override
  public void handle(
      RequestContext context,
      ReadShareGroupState.Request request,
      KafkaRequestResponder<ReadShareGroupState.Response> responder) {
    DISPATCHER.dispatch(
        context,
        request.groupId(),
        request.topics(),
        this::read,
        ReadShareGroupStateHandler::errorResult,
        ReadShareGroupState.Response.ReadStateResult::new,
        results -> responder.send(new ReadShareGroupState.Response(results)));
  }

  private void read(
      SharePartitionKey key,
      ReadShareGroupState.Request.PartitionData partition,
      Consumer<ReadShareGroupState.Response.PartitionResult> callback) {
    shards.submit(
        key.asCoordinatorKey(),
        (shard, nowMs, out) ->
            shard.read(
                key,
                partition.leaderEpoch(),
                (error, state) ->
                    callback.accept(state == null ? errorResult(key, error) : encode(key, state)),
                nowMs,
                out),
        error -> callback.accept(errorResult(key, error)));
  }

  private static ReadShareGroupState.Response.PartitionResult encode(
      SharePartitionKey key, PersistedSharePartitionState state) {
    return new ReadShareGroupState.Response.PartitionResult(
        key.partition(),
        ErrorCode.NONE.code(),
        null,
        state.stateEpoch(),
        state.startOffset(),
        state.batches().stream()
            .map(batch ->
                new ReadShareGroupState.Response.StateBatch(
                    batch.firstOffset(),
                    batch.lastOffset(),
                    batch.state().code(),
                    batch.deliveryCount()))
            .toList());
  }

  private static ReadShareGroupState.Response.PartitionResult errorResult(
      SharePartitionKey key, ErrorCode error) {
    return new ReadShareGroupState.Response.PartitionResult(
        key.partition(), error.code(), null, 0, 0, List.of());
  }
}
