package io.castellan.server.kafkaclient.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AlterShareGroupOffsets;
import io.castellan.kafka.protocol.message.DeleteShareGroupOffsets;
import io.castellan.kafka.protocol.message.DescribeShareGroupOffsets;
import io.castellan.kafka.protocol.message.OffsetCommit;
import io.castellan.kafka.protocol.message.OffsetDelete;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The calls for groups' offsets, which go to the coordinator. It omits the topics that the user may
 * not describe.
 */
public final class OffsetCalls {
  /** Later versions identify topics by id, and older clusters have no topic ids. */
  private static final int LAST_VERSION_BY_NAME = 9;

  /** The first OffsetFetch version for several groups (KIP-709). */
  private static final int BATCH_VERSION = 8;

  /**
   * A committed offset, or a share group's start offset.
   *
   * @param lag what the broker reports for a share group, or -1
   */
  public record GroupOffset(long offset, String metadata, long lag) {
    public GroupOffset(long offset, String metadata) {
      this(offset, metadata, -1);
    }
  }

  /**
   * The offsets of one group.
   *
   * @param failures the partitions that have an error in place of an offset
   */
  public record FetchedOffsets(
      String group,
      AdminError error,
      Map<PartitionId, GroupOffset> offsets,
      Map<PartitionId, AdminError> failures) {
    private FetchedOffsets(String group, short errorCode) {
      this(group, AdminError.of(errorCode, null), new LinkedHashMap<>(), new LinkedHashMap<>());
    }

    private void add(
        PartitionId id, short errorCode, long offset, @Nullable String metadata, long lag) {
      if (offset >= 0) {
        offsets.put(id, new GroupOffset(offset, Objects.requireNonNullElse(metadata, ""), lag));
      }
      if (errorCode != ErrorCode.NONE.code()) {
        failures.put(id, AdminError.of(errorCode, null));
      }
    }
  }

  private OffsetCalls() {}

  public static KafkaCall<?, FetchedOffsets> fetch(String group) {
    return fetch(group, null);
  }

  /** Fetches a group's offsets in some partitions, by topic, or for null in all. */
  public static KafkaCall<?, FetchedOffsets> fetch(
      String group, @Nullable Map<String, List<Integer>> partitions) {
    var topics =
        partitions == null
            ? null
            : partitions.entrySet().stream()
                .map(each -> new OffsetFetch.Request.Topic(each.getKey(), each.getValue()))
                .toList();
    var request = new OffsetFetch.Request(group, topics, List.of(), false);
    return KafkaCall.of(request, OffsetFetch.Response.class)
        .versions(2, BATCH_VERSION - 1)
        .map(response -> {
          var found = new FetchedOffsets(group, response.errorCode());
          for (var topic : response.topics()) {
            for (var each : topic.partitions()) {
              var id = new PartitionId(topic.name(), each.partitionIndex());
              found.add(id, each.errorCode(), each.committedOffset(), each.metadata(), -1);
            }
          }
          return found;
        });
  }

  /** Fetches the offsets of several groups, which needs Kafka 3.0. */
  public static KafkaCall<?, List<FetchedOffsets>> fetchAll(List<String> ids) {
    var groups = ids.stream().map(id -> new OffsetFetch.Request.Group(id, null, -1, null)).toList();
    var request = new OffsetFetch.Request("", List.of(), groups, false);
    return KafkaCall.of(request, OffsetFetch.Response.class)
        .versions(BATCH_VERSION, LAST_VERSION_BY_NAME)
        .map(response -> response.groups().stream().map(OffsetCalls::committed).toList());
  }

  public static KafkaCall<?, List<FetchedOffsets>> fetchShare(List<String> ids) {
    var groups = ids.stream().map(id -> new DescribeShareGroupOffsets.Request.Group(id, null));
    var request = new DescribeShareGroupOffsets.Request(groups.toList());
    return KafkaCall.of(request, DescribeShareGroupOffsets.Response.class)
        .map(response -> response.groups().stream().map(OffsetCalls::starts).toList());
  }

  /** Commits without leader epochs. A group with members reports {@code UNKNOWN_MEMBER_ID}. */
  public static KafkaCall<?, Map<PartitionId, AdminError>> commit(
      String group, Map<PartitionId, GroupOffset> offsets) {
    return commit(group, -1, "", offsets);
  }

