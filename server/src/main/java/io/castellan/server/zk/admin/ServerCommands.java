package io.castellan.server.zk.admin;

import static io.castellan.server.zk.admin.AdminCommand.always;
import static io.castellan.server.zk.admin.AdminCommand.get;
import static io.castellan.server.zk.admin.AdminCommand.large;

import io.castellan.server.http.HttpCall;
import io.castellan.server.zk.ensemble.Leading;
import io.castellan.server.zk.metrics.ProposalSizes;
import io.castellan.server.zk.metrics.ResponseSizes;
import io.castellan.server.zk.peer.Peers;
import io.castellan.server.zk.peer.Snapshots;
import io.castellan.server.zk.request.Client;
import io.castellan.server.zk.tree.DigestHistory;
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
final class ServerCommands {
  private final AdminRooms rooms;

  ServerCommands(AdminRooms rooms) {
    this.rooms = rooms;
  }

  List<AdminCommand> all() {
    List<AdminCommand> all = new ArrayList<>(ofEveryServer());
    Peers peers = rooms.ensemble().peers();
    all.addAll(peers == null ? ofAServerAlone() : new EnsembleCommands(rooms, peers).all());
    return all;
  }

  private List<AdminCommand> ofEveryServer() {
    return List.of(
        get(List.of("configuration", "conf", "config"), background(rooms.config()::keys)),
        get(List.of("dirs"), background(rooms.config()::directoryKeys)),
        always(List.of("environment", "env", "envi"), background(Environment::keys)),
        get(
            List.of("initial_configuration", "icfg"),
            background(() -> one("initial_configuration", rooms.config().initialText()))),
        always(List.of("system_properties", "sysp"), background(ServerCommands::systemProperties)),
        always(List.of("get_trace_mask", "gtmk"), now(() -> one("tracemask", rooms.trace().get()))),
        always(List.of("set_trace_mask", "stmk"), this::setTraceMask),
        get(List.of("hash"), onLane(this::digests)),
        get(
            List.of("is_read_only", "isro"),
            onLane(() -> one("read_only", rooms.ensemble().isReadOnly()))),
        get(List.of("last_snapshot", "lsnp"), now(this::lastSnapshot)),
        always(List.of("monitor", "mntr"), this::monitor),
        get(List.of("ruok"), now(LinkedHashMap::new)),
        get(List.of("server_stats", "srvr"), onLaneThenSizes(this::serverStats)),
        get(List.of("stat_reset", "srst"), onLane(this::resetStats)),
        large(List.of("stats", "stat"), onLaneThenSizes(this::stats)));
  }

  /** Returns the ensemble commands with the responses that a standalone server gives. */
  private static List<AdminCommand> ofAServerAlone() {
    return List.of(
        get(
            List.of("leader", "lead"),
            (call, answer) -> answer.accept(CommandAnswer.error(EnsembleCommands.NO_PEER))),
        get(List.of("observers", "obsr"), now(ServerCommands::observers)),
        get(List.of("observer_connection_stat_reset", "orst"), now(LinkedHashMap::new)),
        get(List.of("voting_view"), now(() -> one("current_config", Map.of()))),
        get(List.of("zabstate"), now(ServerCommands::zabState)));
  }

  private static AdminCommand.Action now(Supplier<Map<String, @Nullable Object>> keys) {
    return (call, answer) -> answer.accept(CommandAnswer.lookedUp(keys));
  }

  private AdminCommand.Action background(Supplier<Map<String, @Nullable Object>> keys) {
    return (call, answer) ->
        rooms.background().execute(() -> answer.accept(CommandAnswer.lookedUp(keys)));
  }

  private AdminCommand.Action onLane(Supplier<Map<String, @Nullable Object>> keys) {
    return (call, answer) -> rooms.look(() -> CommandAnswer.lookedUp(keys), answer);
  }

  /**
   * Reads the fields on the ensemble lane, then adds the directory sizes on the background
   * executor.
   */
  private AdminCommand.Action onLaneThenSizes(Supplier<Map<String, @Nullable Object>> keys) {
    return (call, answer) ->
        rooms.look(
            () -> CommandAnswer.lookedUp(keys),
            seen ->
                answer.accept(
                    seen.error() == null
                        ? CommandAnswer.lookedUp(() -> sized(seen.keys()))
                        : seen));
  }

  private Map<String, @Nullable Object> sized(Map<String, @Nullable Object> keys) {
    if (keys.get("server_stats") instanceof Map<?, ?> stats) {
      keys.put("server_stats", rooms.config().withSizes(stats));
    }
    return keys;
  }

  private static Map<String, @Nullable Object> one(String key, @Nullable Object value) {
    Map<String, @Nullable Object> keys = new LinkedHashMap<>();
    keys.put(key, value);
    return keys;
  }

  private void setTraceMask(HttpCall call, Consumer<CommandAnswer> answer) {
    String asked = call.parameter("traceMask");
    if (asked == null) {
      answer.accept(CommandAnswer.error("setTraceMask requires long traceMask argument"));
      return;
    }
    try {
      long mask = rooms.trace().set(Long.parseLong(asked));
      answer.accept(CommandAnswer.of("tracemask", mask));
    } catch (NumberFormatException e) {
      answer.accept(
          CommandAnswer.error("setTraceMask requires long traceMask argument, got " + asked));
    }
  }

  private static Map<String, @Nullable Object> systemProperties() {
    Map<String, @Nullable Object> keys = new TreeMap<>();
    for (String name : System.getProperties().stringPropertyNames()) {
      String lower = name.toLowerCase(Locale.ROOT);
      boolean secret = lower.endsWith("password") || lower.endsWith("superdigest");
      keys.put(name, secret ? "[hidden]" : System.getProperty(name));
    }
    return keys;
  }

