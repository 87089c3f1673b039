package io.castellan.server.kafka.zk.data;

import com.fasterxml.jackson.core.JsonGenerator;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.json.JsonFactories;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import io.castellan.server.kafka.metadata.TopicAssignment;
import io.castellan.server.kafka.metadata.TopicImage;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The znode {@code /brokers/topics/<topic>}, which stores a topic's replica assignment. */
public final class TopicZnode {
  public static final String PARENT = "/brokers/topics";

  private TopicZnode() {}

  public static String path(String topic) {
    return PARENT + "/" + topic;
  }

  /** Encodes the topic znode in format version 3, including the topic ID if the topic has one. */
  public static byte[] encode(TopicAssignment topic) {
    SortedMap<Integer, ReplicaAssignment> partitions = topic.partitions();
    Uuid topicId = topic.topicId();
    return JsonFactories.writeObject(json -> {
      json.writeObjectFieldStart("partitions");
      for (var partition : partitions.entrySet()) {
        ZnodeJsonWriter.writeInts(
            json, partition.getKey().toString(), partition.getValue().replicas());
      }
      json.writeEndObject();
      if (topicId != null) {
        json.writeStringField("topic_id", topicId.toString());
      }
      json.writeObjectFieldStart("adding_replicas");
      for (var partition : partitions.entrySet()) {
        writeUnlessEmpty(json, partition.getKey(), partition.getValue().adding());
      }
      json.writeEndObject();
      json.writeObjectFieldStart("removing_replicas");
      for (var partition : partitions.entrySet()) {
        writeUnlessEmpty(json, partition.getKey(), partition.getValue().removing());
      }
      json.writeEndObject();
      json.writeNumberField("version", 3);
    });
  }

  private static void writeUnlessEmpty(JsonGenerator json, int partition, List<Integer> replicas)
      throws IOException {
    if (!replicas.isEmpty()) {
      ZnodeJsonWriter.writeInts(json, Integer.toString(partition), replicas);
    }
  }

  /** Parses a topic znode in any of its format versions. */
  public static TopicAssignment decode(String topic, byte @Nullable [] data) {
    String path = path(topic);
    ZnodeJsonObject json = ZnodeJsonObject.parse(path, data);
    ZnodeJsonObject assigned = json.object("partitions");
    ZnodeJsonObject adding = json.objectOrEmpty("adding_replicas");
    ZnodeJsonObject removing = json.objectOrEmpty("removing_replicas");
    SortedMap<Integer, ReplicaAssignment> partitions = new TreeMap<>();
    // Many partitions have the same replica list, so let them share one ReplicaAssignment instance.
    Map<List<Integer>, ReplicaAssignment> sharedAssignments = new HashMap<>();
    for (String partition : assigned.keys()) {
      List<Integer> replicas = assigned.ints(partition);
      if (replicas.isEmpty()) {
        throw new MalformedKafkaZnodeException(
            path, "partition " + partition + " has an empty replica list");
      }
      partitions.put(
          parsePartition(path, partition),
          adding.has(partition) || removing.has(partition)
              ? new ReplicaAssignment(
                  replicas,
                  adding.has(partition) ? adding.ints(partition) : List.of(),
                  removing.has(partition) ? removing.ints(partition) : List.of())
              : sharedAssignments.computeIfAbsent(replicas, ReplicaAssignment::of));
    }
    if (!TopicImage.fitsDirectory(topic, partitions.isEmpty() ? 0 : partitions.lastKey())) {
      throw new MalformedKafkaZnodeException(
          path, "the topic's name cannot be that of its partitions' directories");
    }
    String id = json.textOrNull("topic_id");
    try {
      return new TopicAssignment(partitions, id == null ? null : Uuid.parse(id));
    } catch (IllegalArgumentException e) {
      throw new MalformedKafkaZnodeException(path, "topic_id: " + id + "; expected: a Base64 UUID");
    }
  }

  private static int parsePartition(String path, String partition) {
    try {
      return Integer.parseInt(partition);
    } catch (NumberFormatException e) {
      throw new MalformedKafkaZnodeException(
          path, "partition: " + partition + "; expected: a number");
    }
  }
}
