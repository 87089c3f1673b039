package io.castellan.server.config.kraft;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.Endpoint;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KeyEffect;
import io.castellan.server.config.KeyReport;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.config.ServerPropertiesParser;
import io.castellan.server.config.Settings;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooKeeperConnect;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Translates a KRaft-style server.properties into a broker config and, for a cluster that stores
 * its metadata in the embedded ensemble, into the config of a ZooKeeper server.
 */
final class KraftConfigTranslator {
  /** The key that sets the cluster id. Apache Kafka takes the id only from meta.properties. */
  static final String CLUSTER_ID = "cluster.id";

  /**
   * The first ZooKeeper server id. Controllers get consecutive server ids in the order of their
   * node ids. A node id itself may be too large to be a server id, which must fit into the top byte
   * of a session id.
   */
  static final int FIRST_SERVER_ID = 1;

  private static final String STANDARD_AUTHORIZER =
      "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

  /** Keys that have no effect with a KRaft log. */
  private static final Set<String> NON_RAFT_KEYS =
      Set.of(
          "control.plane.listener.name",
          "controlled.shutdown.max.retries",
          "controlled.shutdown.retry.backoff.ms",
          "leader.imbalance.per.broker.percentage",
          "broker.id.generation.enable",
          "reserved.broker.max.id");

  private final Settings settings;
  private final KraftProperties node;
  private final List<QuorumVoter> voters;

  KraftConfigTranslator(Settings settings, KraftProperties node, List<QuorumVoter> voters) {
    this.settings = settings;
    this.node = node;
    this.voters = voters;
  }

  static List<HostPort> controllers(KraftProperties node, List<QuorumVoter> voters) {
    return voters.isEmpty()
        ? node.bootstrapServers()
        : voters.stream().map(QuorumVoter::address).toList();
  }

  /** Returns the config of a node whose metadata is in a KRaft log. */
  BrokerConfig raftNode(KraftDataDirectoryContents directories) {
    Map<Integer, HostPort> staticVoters = new TreeMap<>();
    voters.forEach(voter -> staticVoters.put(voter.id(), voter.address()));
    Map<String, String> entries = entriesWithEffect();
    entries.keySet().removeAll(NON_RAFT_KEYS);
    return BrokerConfig.of(
        brokerSettings(entries),
        new KraftSettings(
            node.nodeId(),
            node.isBroker(),
            node.isController(),
            Objects.requireNonNullElse(directories.clusterId(), ""),
            directories.directoryIds(),
            node.metadataDir(),
            Collections.unmodifiableMap(staticVoters),
            node.bootstrapServers(),
            node.listeners(),
            KraftSettings.Quorum.of(settings),
            KraftSettings.Session.of(settings),
            KraftSettings.MetadataLog.of(settings)));
  }

  /** Returns the config of a broker whose metadata is in the embedded ensemble. */
  BrokerConfig broker() {
    Map<String, String> entries = entriesWithEffect();
    entries.put(
        "zookeeper.connect",
        controllers(node, voters).stream()
            .map(HostPort::toString)
            .collect(Collectors.joining(",")));
    entries.put(
        "zookeeper.session.timeout.ms",
        Integer.toString(settings.getInt("broker.session.timeout.ms")));
    if (settings.getText("authorizer.class.name").equals(STANDARD_AUTHORIZER)) {
      entries.put("authorizer.class.name", "kafka.security.authorizer.AclAuthorizer");
    }
    return BrokerConfig.of(brokerSettings(entries));
  }

  /**
   * Removes the controller listeners. A controller-only node is left with the default listener,
   * which it never binds: it needs the keys that brokers and controllers share.
   */
  private Settings brokerSettings(Map<String, String> entries) {
    entries.put("broker.id.generation.enable", "false");
    if (node.isBroker()) {
      checkInterBrokerListener();
      keepBrokerEndpoints(entries, "listeners");
      keepBrokerEndpoints(entries, "advertised.listeners");
    } else {
      entries
          .keySet()
          .removeAll(
              Set.of(
                  "listeners",
                  "advertised.listeners",
                  "listener.security.protocol.map",
                  "inter.broker.listener.name",
                  "security.inter.broker.protocol"));
    }
    return ServerPropertiesParser.withEntries(settings, entries);
  }

  private Map<String, String> entriesWithEffect() {
    Map<String, String> entries = new TreeMap<>(settings.originals());
    entries.remove(CLUSTER_ID);
    entries.keySet().removeIf(KraftConfigTranslator::isZooKeeperKey);
    return entries;
  }

