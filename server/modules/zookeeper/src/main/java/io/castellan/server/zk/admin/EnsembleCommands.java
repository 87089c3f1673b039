package io.castellan.server.zk.admin;

import static io.castellan.server.zk.admin.AdminServerCommand.get;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.zk.pipeline.LearnerConnectionStats;
import io.castellan.server.zk.pipeline.QuorumPeerMonitoringView;
import io.castellan.server.zk.zab.ConnectedLearnerRegistry;
import io.castellan.server.zk.zab.Zxid;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The AdminServer commands that report on the ensemble. Field names and order match Apache
 * ZooKeeper.
 */
final class EnsembleCommands {
  /** The error that the {@code leader} command returns on a standalone or read-only server. */
  static final String NOT_INITIALIZED = "server is not initialized";

  private final AdminContext context;
  private final QuorumPeerMonitoringView peers;

  EnsembleCommands(AdminContext context, QuorumPeerMonitoringView peers) {
    this.context = context;
    this.peers = peers;
  }

  List<AdminServerCommand> all() {
    return List.of(
        get(
            List.of("leader", "lead"),
            (call, response) ->
                context.readOnLane(
                    () ->
                        context.ensemble().isReadOnly()
                            ? CommandResponse.error(NOT_INITIALIZED)
                            : CommandResponse.fromQuery(this::leader),
                    response)),
        get(List.of("observers", "obsr"), onLane(this::observers)),
        get(List.of("observer_connection_stat_reset", "orst"), onLane(this::resetObserverStats)),
        get(List.of("voting_view"), onLane(this::votingView)),
        AdminServerCommand.alwaysAvailable(List.of("zabstate"), onLane(this::zabState)));
  }

  private AdminServerCommand.Action onLane(Supplier<Map<String, @Nullable Object>> fields) {
    return (call, response) ->
        context.readOnLane(() -> CommandResponse.fromQuery(fields), response);
  }

  private Map<String, @Nullable Object> leader() {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    ServerLine line = peers.membership().find(peers.leader());
    fields.put("is_leader", peers.leader() == peers.serverId());
    fields.put("leader_id", peers.leader());
    fields.put("leader_ip", line == null ? "" : line.addresses().get(0).host());
    return fields;
  }

  private Map<String, @Nullable Object> observers() {
    ConnectedLearnerRegistry learners = context.ensemble().role().learners();
    List<Object> observers = new ArrayList<>();
    if (learners != null) {
      learners.forEachSyncedObserver((connection, serverId) -> {
        Map<String, Object> observer = new LinkedHashMap<>();
        observer.put("remote_socket_address", peers.addressOf(connection));
        observer.put("sid", serverId);
        LearnerConnectionStats stats = peers.learnerStats(connection);
        if (stats != null) {
          observer.put("established", stats.establishedMs());
          observer.put("queued_packets", stats.queuedPackets());
          observer.put("queued_packets_size", stats.queuedBytes());
          observer.put("packets_received", stats.received());
          observer.put("packets_sent", stats.sent());
          observer.put("requests", stats.requests());
          observer.put("last_zxid", stats.lastZxid());
        }
        observers.add(observer);
      });
    }
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("synced_observers", observers.size());
    fields.put("observers", observers);
    return fields;
  }

  private Map<String, @Nullable Object> resetObserverStats() {
    ConnectedLearnerRegistry learners = context.ensemble().role().learners();
    if (learners != null) {
      learners.forEachSyncedObserver((connection, serverId) -> peers.resetLearnerStats(connection));
    }
    return new LinkedHashMap<>();
  }

  private Map<String, @Nullable Object> votingView() {
    Map<String, Object> voters = new TreeMap<>();
    Membership membership = peers.membership();
    for (ServerLine server : membership.servers()) {
      if (!server.observer() && !context.ensemble().isReadOnly()) {
        Map<String, Object> voter = new LinkedHashMap<>();
        voter.put("server_addresses", quorumAddresses(server));
        voter.put("election_addresses", electionAddresses(server));
        voter.put("client_address", clientAddress(server));
        voter.put("learner_type", "participant");
        voters.put(Long.toString(server.id()), voter);
      }
    }
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("current_config", voters);
    return fields;
  }

  private static List<String> quorumAddresses(ServerLine server) {
    return server.addresses().stream().map(a -> address(a.host(), a.quorumPort())).toList();
  }

  private static List<String> electionAddresses(ServerLine server) {
    return server.addresses().stream().map(a -> address(a.host(), a.electionPort())).toList();
  }

  private static String address(String host, int port) {
    String displayHost = host.isEmpty() ? "0.0.0.0" : host;
    return (displayHost.indexOf(':') >= 0 ? "[" + displayHost + "]" : displayHost) + ":" + port;
  }

  private Map<String, @Nullable Object> zabState() {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    ServerLine self = peers.membership().find(peers.serverId());
    if (!context.ensemble().isServing() || self == null) {
      fields.put("voting", false);
      fields.put("zabstate", "");
      return fields;
    }
    long zxid = context.ensemble().tree().lastZxid();
    fields.put("myid", peers.serverId());
    fields.put("is_leader", peers.leader() == peers.serverId());
    fields.put("quorum_address", multipleAddressesFields(self, quorumAddresses(self)));
    fields.put("election_address", multipleAddressesFields(self, electionAddresses(self)));
    fields.put("client_address", clientAddress());
    fields.put("voting", !self.observer());
    fields.put("last_zxid", Zxid.hex(zxid));
    fields.put("zab_epoch", Zxid.epoch(zxid));
    fields.put("zab_counter", Zxid.counter(zxid));
    fields.put("zabstate", context.ensemble().role().phase().text());
    return fields;
  }

  /**
   * Returns a server's client address. For another server it is known only if its {@code server.N}
   * entry includes it.
   */
  private String clientAddress(ServerLine server) {
    ServerLine.Client client = server.client();
    if (client != null) {
      return address(client.host(), client.port());
    }
    return server.id() == peers.serverId() ? clientAddress() : "";
  }

  private String clientAddress() {
    EnsembleConfigSummary summary = context.config().ensemble();
    return address(summary == null ? "" : summary.clientHost(), context.config().clientPort());
  }

  /** Returns the fields that Apache ZooKeeper serializes for a {@code MultipleAddresses} object. */
  private static Map<String, Object> multipleAddressesFields(
      ServerLine server, List<String> addresses) {
    List<Integer> ports =
        addresses.stream()
            .map(text -> Integer.parseInt(text.substring(text.lastIndexOf(':') + 1)))
            .toList();
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("empty", false);
    fields.put("all_addresses", addresses);
    fields.put("wildcard_addresses", ports.stream().map(port -> "0.0.0.0:" + port).toList());
    fields.put("all_ports", ports);
    fields.put(
        "all_host_strings", server.addresses().stream().map(ServerLine.Address::host).toList());
    fields.put("reachable_address", addresses.get(0));
    fields.put("all_reachable_addresses", addresses);
    fields.put("all_reachable_addresses_or_all", addresses);
    fields.put("reachable_or_one", addresses.get(0));
    fields.put("one", addresses.get(0));
    return fields;
  }
}
