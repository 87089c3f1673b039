package io.castellan.server.kafka.handler.metadata;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Metadata.Response.Partition;
import io.castellan.kafka.protocol.message.Metadata.Response.Topic;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds the topic entries of Metadata responses for one listener and API version.
 *
 * @param image the cluster image
 * @param listener the listener name
 * @param version the Metadata version
 */
record TopicMetadataBuilder(ClusterImage image, String listener, int version) {
  private static final int FIRST_WITH_LISTENER_ERROR = 6;

  /**
   * Builds the entry of an existing topic.
   *
   * @param operations the client's authorized operations
   */
  Topic topic(TopicImage topic, int operations) {
    PerListenerClusterMetadata listenerView = new PerListenerClusterMetadata(image, listener);
    List<Partition> partitions = new ArrayList<>(topic.partitions().size());
    for (PartitionImage partition : topic.partitions()) {
      partitions.add(partition(listenerView, partition));
    }
    return new Topic(
        ErrorCode.NONE.code(),
        topic.name(),
        topic.id(),
        TopicNames.isInternal(topic.name()),
        partitions,
        operations);
  }

  private Partition partition(PerListenerClusterMetadata listenerView, PartitionImage partition) {
    BrokerImage leader = image.broker(partition.leader());
    boolean reachable = leader != null && leader.endpoint(listener) != null;
    List<Integer> replicas = visibleReplicas(listenerView, partition.replicas());
    List<Integer> isr = visibleReplicas(listenerView, partition.isr());
    ErrorCode error;
    if (!reachable) {
      error =
          leader != null && version >= FIRST_WITH_LISTENER_ERROR
              ? ErrorCode.LISTENER_NOT_FOUND
              : ErrorCode.LEADER_NOT_AVAILABLE;
    } else if (replicas.size() < partition.replicas().size()
        || isr.size() < partition.isr().size()) {
      error = ErrorCode.REPLICA_NOT_AVAILABLE;
    } else {
      error = ErrorCode.NONE;
    }
    return new Partition(
        error.code(),
        partition.partition(),
        reachable ? partition.leader() : PartitionImage.NO_LEADER,
        partition.leaderEpoch(),
        replicas,
        isr,
        listenerView.offlineReplicas(partition));
  }

  private List<Integer> visibleReplicas(
      PerListenerClusterMetadata listenerView, List<Integer> replicas) {
    return version == 0 ? replicas.stream().filter(listenerView::isReachable).toList() : replicas;
  }
}
