package io.castellan.server.kafka.handler.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AlterReplicaLogDirs;
import io.castellan.kafka.protocol.message.AlterReplicaLogDirs.Request.AlterReplicaLogDir;
import io.castellan.kafka.protocol.message.AlterReplicaLogDirs.Request.AlterReplicaLogDirTopic;
import io.castellan.kafka.protocol.message.AlterReplicaLogDirs.Response.AlterReplicaLogDirPartitionResult;
import io.castellan.kafka.protocol.message.AlterReplicaLogDirs.Response.AlterReplicaLogDirTopicResult;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.handler.ClusterMetadataLookup;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.KafkaResourceLimits;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.move.ReplicaAlterLogDirsManager;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Handles AlterReplicaLogDirs: moves replicas between this broker's log directories (KIP-113). The
 * response means that the move has started; DescribeLogDirs shows its progress.
 *
 * <p>Versions 0 to 2. A partition that this broker does not host gets {@code REPLICA_NOT_AVAILABLE}
 * if it exists and {@code UNKNOWN_TOPIC_OR_PARTITION} otherwise. In both cases the directory is
 * remembered until the next restart, in case the replica is assigned to this broker.
 */
public final class AlterReplicaLogDirsHandler
    implements KafkaApiHandler<AlterReplicaLogDirs.Request, AlterReplicaLogDirs.Response> {
  private final ReplicaAlterLogDirsManager mover;
  private final ClusterMetadataLookup cluster;

  /**
   * Creates the handler.
   *
   * @param mover moves replicas between log directories
   * @param cluster looks up partitions that this broker does not host
   */
  public AlterReplicaLogDirsHandler(
      ReplicaAlterLogDirsManager mover, ClusterMetadataLookup cluster) {
    this.mover = mover;
    this.cluster = cluster;
  }

  @Override
  public void handle(
      RequestContext context,
      AlterReplicaLogDirs.Request request,
      KafkaRequestResponder<AlterReplicaLogDirs.Response> responder) {
    boolean allowed = context.authorizeCluster(KafkaAclOperation.ALTER);
    // If a partition appears more than once, its last entry wins.
    Map<TopicPartition, String> targets = new LinkedHashMap<>();
    for (AlterReplicaLogDir directory : request.dirs()) {
      for (AlterReplicaLogDirTopic topic : directory.topics()) {
        for (int partition : topic.partitions()) {
          targets.put(new TopicPartition(topic.name(), partition), directory.path());
        }
      }
    }
    Map<String, List<AlterReplicaLogDirPartitionResult>> topics = new LinkedHashMap<>();
    boolean fits = KafkaResourceLimits.get().checkChanges(targets.size()) == null;
    ErrorCode refusal =
        allowed ? ErrorCode.POLICY_VIOLATION : ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
    targets.forEach((partition, path) -> {
      ErrorCode error =
          allowed && fits ? move(partition.topic(), partition.partition(), path) : refusal;
      topics
          .computeIfAbsent(partition.topic(), name -> new ArrayList<>())
          .add(new AlterReplicaLogDirPartitionResult(partition.partition(), error.code()));
    });
    List<AlterReplicaLogDirTopicResult> results = new ArrayList<>();
    topics.forEach((name, partitionResults) ->
        results.add(new AlterReplicaLogDirTopicResult(name, partitionResults)));
    responder.send(new AlterReplicaLogDirs.Response(0, results));
  }

  private ErrorCode move(String topic, int partition, String directory) {
    ErrorCode error = mover.move(new TopicPartition(topic, partition), directory);
    return error == ErrorCode.REPLICA_NOT_AVAILABLE && !cluster.exists(topic, partition)
        ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
        : error;
  }
}
