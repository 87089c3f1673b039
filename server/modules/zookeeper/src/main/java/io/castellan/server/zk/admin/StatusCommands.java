package io.castellan.server.zk.admin;

import static io.castellan.server.zk.admin.AdminServerCommand.alwaysAvailable;
import static io.castellan.server.zk.admin.AdminServerCommand.get;
import static io.castellan.server.zk.admin.AdminServerCommand.large;

import io.castellan.server.http.HttpCall;
import io.castellan.server.zk.metrics.ProposalSizeStats;
import io.castellan.server.zk.metrics.ZkResponseSizeStats;
import io.castellan.server.zk.pipeline.QuorumPeerMonitoringView;
import io.castellan.server.zk.pipeline.ZkSnapshotScheduler;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.server.zk.tree.DataTreeDigestHistory;
import io.castellan.server.zk.zab.ZabLeaderRole;
import io.castellan.zk.protocol.txn.TxnDigest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The AdminServer commands that report on the server as a whole. Field names and order match Apache
 * ZooKeeper.
 */
final class StatusCommands {
  private final AdminContext context;

  StatusCommands(AdminContext context) {
    this.context = context;
  }

  List<AdminServerCommand> all() {
    List<AdminServerCommand> all = new ArrayList<>(commonCommands());
    QuorumPeerMonitoringView peers = context.ensemble().peerView();
    all.addAll(peers == null ? standaloneCommands() : new EnsembleCommands(context, peers).all());
    return all;
  }

  private List<AdminServerCommand> commonCommands() {
    return List.of(
        get(List.of("configuration", "conf", "config"), background(context.config()::fields)),
        get(List.of("dirs"), background(context.config()::directoryFields)),
        alwaysAvailable(
            List.of("environment", "env", "envi"), background(EnviCommandReport::fields)),
        get(
            List.of("initial_configuration", "icfg"),
            background(() -> singleField("initial_configuration", context.config().initialText()))),
        alwaysAvailable(
            List.of("system_properties", "sysp"), background(StatusCommands::systemProperties)),
        alwaysAvailable(
            List.of("get_trace_mask", "gtmk"),
            inline(() -> singleField("tracemask", context.traceMask().get()))),
        alwaysAvailable(List.of("set_trace_mask", "stmk"), this::setTraceMask),
        get(List.of("hash"), onLane(this::digests)),
        get(
            List.of("is_read_only", "isro"),
            onLane(() -> singleField("read_only", context.ensemble().isReadOnly()))),
        get(List.of("last_snapshot", "lsnp"), inline(this::lastSnapshot)),
        alwaysAvailable(List.of("monitor", "mntr"), this::monitor),
        get(List.of("ruok"), inline(LinkedHashMap::new)),
        get(List.of("server_stats", "srvr"), onLaneThenSizes(this::serverStats)),
        get(List.of("stat_reset", "srst"), onLane(this::resetStats)),
        large(List.of("stats", "stat"), onLaneThenSizes(this::stats)));
  }

  /**
   * Returns the implementations that a standalone server uses for ensemble-related AdminServer
   * commands, such as {@code leader} and {@code observers}.
   */
  private static List<AdminServerCommand> standaloneCommands() {
    return List.of(
        get(
            List.of("leader", "lead"),
            (call, response) ->
                response.accept(CommandResponse.error(EnsembleCommands.NOT_INITIALIZED))),
        get(List.of("observers", "obsr"), inline(StatusCommands::observers)),
        get(List.of("observer_connection_stat_reset", "orst"), inline(LinkedHashMap::new)),
        get(List.of("voting_view"), inline(() -> singleField("current_config", Map.of()))),
        get(List.of("zabstate"), inline(StatusCommands::zabState)));
  }

  private static AdminServerCommand.Action inline(Supplier<Map<String, @Nullable Object>> fields) {
    return (call, response) -> response.accept(CommandResponse.fromQuery(fields));
  }

  private AdminServerCommand.Action background(Supplier<Map<String, @Nullable Object>> fields) {
    return (call, response) ->
        context.background().execute(() -> response.accept(CommandResponse.fromQuery(fields)));
  }

  private AdminServerCommand.Action onLane(Supplier<Map<String, @Nullable Object>> fields) {
    return (call, response) ->
        context.readOnLane(() -> CommandResponse.fromQuery(fields), response);
  }

  /**
   * Returns the implementation of an AdminServer command that reports directory sizes. The other
   * response fields are read on the ensemble lane first. The sizes are then added on the background
   * executor.
   */
  private AdminServerCommand.Action onLaneThenSizes(
      Supplier<Map<String, @Nullable Object>> fields) {
    return (call, response) ->
        context.readOnLane(
            () -> CommandResponse.fromQuery(fields),
            result ->
                response.accept(
                    result.error() == null
                        ? CommandResponse.fromQuery(() -> addDirectorySizes(result.fields()))
                        : result));
  }

  private Map<String, @Nullable Object> addDirectorySizes(Map<String, @Nullable Object> fields) {
    if (fields.get("server_stats") instanceof Map<?, ?> stats) {
      fields.put("server_stats", context.config().withSizes(stats));
    }
    return fields;
  }

  private static Map<String, @Nullable Object> singleField(String key, @Nullable Object value) {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put(key, value);
    return fields;
  }

