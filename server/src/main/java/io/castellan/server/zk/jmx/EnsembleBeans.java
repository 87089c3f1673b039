package io.castellan.server.zk.jmx;

import static io.castellan.server.zk.jmx.BeanAttribute.ofBoolean;
import static io.castellan.server.zk.jmx.BeanAttribute.ofInt;
import static io.castellan.server.zk.jmx.BeanAttribute.ofLong;
import static io.castellan.server.zk.jmx.BeanAttribute.ofText;
import static io.castellan.server.zk.jmx.BeanOperation.doing;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.metrics.jmx.BeanRegistry;
import io.castellan.server.zk.admin.AdminRooms;
import io.castellan.server.zk.admin.ConfigSummary;
import io.castellan.server.zk.admin.DateText;
import io.castellan.server.zk.admin.EnsembleSummary;
import io.castellan.server.zk.ensemble.Leading;
import io.castellan.server.zk.peer.Peers;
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
final class EnsembleBeans {
  private final AdminRooms rooms;
  private final MemberView member;
  private final Peers peers;
  private final EnsembleSummary summary;
  private final LaneView view;
  private final BeanRegistry registry = new BeanRegistry();
  private @Nullable Seen shown;

  /** A learner's connection to this leader. */
  record Link(long connection, long serverId, String address) {}

  /** The ensemble state that determines which MBeans exist. */
  record Seen(String mode, Membership membership, List<Link> learners) {}

  EnsembleBeans(
      AdminRooms rooms, MemberView member, Peers peers, EnsembleSummary summary, LaneView view) {
    this.rooms = rooms;
    this.member = member;
    this.peers = peers;
    this.summary = summary;
    this.view = view;
  }

  /** Returns the current ensemble state. Call on the ensemble lane. */
  Seen look() {
    List<Link> learners = new ArrayList<>();
    if (rooms.ensemble().role() instanceof Leading leading) {
      leading
          .learners()
          .forEach((link, id) -> learners.add(new Link(link, id, peers.addressOf(link))));
    }
    return new Seen(rooms.ensemble().mode(), peers.membership(), learners);
  }

  void show(Seen now) {
    if (now.equals(shown)) {
      return;
    }
    shown = now;
    registry.clear();
    BeanNames quorum = BeanNames.quorum(member.id());
    registry.register(quorum.server(), quorum());
    for (ServerLine server : now.membership.servers()) {
      if (server.id() != member.id()) {
        registry.register(quorum.replica(server.id()), remote(server));
      }
    }
    registry.register(quorum.replica(member.id()), local());
    if (now.mode.equals(JmxBeans.LOOKING)) {
      registry.register(BeanNames.member(member.id(), "LeaderElection").server(), election());
    }
    for (Link link : now.learners) {
      registry.register(
          BeanNames.member(member.id(), now.mode).learner(link.address, link.serverId),
          new Bean("Connection from a learner to the leader", view)
              .with(
                  doing(
                      "terminateConnection",
                      "Close the connection; the learner reconnects",
                      () -> peers.disconnect(link.connection))));
    }
  }

  void clear() {
    registry.clear();
  }

  private Bean quorum() {
    return new Bean("ZooKeeper ensemble", view)
        .with(ofText("Name", "MBean name", () -> "ReplicatedServer_id" + member.id()).late())
        .with(ofInt("QuorumSize", "Voters", () -> peers.membership().voters().size()))
        .with(ofInt("InitLimit", "Ticks", summary::initLimit).late())
        .with(ofInt("SyncLimit", "Ticks", summary::syncLimit).late())
        .with(ofBoolean("SslQuorum", "Whether quorum connections use TLS", member.speaksTls()))
        .with(
            ofBoolean(
                "PortUnification",
                "Whether the quorum ports also accept plaintext connections",
                member.acceptsPlain()))
        .with(ofBoolean("DigestEnabled", "Whether data tree digests are checked", member.digest()))
        .with(ofLong("ObserverElectionDelayMS", "Milliseconds", member::observerDelayMs).late());
  }

