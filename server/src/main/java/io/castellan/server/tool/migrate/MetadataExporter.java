package io.castellan.server.tool.migrate;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.metadata.Feature;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.Endpoint;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.ListenerSettings;
import io.castellan.server.config.Settings;
import io.castellan.server.config.ZooDisk;
import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.config.kraft.KraftProperties;
import io.castellan.server.config.kraft.QuorumVoter;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.net.Dialer;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Finds a stopped cluster's metadata and its voters, and converts them. */
final class MetadataExporter {
  private static final int DEFAULT_CONTROLLER_PORT = 9093;
  private static final int PROBE_TIMEOUT_MS = 2000;

  private final List<StoppedNode> nodes;
  private final List<Settings> secrets;
  private final MigrateOptions options;
  private final Consumer<String> notes;

  /**
   * Prepares an export.
   *
   * @param nodes the nodes on this machine
   * @param secrets their configs, and those of any other brokers
   */
  MetadataExporter(
      List<StoppedNode> nodes,
      List<Settings> secrets,
      MigrateOptions options,
      Consumer<String> notes) {
    this.nodes = nodes;
    this.secrets = secrets;
    this.options = options;
    this.notes = notes;
  }

  /**
   * Reads and converts the metadata.
   *
   * @param stoppedZooKeeper the server whose data is read, or null to connect to zookeeper.connect
   */
  ClusterExport export(@Nullable ZooDisk stoppedZooKeeper) {
    List<StoppedNode> controllers =
        nodes.stream().filter(node -> node.findEnsemble() != null).toList();
    if (!controllers.isEmpty()) {
      return fromEnsemble(controllers);
    }
    for (StoppedNode node : nodes) {
      if (node.config().kraft() == null) {
        return fromZooKeeper(node, stoppedZooKeeper);
      }
    }
    throw new MigrationException(
        "%s has neither zookeeper.connect nor the data of a controller. Run --export on a broker in ZooKeeper mode or on a castellan-1 controller, and --import here",
        nodes.get(0).config());
  }

  private ClusterExport fromEnsemble(List<StoppedNode> controllers) {
    if (options.voters != null || options.zooCfg != null) {
      throw new ConfigException(
          "A castellan-1 cluster keeps its voters, and has no zoo.cfg. Remove --voters and --zoo-cfg");
    }
    KraftProperties config = controllers.get(0).config().kraft();
    if (config == null) {
      throw new ConfigException(
          controllers.get(0).config() + " lacks the process.roles of its directories");
    }
    List<QuorumVoter> stored = controllers.get(0).directories().get(0).original().voters();
    List<QuorumVoter> voters =
        !config.voters().isEmpty()
            ? config.voters()
            : stored.size() > 1 ? stored : List.of(config.self());
    for (QuorumVoter voter : voters) {
      if (acceptsConnections(voter.address())) {
        throw new MigrationException("Controller %s is running. Stop all nodes first", voter);
      }
    }
    StoredZnodes newest =
        controllers.stream()
            .map(node -> requireNonNull(node.readEnsemble()))
            .max(Comparator.comparingLong(StoredZnodes::lastZxid))
            .orElseThrow();
    // Without controller.quorum.voters, the config stays valid only if the log names the voters.
    boolean dynamic =
        config.voters().isEmpty() && Feature.KRAFT_VERSION.defaultLevel(options.version()) > 0;
    return convert(new ClusterZnodes(newest, newest), voters, dynamic);
  }

  private ClusterExport fromZooKeeper(StoppedNode broker, @Nullable ZooDisk stopped) {
    List<QuorumVoter> voters = voters(broker);
    try (Closer sessions = new Closer()) {
      Settings settings = broker.config().settings();
      ClusterZnodes cluster =
          ClusterZnodes.open(
              settings,
              connect ->
                  stopped == null ? LiveZnodes.connect(connect, sessions) : load(stopped, connect));
      cluster.checkNotMigrating();
      // A stopped server still has the registrations of brokers that were killed, or outlived it.
      if (stopped == null) {
        cluster.checkNoBrokers();
      }
      long zxid = cluster.znodes().lastZxid();
      ClusterExport export = convert(cluster, voters, false);
      if (cluster.znodes().lastZxid() != zxid) {
        throw new MigrationException("A broker started while the metadata was read. Stop it");
      }
      return export;
    }
  }

  private static Znodes load(ZooDisk disk, ZooKeeperConnect connect) {
    for (HostPort server : connect.servers()) {
      if (acceptsConnections(server)) {
        throw new MigrationException(
            "ZooKeeper is running at %s, so the data in %s may be outdated. Stop it, or remove --zoo-cfg",
            server, disk.dataDir());
      }
    }
    return StoredZnodes.load(
        disk.dataDir(), disk.dataLogDir(), disk.trustEmptySnapshot(), connect.chroot());
  }

  private ClusterExport convert(ClusterZnodes cluster, List<QuorumVoter> voters, boolean dynamic) {
    return new ZnodeConverter(cluster, options.version(), secrets, notes).convert(voters, dynamic);
  }

  /** Returns {@code --voters}. A single broker becomes its own controller, on a loopback port. */
  private List<QuorumVoter> voters(StoppedNode broker) {
    if (options.voters != null) {
      return options.voters();
    }
    if (nodes.size() > 1 || options.exportFile != null) {
      throw new ConfigException(
          "Name the controllers with --voters, as in 1@host1:9093,2@host2:9093,3@host3:9093");
    }
    List<Integer> used =
        ListenerSettings.addressesOf(broker.config().settings()).listeners().stream()
            .map(Endpoint::port)
            .toList();
    int port = DEFAULT_CONTROLLER_PORT;
    while (used.contains(port)) {
      port++;
    }
    return List.of(new QuorumVoter(broker.id(), new HostPort("localhost", port)));
  }

  private static boolean acceptsConnections(HostPort server) {
    try {
      Dialer.socket(server.host(), server.port(), PROBE_TIMEOUT_MS).close();
      return true;
    } catch (IOException stopped) {
      return false;
    }
  }
}
