package io.castellan.server.zk.admin;

import io.castellan.server.config.TextRelease;
import io.castellan.server.lane.Clock;
import io.castellan.server.logging.LogMessageEscaper;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.request.ZkConnectionRegistry;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.server.zk.session.SessionTrackerEntry;
import io.castellan.server.zk.zab.ZabLeaderRole;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Formats the output of the {@code dump} four-letter word: sessions, their ephemeral znodes, and
 * connections.
 */
final class DumpFormatter {
  private DumpFormatter() {}

  static String of(TextRelease release, ZkConnectionRegistry clients, ZkWritePipeline ensemble) {
    StringBuilder text = new StringBuilder("SessionTracker dump:\n");
    Clock clock = ensemble.lane().clock();
    if (ensemble.isStandalone()
        || ensemble.role() instanceof ZabLeaderRole
        || !release.isFrom(TextRelease.R3_5)) {
      appendSessions(release, text, ensemble.sessions().byDeadline(), clock);
    } else {
      appendLearnerSessions(release, text, ensemble, clock);
    }
    text.append("ephemeral nodes dump:\n");
    appendEphemerals(text, ensemble.tree().ephemerals().bySession());
    if (release.isFrom(TextRelease.R3_5)) {
      text.append("Connections dump:\n");
      appendConnections(text, clients, clock);
    }
    return text.toString();
  }

  /**
   * Appends the sessions of a follower or observer. Only the leader expires global sessions, so a
   * learner lists their timeouts instead of their deadlines.
   */
  private static void appendLearnerSessions(
      TextRelease release, StringBuilder text, ZkWritePipeline ensemble, Clock clock) {
    Map<Long, List<SessionTrackerEntry>> local = new TreeMap<>();
    ensemble
        .sessions()
        .byDeadline()
        .forEach((deadlineMs, bucket) ->
            bucket.stream()
                .filter(SessionTrackerEntry::isLocal)
                .forEach(session ->
                    local.computeIfAbsent(deadlineMs, key -> new ArrayList<>()).add(session)));
    if (!local.isEmpty()) {
      appendSessions(release, text.append("Local "), local, clock);
    }
    Map<Long, Integer> global = new TreeMap<>(ensemble.tree().sessions());
    text.append("Global Sessions(").append(global.size()).append("):\n");
    global.forEach((id, timeoutMs) ->
        text.append("0x")
            .append(Long.toHexString(id))
            .append('\t')
            .append(timeoutMs)
            .append("ms\n"));
  }

  private static void appendSessions(
      TextRelease release,
      StringBuilder text,
      Map<Long, ? extends Collection<SessionTrackerEntry>> byDeadline,
      Clock clock) {
    int count = byDeadline.values().stream().mapToInt(Collection::size).sum();
    text.append("Session Sets (")
        .append(byDeadline.size())
        .append(release.isFrom(TextRelease.R3_5) ? ")/(" + count : "")
        .append("):\n");
    byDeadline.forEach((deadlineMs, bucket) -> {
      appendExpiry(text, bucket.size(), deadlineMs, clock);
      for (SessionTrackerEntry session : bucket) {
        text.append("\t0x").append(Long.toHexString(session.id())).append('\n');
      }
    });
  }

  private static void appendEphemerals(StringBuilder text, Map<Long, Set<String>> bySession) {
    text.append("Sessions with Ephemerals (").append(bySession.size()).append("):\n");
    bySession.forEach((session, paths) -> {
      text.append("0x").append(Long.toHexString(session)).append(":\n");
      paths.forEach(path -> text.append('\t').append(LogMessageEscaper.escape(path)).append('\n'));
    });
  }

  private static void appendConnections(
      StringBuilder text, ZkConnectionRegistry clients, Clock clock) {
    Map<Long, List<ZkServerCnxn>> byDeadline = new TreeMap<>();
    for (ZkServerCnxn client : clients.all()) {
      byDeadline.computeIfAbsent(client.deadlineMs(), deadline -> new ArrayList<>()).add(client);
    }
    text.append("Connections Sets (")
        .append(byDeadline.size())
        .append(")/(")
        .append(clients.all().size())
        .append("):\n");
    byDeadline.forEach((deadlineMs, bucket) -> {
      appendExpiry(text, bucket.size(), deadlineMs, clock);
      for (ZkServerCnxn client : bucket) {
        SessionTrackerEntry session = client.session();
        text.append("\tip: ")
            .append(client.remoteAddress())
            .append(" sessionId: 0x")
            .append(Long.toHexString(session == null ? 0 : session.id()))
            .append('\n');
      }
    });
  }

  /**
   * Appends the heading for a group of sessions that expire at the same time. The monotonic
   * deadline is printed as a date.
   */
  private static void appendExpiry(StringBuilder text, int count, long deadlineMs, Clock clock) {
    long wallMs = clock.wallClockMs() + (deadlineMs - clock.monotonicMs());
    text.append(count).append(" expire at ").append(ZkDateFormat.of(wallMs)).append(":\n");
  }
}
