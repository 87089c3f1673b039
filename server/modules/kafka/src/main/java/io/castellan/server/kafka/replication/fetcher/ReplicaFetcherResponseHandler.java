package io.castellan.server.kafka.replication.fetcher;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.OffsetForLeaderEpoch;
import io.castellan.kafka.protocol.schema.BufferedRecords;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.replication.core.LeaderEpochEndOffset;
import io.castellan.server.kafkaclient.TopicCalls;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Dispatches a leader's responses to the follower partitions. Runs on the fetcher's event loop. */
final class ReplicaFetcherResponseHandler {
  private static final Logger log = LoggerFactory.getLogger(ReplicaFetcherResponseHandler.class);

  private final ReplicaFetcher fetcher;

  /**
   * The partitions whose error code has changed since the previous response, grouped by error code
   * for logging.
   */
  private final Map<ErrorCode, List<PartitionFetchState>> errorsToLog =
      new EnumMap<>(ErrorCode.class);

  ReplicaFetcherResponseHandler(ReplicaFetcher fetcher) {
    this.fetcher = fetcher;
  }

  /**
   * Handles a Fetch response. Partitions omitted from an incremental response are unchanged.
   *
   * @param fetchNumber the sequence number of the request
   * @param usesTopicIds whether the response identifies topics by id
   */
  void handle(Fetch.Response response, int fetchNumber, boolean usesTopicIds) {
    for (Fetch.Response.FetchableTopicResponse topic : response.responses()) {
      for (Fetch.Response.PartitionData data : topic.partitions()) {
        PartitionFetchState state =
            fetcher.findRequested(
                fetchNumber,
                usesTopicIds ? null : topic.topic(),
                topic.topicId(),
                data.partitionIndex());
        if (state != null) {
          handle(state, data);
        }
      }
    }
    logErrors();
  }

  private void handle(PartitionFetchState state, Fetch.Response.PartitionData data) {
    ErrorCode error = ErrorCode.forCode(data.errorCode());
    if (error == ErrorCode.OFFSET_OUT_OF_RANGE) {
      fetcher.onOutOfRange(state);
    } else if (error == ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE) {
      fetcher.runOnPartition(
          state,
          callback -> state.partition().onMovedToTieredStorage(data.logStartOffset(), callback));
    } else if (error != ErrorCode.NONE) {
      onError(state, error);
    } else if (data.divergingEpoch().epoch() >= 0 || data.divergingEpoch().endOffset() >= 0) {
      LeaderEpochEndOffset end =
          new LeaderEpochEndOffset(
              data.divergingEpoch().epoch(), data.divergingEpoch().endOffset());
      fetcher.runOnPartition(state, callback -> state.partition().onDiverging(end, callback));
    } else {
      state.onError(ErrorCode.NONE);
      ByteBuf records =
          data.records() instanceof BufferedRecords buffered
              ? buffered.buffer().retain()
              : Unpooled.EMPTY_BUFFER;
      fetcher.recordFetchedBytes(state, records.readableBytes());
      fetcher.runOnPartition(
          state,
          callback ->
              state
                  .partition()
                  .onFetched(
                      records,
                      data.highWatermark(),
                      data.logStartOffset(),
                      next -> {
                        records.release();
                        callback.accept(next);
                      }));
    }
  }

  /** Handles an OffsetForLeaderEpoch response. */
  void handle(OffsetForLeaderEpoch.Response response, List<PartitionFetchState> requested) {
    Map<TopicPartition, PartitionFetchState> byPartition = byPartition(requested);
    for (OffsetForLeaderEpoch.Response.OffsetForLeaderTopicResult topic : response.topics()) {
      for (OffsetForLeaderEpoch.Response.EpochEndOffset end : topic.partitions()) {
        PartitionFetchState state =
            byPartition.remove(new TopicPartition(topic.topic(), end.partition()));
        ErrorCode error = ErrorCode.forCode(end.errorCode());
        if (state != null && error != ErrorCode.NONE) {
          onError(state, error);
        } else if (state != null) {
          LeaderEpochEndOffset found = new LeaderEpochEndOffset(end.leaderEpoch(), end.endOffset());
          fetcher.runOnPartition(state, callback -> state.partition().onEpochEnd(found, callback));
        }
      }
    }
    byPartition.values().forEach(fetcher::backOffPartition);
    logErrors();
  }

  /**
   * Handles a ListOffsets response.
   *
   * @param timestamp what was requested; after OFFSET_OUT_OF_RANGE the log end offset comes first
   */
  void handle(ListOffsets.Response response, List<PartitionFetchState> requested, long timestamp) {
    Map<TopicPartition, PartitionFetchState> byPartition = byPartition(requested);
    for (ListOffsets.Response.TopicResponse topic : response.topics()) {
      for (ListOffsets.Response.PartitionResponse found : topic.partitions()) {
        PartitionFetchState state =
            byPartition.remove(new TopicPartition(topic.name(), found.partitionIndex()));
        ErrorCode error = ErrorCode.forCode(found.errorCode());
        if (state == null) {
          continue;
        }
        long offset =
            found.oldStyleOffsets().isEmpty() ? found.offset() : found.oldStyleOffsets().get(0);
        if (error == ErrorCode.NONE && timestamp <= TopicCalls.EARLIEST_LOCAL) {
          fetcher.runOnPartition(
              state,
              callback -> state.partition().onLocalStart(offset, found.leaderEpoch(), callback));
        } else if (error != ErrorCode.NONE || offset < 0) {
          onError(state, error);
        } else if (timestamp == TopicCalls.LATEST) {
          state.setLeaderEndOffset(offset);
        } else if (state.asksForLogStart()) {
          fetcher.runOnPartition(state, callback -> state.partition().onLogStart(offset, callback));
        } else {
          long end = state.leaderEndOffset();
          fetcher.runOnPartition(
              state, callback -> state.partition().onOutOfRange(offset, end, callback));
        }
      }
    }
    byPartition.values().forEach(fetcher::backOffPartition);
    logErrors();
  }

  private static Map<TopicPartition, PartitionFetchState> byPartition(
      List<PartitionFetchState> requested) {
    Map<TopicPartition, PartitionFetchState> byPartition = new HashMap<>();
    requested.forEach(state -> byPartition.put(state.partition().topicPartition(), state));
    return byPartition;
  }

  /**
   * Delays the partition's next fetch after the leader returned an error. The usual cause is that
   * the leader or this follower has not yet received the latest LeaderAndIsr request.
   */
  private void onError(PartitionFetchState state, ErrorCode error) {
    if (state.onError(error)) {
      errorsToLog.computeIfAbsent(error, reason -> new ArrayList<>()).add(state);
    }
    fetcher.backOffPartition(state);
  }

  /** Logs one line per error code, because thousands of partitions can fail with the same error. */
  private void logErrors() {
    errorsToLog.forEach((error, partitions) ->
        log.info(
            "Replica fetcher received an error from the leader and will retry partition={}"
                + " otherPartitions={} leader={} leaderEpoch={} error={}",
            partitions.get(0).partition().topicPartition(),
            partitions.size() - 1,
            fetcher.leader(),
            partitions.get(0).partition().leaderEpoch(),
            error));
    errorsToLog.clear();
  }
}
