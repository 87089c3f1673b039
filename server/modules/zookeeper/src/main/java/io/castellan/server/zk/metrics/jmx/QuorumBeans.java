package io.castellan.server.zk.metrics.jmx;

import static io.castellan.server.zk.metrics.jmx.ZkMBeanAttribute.ofBoolean;
import static io.castellan.server.zk.metrics.jmx.ZkMBeanAttribute.ofInt;
import static io.castellan.server.zk.metrics.jmx.ZkMBeanAttribute.ofLong;
import static io.castellan.server.zk.metrics.jmx.ZkMBeanAttribute.ofString;
import static io.castellan.server.zk.metrics.jmx.ZkMBeanOperation.voidOperation;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.metrics.jmx.MBeanRegistry;
import io.castellan.server.zk.admin.AdminContext;
import io.castellan.server.zk.admin.EnsembleConfigSummary;
import io.castellan.server.zk.admin.ZkConfigSummary;
import io.castellan.server.zk.admin.ZkDateFormat;
import io.castellan.server.zk.pipeline.QuorumPeerMonitoringView;
import io.castellan.server.zk.zab.ZabLeaderRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Registers the MBeans that an ensemble member exposes for the quorum, each peer, and each learner
 * connected to it. Owned by the admin lane.
 */
final class QuorumBeans {
  private final AdminContext context;
  private final QuorumPeerJmxConfig peerConfig;
  private final QuorumPeerMonitoringView peers;
  private final EnsembleConfigSummary summary;
  private final LaneAttributeReader laneReader;
  private final MBeanRegistry registry = new MBeanRegistry();
  private @Nullable EnsembleState registeredState;

  /** A learner's connection to this leader. */
  record LearnerConnection(long connection, long serverId, String address) {}

  /**
   * The server's mode, the ensemble's membership and the connected learners, which together
   * determine which MBeans are registered.
   */
  record EnsembleState(String mode, Membership membership, List<LearnerConnection> learners) {}

  QuorumBeans(
      AdminContext context,
      QuorumPeerJmxConfig peerConfig,
      QuorumPeerMonitoringView peers,
      EnsembleConfigSummary summary,
      LaneAttributeReader laneReader) {
    this.context = context;
    this.peerConfig = peerConfig;
    this.peers = peers;
    this.summary = summary;
    this.laneReader = laneReader;
  }

  /** Returns the current ensemble state. Call on the ensemble lane. */
  EnsembleState readState() {
    List<LearnerConnection> learners = new ArrayList<>();
    if (context.ensemble().role() instanceof ZabLeaderRole leading) {
      leading
          .learners()
          .forEach(
              (link, id) -> learners.add(new LearnerConnection(link, id, peers.addressOf(link))));
    }
    return new EnsembleState(context.ensemble().mode(), peers.membership(), learners);
  }

  void update(EnsembleState state) {
    if (state.equals(registeredState)) {
      return;
    }
    registeredState = state;
    registry.clear();
    ZkMBeanNames quorum = ZkMBeanNames.quorum(peerConfig.id());
    registry.register(quorum.server(), quorumBean());
    for (ServerLine server : state.membership.servers()) {
      if (server.id() != peerConfig.id()) {
        registry.register(quorum.replica(server.id()), remotePeerBean(server));
      }
    }
    registry.register(quorum.replica(peerConfig.id()), localPeerBean());
    if (state.mode.equals(ZkMBeanRegistrar.LOOKING)) {
      registry.register(
          ZkMBeanNames.member(peerConfig.id(), "LeaderElection").server(), electionBean());
    }
    for (LearnerConnection link : state.learners) {
      registry.register(
          ZkMBeanNames.member(peerConfig.id(), state.mode).learner(link.address, link.serverId),
          new ZkDynamicMBean("Connection from a learner to the leader", laneReader)
              .with(
                  voidOperation(
                      "terminateConnection",
                      "Close the connection; the learner reconnects",
                      () -> peers.disconnect(link.connection))));
    }
  }

  void clear() {
    registry.clear();
  }

  private ZkDynamicMBean quorumBean() {
    return new ZkDynamicMBean("ZooKeeper ensemble", laneReader)
        .with(
            ofString("Name", "MBean name", () -> "ReplicatedServer_id" + peerConfig.id()).offLane())
        .with(ofInt("QuorumSize", "Voters", () -> peers.membership().voters().size()))
        .with(ofInt("InitLimit", "Ticks", summary::initLimit).offLane())
        .with(ofInt("SyncLimit", "Ticks", summary::syncLimit).offLane())
        .with(ofBoolean("SslQuorum", "Whether quorum connections use TLS", peerConfig.sslQuorum()))
        .with(
            ofBoolean(
                "PortUnification",
                "Whether the quorum ports also accept plaintext connections",
                peerConfig.portUnification()))
        .with(
            ofBoolean(
                "DigestEnabled",
                "Whether data tree digests are checked",
                peerConfig.digestEnabled()))
        .with(
            ofLong("ObserverElectionDelayMS", "Milliseconds", peerConfig::observerDelayMs)
                .offLane());
  }

