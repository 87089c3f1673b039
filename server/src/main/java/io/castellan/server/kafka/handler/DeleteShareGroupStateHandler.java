package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DeleteShareGroupState;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.share.state.ShareStateShard;
import java.util.function.Consumer;

/**
 * Handles DeleteShareGroupState: deletes a share group's state for some partitions (KIP-932). See
 * {@link ShareStateShard#delete}.
 *
 * <p>Version 0. Sent only by brokers.
 */
public final class DeleteShareGroupStateHandler
    implements Handler<DeleteShareGroupState.Request, DeleteShareGroupState.Response> {
  private static final ShareStateParts<
          DeleteShareGroupState.Request.DeleteStateData,
          DeleteShareGroupState.Request.PartitionData,
          DeleteShareGroupState.Response.PartitionResult>
      PARTS =
          new ShareStateParts<>(
              DeleteShareGroupState.Request.DeleteStateData::topicId,
              DeleteShareGroupState.Request.DeleteStateData::partitions,
              DeleteShareGroupState.Request.PartitionData::partition);

  private final KeyedShards<ShareStateShard> shards;

  public DeleteShareGroupStateHandler(KeyedShards<ShareStateShard> shards) {
    this.shards = shards;
  }

  @Override
  public void handle(
      RequestContext context,
      DeleteShareGroupState.Request request,
      Answer<DeleteShareGroupState.Response> answer) {
    PARTS.ask(
        context,
        request.groupId(),
        request.topics(),
        (key, partition, told) -> ask(key, told),
        DeleteShareGroupStateHandler::failed,
        DeleteShareGroupState.Response.DeleteStateResult::new,
        results -> answer.send(new DeleteShareGroupState.Response(results)));
  }

  private void ask(ShareKey key, Consumer<DeleteShareGroupState.Response.PartitionResult> told) {
    shards.submit(
        key.text(),
        (shard, nowMs, out) ->
            shard.delete(key, error -> told.accept(failed(key, error)), nowMs, out),
        error -> told.accept(failed(key, error)));
  }

  private static DeleteShareGroupState.Response.PartitionResult failed(
      ShareKey key, ErrorCode error) {
    return new DeleteShareGroupState.Response.PartitionResult(key.partition(), error.code(), null);
  }
}
