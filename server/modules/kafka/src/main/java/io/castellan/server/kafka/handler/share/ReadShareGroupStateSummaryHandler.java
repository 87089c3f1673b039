package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ReadShareGroupStateSummary;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.share.coordinator.ShareCoordinatorShard;
import io.castellan.server.kafka.share.coordinator.SharePartitionStateSummary;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import java.util.function.Consumer;

/**
 * Handles ReadShareGroupStateSummary: returns a summary of a share group's progress in some
 * partitions (KIP-932).
 *
 * <p>Versions 0 and 1. Version 1 adds the number of completed records after the start offset
 * (KIP-1226). Sent only by brokers.
 */
public final class ReadShareGroupStateSummaryHandler
    implements KafkaApiHandler<
        ReadShareGroupStateSummary.Request, ReadShareGroupStateSummary.Response> {
  private static final ShareStateRequestSplitter<
          ReadShareGroupStateSummary.Request.ReadStateSummaryData,
          ReadShareGroupStateSummary.Request.PartitionData,
          ReadShareGroupStateSummary.Response.PartitionResult>
      DISPATCHER =
          new ShareStateRequestSplitter<>(
              ReadShareGroupStateSummary.Request.ReadStateSummaryData::topicId,
              ReadShareGroupStateSummary.Request.ReadStateSummaryData::partitions,
              ReadShareGroupStateSummary.Request.PartitionData::partition);

  private final CoordinatorRouter<ShareCoordinatorShard> shards;

  public ReadShareGroupStateSummaryHandler(CoordinatorRouter<ShareCoordinatorShard> shards) {
    this.shards = shards;
  }

  @Override
  public void handle(
      RequestContext context,
      ReadShareGroupStateSummary.Request request,
      KafkaRequestResponder<ReadShareGroupStateSummary.Response> responder) {
    DISPATCHER.dispatch(
        context,
        request.groupId(),
        request.topics(),
        (key, partition, callback) -> readSummary(key, callback),
        ReadShareGroupStateSummaryHandler::errorResult,
        ReadShareGroupStateSummary.Response.ReadStateSummaryResult::new,
        results -> responder.send(new ReadShareGroupStateSummary.Response(results)));
  }

  private void readSummary(
      SharePartitionKey key,
      Consumer<ReadShareGroupStateSummary.Response.PartitionResult> callback) {
    shards.submit(
        key.asCoordinatorKey(),
        (shard, nowMs, out) -> {
          SharePartitionStateSummary summary = shard.summary(key);
          out.respond(error -> callback.accept(encode(key, error, summary)), ErrorCode.NONE);
        },
        error -> callback.accept(errorResult(key, error)));
  }

  private static ReadShareGroupStateSummary.Response.PartitionResult errorResult(
      SharePartitionKey key, ErrorCode error) {
    return encode(key, error, SharePartitionStateSummary.NONE);
  }

  private static ReadShareGroupStateSummary.Response.PartitionResult encode(
      SharePartitionKey key, ErrorCode error, SharePartitionStateSummary summary) {
    return new ReadShareGroupStateSummary.Response.PartitionResult(
        key.partition(),
        error.code(),
        null,
        summary.stateEpoch(),
        summary.leaderEpoch(),
        summary.startOffset(),
        summary.deliveryCompleteCount());
  }
}
