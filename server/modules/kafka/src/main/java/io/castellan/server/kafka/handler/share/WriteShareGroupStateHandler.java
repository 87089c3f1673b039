package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.WriteShareGroupState;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.share.coordinator.ShareCoordinatorShard;
import io.castellan.server.kafka.share.partition.RecordState;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.kafka.share.partition.SharePartitionStateBatch;
import io.castellan.server.kafka.share.partition.SharePartitionStateUpdate;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Handles WriteShareGroupState: a partition leader persists the delivery state of a share group's
 * records (KIP-932). See {@link ShareCoordinatorShard#write}.
 *
 * <p>Versions 0 and 1. Version 1 adds the number of completed records after the start offset
 * (KIP-1226). Sent only by brokers.
 */
public final class WriteShareGroupStateHandler
    implements KafkaApiHandler<WriteShareGroupState.Request, WriteShareGroupState.Response> {
  private static final ShareStateRequestSplitter<
          WriteShareGroupState.Request.WriteStateData,
          WriteShareGroupState.Request.PartitionData,
          WriteShareGroupState.Response.PartitionResult>
      DISPATCHER =
          new ShareStateRequestSplitter<>(
              WriteShareGroupState.Request.WriteStateData::topicId,
              WriteShareGroupState.Request.WriteStateData::partitions,
              WriteShareGroupState.Request.PartitionData::partition);

  private final CoordinatorRouter<ShareCoordinatorShard> shards;

  public WriteShareGroupStateHandler(CoordinatorRouter<ShareCoordinatorShard> shards) {
    this.shards = shards;
  }

  @Override
  public void handle(
      RequestContext context,
      WriteShareGroupState.Request request,
      KafkaRequestResponder<WriteShareGroupState.Response> responder) {
    DISPATCHER.dispatch(
        context,
        request.groupId(),
        request.topics(),
        this::write,
        WriteShareGroupStateHandler::toResult,
        WriteShareGroupState.Response.WriteStateResult::new,
        results -> responder.send(new WriteShareGroupState.Response(results)));
  }

  private void write(
      SharePartitionKey key,
      WriteShareGroupState.Request.PartitionData partition,
      Consumer<WriteShareGroupState.Response.PartitionResult> callback) {
    shards.submit(
        key.asCoordinatorKey(),
        (shard, nowMs, out) ->
            shard.write(
                decode(key, partition), error -> callback.accept(toResult(key, error)), nowMs, out),
        error -> callback.accept(toResult(key, error)));
  }

  private static SharePartitionStateUpdate decode(
      SharePartitionKey key, WriteShareGroupState.Request.PartitionData partition) {
    List<SharePartitionStateBatch> batches = new ArrayList<>();
    for (WriteShareGroupState.Request.StateBatch batch : partition.stateBatches()) {
      RecordState state = RecordState.ofCode(batch.deliveryState());
      if (state != null && batch.firstOffset() <= batch.lastOffset()) {
        batches.add(
            new SharePartitionStateBatch(
                batch.firstOffset(), batch.lastOffset(), state, batch.deliveryCount()));
      }
    }
    return new SharePartitionStateUpdate(
        key,
        partition.stateEpoch(),
        partition.leaderEpoch(),
        partition.startOffset(),
        partition.deliveryCompleteCount(),
        batches);
  }

  private static WriteShareGroupState.Response.PartitionResult toResult(
      SharePartitionKey key, ErrorCode error) {
    return new WriteShareGroupState.Response.PartitionResult(key.partition(), error.code(), null);
  }
}
