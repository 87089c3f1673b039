package io.castellan.server.console.brokers;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.console.web.FileDownloadResponse;
import io.castellan.server.console.web.UserSession;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** Writes a file for {@code kafka-reassign-partitions.sh} that gives a topic three replicas. */
final class ReplicationPlan {
  private static final int REPLICAS = 3;

  private ReplicationPlan() {}

  record Selection(String topic) {}

  static FileDownloadResponse download(UserSession session, Selection input) {
    Metadata.Response.Topic topic = session.kafka().topic(input.topic());
    List<Metadata.Response.Broker> brokers = session.kafka().metadata(List.of()).brokers();
    Map<Integer, Integer> added = new HashMap<>();
    // The topic exists, so its name needs no escaping.
    String json =
        topic.partitions().stream()
            .sorted(Comparator.comparingInt(Metadata.Response.Partition::partitionIndex))
            .map(
                partition ->
                    "  {\"topic\": \""
                        + topic.name()
                        + "\", \"partition\": "
                        + partition.partitionIndex()
                        + ", \"replicas\": "
                        + extend(partition.replicaNodes(), brokers, added)
                        + "}")
            .collect(Collectors.joining(",\n", "{\"version\": 1, \"partitions\": [\n", "\n]}\n"));
    return new FileDownloadResponse(
        topic.name() + ".json", "application/json", json.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Keeps the current replicas, so that no leader moves, and adds live brokers: those of another
   * rack first, then those that got the fewest so far.
   *
   * @param added the number of replicas that each broker has got; updated
   */
  static List<Integer> extend(
      List<Integer> current, List<Metadata.Response.Broker> brokers, Map<Integer, Integer> added) {
    List<Integer> replicas = new ArrayList<>(current);
    List<Metadata.Response.Broker> candidates = new ArrayList<>(brokers);
    candidates.removeIf(broker -> current.contains(broker.nodeId()));
    while (replicas.size() < REPLICAS && !candidates.isEmpty()) {
      List<String> racks =
          brokers.stream()
              .filter(broker -> replicas.contains(broker.nodeId()))
              .map(Metadata.Response.Broker::rack)
              .filter(Objects::nonNull)
              .toList();
      candidates.sort(
          Comparator.comparing(
                  (Metadata.Response.Broker broker) ->
                      broker.rack() != null && racks.contains(broker.rack()))
              .thenComparing(broker -> added.getOrDefault(broker.nodeId(), 0))
              .thenComparing(Metadata.Response.Broker::nodeId));
      int chosen = candidates.remove(0).nodeId();
      replicas.add(chosen);
      added.merge(chosen, 1, Integer::sum);
    }
    return replicas;
  }
}
