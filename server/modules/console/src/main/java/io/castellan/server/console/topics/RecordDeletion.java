package io.castellan.server.console.topics;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DeleteRecords;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.OperationException;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.KafkaErrorTranslator;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A request to empty a topic or one partition, by moving the start offsets to the end. */
record RecordDeletion(
    String topic,
    @OpenApiDescription("The default is every partition") @Nullable Integer partition) {
  private static final long HIGH_WATERMARK = -1;

  /** A leader waits this long for its followers, and so do the requests behind it. */
  private static final int TIMEOUT_MS = 5_000;

  String subject() {
    return (partition == null ? "" : "partition " + partition + " of ") + "topic " + topic;
  }

  static String run(UserSession session, RecordDeletion input) {
    KafkaClusterClient kafka = session.kafka();
    List<String> failures = new ArrayList<>();
    List<DeleteRecords.Response.PartitionResult> results =
        kafka.sendToEach(input.callsByLeader(kafka), failures::add).values().stream()
            .flatMap(response -> response.topics().stream())
            .flatMap(topic -> topic.partitions().stream())
            .toList();
    long emptied = results.stream().filter(result -> result.errorCode() == 0).count();
    String inPart =
        emptied == 0
            ? ""
            : " Emptied " + NumberAndTimeFormatter.count(emptied, "other partition") + ".";
    try {
      results.forEach(input::check);
    } catch (OperationException e) {
      throw new OperationException(e.status(), e.getMessage() + inPart);
    }
    if (!failures.isEmpty()) {
      throw OperationException.unavailable(failures.get(0) + inPart);
    }
    return "Emptied " + input.subject() + ".";
  }

  private Map<Integer, KafkaCall<?, DeleteRecords.Response>> callsByLeader(
      KafkaClusterClient kafka) {
    Map<Integer, List<DeleteRecords.Request.Partition>> byLeader = new TreeMap<>();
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
          .computeIfAbsent(candidate.leaderId(), id -> new ArrayList<>())
          .add(new DeleteRecords.Request.Partition(index, HIGH_WATERMARK));
    }
    if (byLeader.isEmpty()) {
      throw OperationException.notFound("Topic " + topic + " has no partition " + partition + ".");
    }
    Map<Integer, KafkaCall<?, DeleteRecords.Response>> calls = new TreeMap<>();
    byLeader.forEach(
        (leader, partitions) ->
            calls.put(
                leader,
                KafkaCall.of(
                    new DeleteRecords.Request(
                        List.of(new DeleteRecords.Request.Topic(topic, partitions)), TIMEOUT_MS),
                    DeleteRecords.Response.class)));
    return calls;
  }

  private void check(DeleteRecords.Response.PartitionResult result) {
    String reason =
        switch (ErrorCode.forCode(result.errorCode())) {
          case POLICY_VIOLATION ->
              "Kafka deletes records only if the topic's cleanup.policy includes delete";
          case REQUEST_TIMED_OUT ->
              "the leader has deleted the records, but a follower has not confirmed it yet";
          default -> null;
        };
    KafkaErrorTranslator.check(
        result.errorCode(), reason, "empty " + new PartitionId(topic, result.partitionIndex()));
  }
}
