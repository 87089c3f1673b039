package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ReadShareGroupStateSummary;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.share.state.ShareStateShard;
import io.castellan.server.kafka.share.state.StateSummary;
import java.util.function.Consumer;

/**
 * Handles ReadShareGroupStateSummary: returns a summary of a share group's progress in some
 * partitions (KIP-932).
 *
 * <p>Versions 0 and 1. Version 1 adds the number of completed records after the start offset
 * (KIP-1226). Sent only by brokers.
 */
public final class ReadShareGroupStateSummaryHandler
    implements Handler<ReadShareGroupStateSummary.Request, ReadShareGroupStateSummary.Response> {
  private static final ShareStateParts<
          ReadShareGroupStateSummary.Request.ReadStateSummaryData,
          ReadShareGroupStateSummary.Request.PartitionData,
          ReadShareGroupStateSummary.Response.PartitionResult>
      PARTS =
          new ShareStateParts<>(
              ReadShareGroupStateSummary.Request.ReadStateSummaryData::topicId,
              ReadShareGroupStateSummary.Request.ReadStateSummaryData::partitions,
              ReadShareGroupStateSummary.Request.PartitionData::partition);

  private final KeyedShards<ShareStateShard> shards;

  public ReadShareGroupStateSummaryHandler(KeyedShards<ShareStateShard> shards) {
    this.shards = shards;
  }

  @Override
  public void handle(
      RequestContext context,
      ReadShareGroupStateSummary.Request request,
      Answer<ReadShareGroupStateSummary.Response> answer) {
    PARTS.ask(
        context,
        request.groupId(),
        request.topics(),
        (key, partition, told) -> ask(key, told),
        ReadShareGroupStateSummaryHandler::failed,
        ReadShareGroupStateSummary.Response.ReadStateSummaryResult::new,
        results -> answer.send(new ReadShareGroupStateSummary.Response(results)));
  }

  private void ask(
      ShareKey key, Consumer<ReadShareGroupStateSummary.Response.PartitionResult> told) {
    shards.submit(
        key.text(),
        (shard, nowMs, out) -> {
          StateSummary summary = shard.summary(key);
          out.answer(error -> told.accept(encode(key, error, summary)), ErrorCode.NONE);
        },
        error -> told.accept(failed(key, error)));
  }

  private static ReadShareGroupStateSummary.Response.PartitionResult failed(
      ShareKey key, ErrorCode error) {
    return encode(key, error, StateSummary.NONE);
  }

  private static ReadShareGroupStateSummary.Response.PartitionResult encode(
      ShareKey key, ErrorCode error, StateSummary summary) {
    return new ReadShareGroupStateSummary.Response.PartitionResult(
        key.partition(),
        error.code(),
        null,
        summary.stateEpoch(),
        summary.leaderEpoch(),
        summary.startOffset(),
        summary.completeCount());
  }
}