  private ZkDynamicMBean electionBean() {
    long startMs = context.wallClockMs(context.lane().clock().monotonicMs());
    return new ZkDynamicMBean("Leader election in progress", laneReader)
        .with(ofString("Name", "MBean name", () -> "LeaderElection").offLane())
        .with(
            ofString(
                    "StartTime",
                    "Approximate time at which the election started",
                    () -> ZkDateFormat.of(startMs))
                .offLane());
  }

  private ZkDynamicMBean remotePeerBean(ServerLine server) {
    return addPeerAttributes(new ZkDynamicMBean("Remote quorum peer", laneReader), server.id());
  }

  private ZkDynamicMBean localPeerBean() {
    ZkConfigSummary config = context.config();
    long startedMs = context.wallClockMs(context.startedMs());
    return addPeerAttributes(new ZkDynamicMBean("Local quorum peer", laneReader), peerConfig.id())
        .with(
            ofString(
                    "StartTime",
                    "Time at which the server started",
                    () -> ZkDateFormat.of(startedMs))
                .offLane())
        .with(
            ofString(
                "State",
                "Peer state: leading, following, observing or leaderelection",
                this::state))
        .with(ofInt("TickTime", "Milliseconds", config::tickMs).offLane())
        .with(ofInt("MinSessionTimeout", "Milliseconds", config::minSessionTimeoutMs).offLane())
        .with(ofInt("MaxSessionTimeout", "Milliseconds", config::maxSessionTimeoutMs).offLane())
        .with(
            ofInt(
                    "MaxClientCnxnsPerHost",
                    "Maximum number of connections per client address",
                    config::maxClientConnections)
                .offLane())
        .with(
            ofInt(
                    "MaxCnxns",
                    "Maximum number of client connections; 0 for no limit",
                    peerConfig::maxConnections)
                .offLane())
        .with(ofInt("InitLimit", "Ticks", summary::initLimit).offLane())
        .with(ofInt("SyncLimit", "Ticks", summary::syncLimit).offLane())
        .with(
            ofInt("ElectionType", "Election algorithm; always 3 (FastLeaderElection)", () -> 3)
                .offLane())
        .with(
            ofLong(
                "ConfigVersion",
                "Version of the ensemble's dynamic configuration",
                () -> peers.membership().version()))
        .with(
            ofString(
                "QuorumSystemInfo",
                "The ensemble's dynamic configuration",
                () -> peers.membership().text()))
        .with(
            new ZkMBeanAttribute(
                "PartOfEnsemble",
                "boolean",
                "Whether this server is in the current configuration",
                true,
                () -> peers.membership().find(peerConfig.id()) != null));
  }

  private String state() {
    return switch (context.ensemble().mode()) {
      case "leader" -> "leading";
      case "follower" -> "following";
      case "observer" -> "observing";
      default -> "leaderelection";
    };
  }

  private ZkDynamicMBean addPeerAttributes(ZkDynamicMBean bean, long id) {
    return bean.with(ofString("Name", "MBean name", () -> "replica." + id).offLane())
        .with(
            ofString(
                "QuorumAddress",
                "Address on which the server accepts learners",
                addressSupplier(id, ServerLine.Address::quorumPort)))
        .with(
            ofString(
                "ElectionAddress",
                "Address used for leader election",
                addressSupplier(id, ServerLine.Address::electionPort)))
        .with(
            ofString(
                "ClientAddress",
                "Address on which the server accepts clients",
                () -> clientAddress(id)))
        .with(ofString("LearnerType", "PARTICIPANT or OBSERVER", () -> learnerType(id)))
        .with(
            new ZkMBeanAttribute(
                "Leader",
                "boolean",
                "Whether the server is the leader",
                true,
                () -> peers.leader() == id));
  }

  private Supplier<Object> addressSupplier(long id, ToIntFunction<ServerLine.Address> port) {
    return () -> {
      ServerLine line = peers.membership().find(id);
      return line == null
          ? ""
          : line.addresses().stream()
              .map(a -> a.host() + ":" + port.applyAsInt(a))
              .collect(Collectors.joining("|"));
    };
  }

  private String clientAddress(long id) {
    ServerLine line = peers.membership().find(id);
    ServerLine.Client client = line == null ? null : line.client();
    if (client != null) {
      return client.host() + ":" + client.port();
    }
    return id == peerConfig.id() ? "0.0.0.0:" + context.config().clientPort() : "";
  }

  private String learnerType(long id) {
    ServerLine line = peers.membership().find(id);
    return (line != null && line.observer() ? "observer" : "participant").toUpperCase(Locale.ROOT);
  }
}
