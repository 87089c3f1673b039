package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ReadShareGroupState;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.share.StoredState;
import io.castellan.server.kafka.share.state.ShareStateShard;
import java.util.List;
import java.util.function.Consumer;

/**
 * Handles ReadShareGroupState: a partition leader loads a share group's state for the partition
 * (KIP-932). See {@link ShareStateShard#read}.
 *
 * <p>Version 0. Sent only by brokers.
 */
public final class ReadShareGroupStateHandler
    implements Handler<ReadShareGroupState.Request, ReadShareGroupState.Response> {
  private static final ShareStateParts<
          ReadShareGroupState.Request.ReadStateData,
          ReadShareGroupState.Request.PartitionData,
          ReadShareGroupState.Response.PartitionResult>
      PARTS =
          new ShareStateParts<>(
              ReadShareGroupState.Request.ReadStateData::topicId,
              ReadShareGroupState.Request.ReadStateData::partitions,
              ReadShareGroupState.Request.PartitionData::partition);

  private final KeyedShards<ShareStateShard> shards;

  public ReadShareGroupStateHandler(KeyedShards<ShareStateShard> shards) {
    this.shards = shards;
  }

  @Override
  public void handle(
      RequestContext context,
      ReadShareGroupState.Request request,
      Answer<ReadShareGroupState.Response> answer) {
    PARTS.ask(
        context,
        request.groupId(),
        request.topics(),
        this::ask,
        ReadShareGroupStateHandler::failed,
        ReadShareGroupState.Response.ReadStateResult::new,
        results -> answer.send(new ReadShareGroupState.Response(results)));
  }

  private void ask(
      ShareKey key,
      ReadShareGroupState.Request.PartitionData partition,
      Consumer<ReadShareGroupState.Response.PartitionResult> told) {
    shards.submit(
        key.text(),
        (shard, nowMs, out) ->
            shard.read(
                key,
                partition.leaderEpoch(),
                (error, state) ->
                    told.accept(state == null ? failed(key, error) : encode(key, state)),
                nowMs,
                out),
        error -> told.accept(failed(key, error)));
  }

  private static ReadShareGroupState.Response.PartitionResult encode(
      ShareKey key, StoredState state) {
    return new ReadShareGroupState.Response.PartitionResult(
        key.partition(),
        ErrorCode.NONE.code(),
        null,
        state.stateEpoch(),
        state.startOffset(),
        state.batches().stream()
            .map(
                batch ->
                    new ReadShareGroupState.Response.StateBatch(
                        batch.firstOffset(),
                        batch.lastOffset(),
                        batch.state().code(),
                        batch.deliveryCount()))
            .toList());
  }

  private static ReadShareGroupState.Response.PartitionResult failed(
      ShareKey key, ErrorCode error) {
    return new ReadShareGroupState.Response.PartitionResult(
        key.partition(), error.code(), null, 0, 0, List.of());
  }
}
