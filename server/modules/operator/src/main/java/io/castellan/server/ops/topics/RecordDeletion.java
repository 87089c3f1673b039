package io.castellan.server.ops.topics;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.PartitionLeaders;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.kafkaclient.admin.PartitionCalls;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** A request to empty a topic or one partition, by moving the start offsets to the end. */
public record RecordDeletion(
    String topic,
    @OpenApiDescription("The default is every partition") @Nullable Integer partition) {
  private static final long HIGH_WATERMARK = -1;

  /** A leader waits this long for its followers, and so do the requests behind it. */
  private static final int TIMEOUT_MS = 5_000;

  public String subject() {
    return (partition == null ? "" : "partition " + partition + " of ") + "topic " + topic;
  }

  public void run(KafkaClusterClient kafka) {
    Metadata.Response.Topic found = kafka.topic(topic);
    Set<PartitionId> selected = select(found, partition == null ? List.of() : List.of(partition));
    delete(kafka, found, PartitionLeaders.at(selected, HIGH_WATERMARK), "empty", "Emptied");
  }

  /** Returns some partitions or, for none, all. Each must exist and have a leader. */
  static Set<PartitionId> select(Metadata.Response.Topic topic, List<Integer> indexes) {
    String name = String.valueOf(topic.name());
    Set<PartitionId> selected = new TreeSet<>();
    for (Metadata.Response.Partition candidate : topic.partitions()) {
      int index = candidate.partitionIndex();
      if (indexes.isEmpty() || indexes.contains(index)) {
        if (candidate.leaderId() < 0) {
          throw OperationException.conflict(
              "Partition " + index + " of topic " + name + " has no leader. Nothing was deleted.");
        }
        selected.add(new PartitionId(name, index));
      }
    }
    for (int index : indexes) {
      if (!selected.contains(new PartitionId(name, index))) {
        throw OperationException.notFound("Topic " + name + " has no partition " + index + ".");
      }
    }
    return selected;
  }

  /** Deletes the records before these offsets. The two verbs word a failure. */
  static void delete(
      KafkaClusterClient kafka,
      Metadata.Response.Topic topic,
      Map<PartitionId, Long> offsets,
      String verb,
      String done) {
    Map<Integer, KafkaCall<?, Map<PartitionId, AdminError>>> calls = new TreeMap<>();
    kafka
        .leaders(List.of(topic))
        .byLeader(offsets.keySet())
        .forEach((leader, ids) -> {
          Map<PartitionId, Long> own = new TreeMap<>();
          ids.forEach(id -> own.put(id, offsets.get(id)));
          calls.put(leader, PartitionCalls.deleteRecords(own, TIMEOUT_MS));
        });
    List<String> failures = new ArrayList<>();
    Map<PartitionId, AdminError> results = new TreeMap<>();
    kafka.sendToEach(calls, failures::add).values().forEach(results::putAll);
    long succeeded = results.values().stream().filter(result -> !result.failed()).count();
    String inPart =
        succeeded == 0
            ? ""
            : " " + done + " " + NumberAndTimeFormatter.count(succeeded, "other partition") + ".";
    try {
      results.forEach((id, result) -> check(verb + " " + id, result));
    } catch (OperationException e) {
      throw e.withMessage(e.getMessage() + inPart);
    }
    if (!failures.isEmpty()) {
      throw OperationException.unavailable(failures.get(0) + inPart);
    }
  }

  private static void check(String attempt, AdminError result) {
    String reason =
        switch (result.code()) {
          case POLICY_VIOLATION ->
              "Kafka deletes records only if the topic's cleanup.policy includes delete";
          case REQUEST_TIMED_OUT ->
              "the leader has deleted the records, but a follower has not confirmed it yet";
          default -> null;
        };
    new AdminError(result.code(), reason).check(attempt);
  }
}
