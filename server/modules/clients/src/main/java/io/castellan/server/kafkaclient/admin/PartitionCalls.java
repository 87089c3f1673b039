package io.castellan.server.kafkaclient.admin;

import io.castellan.kafka.protocol.message.AlterPartitionReassignments;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments.Request.ReassignablePartition;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments.Request.ReassignableTopic;
import io.castellan.kafka.protocol.message.AlterReplicaLogDirs;
import io.castellan.kafka.protocol.message.DeleteRecords;
import io.castellan.kafka.protocol.message.DescribeLogDirs;
import io.castellan.kafka.protocol.message.ElectLeaders;
import io.castellan.kafka.protocol.message.ListPartitionReassignments;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The calls for partitions' replicas, leaders and logs. Each can succeed in part. */
public final class PartitionCalls {
  private static final byte PREFERRED_ELECTION = 0;

  /** A reassignment in progress, with the replicas before and after it. */
  public record ReplicaMove(PartitionId partition, List<Integer> from, List<Integer> to) {}

  private PartitionCalls() {}

  /** Asks the controller for the reassignments in progress (KIP-455), sorted by partition. */
  public static KafkaCall<?, AdminResult<List<ReplicaMove>>> reassignments(int timeoutMs) {
    var request = new ListPartitionReassignments.Request(timeoutMs, null);
    return KafkaCall.of(request, ListPartitionReassignments.Response.class)
        .map(response -> {
          List<ReplicaMove> moves = new ArrayList<>();
          for (var topic : response.topics()) {
            for (var each : topic.partitions()) {
              moves.add(
                  new ReplicaMove(
                      new PartitionId(topic.name(), each.partitionIndex()),
                      without(each.replicas(), each.addingReplicas()),
                      without(each.replicas(), each.removingReplicas())));
            }
          }
          moves.sort(Comparator.comparing(ReplicaMove::partition));
          return AdminResult.of(moves, response.errorCode(), response.errorMessage());
        });
  }

  /** Asks the controller to move partitions. An absent list cancels a reassignment. */
  public static KafkaCall<?, AdminResult<Map<PartitionId, AdminError>>> reassign(
      Map<PartitionId, Optional<List<Integer>>> replicas, int timeoutMs) {
    var topics =
        PartitionId.byTopic(
            replicas,
            (index, ids) -> new ReassignablePartition(index, ids.orElse(null)),
            ReassignableTopic::new);
    var request = new AlterPartitionReassignments.Request(timeoutMs, true, topics);
    return KafkaCall.of(request, AlterPartitionReassignments.Response.class)
        .map(response -> {
          Map<PartitionId, AdminError> errors = new TreeMap<>();
          for (var topic : response.responses()) {
            for (var each : topic.partitions()) {
              errors.put(
                  new PartitionId(topic.name(), each.partitionIndex()),
                  AdminError.of(each.errorCode(), each.errorMessage()));
            }
          }
          return AdminResult.of(errors, response.errorCode(), response.errorMessage());
        });
  }

  /** Asks the controller to elect the preferred leaders. */
  public static KafkaCall<?, AdminResult<Map<PartitionId, AdminError>>> electPreferred(
      Collection<PartitionId> partitions, int timeoutMs) {
    var topics = PartitionId.byTopic(partitions, ElectLeaders.Request.TopicPartitions::new);
    var request = new ElectLeaders.Request(PREFERRED_ELECTION, topics, timeoutMs);
    return KafkaCall.of(request, ElectLeaders.Response.class)
        .map(response -> {
          Map<PartitionId, AdminError> errors = new TreeMap<>();
          for (var topic : response.replicaElectionResults()) {
            for (var each : topic.partitionResult()) {
              errors.put(
                  new PartitionId(topic.topic(), each.partitionId()),
                  AdminError.of(each.errorCode(), each.errorMessage()));
            }
          }
          return AdminResult.of(errors, response.errorCode(), null);
        });
  }

  /** Asks a leader to delete the records before some offsets. -1 is the high watermark. */
  public static KafkaCall<?, Map<PartitionId, AdminError>> deleteRecords(
      Map<PartitionId, Long> offsets, int timeoutMs) {
    var topics =
        PartitionId.byTopic(
            offsets, DeleteRecords.Request.Partition::new, DeleteRecords.Request.Topic::new);
    return KafkaCall.of(new DeleteRecords.Request(topics, timeoutMs), DeleteRecords.Response.class)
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

  /** Asks a broker for its log directories, with some partitions' replicas or, for null, all. */
  public static KafkaCall<?, DescribeLogDirs.Response> logDirs(
      @Nullable Collection<PartitionId> partitions) {
    var topics =
        partitions == null
            ? null
            : PartitionId.byTopic(partitions, DescribeLogDirs.Request.DescribableLogDirTopic::new);
    return KafkaCall.of(new DescribeLogDirs.Request(topics), DescribeLogDirs.Response.class);
  }

  /**
   * Asks a broker to move its replicas to other log directories (KIP-113). For one that it does not
   * have, it responds with an error, but remembers where to create it.
   */
  public static KafkaCall<?, Map<PartitionId, AdminError>> alterLogDirs(
      Map<PartitionId, String> paths) {
    Map<String, List<PartitionId>> byPath = new TreeMap<>();
    paths.forEach((id, path) -> byPath.computeIfAbsent(path, key -> new ArrayList<>()).add(id));
    List<AlterReplicaLogDirs.Request.AlterReplicaLogDir> dirs = new ArrayList<>();
    byPath.forEach((path, ids) ->
        dirs.add(
            new AlterReplicaLogDirs.Request.AlterReplicaLogDir(
                path,
                PartitionId.byTopic(
                    ids, AlterReplicaLogDirs.Request.AlterReplicaLogDirTopic::new))));
    return KafkaCall.of(new AlterReplicaLogDirs.Request(dirs), AlterReplicaLogDirs.Response.class)
        .map(response -> {
          Map<PartitionId, AdminError> errors = new TreeMap<>();
          for (var topic : response.results()) {
            for (var each : topic.partitions()) {
              errors.put(
                  new PartitionId(topic.topicName(), each.partitionIndex()),
                  AdminError.of(each.errorCode(), null));
            }
          }
          return AdminError.complete(paths.keySet(), errors, AdminError.NONE);
        });
  }

  private static List<Integer> without(List<Integer> replicas, List<Integer> excluded) {
    return replicas.stream().filter(replica -> !excluded.contains(replica)).toList();
  }
}
