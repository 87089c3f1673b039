package io.castellan.server.ops.groups;

import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.ops.OpenApiDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A member of a group, with what is assigned to it. */
public record GroupMember(
    String memberId,
    @OpenApiDescription("The group.instance.id of a static member") @Nullable String instanceId,
    @Nullable String clientId,
    @Nullable String host,
    @OpenApiDescription("The assigned partitions by topic") Map<String, List<Integer>> assignment,
    @OpenApiDescription(
            "The tasks of a Streams client, or the connectors and tasks of a Connect worker")
        List<String> tasks) {

  /** Removes the slash that brokers put before a client's address. */
  public GroupMember {
    host = host != null && host.startsWith("/") ? host.substring(1) : host;
  }

  /** Returns the assignment as one line for each topic, such as {@code orders: 0–3, 7}. */
  public List<String> assignmentLines() {
    List<String> lines = new ArrayList<>();
    assignment.forEach((topic, partitions) -> lines.add(topic + ": " + ranges(partitions)));
    return lines;
  }

  /**
   * Returns a display name for the member: its instance id if it has one, otherwise its client id,
   * otherwise its member id.
   */
  String shortName() {
    if (instanceId != null) {
      return instanceId;
    }
    return clientId == null || clientId.isEmpty() ? memberId : clientId;
  }

  /** Groups partitions by topic, both in ascending order. */
  static Map<String, List<Integer>> byTopic(Stream<PartitionId> partitions) {
    return partitions
        .distinct()
        .sorted()
        .collect(
            Collectors.groupingBy(
                PartitionId::topic,
                TreeMap::new,
                Collectors.mapping(PartitionId::partition, Collectors.toList())));
  }

  static Stream<PartitionId> partitionsOf(String topic, List<Integer> partitions) {
    return partitions.stream().map(partition -> new PartitionId(topic, partition));
  }

  private static String ranges(List<Integer> sorted) {
    List<String> ranges = new ArrayList<>();
    int first = 0;
    for (int i = 0; i < sorted.size(); i++) {
      if (i + 1 == sorted.size() || sorted.get(i + 1) != sorted.get(i) + 1) {
        ranges.add(first == i ? sorted.get(i).toString() : sorted.get(first) + "–" + sorted.get(i));
        first = i + 1;
      }
    }
    return String.join(", ", ranges);
  }
}
