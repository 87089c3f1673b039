package io.castellan.server.zk.zab;

import io.castellan.server.config.Membership;
import io.castellan.server.simulation.DiscreteEventSimulation;
import io.castellan.server.simulation.FaultInjector;
import io.castellan.server.simulation.SimulatedHost;
import io.castellan.server.simulation.SimulatedNetwork;
import io.castellan.server.simulation.SimulatedNetworkFaultConfig;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.zab.quorum.JointQuorumVerifier;
import io.castellan.server.zk.zab.quorum.QuorumConfigTracker;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.Reconfig;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A simulated ensemble with its network links, clients and invariant checks. */
final class SimulatedEnsemble {
  private static final long MAX_PAUSE_MS = 1000;
  private static final int CLIENTS = 3;

  /** The longest simulated disk stall. It exceeds both {@code syncLimit} and {@code initLimit}. */
  private static final long MAX_DISK_STALL_MS = 3000;

  /** The maximum clock skew. */
  private static final long DAY_MS = 86_400_000;

  final DiscreteEventSimulation simulation;
  final InjectedZabBug injectedBug;
  final Membership membership;
  final boolean reconfigures;
  final ZabInvariantChecker checker = new ZabInvariantChecker();
  final List<ZkSnapshotContents> images = new ArrayList<>();
  final List<SimulatedZabServer> servers = new ArrayList<>();
  final SimulatedNetwork<Object> links;

  /**
   * The capacity of the in-memory cache of committed transactions. It is small, so that lagging
   * learners soon need a sync from the transaction log or a snapshot.
   */
  final int commitLogCount;

  final boolean forceSnapshotSync;

  /** Whether followers accept observers ({@code observerMasterPort}). */
  final boolean observerMasters;

  /** The maximum latency of a write on a healthy disk. */
  final long diskMs;

  /** Whether the simulation occasionally stalls a server's disk. */
  private final boolean disksStall;

  long nextConnection = 1;
  private long nextSession = 1000;
  private int writes;
  private boolean writesStopped;
  private boolean faultsStopped;

  SimulatedEnsemble(long seed, int voters, int observers, InjectedZabBug injectedBug) {
    this(seed, voters, observers, injectedBug, false);
  }

  /**
   * Creates a simulated ZooKeeper ensemble.
   *
   * @param reconfigures whether the simulation keeps sending reconfig requests
   */
  SimulatedEnsemble(
      long seed, int voters, int observers, InjectedZabBug injectedBug, boolean reconfigures) {
    this.simulation = new DiscreteEventSimulation(seed);
    this.reconfigures = reconfigures;
    this.injectedBug = injectedBug;
    this.commitLogCount = (int) simulation.between(2, 40);
    this.diskMs = simulation.between(2, 250);
    this.forceSnapshotSync = simulation.chance(0.05);
    this.observerMasters = observers > 0 && simulation.chance(0.3);
    this.disksStall = simulation.chance(0.3);
    StringBuilder lines = new StringBuilder();
    for (int id = 1; id <= voters + observers; id++) {
      lines.append(line(id, id > voters ? "observer" : "participant"));
    }
    boolean grouped = voters > 2 && simulation.chance(0.2);
    this.membership = Membership.parse(grouped ? grouped(lines) : lines.toString());
    this.links =
        new SimulatedNetwork<>(simulation, (from, to, message) -> receive(from, to, message));
    for (int id = 1; id <= voters + observers; id++) {
      servers.add(new SimulatedZabServer(this, id));
    }
  }

  SimulatedZabServer server(long id) {
    return servers.get((int) id - 1);
  }

  void send(long from, long to, Object message) {
    links.send((int) from, (int) to, message);
  }

  private void receive(int from, int to, Object message) {
    SimulatedZabServer server = server(to);
    if (!server.host.isUp()) {
      return;
    }
    server.host.runWhenResumed(() -> {
      if (message instanceof ElectionMessage notification) {
        server.onNotification(from, notification);
      } else {
        server.peers().onSegment(from, (SimulatedQuorumPeerConnections.Segment) message);
      }
    });
  }