  private void setTraceMask(HttpCall call, Consumer<CommandResponse> response) {
    String maskParameter = call.parameter("traceMask");
    if (maskParameter == null) {
      response.accept(CommandResponse.error("setTraceMask requires long traceMask argument"));
      return;
    }
    try {
      long mask = context.traceMask().set(Long.parseLong(maskParameter));
      response.accept(CommandResponse.of("tracemask", mask));
    } catch (NumberFormatException e) {
      response.accept(
          CommandResponse.error(
              "setTraceMask requires long traceMask argument, got " + maskParameter));
    }
  }

  private static Map<String, @Nullable Object> systemProperties() {
    Map<String, @Nullable Object> fields = new TreeMap<>();
    for (String name : System.getProperties().stringPropertyNames()) {
      String lower = name.toLowerCase(Locale.ROOT);
      boolean secret = lower.endsWith("password") || lower.endsWith("superdigest");
      fields.put(name, secret ? "[hidden]" : System.getProperty(name));
    }
    return fields;
  }

  private Map<String, @Nullable Object> digests() {
    List<Map<String, Object>> digests = new ArrayList<>();
    for (DataTreeDigestHistory.Entry entry : context.ensemble().tree().digests().entries()) {
      Map<String, Object> digest = new LinkedHashMap<>();
      digest.put("zxid", entry.zxid());
      digest.put("digest", entry.digest());
      digest.put("digest_version", TxnDigest.VERSION);
      digests.add(digest);
    }
    return singleField("digests", digests);
  }

  private Map<String, @Nullable Object> lastSnapshot() {
    ZkSnapshotScheduler.SnapshotInfo last = context.snapshots().last();
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("zxid", last == null ? "-1" : Long.toHexString(last.zxid()));
    fields.put("timestamp", last == null ? -1 : last.finishedAtSeconds());
    return fields;
  }

  /**
   * Runs the {@code monitor} command, which responds with HTTP status 500 if the server has no
   * quorum. In Apache ZooKeeper, this is the only command that uses status 500 in that case.
   */
  private void monitor(HttpCall call, Consumer<CommandResponse> response) {
    context.query(
        () ->
            context.isServing()
                ? Optional.of(context.monitorSnapshot())
                : Optional.<MntrMetricsSnapshot>empty(),
        result ->
            response.accept(
                result
                    .map(MntrMetricsSnapshot::fields)
                    .map(CommandResponse::of)
                    .orElseGet(() ->
                        CommandResponse.error(
                            CommandResponse.INTERNAL_SERVER_ERROR, AdminContext.NOT_SERVING))),
        () -> response.accept(CommandResponse.failed()));
  }

  private Map<String, @Nullable Object> resetStats() {
    context.resetServerStats();
    return new LinkedHashMap<>();
  }

  private Map<String, @Nullable Object> stats() {
    Map<String, @Nullable Object> fields = serverStats();
    List<Object> plain = new ArrayList<>();
    List<Object> secure = new ArrayList<>();
    for (ZkServerCnxn client : context.clients().all()) {
      (client.isSecure() ? secure : plain).add(ConnectionCommands.briefFields(client));
    }
    fields.put("connections", plain);
    fields.put("secure_connections", secure);
    return fields;
  }

  private Map<String, @Nullable Object> serverStats() {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("version", ZkServerVersion.TEXT);
    fields.put("read_only", context.ensemble().isReadOnly());
    fields.put("server_stats", statistics());
    fields.put("client_response", responseSizes());
    QuorumPeerMonitoringView peers = context.ensemble().peerView();
    if (peers != null && context.ensemble().role() instanceof ZabLeaderRole) {
      ProposalSizeStats sizes = peers.metrics().proposalSizes();
      fields.put("proposal_stats", sizes(sizes.last(), sizes.min(), sizes.max()));
    }
    fields.put("node_count", FourLetterStatFormatter.nodeCount(context.ensemble()));
    return fields;
  }

  private Map<String, @Nullable Object> statistics() {
    var stats = context.clients().stats();
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("packets_sent", stats.sent());
    fields.put("packets_received", stats.received());
    fields.put("fsync_threshold_exceed_count", context.metrics().txnLog().slowFsyncCount());
    fields.put("client_response_stats", responseSizes());
    fields.put("provider_null", false);
    fields.put("last_processed_zxid", context.ensemble().tree().lastZxid());
    fields.put("outstanding_requests", context.clients().outstanding().count());
    fields.put("server_state", context.ensemble().mode());
    fields.put("avg_latency", FourLetterStatFormatter.averageMs(stats.latency()));
    fields.put("max_latency", stats.latency().maxMs());
    fields.put("min_latency", stats.latency().minMs());
    fields.put("num_alive_client_connections", context.clients().all().size());
    fields.put("uptime", context.lane().clock().monotonicMs() - context.startedMs());
    fields.put("auth_failed_count", context.metrics().requestProcessing().authFailedCount());
    fields.put("non_mtlsremote_conn_count", context.metrics().connections().remotePlaintextCount());
    fields.put("non_mtlslocal_conn_count", context.metrics().connections().localPlaintextCount());
    return fields;
  }

  private Map<String, @Nullable Object> responseSizes() {
    ZkResponseSizeStats sizes = context.metrics().connections().responseSizes();
    return sizes(sizes.last(), sizes.min(), sizes.max());
  }

  private static Map<String, @Nullable Object> sizes(int last, int min, int max) {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("last_buffer_size", last);
    fields.put("min_buffer_size", min);
    fields.put("max_buffer_size", max);
    return fields;
  }

  private static Map<String, @Nullable Object> observers() {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("synced_observers", 0);
    fields.put("observers", List.of());
    return fields;
  }

  private static Map<String, @Nullable Object> zabState() {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("voting", false);
    fields.put("zabstate", "");
    return fields;
  }
}
