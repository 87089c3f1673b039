package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.WriteShareGroupState;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.share.RecordState;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.share.StateBatch;
import io.castellan.server.kafka.share.StateWrite;
import io.castellan.server.kafka.share.state.ShareStateShard;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Handles WriteShareGroupState: a partition leader persists the delivery state of a share group's
 * records (KIP-932). See {@link ShareStateShard#write}.
 *
 * <p>Versions 0 and 1. Version 1 adds the number of completed records after the start offset
 * (KIP-1226). Sent only by brokers.
 */
public final class WriteShareGroupStateHandler
    implements Handler<WriteShareGroupState.Request, WriteShareGroupState.Response> {
  private static final ShareStateParts<
          WriteShareGroupState.Request.WriteStateData,
          WriteShareGroupState.Request.PartitionData,
          WriteShareGroupState.Response.PartitionResult>
      PARTS =
          new ShareStateParts<>(
              WriteShareGroupState.Request.WriteStateData::topicId,
              WriteShareGroupState.Request.WriteStateData::partitions,
              WriteShareGroupState.Request.PartitionData::partition);

  private final KeyedShards<ShareStateShard> shards;

  public WriteShareGroupStateHandler(KeyedShards<ShareStateShard> shards) {
    this.shards = shards;
  }

  @Override
  public void handle(
      RequestContext context,
      WriteShareGroupState.Request request,
      Answer<WriteShareGroupState.Response> answer) {
    PARTS.ask(
        context,
        request.groupId(),
        request.topics(),
        this::ask,
        WriteShareGroupStateHandler::failed,
        WriteShareGroupState.Response.WriteStateResult::new,
        results -> answer.send(new WriteShareGroupState.Response(results)));
  }

  private void ask(
      ShareKey key,
      WriteShareGroupState.Request.PartitionData partition,
      Consumer<WriteShareGroupState.Response.PartitionResult> told) {
    shards.submit(
        key.text(),
        (shard, nowMs, out) ->
            shard.write(
                decode(key, partition), error -> told.accept(failed(key, error)), nowMs, out),
        error -> told.accept(failed(key, error)));
  }

  private static StateWrite decode(
      ShareKey key, WriteShareGroupState.Request.PartitionData partition) {
    List<StateBatch> batches = new ArrayList<>();
    for (WriteShareGroupState.Request.StateBatch batch : partition.stateBatches()) {
      RecordState state = RecordState.ofCode(batch.deliveryState());
      if (state != null && batch.firstOffset() <= batch.lastOffset()) {
        batches.add(
            new StateBatch(batch.firstOffset(), batch.lastOffset(), state, batch.deliveryCount()));
      }
    }
    return new StateWrite(
        key,
        partition.stateEpoch(),
        partition.leaderEpoch(),
        partition.startOffset(),
        partition.deliveryCompleteCount(),
        batches);
  }

  private static WriteShareGroupState.Response.PartitionResult failed(
      ShareKey key, ErrorCode error) {
    return new WriteShareGroupState.Response.PartitionResult(key.partition(), error.code(), null);
  }
}