  private Map<String, @Nullable Object> digests() {
    List<Map<String, Object>> digests = new ArrayList<>();
    for (DigestHistory.Entry entry : rooms.ensemble().tree().digests().entries()) {
      Map<String, Object> digest = new LinkedHashMap<>();
      digest.put("zxid", entry.zxid());
      digest.put("digest", entry.digest());
      digest.put("digest_version", TxnDigest.VERSION);
      digests.add(digest);
    }
    return one("digests", digests);
  }

  private Map<String, @Nullable Object> lastSnapshot() {
    Snapshots.Written last = rooms.snapshots().last();
    Map<String, @Nullable Object> keys = new LinkedHashMap<>();
    keys.put("zxid", last == null ? "-1" : Long.toHexString(last.zxid()));
    keys.put("timestamp", last == null ? -1 : last.atSeconds());
    return keys;
  }

  /**
   * Runs {@code monitor}. It is the only command for which Apache ZooKeeper returns status 500
   * without a quorum.
   */
  private void monitor(HttpCall call, Consumer<CommandAnswer> answer) {
    rooms.query(
        () -> rooms.isServing() ? Optional.of(rooms.monitored()) : Optional.<Monitored>empty(),
        seen ->
            answer.accept(
                seen.map(ServerCommands::monitorKeys)
                    .map(CommandAnswer::of)
                    .orElseGet(
                        () -> CommandAnswer.error(CommandAnswer.FAILED, AdminRooms.NOT_SERVING))),
        () -> answer.accept(CommandAnswer.failed()));
  }

  private static Map<String, @Nullable Object> monitorKeys(Monitored seen) {
    Map<String, @Nullable Object> keys = new LinkedHashMap<>();
    keys.put("version", ServerVersion.TEXT);
    keys.put("server_state", seen.mode());
    if (seen.peerState() != null) {
      keys.put("peer_state", seen.peerState());
    }
    FlatMetrics.forEach(seen.reading(), keys::put);
    return keys;
  }

  private Map<String, @Nullable Object> resetStats() {
    rooms.resetServer();
    return new LinkedHashMap<>();
  }

  private Map<String, @Nullable Object> stats() {
    Map<String, @Nullable Object> keys = serverStats();
    List<Object> plain = new ArrayList<>();
    List<Object> secure = new ArrayList<>();
    for (Client client : rooms.clients().all()) {
      (client.isSecure() ? secure : plain).add(ConnectionCommands.brief(client));
    }
    keys.put("connections", plain);
    keys.put("secure_connections", secure);
    return keys;
  }

  private Map<String, @Nullable Object> serverStats() {
    Map<String, @Nullable Object> keys = new LinkedHashMap<>();
    keys.put("version", ServerVersion.TEXT);
    keys.put("read_only", rooms.ensemble().isReadOnly());
    keys.put("server_stats", statistics());
    keys.put("client_response", responseSizes());
    Peers peers = rooms.ensemble().peers();
    if (peers != null && rooms.ensemble().role() instanceof Leading) {
      ProposalSizes sizes = peers.metrics().proposalSizes();
      keys.put("proposal_stats", sizes(sizes.last(), sizes.min(), sizes.max()));
    }
    keys.put("node_count", StatText.nodeCount(rooms.ensemble()));
    return keys;
  }

  private Map<String, @Nullable Object> statistics() {
    var stats = rooms.clients().stats();
    Map<String, @Nullable Object> keys = new LinkedHashMap<>();
    keys.put("packets_sent", stats.sent());
    keys.put("packets_received", stats.received());
    keys.put("fsync_threshold_exceed_count", rooms.metrics().log().slowForceCount());
    keys.put("client_response_stats", responseSizes());
    keys.put("provider_null", false);
    keys.put("last_processed_zxid", rooms.ensemble().tree().lastZxid());
    keys.put("outstanding_requests", rooms.clients().outstanding().count());
    keys.put("server_state", rooms.ensemble().mode());
    keys.put("avg_latency", StatText.averageMs(stats.latency()));
    keys.put("max_latency", stats.latency().maxMs());
    keys.put("min_latency", stats.latency().minMs());
    keys.put("num_alive_client_connections", rooms.clients().all().size());
    keys.put("uptime", rooms.lane().clock().monotonicMs() - rooms.startedMs());
    keys.put("auth_failed_count", rooms.metrics().lane().authFailedCount());
    keys.put("non_mtlsremote_conn_count", rooms.metrics().connections().plainFromElsewhere());
    keys.put("non_mtlslocal_conn_count", rooms.metrics().connections().plainFromHere());
    return keys;
  }

  private Map<String, @Nullable Object> responseSizes() {
    ResponseSizes sizes = rooms.metrics().connections().responseSizes();
    return sizes(sizes.last(), sizes.min(), sizes.max());
  }

  private static Map<String, @Nullable Object> sizes(int last, int min, int max) {
    Map<String, @Nullable Object> keys = new LinkedHashMap<>();
    keys.put("last_buffer_size", last);
    keys.put("min_buffer_size", min);
    keys.put("max_buffer_size", max);
    return keys;
  }

  private static Map<String, @Nullable Object> observers() {
    Map<String, @Nullable Object> keys = new LinkedHashMap<>();
    keys.put("synced_observers", 0);
    keys.put("observers", List.of());
    return keys;
  }

  private static Map<String, @Nullable Object> zabState() {
    Map<String, @Nullable Object> keys = new LinkedHashMap<>();
    keys.put("voting", false);
    keys.put("zabstate", "");
    return keys;
  }
}
