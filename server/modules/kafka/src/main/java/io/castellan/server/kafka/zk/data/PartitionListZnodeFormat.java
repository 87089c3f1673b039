package io.castellan.server.kafka.zk.data;

import io.castellan.server.json.JsonFactories;
import io.castellan.server.kafka.common.TopicPartition;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The znodes that contain a list of partitions: {@code /admin/preferred_replica_election}, which
 * requests preferred leader elections, and {@code /isr_change_notification/isr_change_<n>}, which
 * notifies the controller of ISR changes.
 */
public final class PartitionListZnodeFormat {
  public static final String PREFERRED_ELECTION_PATH = "/admin/preferred_replica_election";

  public static final String ISR_CHANGE_PARENT = "/isr_change_notification";

  private PartitionListZnodeFormat() {}

  public static byte[] encode(List<TopicPartition> partitions) {
    return JsonFactories.writeObject(json -> {
      json.writeNumberField("version", 1);
      json.writeArrayFieldStart("partitions");
      for (TopicPartition partition : partitions) {
        json.writeStartObject();
        json.writeStringField("topic", partition.topic());
        json.writeNumberField("partition", partition.partition());
        json.writeEndObject();
      }
      json.writeEndArray();
    });
  }

  /**
   * Parses the list of topic partitions in a znode's JSON data.
   *
   * @param path the znode's path, for error messages
   */
  public static List<TopicPartition> decode(String path, byte @Nullable [] data) {
    List<TopicPartition> partitions = new ArrayList<>();
    for (ZnodeJsonObject partition : ZnodeJsonObject.parse(path, data).objects("partitions")) {
      partitions.add(new TopicPartition(partition.text("topic"), partition.intValue("partition")));
    }
    return partitions;
  }
}