  private static boolean isZooKeeperKey(String key) {
    return key.startsWith("zookeeper.")
        || key.startsWith("authorizer.zookeeper.")
        || key.equals("inter.broker.protocol.version");
  }

  private void checkInterBrokerListener() {
    String name = settings.getString("inter.broker.listener.name");
    if (name != null && node.listeners().names().contains(name.toUpperCase(Locale.ROOT))) {
      throw new ConfigException(
          "inter.broker.listener.name: "
              + name
              + " is a controller listener. Use one of the broker's listeners");
    }
  }

  private void keepBrokerEndpoints(Map<String, String> entries, String key) {
    List<Endpoint> endpoints = node.listeners().brokerEndpoints(settings, key);
    if (endpoints.isEmpty()) {
      entries.remove(key);
    } else {
      entries.put(key, endpoints.stream().map(Endpoint::toString).collect(Collectors.joining(",")));
    }
  }

  /**
   * Returns the config of the embedded ZooKeeper member. System properties do not apply to it,
   * because some of them open further ports.
   */
  ZooCfg zooKeeper(Path dataDir, ZooKeeperConnect brokerSession) {
    Endpoint listener = node.listeners().bound().get(0);
    Map<String, String> entries = new TreeMap<>();
    entries.put("dataDir", dataDir.toString());
    entries.put("clientPort", Integer.toString(listener.port()));
    if (!listener.host().isEmpty()) {
      entries.put("clientPortAddress", listener.host());
    }
    entries.put("tickTime", "1000");
    entries.put("initLimit", "30");
    entries.put("syncLimit", "5");
    // Allow long sessions, because other brokers may set a higher broker.session.timeout.ms than
    // this node.
    entries.put(
        "maxSessionTimeout", Integer.toString(Math.max(600_000, brokerSession.sessionTimeoutMs())));
    entries.put("maxClientCnxns", "0");
    entries.put("autopurge.purgeInterval", "1");
    entries.put("admin.enableServer", "false");
    entries.put("4lw.commands.whitelist", "");
    List<ServerLine> servers = new ArrayList<>();
    Map<Long, Long> weights = new TreeMap<>();
    for (QuorumVoter voter : voters.size() > 1 ? voters : List.<QuorumVoter>of()) {
      long serverId = FIRST_SERVER_ID + (long) servers.size();
      HostPort address = voter.address();
      servers.add(
          new ServerLine(
              serverId,
              List.of(new ServerLine.Address(address.host(), address.port(), address.port())),
              false,
              null));
      weights.put(serverId, 1L);
    }
    return ZooCfg.of(
        entries,
        new Membership(0, List.copyOf(servers), Map.of(), Map.copyOf(weights)),
        Map.of(),
        FIRST_SERVER_ID + (long) QuorumVoter.ids(voters).indexOf(node.nodeId()));
  }

  /**
   * Returns the startup warnings about config keys, using the names from server.properties instead
   * of the translated names.
   */
  KeyReport report(BrokerConfig broker) {
    KeyReport report =
        node.listeners()
            .report(
                ServerPropertiesParser.withEntries(settings, entriesWithEffect()),
                broker.listeners());
    Map<KeyEffect, List<String>> withoutEffect = new EnumMap<>(KeyEffect.class);
    withoutEffect.putAll(report.withoutEffect());
    withoutEffect.remove(KeyEffect.KRAFT_STYLE_ONLY);
    if (broker.kraft() != null) {
      withoutEffect.remove(KeyEffect.KRAFT);
    }
    List<String> zooKeeperKeys =
        settings.originals().keySet().stream()
            .filter(key ->
                isZooKeeperKey(key)
                    || (broker.kraft() != null
                        && (key.startsWith("password.encoder.") || NON_RAFT_KEYS.contains(key))))
            .toList();
    if (!zooKeeperKeys.isEmpty()) {
      withoutEffect.put(KeyEffect.ZOOKEEPER_MODE, zooKeeperKeys);
    }
    List<String> warnings = new ArrayList<>(report.warnings());
    KraftSettings kraft = broker.kraft();
    if (kraft != null
        && node.isBroker()
        && kraft.session().heartbeatIntervalMs() > kraft.session().timeoutMs() / 2) {
      warnings.add(
          "broker.heartbeat.interval.ms (%d) is more than half of broker.session.timeout.ms (%d), so one missed heartbeat gets the broker fenced. Lower the interval"
              .formatted(kraft.session().heartbeatIntervalMs(), kraft.session().timeoutMs()));
    }
    return new KeyReport(withoutEffect, report.unknown(), warnings);
  }
}