  private Bean election() {
    long begunMs = rooms.wallClockMs(rooms.lane().clock().monotonicMs());
    return new Bean("Leader election in progress", view)
        .with(ofText("Name", "MBean name", () -> "LeaderElection").late())
        .with(
            ofText(
                    "StartTime",
                    "Approximate time at which the election started",
                    () -> DateText.of(begunMs))
                .late());
  }

  private Bean remote(ServerLine server) {
    return addLine(new Bean("Remote quorum peer", view), server.id());
  }

  private Bean local() {
    ConfigSummary config = rooms.config();
    long startedMs = rooms.wallClockMs(rooms.startedMs());
    return addLine(new Bean("Local quorum peer", view), member.id())
        .with(
            ofText("StartTime", "Time at which the server started", () -> DateText.of(startedMs))
                .late())
        .with(
            ofText(
                "State",
                "Peer state: leading, following, observing or leaderelection",
                this::state))
        .with(ofInt("TickTime", "Milliseconds", config::tickMs).late())
        .with(ofInt("MinSessionTimeout", "Milliseconds", config::minSessionTimeoutMs).late())
        .with(ofInt("MaxSessionTimeout", "Milliseconds", config::maxSessionTimeoutMs).late())
        .with(
            ofInt(
                    "MaxClientCnxnsPerHost",
                    "Maximum number of connections per client address",
                    config::maxClientConnections)
                .late())
        .with(
            ofInt(
                    "MaxCnxns",
                    "Maximum number of client connections; 0 for no limit",
                    member::maxConnections)
                .late())
        .with(ofInt("InitLimit", "Ticks", summary::initLimit).late())
        .with(ofInt("SyncLimit", "Ticks", summary::syncLimit).late())
        .with(
            ofInt("ElectionType", "Election algorithm; always 3 (FastLeaderElection)", () -> 3)
                .late())
        .with(
            ofLong(
                "ConfigVersion",
                "Version of the ensemble's dynamic configuration",
                () -> peers.membership().version()))
        .with(
            ofText(
                "QuorumSystemInfo",
                "The ensemble's dynamic configuration",
                () -> peers.membership().text()))
        .with(
            new BeanAttribute(
                "PartOfEnsemble",
                "boolean",
                "Whether this server is in the current configuration",
                true,
                () -> peers.membership().find(member.id()) != null));
  }

  private String state() {
    return switch (rooms.ensemble().mode()) {
      case "leader" -> "leading";
      case "follower" -> "following";
      case "observer" -> "observing";
      default -> "leaderelection";
    };
  }

  private Bean addLine(Bean bean, long id) {
    return bean.with(ofText("Name", "MBean name", () -> "replica." + id).late())
        .with(
            ofText(
                "QuorumAddress",
                "Address on which the server accepts learners",
                line(id, ServerLine.Address::quorumPort)))
        .with(
            ofText(
                "ElectionAddress",
                "Address used for leader election",
                line(id, ServerLine.Address::electionPort)))
        .with(
            ofText(
                "ClientAddress",
                "Address on which the server accepts clients",
                () -> clientAddress(id)))
        .with(ofText("LearnerType", "PARTICIPANT or OBSERVER", () -> learnerType(id)))
        .with(
            new BeanAttribute(
                "Leader",
                "boolean",
                "Whether the server is the leader",
                true,
                () -> peers.leader() == id));
  }

  private Supplier<Object> line(long id, ToIntFunction<ServerLine.Address> port) {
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
    return id == member.id() ? "0.0.0.0:" + rooms.config().clientPort() : "";
  }

  private String learnerType(long id) {
    ServerLine line = peers.membership().find(id);
    return (line != null && line.observer() ? "observer" : "participant").toUpperCase(Locale.ROOT);
  }
}
