package io.castellan.server.ops.topics;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.kafkaclient.admin.PartitionCalls;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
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
    List<String> failures = new ArrayList<>();
    Map<PartitionId, AdminError> results = new TreeMap<>();
    kafka.sendToEach(callsByLeader(kafka), failures::add).values().forEach(results::putAll);
    long emptied = results.values().stream().filter(result -> !result.failed()).count();
    String inPart =
        emptied == 0
            ? ""
            : " Emptied " + NumberAndTimeFormatter.count(emptied, "other partition") + ".";
    try {
      results.forEach(RecordDeletion::check);
    } catch (OperationException e) {
      throw e.withMessage(e.getMessage() + inPart);
    }
    if (!failures.isEmpty()) {
      throw OperationException.unavailable(failures.get(0) + inPart);
    }
  }

  private Map<Integer, KafkaCall<?, Map<PartitionId, AdminError>>> callsByLeader(
      KafkaClusterClient kafka) {
    Map<Integer, Map<PartitionId, Long>> byLeader = new TreeMap<>();
    for (Metadata.Response.Partition candidate : kafka.topic(topic).partitions()) {
      int index = candidate.partitionIndex();
      if (partition != null && partition != index) {
        continue;
      }
      if (candidate.leaderId() < 0) {
        throw OperationException.conflict(
            "Partition " + index + " of topic " + topic + " has no leader. Nothing was deleted.");
      }
      byLeader
          .computeIfAbsent(candidate.leaderId(), id -> new TreeMap<>())
          .put(new PartitionId(topic, index), HIGH_WATERMARK);
    }
    if (byLeader.isEmpty()) {
      throw OperationException.notFound("Topic " + topic + " has no partition " + partition + ".");
    }
    Map<Integer, KafkaCall<?, Map<PartitionId, AdminError>>> calls = new TreeMap<>();
    byLeader.forEach(
        (leader, offsets) -> calls.put(leader, PartitionCalls.deleteRecords(offsets, TIMEOUT_MS)));
    return calls;
  }

  private static void check(PartitionId id, AdminError result) {
    String reason =
        switch (result.code()) {
          case POLICY_VIOLATION ->
              "Kafka deletes records only if the topic's cleanup.policy includes delete";
          case REQUEST_TIMED_OUT ->
              "the leader has deleted the records, but a follower has not confirmed it yet";
          default -> null;
        };
    new AdminError(result.code(), reason).check("empty " + id);
  }
}