  /** Commits as a member of a classic group. */
  public static KafkaCall<?, Map<PartitionId, AdminError>> commit(
      String group, int generation, String memberId, Map<PartitionId, GroupOffset> offsets) {
    var topics =
        PartitionId.byTopic(
            offsets,
            (index, at) ->
                new OffsetCommit.Request.Partition(index, at.offset, -1, -1, at.metadata),
            (name, partitions) -> new OffsetCommit.Request.Topic(name, Uuid.ZERO, partitions));
    var request = new OffsetCommit.Request(group, generation, memberId, null, -1, topics);
    return KafkaCall.of(request, OffsetCommit.Response.class)
        .versions(2, LAST_VERSION_BY_NAME)
        .map(response -> {
          Map<PartitionId, AdminError> errors = new HashMap<>();
          for (var topic : response.topics()) {
            for (var each : topic.partitions()) {
              errors.put(
                  new PartitionId(topic.name(), each.partitionIndex()),
                  AdminError.of(each.errorCode(), null));
            }
          }
          return AdminError.complete(offsets.keySet(), errors, AdminError.NONE);
        });
  }

  /** Sets a share group's start offsets. An error of the group is reported for each partition. */
  public static KafkaCall<?, Map<PartitionId, AdminError>> alterShare(
      String group, Map<PartitionId, Long> offsets) {
    var topics =
        PartitionId.byTopic(
            offsets,
            AlterShareGroupOffsets.Request.Partition::new,
            AlterShareGroupOffsets.Request.Topic::new);
    var request = new AlterShareGroupOffsets.Request(group, topics);
    return KafkaCall.of(request, AlterShareGroupOffsets.Response.class)
        .map(response -> {
          Map<PartitionId, AdminError> errors = new HashMap<>();
          for (var topic : response.responses()) {
            for (var each : topic.partitions()) {
              errors.put(
                  new PartitionId(topic.topicName(), each.partitionIndex()),
                  AdminError.of(each.errorCode(), each.errorMessage()));
            }
          }
          return AdminError.complete(
              offsets.keySet(),
              errors,
              AdminError.of(response.errorCode(), response.errorMessage()));
        });
  }

  /** Deletes committed offsets, and returns the first failure. */
  public static KafkaCall<?, AdminError> delete(
      String group, String topic, List<Integer> partitions) {
    var indexes = partitions.stream().map(OffsetDelete.Request.Partition::new).toList();
    var topics = List.of(new OffsetDelete.Request.Topic(topic, indexes));
    return KafkaCall.of(new OffsetDelete.Request(group, topics), OffsetDelete.Response.class)
        .map(response ->
            response.topics().stream()
                .flatMap(each -> each.partitions().stream())
                .map(each -> AdminError.of(each.errorCode(), null))
                .reduce(AdminError.of(response.errorCode(), null), AdminError::or));
  }

  public static KafkaCall<?, AdminError> deleteShare(String group, String topic) {
    var topics = List.of(new DeleteShareGroupOffsets.Request.Topic(topic));
    var request = new DeleteShareGroupOffsets.Request(group, topics);
    return KafkaCall.of(request, DeleteShareGroupOffsets.Response.class)
        .map(response ->
            response.responses().stream()
                .map(each -> AdminError.of(each.errorCode(), null))
                .reduce(AdminError.of(response.errorCode(), null), AdminError::or));
  }

  private static FetchedOffsets committed(OffsetFetch.Response.Group group) {
    var found = new FetchedOffsets(group.groupId(), group.errorCode());
    for (var topic : group.topics()) {
      for (var each : topic.partitions()) {
        var id = new PartitionId(topic.name(), each.partitionIndex());
        found.add(id, each.errorCode(), each.committedOffset(), each.metadata(), -1);
      }
    }
    return found;
  }

  private static FetchedOffsets starts(DescribeShareGroupOffsets.Response.Group group) {
    var found = new FetchedOffsets(group.groupId(), group.errorCode());
    for (var topic : group.topics()) {
      for (var each : topic.partitions()) {
        var id = new PartitionId(topic.topicName(), each.partitionIndex());
        found.add(id, each.errorCode(), each.startOffset(), null, each.lag());
      }
    }
    return found;
  }
}
