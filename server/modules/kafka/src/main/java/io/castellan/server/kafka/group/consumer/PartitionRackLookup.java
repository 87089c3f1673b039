package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.assignor.SubscribedTopicMetadata;
import io.castellan.server.kafka.group.common.TopicMetadataHash;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Looks up the racks that host the replicas of partitions. */
final class PartitionRackLookup {
  private PartitionRackLookup() {}

  static SubscribedTopicMetadata of(Set<Uuid> ids, ClusterImage image) {
    boolean racksKnown = TopicMetadataHash.anyBrokerHasRack(image);
    Map<Uuid, List<Set<String>>> racks = new HashMap<>();
    for (Uuid id : ids) {
      TopicImage topic = image.topic(id);
      if (topic != null) {
        racks.put(
            id,
            racksKnown
                ? topic.partitions().stream().map(partition -> of(partition, image)).toList()
                : Collections.nCopies(topic.partitions().size(), Set.of()));
      }
    }
    return new SubscribedTopicMetadata(racks);
  }

  static Set<String> of(PartitionImage partition, ClusterImage image) {
    Set<String> racks = new HashSet<>();
    for (int replica : partition.replicas()) {
      BrokerImage broker = image.broker(replica);
      if (broker != null && broker.rack() != null) {
        racks.add(broker.rack());
      }
    }
    return racks;
  }
}