  long storeImage(ZkSnapshotContents image) {
    images.add(image);
    return images.size() - 1L;
  }

  FaultInjector faultInjector() {
    return new FaultInjector(simulation, hosts(), links);
  }

  List<SimulatedHost> hosts() {
    return servers.stream().map(server -> server.host).toList();
  }

  void startAll() {
    hosts().forEach(SimulatedHost::start);
    writeNow();
    for (int i = 0; i < CLIENTS; i++) {
      new SimulatedZkClient(this).start();
    }
    skewClocks();
    if (disksStall) {
      stallDisks();
    }
    if (reconfigures) {
      simulation.after(simulation.between(0, MAX_PAUSE_MS), this::reconfigureNow);
    }
  }

  /** Starts servers that keep restoring. A restore ends sessions, so only the servers write. */
  void startWithRestores() {
    hosts().forEach(SimulatedHost::start);
    writeNow();
    restoreNow();
  }

  private void restoreNow() {
    if (faultsStopped) {
      return;
    }
    SimulatedZabServer server = anyServer();
    if (server.isServing() && quorum().weight(server.id()) > 0) {
      server.restore();
    }
    simulation.after(simulation.between(0, 3 * MAX_PAUSE_MS), this::restoreNow);
  }

  private JointQuorumVerifier quorum() {
    return new QuorumConfigTracker(membership, membership, false).quorumVerifier();
  }

  void endWrites() {
    writesStopped = true;
  }

  boolean areWritesStopped() {
    return writesStopped;
  }

  /** Returns an unused session ID. */
  long newSession() {
    return nextSession++;
  }

  SimulatedZabServer anyServer() {
    return servers.get(simulation.random().nextInt(servers.size()));
  }

  /** Periodically makes the clock of a random server jump. */
  private void skewClocks() {
    if (!writesStopped) {
      anyServer().host.setClockSkew(simulation.between(-DAY_MS, DAY_MS));
      simulation.after(simulation.between(0, 10 * MAX_PAUSE_MS), this::skewClocks);
    }
  }

  /**
   * Periodically slows down the disk of one random server, and restores normal speed on another
   * random server's disk.
   */
  private void stallDisks() {
    if (!faultsStopped) {
      anyServer().disk().setMaxLatency(simulation.between(0, MAX_DISK_STALL_MS));
      anyServer().disk().setMaxLatency(diskMs);
      simulation.after(simulation.between(0, 3 * MAX_PAUSE_MS), this::stallDisks);
    }
  }

  /**
   * Periodically takes a server's log.
   *
   * @param keepsQuorum whether the servers that have their logs always form a quorum
   */
  void loseLogs(boolean keepsQuorum) {
    if (faultsStopped) {
      return;
    }
    SimulatedZabServer victim = anyServer();
    Set<Long> intact = new HashSet<>(membership.voters());
    intact.removeIf(id -> id == victim.id() || server(id).hasLostLog());
    if (!keepsQuorum || quorum().isQuorum(intact)) {
      victim.loseLog();
    }
    simulation.after(simulation.between(0, 6 * MAX_PAUSE_MS), () -> loseLogs(keepsQuorum));
  }

  /** Takes the logs of all followers at a random moment, and returns their leader. */
  SimulatedZabServer loseFollowersLogs() {
    simulation.runFor(simulation.between(0, 3_000));
    simulation.runUntil(
        "a leader serves", 60_000, () -> servers.stream().allMatch(SimulatedZabServer::isServing));
    SimulatedZabServer leader =
        servers.stream().filter(SimulatedZabServer::isServingLeader).findAny().orElseThrow();
    servers.stream().filter(server -> !server.equals(leader)).forEach(SimulatedZabServer::loseLog);
    return leader;
  }

