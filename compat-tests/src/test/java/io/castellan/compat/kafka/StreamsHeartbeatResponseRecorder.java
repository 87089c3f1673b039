package io.castellan.compat.kafka;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Response;
import io.castellan.testing.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Sends StreamsGroupHeartbeat requests to a broker and records the responses in a transcript. */
final class StreamsHeartbeatResponseRecorder {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int TIMEOUT_MS = 300_000;

  private final RawKafkaConnection connection;
  private final StringBuilder transcript = new StringBuilder();

  StreamsHeartbeatResponseRecorder(RawKafkaConnection connection) {
    this.connection = connection;
  }

  /**
   * The fields of a StreamsGroupHeartbeat request. A null or -1 field means that the value has not
   * changed since the previous heartbeat.
   */
  record Member(
      String group,
      String id,
      int epoch,
      @Nullable String instanceId,
      int timeoutMs,
      Request.@Nullable Topology topology,
      @Nullable List<Request.TaskIds> owned,
      @Nullable String processId,
      boolean shutdownApplication) {

    static Member of(String group, String id, int epoch) {
      return new Member(group, id, epoch, null, -1, null, null, null, false);
    }

    /**
     * Returns the heartbeat that a member sends to join the streams group with the given topology.
     */
    Member withTopology(Request.@Nullable Topology newTopology) {
      return new Member(
          group,
          id,
          epoch,
          instanceId,
          TIMEOUT_MS,
          newTopology,
          List.of(),
          "process-" + id,
          shutdownApplication);
    }

    Member withInstanceId(String newInstance) {
      return new Member(
          group,
          id,
          epoch,
          newInstance,
          timeoutMs,
          topology,
          owned,
          processId,
          shutdownApplication);
    }

    /**
     * Returns a StreamsGroupHeartbeat that reports the given active tasks. Each task is written as
     * {@code subtopology_partition}, such as {@code 0_1}.
     */
    Member owning(String... tasks) {
      TreeMap<String, List<Integer>> bySubtopology = new TreeMap<>();
      for (String task : tasks) {
        List<String> parts = List.of(task.split("_", 2));
        bySubtopology
            .computeIfAbsent(parts.get(0), subtopology -> new ArrayList<>())
            .add(Integer.valueOf(parts.get(1)));
      }
      List<Request.TaskIds> ids = new ArrayList<>();
      bySubtopology.forEach(
          (subtopology, partitions) -> ids.add(new Request.TaskIds(subtopology, partitions)));
      return new Member(
          group, id, epoch, instanceId, timeoutMs, topology, ids, processId, shutdownApplication);
    }

    Member requestingShutdown() {
      return new Member(group, id, epoch, instanceId, timeoutMs, topology, owned, processId, true);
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

  /** Waits until the broker's metadata has all the topics. */
  void awaitTopics(String... names) {
    List<Metadata.Request.Topic> topics =
        Stream.of(names).map(name -> new Metadata.Request.Topic(Uuid.ZERO, name)).toList();
    Await.until("the topics " + List.of(names), TIMEOUT, () -> exist(topics));
  }

  private boolean exist(List<Metadata.Request.Topic> topics) {
    try {
      Metadata.Response response =
          connection.sendAndReceive(
              ApiKey.METADATA,
              12,
              new Metadata.Request(topics, false, false, false),
              Metadata.Response.class);
      return response != null
          && response.topics().stream()
              .allMatch(topic -> topic.errorCode() == ErrorCode.NONE.code());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends a heartbeat and records the response. */
  Response heartbeat(String label, Member member) {
    Response response = send(member);
    record(label, response);
    return response;
  }

  /** Repeats a heartbeat until the response meets the condition, and records only that response. */
  Response heartbeatUntil(String label, Member member, Predicate<Response> condition) {
    Response[] last = new Response[1];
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

  private Response send(Member member) {
    boolean reportsTasks = member.owned != null;
    try {
      Response response =
          connection.sendAndReceive(
              ApiKey.STREAMS_GROUP_HEARTBEAT,
              1,
              new Request(
                  member.group,
                  member.id,
                  member.epoch,
                  0,
                  member.instanceId,
                  null,
                  member.timeoutMs,
                  member.topology,
                  member.owned,
                  reportsTasks ? List.of() : null,
                  reportsTasks ? List.of() : null,
                  member.processId,
                  null,
                  member.processId == null ? null : List.of(),
                  null,
                  null,
                  member.shutdownApplication),
              Response.class);
      if (response == null) {
        throw new IOException("connection closed");
      }
      return response;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the number of active tasks in the response, or -1 if the assignment is unchanged. */
  static int activeCount(Response response) {
    List<Response.TaskIds> tasks = response.activeTasks();
    return tasks == null
        ? -1
        : tasks.stream().mapToInt(taskIds -> taskIds.partitions().size()).sum();
  }

  private void record(String label, Response response) {
    transcript
        .append("? ")
        .append(label)
        .append('\n')
        .append(ErrorCode.forCode(response.errorCode()));
    if (response.errorCode() != 0) {
      transcript.append(' ').append(response.errorMessage());
    } else {
      transcript
          .append(" member=")
          .append(response.memberId())
          .append(" epoch=")
          .append(response.memberEpoch())
          .append(" active=")
          .append(activeCount(response));
      List<Response.Status> statuses = response.status();
      if (statuses != null) {
        statuses.forEach(status ->
            transcript
                .append("\n  ")
                .append(status.statusCode())
                .append(' ')
                .append(status.statusDetail()));
      }
    }
    transcript.append('\n');
  }

  String transcript() {
    return transcript.toString();
  }
}
