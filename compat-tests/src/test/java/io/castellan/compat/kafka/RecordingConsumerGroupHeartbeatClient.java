package io.castellan.compat.kafka;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ConsumerGroupHeartbeat;
import io.castellan.kafka.protocol.message.ConsumerGroupHeartbeat.Request.TopicPartitions;
import io.castellan.testing.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends KIP-848 ConsumerGroupHeartbeat requests to a broker and records the responses in a
 * transcript.
 */
final class RecordingConsumerGroupHeartbeatClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final RawKafkaConnection connection;
  private final StringBuilder transcript = new StringBuilder();

  RecordingConsumerGroupHeartbeatClient(RawKafkaConnection connection) {
    this.connection = connection;
  }

  /**
   * The fields of a ConsumerGroupHeartbeat request. A null or -1 field means that the value has not
   * changed since the previous heartbeat.
   */
  record Member(
      String group,
      String id,
      int epoch,
      @Nullable String instanceId,
      int timeoutMs,
      @Nullable List<String> topics,
      @Nullable String regex,
      @Nullable String assignor,
      @Nullable List<TopicPartitions> owned) {

    static Member of(String group, String id, int epoch) {
      return new Member(group, id, epoch, null, -1, null, null, null, null);
    }

    /**
     * Returns the heartbeat that a member sends to join the group and subscribe to the given
     * topics.
     */
    Member subscribedTo(List<String> newTopics) {
      return new Member(
          group, id, epoch, instanceId, 300_000, newTopics, null, assignor, List.of());
    }

    Member subscribedToPattern(String newRegex) {
      return new Member(group, id, epoch, instanceId, 300_000, null, newRegex, assignor, List.of());
    }

    Member withInstanceId(String newInstance) {
      return new Member(group, id, epoch, newInstance, timeoutMs, topics, regex, assignor, owned);
    }

    Member withAssignor(String newAssignor) {
      return new Member(group, id, epoch, instanceId, timeoutMs, topics, regex, newAssignor, owned);
    }

    Member owning(Uuid topic, Integer... partitions) {
      return new Member(
          group,
          id,
          epoch,
          instanceId,
          timeoutMs,
          topics,
          regex,
          assignor,
          partitions.length == 0
              ? List.of()
              : List.of(new TopicPartitions(topic, List.of(partitions))));
    }
  }

  /** Waits until the group's coordinator is available. */
  void awaitCoordinator(String group) {
    Await.until(
        "the coordinator of " + group,
        TIMEOUT,
        () ->
            switch (ErrorCode.forCode(send(Member.of(group, "m", 3)).errorCode())) {
              case NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE ->
                  false;
              default -> true;
            });
  }

  /** Sends a heartbeat and records the response. */
  ConsumerGroupHeartbeat.Response heartbeat(String label, Member member) {
    ConsumerGroupHeartbeat.Response response = send(member);
    record(label, response);
    return response;
  }

  /** Repeats a heartbeat until the response meets the condition, and records only that response. */
  ConsumerGroupHeartbeat.Response heartbeatUntil(
      String label, Member member, Predicate<ConsumerGroupHeartbeat.Response> condition) {
    ConsumerGroupHeartbeat.Response[] last = new ConsumerGroupHeartbeat.Response[1];
    try {
      Await.until(
          label,
          TIMEOUT,
          () -> {
            last[0] = send(member);
            return condition.test(last[0]);
          });
    } catch (IllegalStateException timeout) {
      throw new AssertionError(transcript + "? " + label + "\n" + last[0], timeout);
    }
    record(label, last[0]);
    return last[0];
  }

  private ConsumerGroupHeartbeat.Response send(Member member) {
    try {
      ConsumerGroupHeartbeat.Response response =
          connection.sendAndReceive(
              ApiKey.CONSUMER_GROUP_HEARTBEAT,
              1,
              new ConsumerGroupHeartbeat.Request(
                  member.group,
                  member.id,
                  member.epoch,
                  member.instanceId,
                  null,
                  member.timeoutMs,
                  member.topics,
                  member.regex,
                  member.assignor,
                  member.owned),
              ConsumerGroupHeartbeat.Response.class);
      if (response == null) {
        throw new IOException("connection closed");
      }
      return response;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void record(String label, ConsumerGroupHeartbeat.Response response) {
    transcript
        .append("? ")
        .append(label)
        .append('\n')
        .append(ErrorCode.forCode(response.errorCode()));
    if (response.errorCode() == 0) {
      transcript
          .append(" member=")
          .append(response.memberId())
          .append(" epoch=")
          .append(response.memberEpoch());
      ConsumerGroupHeartbeat.Response.Assignment assignment = response.assignment();
      if (assignment != null) {
        TreeSet<Integer> partitions = new TreeSet<>();
        assignment.topicPartitions().forEach(topic -> partitions.addAll(topic.partitions()));
        transcript.append(" partitions=").append(partitions);
      }
    }
    transcript.append('\n');
  }

  /** Records the response to a request other than ConsumerGroupHeartbeat. */
  void recordOther(String label, Object response) {
    transcript.append("? ").append(label).append('\n').append(response).append('\n');
  }

  String transcript() {
    return transcript.toString();
  }
}
