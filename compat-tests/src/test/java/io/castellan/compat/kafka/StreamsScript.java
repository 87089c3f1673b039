package io.castellan.compat.kafka;

import io.castellan.compat.harness.Waiting;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Response;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Sends StreamsGroupHeartbeat requests to a broker and records the responses in a transcript. */
final class StreamsScript {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int TIMEOUT_MS = 300_000;

  private final MessageSession session;
  private final StringBuilder told = new StringBuilder();

  StreamsScript(MessageSession session) {
    this.session = session;
  }

  /** The fields of a heartbeat. A null or -1 field means unchanged. */
  record Member(
      String group,
      String id,
      int epoch,
      @Nullable String instance,
      int timeoutMs,
      Request.@Nullable Topology topology,
      @Nullable List<Request.TaskIds> owned,
      @Nullable String process,
      boolean endsAll) {

    static Member of(String group, String id, int epoch) {
      return new Member(group, id, epoch, null, -1, null, null, null, false);
    }

    /** Returns a full heartbeat with a topology, as sent on joining. */
    Member running(Request.@Nullable Topology runs) {
      return new Member(
          group, id, epoch, instance, TIMEOUT_MS, runs, List.of(), "process-" + id, endsAll);
    }

    Member as(String newInstance) {
      return new Member(
          group, id, epoch, newInstance, timeoutMs, topology, owned, process, endsAll);
    }

    /** Returns a heartbeat that reports the given active tasks, such as {@code 0_1}. */
    Member owning(String... tasks) {
      TreeMap<String, List<Integer>> byPart = new TreeMap<>();
      for (String task : tasks) {
        List<String> parts = List.of(task.split("_", 2));
        byPart
            .computeIfAbsent(parts.get(0), part -> new ArrayList<>())
            .add(Integer.valueOf(parts.get(1)));
      }
      List<Request.TaskIds> ids = new ArrayList<>();
      byPart.forEach((part, partitions) -> ids.add(new Request.TaskIds(part, partitions)));
      return new Member(group, id, epoch, instance, timeoutMs, topology, ids, process, endsAll);
    }

    Member endingAll() {
      return new Member(group, id, epoch, instance, timeoutMs, topology, owned, process, true);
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
  Response say(String what, Member member) {
    Response answer = ask(member);
    write(what, answer);
    return answer;
  }

  /** Repeats a heartbeat until the response meets the condition, and records only that response. */
  Response sayUntil(String what, Member member, Predicate<Response> is) {
    Response[] last = new Response[1];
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

  private Response ask(Member member) {
    boolean all = member.owned != null;
    try {
      Response answer =
          session.ask(
              ApiKey.STREAMS_GROUP_HEARTBEAT,
              1,
              new Request(
                  member.group,
                  member.id,
                  member.epoch,
                  0,
                  member.instance,
                  null,
                  member.timeoutMs,
                  member.topology,
                  member.owned,
                  all ? List.of() : null,
                  all ? List.of() : null,
                  member.process,
                  null,
                  member.process == null ? null : List.of(),
                  null,
                  null,
                  member.endsAll),
              Response.class);
      if (answer == null) {
        throw new IOException("connection closed");
      }
      return answer;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the number of active tasks in the response, or -1 if the assignment is unchanged. */
  static int activeCount(Response answer) {
    List<Response.TaskIds> tasks = answer.activeTasks();
    return tasks == null ? -1 : tasks.stream().mapToInt(part -> part.partitions().size()).sum();
  }

  private void write(String what, Response answer) {
    told.append("? ").append(what).append('\n').append(ErrorCode.forCode(answer.errorCode()));
    if (answer.errorCode() != 0) {
      told.append(' ').append(answer.errorMessage());
    } else {
      told.append(" member=")
          .append(answer.memberId())
          .append(" epoch=")
          .append(answer.memberEpoch())
          .append(" active=")
          .append(activeCount(answer));
      List<Response.Status> statuses = answer.status();
      if (statuses != null) {
        statuses.forEach(
            status ->
                told.append("\n  ")
                    .append(status.statusCode())
                    .append(' ')
                    .append(status.statusDetail()));
      }
    }
    told.append('\n');
  }

  String told() {
    return told.toString();
  }
}
