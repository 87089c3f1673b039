package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.InitializeShareGroupState;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.share.state.ShareStateShard;
import java.util.function.Consumer;

/**
 * Handles InitializeShareGroupState: initializes a share group's state for some partitions, or
 * resets their start offsets (KIP-932). See {@link ShareStateShard#initialize}.
 *
 * <p>Version 0. Sent only by brokers.
 */
public final class InitializeShareGroupStateHandler
    implements Handler<InitializeShareGroupState.Request, InitializeShareGroupState.Response> {
  private static final ShareStateParts<
          InitializeShareGroupState.Request.InitializeStateData,
          InitializeShareGroupState.Request.PartitionData,
          InitializeShareGroupState.Response.PartitionResult>
      PARTS =
          new ShareStateParts<>(
              InitializeShareGroupState.Request.InitializeStateData::topicId,
              InitializeShareGroupState.Request.InitializeStateData::partitions,
              InitializeShareGroupState.Request.PartitionData::partition);

  private final KeyedShards<ShareStateShard> shards;

  public InitializeShareGroupStateHandler(KeyedShards<ShareStateShard> shards) {
    this.shards = shards;
  }

  @Override
  public void handle(
      RequestContext context,
      InitializeShareGroupState.Request request,
      Answer<InitializeShareGroupState.Response> answer) {
    PARTS.ask(
        context,
        request.groupId(),
        request.topics(),
        this::ask,
        InitializeShareGroupStateHandler::failed,
        InitializeShareGroupState.Response.InitializeStateResult::new,
        results -> answer.send(new InitializeShareGroupState.Response(results)));
  }

  private void ask(
      ShareKey key,
      InitializeShareGroupState.Request.PartitionData partition,
      Consumer<InitializeShareGroupState.Response.PartitionResult> told) {
    shards.submit(
        key.text(),
        (shard, nowMs, out) ->
            shard.initialize(
                key,
                partition.stateEpoch(),
                partition.startOffset(),
                error -> told.accept(failed(key, error)),
                nowMs,
                out),
        error -> told.accept(failed(key, error)));
  }

  private static InitializeShareGroupState.Response.PartitionResult failed(
      ShareKey key, ErrorCode error) {
    return new InitializeShareGroupState.Response.PartitionResult(
        key.partition(), error.code(), null);
  }
}
