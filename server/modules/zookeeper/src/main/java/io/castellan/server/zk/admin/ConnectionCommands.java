package io.castellan.server.zk.admin;

import static io.castellan.server.zk.admin.AdminServerCommand.get;
import static io.castellan.server.zk.admin.AdminServerCommand.large;

import io.castellan.server.zk.request.ZkConnectionStats;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.server.zk.session.SessionTrackerEntry;
import io.castellan.server.zk.tree.ServerSideZnodeWatcher;
import io.castellan.zk.protocol.jute.JuteNullStringMarker;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The AdminServer commands that report connections, sessions, watches and ephemeral znodes. */
final class ConnectionCommands {
  private final AdminContext context;

  ConnectionCommands(AdminContext context) {
    this.context = context;
  }

  List<AdminServerCommand> all() {
    return List.of(
        large(List.of("connections", "cons"), onLane(this::connections)),
        get(List.of("connection_stat_reset", "crst"), onLane(this::resetConnectionStats)),
        large(List.of("dump"), onLane(this::dump)),
        get(List.of("watch_summary", "wchs"), onLane(this::watchSummary)),
        large(List.of("watches", "wchc"), onLane(this::watches)),
        large(List.of("watches_by_path", "wchp"), onLane(this::watchesByPath)));
  }

  private AdminServerCommand.Action onLane(Supplier<Map<String, @Nullable Object>> fields) {
    return (call, response) ->
        context.readOnLane(() -> CommandResponse.fromQuery(fields), response);
  }

  private Map<String, @Nullable Object> resetConnectionStats() {
    context.resetConnectionStats();
    return new LinkedHashMap<>();
  }

  private Map<String, @Nullable Object> connections() {
    List<Object> plain = new ArrayList<>();
    List<Object> secure = new ArrayList<>();
    for (ZkServerCnxn client : context.clients().all()) {
      Map<String, Object> fields = briefFields(client);
      SessionTrackerEntry session = client.session();
      if (session != null) {
        addSessionFields(fields, client.stats(), session);
      }
      (client.isSecure() ? secure : plain).add(fields);
    }
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("connections", plain);
    fields.put("secure_connections", secure);
    return fields;
  }

  /** Returns the fields that the {@code stats} command reports for a connection. */
  static Map<String, Object> briefFields(ZkServerCnxn client) {
    ZkConnectionStats stats = client.stats();
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("remote_socket_address", client.remoteAddress().substring(1));
    fields.put("interest_ops", client.sentFourLetterWord() ? 0 : 1);
    fields.put("outstanding_requests", client.outstanding());
    fields.put("packets_received", stats.received());
    fields.put("packets_sent", stats.sent());
    return fields;
  }

  private static void addSessionFields(
      Map<String, Object> fields, ZkConnectionStats stats, SessionTrackerEntry session) {
    fields.put("session_id", session.id());
    fields.put("last_operation", stats.lastOperation());
    fields.put("established", stats.establishedMs());
    fields.put("session_timeout", session.timeoutMs());
    fields.put("last_cxid", stats.lastXid());
    fields.put("last_zxid", stats.lastZxid());
    fields.put("last_response_time", stats.lastResponseMs());
    fields.put("last_latency", stats.lastLatencyMs());
    fields.put("min_latency", stats.latency().minMs());
    fields.put("avg_latency", (long) stats.latency().averageMs());
    fields.put("max_latency", stats.latency().maxMs());
  }

  private Map<String, @Nullable Object> dump() {
    Map<Long, List<Long>> sessionsByExpiry = new TreeMap<>();
    context
        .ensemble()
        .sessions()
        .byDeadline()
        .forEach((deadlineMs, sessions) ->
            sessionsByExpiry.put(
                deadlineMs, sessions.stream().map(SessionTrackerEntry::id).toList()));
    Map<Long, List<String>> ephemerals = new TreeMap<>();
    context
        .ensemble()
        .tree()
        .ephemerals()
        .bySession()
        .forEach((session, paths) -> ephemerals.put(session, List.copyOf(paths)));
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("expiry_time_to_session_ids", sessionsByExpiry);
    fields.put("session_id_to_ephemeral_paths", ephemerals);
    return fields;
  }

  private Map<String, @Nullable Object> watchSummary() {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("num_connections", WatchFormatter.watchingConnectionCount(context.clients()));
    fields.put("num_paths", context.ensemble().watches().dataPathCount());
    fields.put("num_total_watches", context.ensemble().watches().dataWatchCount());
    return fields;
  }

  private Map<String, @Nullable Object> watches() {
    Map<Long, List<String>> bySession = new TreeMap<>();
    for (ZkServerCnxn client : context.clients().all()) {
      if (!client.watched().dataPaths().isEmpty()) {
        bySession.put(
            sessionIdOf(client),
            client.watched().dataPaths().stream().map(JuteNullStringMarker::printable).toList());
      }
    }
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("session_id_to_watched_paths", bySession);
    return fields;
  }

  private Map<String, @Nullable Object> watchesByPath() {
    Map<String, List<Long>> byPath = new TreeMap<>();
    context
        .ensemble()
        .watches()
        .forEachDataPath((path, watchers) ->
            byPath.put(
                JuteNullStringMarker.printable(path),
                watchers.stream().map(ConnectionCommands::sessionIdOf).toList()));
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("path_to_session_ids", byPath);
    return fields;
  }

  private static Long sessionIdOf(ServerSideZnodeWatcher watcher) {
    SessionTrackerEntry session = ((ZkServerCnxn) watcher).session();
    return session == null ? 0L : session.id();
  }
}
