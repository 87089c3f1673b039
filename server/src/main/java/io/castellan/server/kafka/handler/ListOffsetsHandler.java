package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.log.FoundOffset;
import io.castellan.server.kafka.log.Isolation;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.partition.PartitionRole;
import io.castellan.server.kafka.partition.PartitionTable;
import io.castellan.server.lane.Clock;
import io.castellan.server.storage.StorageException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles ListOffsets: finds offsets by timestamp or at the ends of a partition.
 *
 * <p>Versions 0 to 11. A timestamp yields the first record at or after it. Negative values select
 * the latest offset (-1: the high watermark, or the last stable offset for read_committed), the
 * earliest offset (-2), the record with the largest timestamp (-3, version 7), the earliest local
 * offset (-4, version 8), or a tiered storage offset (-5, version 9; -6, version 11). Castellan has
 * no tiered storage, so the last two return no offset. Version 0 returns a list of segment base
 * offsets instead.
 */
public final class ListOffsetsHandler
    implements Handler<ListOffsets.Request, ListOffsets.Response> {
  private static final Logger log = LoggerFactory.getLogger(ListOffsetsHandler.class);

  private static final long LATEST = -1;
  private static final long EARLIEST = -2;
  private static final long MAX_TIMESTAMP = -3;
  private static final long EARLIEST_LOCAL = -4;
  private static final long LATEST_TIERED = -5;
  private static final long EARLIEST_PENDING_UPLOAD = -6;

  private static final int CONSUMER = -1;

  /** The replica ID of tools that compare replicas. Followers serve these requests too. */
  private static final int DEBUGGING = -2;

  private final PartitionLookup partitions;
  private final DiskReads reads;
  private final Clock clock;

  /**
   * Creates the handler.
   *
   * @param table the partitions that this broker hosts
   * @param cluster looks up the other partitions
   * @param reads runs blocking disk reads
   */
  public ListOffsetsHandler(
      PartitionTable table, ClusterLookup cluster, Executor reads, Clock clock) {
    this.partitions = new PartitionLookup(table, cluster);
    this.reads = new DiskReads(reads);
    this.clock = clock;
  }

  @Override
  public void handle(
      RequestContext context, ListOffsets.Request request, Answer<ListOffsets.Response> answer) {
    if (looksIntoFiles(context, request)) {
      reads.answer(context, answer, () -> find(context, request));
    } else {
      answer.send(find(context, request));
    }
  }

  /**
   * Returns whether the request reads files. The earliest and latest offsets are in memory, but
   * timestamp searches and version 0 need the disk.
   */
  private static boolean looksIntoFiles(RequestContext context, ListOffsets.Request request) {
    return context.version() == 0
        || request.topics().stream()
            .flatMap(topic -> topic.partitions().stream())
            .anyMatch(wanted -> wanted.timestamp() >= 0 || wanted.timestamp() == MAX_TIMESTAMP);
  }

  private ListOffsets.Response find(RequestContext context, ListOffsets.Request request) {
    Isolation isolation = isolation(request);
    Set<TopicPartition> repeated = repeated(request);
    List<ListOffsets.Response.TopicResponse> topics = new ArrayList<>(request.topics().size());
    for (ListOffsets.Request.Topic topic : request.topics()) {
      List<ListOffsets.Response.PartitionResponse> answers =
          new ArrayList<>(topic.partitions().size());

      boolean allowed = context.mayWithTopic(Operation.DESCRIBE, topic.name());
      for (ListOffsets.Request.Partition wanted : topic.partitions()) {
        if (!allowed) {
          answers.add(failed(wanted, ErrorCode.TOPIC_AUTHORIZATION_FAILED));
          continue;
        }
        answers.add(
            repeated.contains(new TopicPartition(topic.name(), wanted.partitionIndex()))
                ? failed(wanted, ErrorCode.INVALID_REQUEST)
                : find(context, topic.name(), wanted, isolation, request.replicaId() == DEBUGGING));
      }
      topics.add(new ListOffsets.Response.TopicResponse(topic.name(), answers));
    }
    return new ListOffsets.Response(0, topics);
  }

  private static Set<TopicPartition> repeated(ListOffsets.Request request) {
    Set<TopicPartition> seen = new HashSet<>();
    Set<TopicPartition> repeated = new HashSet<>();
    for (ListOffsets.Request.Topic topic : request.topics()) {
      for (ListOffsets.Request.Partition wanted : topic.partitions()) {
        TopicPartition partition = new TopicPartition(topic.name(), wanted.partitionIndex());
        if (!seen.add(partition)) {
          repeated.add(partition);
        }
      }
    }
    return repeated;
  }

  private static Isolation isolation(ListOffsets.Request request) {
    if (request.replicaId() != CONSUMER) {
      return Isolation.LOG_END;
    }
    return request.isolationLevel() == 1 ? Isolation.COMMITTED : Isolation.HIGH_WATERMARK;
  }

  private ListOffsets.Response.PartitionResponse find(
      RequestContext context,
      String topic,
      ListOffsets.Request.Partition wanted,
      Isolation isolation,
      boolean anyReplica) {
    if (!knows(context.version(), wanted.timestamp())) {
      return failed(wanted, ErrorCode.UNSUPPORTED_VERSION);
    }
    PartitionLookup.Found found = partitions.readable(topic, wanted.partitionIndex(), anyReplica);
    if (found.partition() == null) {
      return failed(wanted, found.error());
    }
    PartitionRole role = found.partition().role();
    ErrorCode fenced = role.compareEpoch(wanted.currentLeaderEpoch());
    if (fenced != ErrorCode.NONE) {
      return failed(wanted, fenced);
    }
    LogView view = found.partition().view();
    try {
      if (context.version() == 0) {
        return new ListOffsets.Response.PartitionResponse(
            wanted.partitionIndex(),
            ErrorCode.NONE.code(),
            view.segmentOffsetsBefore(
                wanted.timestamp(), wanted.maxNumOffsets(), isolation, clock.wallClockMs()),
            -1,
            -1,
            -1);
      }
      FoundOffset offset = find(view, wanted.timestamp(), isolation, role.leaderEpoch());
      boolean atEnd =
          wanted.timestamp() == LATEST
              || (offset.offset() < 0 && wanted.timestamp() >= MAX_TIMESTAMP);
      if (atEnd && isolation != Isolation.LOG_END && view.isBehindEarlierLeaders()) {
        return failed(wanted, notAvailable(context.version())); // KIP-207
      }
      return new ListOffsets.Response.PartitionResponse(
          wanted.partitionIndex(),
          ErrorCode.NONE.code(),
          List.of(),
          offset.timestamp(),
          offset.offset(),
          context.version() < 4 ? -1 : offset.leaderEpoch());
    } catch (StorageException e) {
      log.error(
          "Failed to read the log for a ListOffsets request partition={}-{}",
          topic,
          wanted.partitionIndex(),
          e);
      found.partition().onUnreadable();
      return failed(wanted, ErrorCode.KAFKA_STORAGE_ERROR);
    }
  }

  private static ErrorCode notAvailable(int version) {
    return version < 5 ? ErrorCode.LEADER_NOT_AVAILABLE : ErrorCode.OFFSET_NOT_AVAILABLE;
  }

  private static boolean knows(int version, long timestamp) {
    if (timestamp >= EARLIEST) {
      return true;
    }
    if (timestamp == MAX_TIMESTAMP) {
      return version >= 7;
    }
    if (timestamp == EARLIEST_LOCAL) {
      return version >= 8;
    }
    if (timestamp == LATEST_TIERED) {
      return version >= 9;
    }
    return timestamp == EARLIEST_PENDING_UPLOAD && version >= 11;
  }

  private static FoundOffset find(
      LogView view, long timestamp, Isolation isolation, int leaderEpoch) {
    FoundOffset none = new FoundOffset(-1, -1, -1);
    if (timestamp == LATEST) {
      return new FoundOffset(-1, view.limit(isolation), leaderEpoch);
    }
    if (timestamp == EARLIEST || timestamp == EARLIEST_LOCAL) {
      long start = view.logStartOffset();
      return new FoundOffset(-1, start, view.leaderEpochOf(start));
    }
    if (timestamp == LATEST_TIERED || timestamp == EARLIEST_PENDING_UPLOAD) {
      return none;
    }
    FoundOffset found =
        timestamp == MAX_TIMESTAMP
            ? view.offsetOfMaxTimestamp()
            : view.offsetForTimestamp(timestamp);
    return found != null && found.offset() < view.limit(isolation) ? found : none;
  }

  private static ListOffsets.Response.PartitionResponse failed(
      ListOffsets.Request.Partition wanted, ErrorCode error) {
    return new ListOffsets.Response.PartitionResponse(
        wanted.partitionIndex(), error.code(), List.of(), -1, -1, -1);
  }
}
