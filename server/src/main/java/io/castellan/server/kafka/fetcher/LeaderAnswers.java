package io.castellan.server.kafka.fetcher;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.OffsetForLeaderEpoch;
import io.castellan.kafka.protocol.schema.BufferedRecords;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.replica.EpochEnd;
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
final class LeaderAnswers {
  private static final Logger log = LoggerFactory.getLogger(LeaderAnswers.class);

  private final LeaderFetcher fetcher;

  /** The partitions with a new error in the current response, grouped by error. */
  private final Map<ErrorCode, List<Followed>> refused = new EnumMap<>(ErrorCode.class);

  LeaderAnswers(LeaderFetcher fetcher) {
    this.fetcher = fetcher;
  }

  /**
   * Handles a Fetch response. Partitions omitted from an incremental response are unchanged.
   *
   * @param fetchNumber the sequence number of the request
   * @param usesTopicIds whether the response identifies topics by id
   */
  void take(Fetch.Response answer, int fetch, boolean byId) {
    for (Fetch.Response.FetchableTopicResponse topic : answer.responses()) {
      for (Fetch.Response.PartitionData data : topic.partitions()) {
        Followed followed =
            fetcher.asked(
                fetch, byId ? null : topic.topic(), topic.topicId(), data.partitionIndex());
        if (followed != null) {
          take(followed, data);
        }
      }
    }
    tellRefused();
  }

  private void take(Followed followed, Fetch.Response.PartitionData data) {
    ErrorCode error = ErrorCode.forCode(data.errorCode());
    if (error == ErrorCode.OFFSET_OUT_OF_RANGE) {
      fetcher.onOutOfRange(followed);
    } else if (error != ErrorCode.NONE) {
      onError(followed, error);
    } else if (data.divergingEpoch().epoch() >= 0 || data.divergingEpoch().endOffset() >= 0) {
      EpochEnd end = new EpochEnd(data.divergingEpoch().epoch(), data.divergingEpoch().endOffset());
      fetcher.work(followed, then -> followed.partition().onDiverging(end, then));
    } else {
      followed.onError(ErrorCode.NONE);
      ByteBuf records =
          data.records() instanceof BufferedRecords buffered
              ? buffered.buffer().retain()
              : Unpooled.EMPTY_BUFFER;
      fetcher.onBytes(followed, records.readableBytes());
      fetcher.work(
          followed,
          then ->
              followed
                  .partition()
                  .onFetched(
                      records,
                      data.highWatermark(),
                      data.logStartOffset(),
                      next -> {
                        records.release();
                        then.accept(next);
                      }));
    }
  }

  /** Handles an OffsetForLeaderEpoch response. */
  void take(OffsetForLeaderEpoch.Response answer, List<Followed> asked) {
    Map<TopicPartition, Followed> byPartition = byPartition(asked);
    for (OffsetForLeaderEpoch.Response.OffsetForLeaderTopicResult topic : answer.topics()) {
      for (OffsetForLeaderEpoch.Response.EpochEndOffset end : topic.partitions()) {
        Followed followed = byPartition.remove(new TopicPartition(topic.topic(), end.partition()));
        ErrorCode error = ErrorCode.forCode(end.errorCode());
        if (followed != null && error != ErrorCode.NONE) {
          onError(followed, error);
        } else if (followed != null) {
          EpochEnd found = new EpochEnd(end.leaderEpoch(), end.endOffset());
          fetcher.work(followed, then -> followed.partition().onEpochEnd(found, then));
        }
      }
    }
    byPartition.values().forEach(fetcher::rest);
    tellRefused();
  }

  /**
   * Handles a ListOffsets response.
   *
   * @param latest true for log end offsets, which are requested first; false for log start offsets
   */
  void take(ListOffsets.Response answer, List<Followed> asked, boolean ends) {
    Map<TopicPartition, Followed> byPartition = byPartition(asked);
    for (ListOffsets.Response.TopicResponse topic : answer.topics()) {
      for (ListOffsets.Response.PartitionResponse found : topic.partitions()) {
        Followed followed =
            byPartition.remove(new TopicPartition(topic.name(), found.partitionIndex()));
        ErrorCode error = ErrorCode.forCode(found.errorCode());
        if (followed == null) {
          continue;
        }
        long offset =
            found.oldStyleOffsets().isEmpty() ? found.offset() : found.oldStyleOffsets().get(0);
        if (error != ErrorCode.NONE || offset < 0) {
          onError(followed, error);
        } else if (ends) {
          followed.onLeaderEnd(offset);
        } else {
          long end = followed.leaderEnd();
          fetcher.work(followed, then -> followed.partition().onOutOfRange(offset, end, then));
        }
      }
    }
    byPartition.values().forEach(fetcher::rest);
    tellRefused();
  }

  private static Map<TopicPartition, Followed> byPartition(List<Followed> asked) {
    Map<TopicPartition, Followed> byPartition = new HashMap<>();
    asked.forEach(followed -> byPartition.put(followed.partition().topicPartition(), followed));
    return byPartition;
  }

  /**
   * Backs off the partition. The usual cause is that one of the two brokers has not yet received
   * the latest LeaderAndIsr request.
   */
  private void onError(Followed followed, ErrorCode error) {
    if (followed.onError(error)) {
      refused.computeIfAbsent(error, reason -> new ArrayList<>()).add(followed);
    }
    fetcher.rest(followed);
  }

  /** Logs one line per error code, because thousands of partitions can fail with the same error. */
  private void tellRefused() {
    refused.forEach(
        (error, all) ->
            log.info(
                "Replica fetcher received an error from the leader and will retry partition={}"
                    + " otherPartitions={} leader={} leaderEpoch={} error={}",
                all.get(0).partition().topicPartition(),
                all.size() - 1,
                fetcher.leader(),
                all.get(0).partition().leaderEpoch(),
                error));
    refused.clear();
  }
}
