package io.castellan.server.zk.ensemble;

import io.castellan.server.config.Membership;
import io.castellan.server.simulation.Host;
import io.castellan.server.simulation.LinkFaults;
import io.castellan.server.simulation.Links;
import io.castellan.server.simulation.Nemesis;
import io.castellan.server.simulation.Simulation;
import io.castellan.server.zk.tree.SnapshotImage;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.Reconfig;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A simulated ensemble with its network links, clients and invariant checks. */
final class ZabWorld {
  private static final long MOST_PAUSE_MS = 1000;
  private static final int CLIENTS = 3;

  /** Longer than both {@code syncLimit} and {@code initLimit}. */
  private static final long LONGEST_DISK_MS = 3000;

  /** The maximum clock skew. */
  private static final long DAY_MS = 86_400_000;

  final Simulation simulation;
  final Mutation mutation;
  final Membership membership;
  final boolean reconfigures;
  final ZabLedger ledger = new ZabLedger();
  final List<SnapshotImage> images = new ArrayList<>();
  final List<ZabServer> servers = new ArrayList<>();
  final Links<Object> links;

  /** Small, so that learners quickly fall behind the committed log. */
  final int commitLogCount;

  final boolean forceSnapshot;

  /** Whether followers accept observers ({@code observerMasterPort}). */
  final boolean observerMasters;

  /** The maximum latency of a write on a healthy disk. */
  final long diskMs;

  /** Whether disks stall from time to time. */
  private final boolean disksStall;

  long nextConnection = 1;
  private long nextSession = 1000;
  private int writes;
  private boolean quiet;
  private boolean calm;

  ZabWorld(long seed, int voters, int observers, Mutation mutation) {
    this(seed, voters, observers, mutation, false);
  }

  /**
   * Creates the ensemble.
   *
   * @param reconfigures whether to issue reconfigs continually
   */
  ZabWorld(long seed, int voters, int observers, Mutation mutation, boolean reconfigures) {
    this.simulation = new Simulation(seed);
    this.reconfigures = reconfigures;
    this.mutation = mutation;
    this.commitLogCount = (int) simulation.between(2, 40);
    this.diskMs = simulation.between(2, 250);
    this.forceSnapshot = simulation.chance(0.05);
    this.observerMasters = observers > 0 && simulation.chance(0.3);
    this.disksStall = simulation.chance(0.3);
    StringBuilder lines = new StringBuilder();
    for (int id = 1; id <= voters + observers; id++) {
      lines.append(line(id, id > voters ? "observer" : "participant"));
    }
    boolean grouped = voters > 2 && simulation.chance(0.2);
    this.membership = Membership.parse(grouped ? grouped(lines) : lines.toString());
    this.links = new Links<>(simulation, (from, to, message) -> receive(from, to, message));
    for (int id = 1; id <= voters + observers; id++) {
      servers.add(new ZabServer(this, id));
    }
  }

  ZabServer server(long id) {
    return servers.get((int) id - 1);
  }

  void send(long from, long to, Object message) {
    links.send((int) from, (int) to, message);
  }

  private void receive(int from, int to, Object message) {
    ZabServer server = server(to);
    if (!server.host.isUp()) {
      return;
    }
    server.host.whenAwake(
        () -> {
          if (message instanceof ElectionMessage ballot) {
            server.onBallot(from, ballot);
          } else {
            server.peers().onSegment(from, (Peers.Segment) message);
          }
        });
  }

  long keep(SnapshotImage image) {
    images.add(image);
    return images.size() - 1L;
  }

  Nemesis nemesis() {
    return new Nemesis(simulation, hosts(), links);
  }

  List<Host> hosts() {
    return servers.stream().map(server -> server.host).toList();
  }

  void startAll() {
    hosts().forEach(Host::start);
    writeNow();
    for (int i = 0; i < CLIENTS; i++) {
      new RovingClient(this).start();
    }
    setClocks();
    if (disksStall) {
      stallDisks();
    }
    if (reconfigures) {
      simulation.after(simulation.between(0, MOST_PAUSE_MS), this::reconfigureNow);
    }
  }

  void endWrites() {
    quiet = true;
  }

  boolean isQuiet() {
    return quiet;
  }

  /** Returns an unused session ID. */
  long newSession() {
    return nextSession++;
  }

  ZabServer anyServer() {
    return servers.get(simulation.random().nextInt(servers.size()));
  }

  /** Periodically makes the clock of a random server jump. */
  private void setClocks() {
    if (!quiet) {
      anyServer().host.skew(simulation.between(-DAY_MS, DAY_MS));
      simulation.after(simulation.between(0, 10 * MOST_PAUSE_MS), this::setClocks);
    }
  }

  /** Periodically slows down one random disk and restores another. */
  private void stallDisks() {
    if (!calm) {
      anyServer().disk().stall(simulation.between(0, LONGEST_DISK_MS));
      anyServer().disk().stall(diskMs);
      simulation.after(simulation.between(0, 3 * MOST_PAUSE_MS), this::stallDisks);
    }
  }

  private void writeNow() {
    if (quiet) {
      return;
    }
    ZabServer server = anyServer();
    if (server.isServing()) {
      // The path identifies the write.
      Create.Request write = new Create.Request("/w" + writes++, null, Acl.OPEN, 0);
      server.ask(server.id(), 0, OpCode.CREATE, write);
    }
    simulation.after(simulation.between(0, 60), this::writeNow);
  }

  boolean isCalm() {
    return calm;
  }

  void crashUnlessCalm(Host host) {
    if (!isCalm()) {
      host.crash();
    }
  }

  /** Periodically reconfigures to a random set of servers and roles with at least two voters. */
  private void reconfigureNow() {
    if (calm) { // a server that missed a reconfig must rejoin without another one
      return;
    }
    StringBuilder lines = new StringBuilder();
    int voters = 0;
    for (ZabServer server : servers) {
      int role = simulation.random().nextInt(4);
      if (role < 3) {
        voters += role < 2 ? 1 : 0;
        lines.append(line(server.id(), role < 2 ? "participant" : "observer"));
      }
    }
    ZabServer server = anyServer();
    if (voters > 1 && server.isServing()) {
      String whole = simulation.chance(0.2) ? grouped(lines) : lines.toString();
      Reconfig.Request request = new Reconfig.Request(null, null, whole, -1);
      server.ask(server.id(), 0, OpCode.RECONFIG, request);
    }
    simulation.after(simulation.between(0, MOST_PAUSE_MS), this::reconfigureNow);
  }

  /**
   * Returns the same servers in up to two groups with random weights, such that a quorum is
   * possible.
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

  /** Traces and checks the reason for which a server leaves its role. */
  void onLeaving(long server, String why) {
    simulation.trace("server " + server + " leaves its role: " + why);
    LeadersLeaveNothingOut.check(server, why);
  }

  /** Stops injecting faults and waits until all servers serve and have the same tree. */
  void awaitAgreement() {
    calm = true;
    links.faults(LinkFaults.NONE);
    servers.forEach(server -> server.disk().stall(diskMs));
    simulation.runUntil(
        "all servers are serving", 60_000, () -> servers.stream().allMatch(ZabServer::isServing));
    endWrites();
    simulation.runUntil("all servers have the same tree", 10_000, this::allHaveTheSame);
    servers.forEach(server -> ledger.onCaughtUp(server.id(), server.tree()));
  }

  private boolean allHaveTheSame() {
    long digest = servers.get(0).tree().image().digest();
    return servers.stream()
        .allMatch(
            s ->
                s.isServing()
                    && s.tree().image().digest() == digest
                    && s.role().outstanding() == 0);
  }
}
