package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DeleteShareGroupState;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.share.coordinator.ShareCoordinatorShard;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import java.util.function.Consumer;

/**
 * Handles DeleteShareGroupState: deletes a share group's state for some partitions (KIP-932). See
 * {@link ShareCoordinatorShard#delete}.
 *
 * <p>Version 0. Sent only by brokers.
 */
public final class DeleteShareGroupStateHandler
    implements KafkaApiHandler<DeleteShareGroupState.Request, DeleteShareGroupState.Response> {
  private static final ShareStateRequestSplitter<
          DeleteShareGroupState.Request.DeleteStateData,
          DeleteShareGroupState.Request.PartitionData,
          DeleteShareGroupState.Response.PartitionResult>
      DISPATCHER =
          new ShareStateRequestSplitter<>(
              DeleteShareGroupState.Request.DeleteStateData::topicId,
              DeleteShareGroupState.Request.DeleteStateData::partitions,
              DeleteShareGroupState.Request.PartitionData::partition);

  private final CoordinatorRouter<ShareCoordinatorShard> shards;

  public DeleteShareGroupStateHandler(CoordinatorRouter<ShareCoordinatorShard> shards) {
    this.shards = shards;
  }

  @Override
  public void handle(
      RequestContext context,
      DeleteShareGroupState.Request request,
      KafkaRequestResponder<DeleteShareGroupState.Response> responder) {
    DISPATCHER.dispatch(
        context,
        request.groupId(),
        request.topics(),
        (key, partition, callback) -> delete(key, callback),
        DeleteShareGroupStateHandler::toResult,
        DeleteShareGroupState.Response.DeleteStateResult::new,
        results -> responder.send(new DeleteShareGroupState.Response(results)));
  }

  private void delete(
      SharePartitionKey key, Consumer<DeleteShareGroupState.Response.PartitionResult> callback) {
    shards.submit(
        key.asCoordinatorKey(),
        (shard, nowMs, out) ->
            shard.delete(key, error -> callback.accept(toResult(key, error)), nowMs, out),
        error -> callback.accept(toResult(key, error)));
  }

  private static DeleteShareGroupState.Response.PartitionResult toResult(
      SharePartitionKey key, ErrorCode error) {
    return new DeleteShareGroupState.Response.PartitionResult(key.partition(), error.code(), null);
  }
}