  private void writeNow() {
    if (writesStopped) {
      return;
    }
    SimulatedZabServer server = anyServer();
    if (server.isServing()) {
      // Each write creates a unique path, which later identifies that write.
      Create.Request write = new Create.Request("/w" + writes++, null, Acl.OPEN, 0);
      server.submit(server.id(), 0, OpCode.CREATE, write);
    }
    simulation.after(simulation.between(0, 60), this::writeNow);
  }

  boolean areFaultsStopped() {
    return faultsStopped;
  }

  void crashUnlessFaultsStopped(SimulatedHost host) {
    if (!areFaultsStopped()) {
      host.crash();
    }
  }

  /**
   * Periodically submits a reconfig request that gives each server a random role: voter, observer
   * or non-member. At least two servers are voters.
   */
  private void reconfigureNow() {
    if (faultsStopped) {
      // Issue no more reconfigs once fault injection has stopped. This tests that a server that
      // missed a reconfig can rejoin without the help of a later reconfig.
      return;
    }
    StringBuilder lines = new StringBuilder();
    int voters = 0;
    for (SimulatedZabServer server : servers) {
      int role = simulation.random().nextInt(4);
      if (role < 3) {
        voters += role < 2 ? 1 : 0;
        lines.append(line(server.id(), role < 2 ? "participant" : "observer"));
      }
    }
    SimulatedZabServer server = anyServer();
    if (voters > 1 && server.isServing()) {
      String newMembers = simulation.chance(0.2) ? grouped(lines) : lines.toString();
      Reconfig.Request request = new Reconfig.Request(null, null, newMembers, -1);
      server.submit(server.id(), 0, OpCode.RECONFIG, request);
    }
    simulation.after(simulation.between(0, MAX_PAUSE_MS), this::reconfigureNow);
  }

  /**
   * Assigns the given servers to one or two hierarchical quorum groups, with random weights that
   * still allow a quorum.
   */
  private String grouped(CharSequence lines) {
    Membership plain = Membership.parse(lines.toString());
    while (true) {
      Map<Long, Long> groups = new HashMap<>();
      Map<Long, Long> weights = new HashMap<>();
      for (long id : plain.voters()) {
        groups.put(id, simulation.between(1, 2));
        weights.put(id, simulation.between(0, 3));
      }
      Membership grouped = new Membership(0, plain.servers(), groups, weights);
      if (grouped.canDecide()) {
        return grouped.text();
      }
    }
  }

  /**
   * Picks the server that an observer connects to: the leader, or any server if observer masters
   * are enabled.
   */
  long observerMaster(long leader) {
    return observerMasters && simulation.chance(0.8) ? anyServer().id() : leader;
  }

  private static String line(long id, String role) {
    return "server.%d=host%d:1:2:%s;3%n".formatted(id, id, role);
  }

  /**
   * Adds the reason why a server leaves its Zab role to the simulation trace, and checks that
   * reason against the invariants.
   */
  void onLeaving(long server, String reason) {
    simulation.trace("server " + server + " leaves its role: " + reason);
    NoZxidGapInvariant.check(server, reason);
  }

  /** Stops injecting faults and waits until all servers serve and have the same tree. */
  void awaitConvergence() {
    faultsStopped = true;
    links.setFaults(SimulatedNetworkFaultConfig.NONE);
    servers.forEach(server -> server.disk().setMaxLatency(diskMs));
    simulation.runUntil(
        "all servers are serving",
        60_000,
        () -> servers.stream().allMatch(SimulatedZabServer::isServing));
    endWrites();
    simulation.runUntil("all servers have the same tree", 10_000, this::haveConverged);
    servers.forEach(server -> checker.onCaughtUp(server.id(), server.tree()));
  }

  private boolean haveConverged() {
    long digest = servers.get(0).tree().image().digest();
    return servers.stream()
        .allMatch(s ->
            s.isServing() && s.tree().image().digest() == digest && s.role().outstanding() == 0);
  }
}
