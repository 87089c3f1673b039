package io.castellan.server.kafka.zk.data;

import io.castellan.server.json.JsonFactories;
import io.castellan.server.kafka.common.TopicPartition;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The znode {@code /admin/reassign_partitions}, through which tools request partition
 * reassignments.
 *
 * @param targets the target replicas of each partition
 */
public record ReassignmentZnode(Map<TopicPartition, List<Integer>> targets) {
  public static final String PATH = "/admin/reassign_partitions";

  public byte[] encode() {
    return JsonFactories.writeObject(json -> {
      json.writeNumberField("version", 1);
      json.writeArrayFieldStart("partitions");
      for (var target : targets.entrySet()) {
        json.writeStartObject();
        json.writeStringField("topic", target.getKey().topic());
        json.writeNumberField("partition", target.getKey().partition());
        ZnodeJsonWriter.writeInts(json, "replicas", target.getValue());
        json.writeEndObject();
      }
      json.writeEndArray();
    });
  }

  public static ReassignmentZnode decode(byte @Nullable [] data) {
    Map<TopicPartition, List<Integer>> targets = new LinkedHashMap<>();
    for (ZnodeJsonObject partition : ZnodeJsonObject.parse(PATH, data).objects("partitions")) {
      targets.put(
          new TopicPartition(partition.text("topic"), partition.intValue("partition")),
          partition.ints("replicas"));
    }
    return new ReassignmentZnode(targets);
  }
}
