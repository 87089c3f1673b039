package io.castellan.compat.kafka;

import io.castellan.compat.harness.Waiting;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ConsumerGroupHeartbeat;
import io.castellan.kafka.protocol.message.ConsumerGroupHeartbeat.Request.TopicPartitions;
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
final class HeartbeatScript {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private final MessageSession session;
  private final StringBuilder told = new StringBuilder();

  HeartbeatScript(MessageSession session) {
    this.session = session;
  }

  /** The fields of a heartbeat. A null or -1 field means unchanged. */
  record Member(
      String group,
      String id,
      int epoch,
      @Nullable String instance,
      int timeoutMs,
      @Nullable List<String> topics,
      @Nullable String regex,
      @Nullable String assignor,
      @Nullable List<TopicPartitions> owned) {

    static Member of(String group, String id, int epoch) {
      return new Member(group, id, epoch, null, -1, null, null, null, null);
    }

    /** Returns a full heartbeat with a topic subscription, as sent on joining. */
    Member reading(List<String> newTopics) {
      return new Member(group, id, epoch, instance, 300_000, newTopics, null, assignor, List.of());
    }

    Member matching(String newRegex) {
      return new Member(group, id, epoch, instance, 300_000, null, newRegex, assignor, List.of());
    }

    Member as(String newInstance) {
      return new Member(group, id, epoch, newInstance, timeoutMs, topics, regex, assignor, owned);
    }

    Member by(String newAssignor) {
      return new Member(group, id, epoch, instance, timeoutMs, topics, regex, newAssignor, owned);
    }

    Member owning(Uuid topic, Integer... partitions) {
      return new Member(
          group,
          id,
          epoch,
          instance,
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
    Waiting.until(
        "the coordinator of " + group,
        LIMIT,
        () ->
            switch (ErrorCode.forCode(ask(Member.of(group, "m", 3)).errorCode())) {
              case NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE ->
                  false;
              default -> true;
            });
  }

  /** Sends a heartbeat and records the response. */
  ConsumerGroupHeartbeat.Response say(String what, Member member) {
    ConsumerGroupHeartbeat.Response answer = ask(member);
    write(what, answer);
    return answer;
  }

  /** Repeats a heartbeat until the response meets the condition, and records only that response. */
  ConsumerGroupHeartbeat.Response sayUntil(
      String what, Member member, Predicate<ConsumerGroupHeartbeat.Response> is) {
    ConsumerGroupHeartbeat.Response[] last = new ConsumerGroupHeartbeat.Response[1];
    try {
      Waiting.until(
          what,
          LIMIT,
          () -> {
            last[0] = ask(member);
            return is.test(last[0]);
          });
    } catch (IllegalStateException never) {
      throw new AssertionError(told + "? " + what + "\n" + last[0], never);
    }
    write(what, last[0]);
    return last[0];
  }

  private ConsumerGroupHeartbeat.Response ask(Member member) {
    try {
      ConsumerGroupHeartbeat.Response answer =
          session.ask(
              ApiKey.CONSUMER_GROUP_HEARTBEAT,
              1,
              new ConsumerGroupHeartbeat.Request(
                  member.group,
                  member.id,
                  member.epoch,
                  member.instance,
                  null,
                  member.timeoutMs,
                  member.topics,
                  member.regex,
                  member.assignor,
                  member.owned),
              ConsumerGroupHeartbeat.Response.class);
      if (answer == null) {
        throw new IOException("connection closed");
      }
      return answer;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void write(String what, ConsumerGroupHeartbeat.Response answer) {
    told.append("? ").append(what).append('\n').append(ErrorCode.forCode(answer.errorCode()));
    if (answer.errorCode() == 0) {
      told.append(" member=")
          .append(answer.memberId())
          .append(" epoch=")
          .append(answer.memberEpoch());
      ConsumerGroupHeartbeat.Response.Assignment assignment = answer.assignment();
      if (assignment != null) {
        TreeSet<Integer> partitions = new TreeSet<>();
        assignment.topicPartitions().forEach(topic -> partitions.addAll(topic.partitions()));
        told.append(" partitions=").append(partitions);
      }
    }
    told.append('\n');
  }

  /** Records the response to another kind of request. */
  void note(String what, Object answer) {
    told.append("? ").append(what).append('\n').append(answer).append('\n');
  }

  String told() {
    return told.toString();
  }
}
