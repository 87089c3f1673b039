package io.castellan.server.zk.ensemble;

import io.castellan.server.config.Membership;
import io.castellan.server.simulation.Disk;
import io.castellan.server.simulation.Host;
import io.castellan.server.simulation.Simulation;
import io.castellan.server.zk.ensemble.election.Candidacy;
import io.castellan.server.zk.ensemble.election.Election;
import io.castellan.server.zk.ensemble.election.ElectionResult;
import io.castellan.server.zk.ensemble.election.ElectionStep;
import io.castellan.server.zk.ensemble.election.ElectionTimes;
import io.castellan.server.zk.tree.SnapshotImage;
import io.castellan.server.zk.tree.TreeRules;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.PlannedTxn;
import io.castellan.server.zk.txn.WriteRequest;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.castellan.zk.protocol.quorum.PeerState;
import io.castellan.zk.protocol.txn.CreateTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A complete server without sockets or files. The election, the roles, the planner and the tree are
 * the real ones; the code that drives them is simulated, on a disk that can lose writes that were
 * not fsynced.
 */
final class ZabServer implements Host.Program {
  static final EnsembleTimes TIMES = new EnsembleTimes(200, 10, 5);
  private static final ElectionTimes ELECTION = new ElectionTimes(200, 200, 2000);
  private static final long NEVER = -1;
  private static final TreeRules RULES = new TreeRules(true, false, false);

  private final ZabWorld world;
  private final Simulation simulation;
  private final Disk<LoggedTxn> disk;
  final Host host;

  private final Peers peers;
  private final KeptRoster roster;
  private final KeptSnapshots snapshots;
  private final SessionDesk sessions;
  private final ZnodeTree tree = newTree();
  private CommittedLog committedLog = new CommittedLog(1);
  private Role role = new Looking();
  private @Nullable Election election;
  private long acceptedEpoch;
  private long currentEpoch;
  private long term;
  private long service;
  private boolean serving;
  private boolean forcing;
  private boolean stepping;
  private boolean leaving;
  private boolean adopting;
  private boolean startsAnew;
  private final Deque<Step> steps = new ArrayDeque<>();

  ZabServer(ZabWorld world, int id) {
    this.world = world;
    this.simulation = world.simulation;
    this.disk = new Disk<>(simulation);
    this.disk.stall(world.diskMs);
    this.host = new Host(simulation, id, this);
    this.peers = new Peers(world, this);
    boolean forgetful = world.mutation == Mutation.FORGETS_ITS_CONFIGURATION;
    this.roster = new KeptRoster(disk, id, world.membership, world.reconfigures, forgetful);
    disk.writeForced("accepted", "0");
    disk.writeForced("current", "0");
    this.snapshots = new KeptSnapshots(world, disk);
    this.sessions = new SessionDesk(simulation);
  }

  private static ZnodeTree newTree() {
    return new ZnodeTree(RULES);
  }

  long id() {
    return host.id();
  }

  /** Returns the disk. The server keeps exchanging messages however slow the disk is. */
  Disk<?> disk() {
    return disk;
  }

  boolean isServing() {
    return serving && !leaving && !host.isPaused();
  }

  /** Returns the number of times that the server has started serving. */
  long service() {
    return service;
  }

  /**
   * Returns whether the server has served without interruption since the given serving period
   * began.
   */
  boolean serves(long since) {
    return isServing() && service == since;
  }

  SessionDesk sessions() {
    return sessions;
  }

  boolean leads() {
    return serving && role instanceof Leading;
  }

  ZnodeTree tree() {
    return tree;
  }

  Peers peers() {
    return peers;
  }

  Role role() {
    return role;
  }

  // Start and crash.

  @Override
  public void onStart() {
    steps.clear();
    stepping = false;
    forcing = false;
    leaving = false;
    adopting = false;
    startsAnew = false;
    serving = false;
    role = new Looking();
    sessions.restart();
    roster.restart();
    committedLog = new CommittedLog(world.commitLogCount);
    recover(committedLog::add);
    long logEpoch = Zxid.epoch(tree.lastZxid());
    acceptedEpoch = readLong("accepted");
    // As in EpochFiles, allow for a crash between writing the history and writing currentEpoch.
    currentEpoch = Math.max(readLong("current"), Math.min(logEpoch, acceptedEpoch));
    world.ledger.onStarted(id(), acceptedEpoch, currentEpoch, tree.lastZxid());
    election = new Election(id(), candidacy(), ELECTION);
    look();
  }

  @Override
  public void onCrash() {
    serving = false;
    role = new Looking();
    election = null;
    peers.forgetAll();
    disk.crash();
  }

  private void recover(Consumer<LoggedTxn> onReplayed) {
    ZnodeTree found = snapshots.recover(newTree(), onReplayed);
    tree.become(found, found.lastZxid());
  }

  private Candidacy candidacy() {
    return roster.candidacy(tree.lastZxid(), currentEpoch);
  }

  // Election.

  private void look() {
    term++;
    Election current = Objects.requireNonNull(election);
    carryOut(current, current.look(candidacy(), simulation.nowMs()));
  }

  void onBallot(long from, ElectionMessage message) {
    Election current = election;
    if (current == null) {
      return;
    }
    Membership newer =
        current.state() == PeerState.LOOKING && !adopting ? roster.newer(message.config()) : null;
    if (newer != null) {
      adopt(newer);
      return;
    }
    carryOut(current, current.onMessage(from, message, simulation.nowMs()));
    if (current.isAbandoned()) {
      leave("the servers that elected this leader now vote for another");
    }
  }

  private void adopt(Membership newer) {
    roster.now().activate(newer);
    adopting = true;
    host.after(
        disk.writeMs(),
        () -> {
          roster.write(new Step.Activate(newer));
          adopting = false;
          look();
        });
  }

  private void carryOut(Election current, ElectionStep step) {
    if (adopting) {
      return;
    }
    step.ballots().forEach(ballot -> world.send(id(), ballot.to(), ballot.message()));
    ElectionResult result = step.result();
    if (result != null) {
      begin(result);
    } else if (current.state() == PeerState.LOOKING) {
      long deadlineMs = current.deadlineMs();
      host.after(
          deadlineMs - simulation.nowMs(),
          () -> {
            if (current.deadlineMs() == deadlineMs) {
              carryOut(current, current.onTimer(simulation.nowMs()));
            }
          });
    }
  }

  private void begin(ElectionResult result) {
    term++;
    simulation.trace("server " + id() + " " + result);
    Standing standing =
        new Standing(
            id(), acceptedEpoch, currentEpoch, tree.lastZxid(), snapshots.oldestZxid(), startsAnew);
    long leader = result.vote().leader();
    PlayedOffices offices =
        new PlayedOffices(world, standing, roster.now(), committedLog, sessions);
    sessions.begin(result.state() != PeerState.LEADING);
    switch (result.state()) {
      case LEADING -> {
        Leading leading = offices.leading(tree);
        Election current = Objects.requireNonNull(election);
        leading.compareHistories(current::historyEpoch, current::hasLooked);
        role = leading;
        carryOut(leading.begin(host.nowMs()));
      }
      case FOLLOWING -> {
        peers.connect(leader);
        Following following = offices.following(leader, RULES);
        if (world.observerMasters) {
          following.leadObservers(tree);
        }
        role = following;
        carryOut(following.begin());
      }
      case OBSERVING -> {
        peers.connect(world.observerMaster(leader));
        Observing observing = offices.observing(leader, RULES);
        role = observing;
        carryOut(observing.begin());
      }
      case LOOKING -> throw new IllegalStateException("result: LOOKING");
    }
    tick(term);
  }

  private void tick(long begun) {
    host.after(
        TIMES.heartbeatMs(),
        () -> {
          if (begun == term) {
            carryOut(role.onTick(simulation.nowMs()));
            expireSessions();
            tick(begun);
          }
        });
  }

  private void expireSessions() {
    if (leads()) {
      sessions.expire().forEach(end -> carryOut(role.onRequest(end, host.nowMs())));
    }
  }

  void onMessage(long connection, PeerMessage message) {
    carryOut(role.onMessage(connection, message, simulation.nowMs(), host.nowMs()));
  }

  void onClosed(long connection) {
    carryOut(role.onClosed(connection));
  }

  /** Revalidates the session of a reconnecting client. */
  void resume(long sessionId, int timeoutMs) {
    carryOut(role.onResume(sessionId, timeoutMs));
  }

  /** Submits a client's write. */
  void ask(long sessionId, int cxid, OpCode op, Object body) {
    WriteRequest request = new WriteRequest(sessionId, cxid, op, body, List.of());
    carryOut(role.onRequest(request, host.nowMs()));
  }

  // Steps.

  private void carryOut(List<Step> decided) {
    if (world.mutation == Mutation.WRITES_THE_EPOCH_BEFORE_THE_HISTORY) {
      decided.stream().filter(s -> s instanceof Step.WriteCurrentEpoch).forEach(steps::add);
      decided.stream().filter(s -> !(s instanceof Step.WriteCurrentEpoch)).forEach(steps::add);
    } else {
      steps.addAll(decided);
    }
    if (!stepping) {
      step();
    }
  }

  private void step() {
    stepping = true;
    for (Step next = steps.poll(); next != null; next = steps.poll()) {
      if (!isDone(next)) {
        if (world.mutation != Mutation.SENDS_WITHOUT_WAITING) {
          return;
        }
        Step wanted = next;
        host.after(disk.writeMs(), () -> onDisk(wanted));
      }
    }
    stepping = false;
  }

  /** Executes a step. Returns false if it was handed to the disk and later steps must wait. */
  private boolean isDone(Step step) {
    if (step instanceof Step.LogPlanned planned) {
      append(planned.txn().txn());
    } else if (step instanceof Step.Log log) {
      append(log.txn());
    } else if (step instanceof Step.Commit commit) {
      commit.txns().forEach(this::apply);
    } else if (step instanceof Step.Apply apply) {
      apply(PlannedTxn.of(apply.txn(), tree));
    } else if (step instanceof Step.Send send) {
      send.to().forEach(connection -> send(connection, send.message()));
    } else if (step instanceof Step.Drop drop) {
      simulation.trace("server " + id() + " drops a learner: " + drop.why());
      peers.close(drop.connection());
    } else if (step instanceof Step.Serve serve) {
      serve(serve);
    } else if (step instanceof Step.StartAnew) {
      startsAnew = true;
    } else if (step instanceof Step.Leave leave) {
      leave(leave.why());
    } else if (step instanceof Step.LeaveAsStranger stranger) {
      leave("the leader has stale epoch " + stranger.epoch());
    } else if (step instanceof Step.SearchLog search) {
      host.after(
          disk.writeMs(),
          () -> carryOut(role.onLogSearched(search.connection(), isLogged(search.zxid()))));
    } else if (step instanceof Step.SendLogged part) {
      world.ledger.fromDisk++;
      for (LoggedTxn txn : List.copyOf(disk.log())) {
        if (txn.zxid() > part.afterZxid() && txn.zxid() < part.untilZxid()) {
          send(part.connection(), new PeerMessage.Proposal(txn));
          send(part.connection(), new PeerMessage.Commit(txn.zxid()));
        }
      }
    } else if (step instanceof Step.GoOnWith goOn) {
      goOnWith(goOn.leader());
    } else if (step instanceof Step.Force
        && world.mutation == Mutation.DOES_NOT_FORCE_THE_HISTORY) {
      return true;
    } else if (step instanceof Step.SessionChecked checked) {
      sessions.answer(checked.sessionId(), SessionDesk.RESUME, checked.valid());
    } else if (!(step instanceof Step.SyncDone)) {
      if (world.mutation == Mutation.SENDS_WITHOUT_WAITING) {
        return false;
      }
      Step wanted = step;
      host.after(
          disk.writeMs(),
          () -> {
            onDisk(wanted);
            if (!(wanted instanceof Step.Force)) {
              step();
            }
          });
      return false;
    }
    return true;
  }

  private void onDisk(Step step) {
    if (step instanceof Step.WriteAcceptedEpoch write) {
      acceptedEpoch = write.epoch();
      write("accepted", write.epoch(), world.mutation == Mutation.FORGETS_ITS_PROMISE);
    } else if (step instanceof Step.WriteCurrentEpoch write) {
      currentEpoch = write.epoch();
      write("current", write.epoch(), world.mutation == Mutation.FORGETS_ITS_EPOCH);
      crashWhereItHurts();
    } else if (step instanceof Step.KeepProposal proposal) {
      roster.write(proposal);
      tellConfig();
    } else if (step instanceof Step.Activate activation) {
      world.ledger.configurations.add(activation.active().version());
      roster.write(activation);
      tellConfig();
    } else if (step instanceof Step.TruncateTo truncate) {
      truncate(truncate.zxid());
    } else if (step instanceof Step.Install install) {
      install(install.image());
    } else if (step instanceof Step.Force) {
      disk.force(host, this::step);
    }
  }

  /**
   * Crashes the server at random just after an epoch write. An injected bug is exposed only
   * briefly, and would otherwise take too many seeds to find.
   */
  private void crashWhereItHurts() {
    if (world.mutation != Mutation.NONE && simulation.chance(0.2)) {
      host.after(disk.writeMs(), () -> world.crashUnlessCalm(host));
    }
  }

  private void tellConfig() {
    Objects.requireNonNull(election)
        .onReconfigured(roster.now().electorate(), roster.now().active().text());
  }

  private void write(String file, long value, boolean forgetful) {
    if (forgetful) {
      disk.write(file, Long.toString(value));
    } else {
      disk.writeForced(file, Long.toString(value));
    }
  }

  private void append(LoggedTxn txn) {
    disk.append(txn);
    if (world.mutation == Mutation.ACKNOWLEDGES_WHAT_IS_NOT_FORCED) {
      host.after(0, () -> carryOut(role.onForced(txn.zxid())));
    }
    if (!serving && world.mutation == Mutation.DOES_NOT_FORCE_THE_HISTORY) {
      return; // the fsync comes with the next client write
    }
    force();
  }

  /** Starts an fsync that covers everything appended so far. */
  private void force() {
    if (forcing) {
      return;
    }
    forcing = true;
    long zxid = lastLogged();
    disk.force(
        host,
        () -> {
          forcing = false;
          if (zxid != NEVER) {
            carryOut(role.onForced(zxid));
          }
          if (lastLogged() != zxid) {
            force();
          }
        });
  }

  private long lastLogged() {
    List<LoggedTxn> log = disk.log();
    return log.isEmpty() ? NEVER : log.get(log.size() - 1).zxid();
  }

  /** Mirrors the real transaction log search, where the first zxid of an epoch has no log entry. */
  private boolean isLogged(long zxid) {
    List<LoggedTxn> log = disk.log();
    return log.stream().anyMatch(txn -> txn.zxid() == zxid)
        || (Zxid.isFirst(zxid) && !log.isEmpty() && log.get(0).zxid() < zxid);
  }

  private void truncate(long zxid) {
    world.ledger.onCut(id(), zxid);
    if (world.mutation == Mutation.DOES_NOT_TRUNCATE_THE_DISK) {
      ZnodeTree cut = newTree();
      disk.log().stream().filter(txn -> txn.zxid() <= zxid).forEach(cut::apply);
      tree.become(cut, cut.lastZxid());
      return;
    }
    snapshots.forgetAfter(zxid);
    disk.truncate((int) disk.log().stream().filter(txn -> txn.zxid() <= zxid).count());
    recover(txn -> {});
  }

  /** Truncates later transactions, saves the leader's snapshot, and discards the divergent log. */
  private void install(SnapshotImage image) {
    startsAnew = false;
    world.ledger.onCut(id(), image.zxid());
    disk.truncate((int) disk.log().stream().filter(txn -> txn.zxid() <= image.zxid()).count());
    snapshots.replaceAll(image, world.mutation == Mutation.DOES_NOT_FORCE_WHAT_IT_INSTALLS);
    disk.truncate(0);
    ZnodeTree loaded = newTree();
    loaded.load(image);
    tree.become(loaded, image.zxid());
  }

  private void apply(PlannedTxn planned) {
    LoggedTxn txn = planned.txn();
    tree.commit(txn.header(), txn.txn(), planned.done());
    world.ledger.onApplied(id(), txn.zxid(), tree);
    sessions.onApplied(txn);
    if (serving
        && !leaving
        && txn.header().sessionId() == id()
        && txn.txn() instanceof CreateTxn create) {
      world.ledger.onAcknowledged(create.path(), txn.zxid());
    }
  }

  private void send(long connection, PeerMessage message) {
    world.ledger.count(message);
    if (connection == Role.LEADER || message instanceof PeerMessage.HistoryEnd) {
      world.ledger.onSent(id(), acceptedEpoch, message, lastTxnInTree());
    }
    peers.send(connection, message);
  }

  private long lastTxnInTree() {
    return Zxid.isFirst(tree.lastZxid()) ? 0 : tree.lastZxid();
  }

  private void serve(Step.Serve serve) {
    simulation.trace("server " + id() + " " + role.mode() + " serves in epoch " + serve.epoch());
    serving = true;
    service++;
    sessions.serve(tree);
    Objects.requireNonNull(election).onEpochEstablished(serve.epoch());
    if (role instanceof Leading) {
      world.ledger.onEstablished(id(), serve.epoch(), tree);
      tree.beginEpoch(serve.lastZxid());
    }
  }

  private void goOnWith(long leader) {
    world.ledger.handovers++;
    leave(
        "a reconfig designated server " + leader + " as the leader",
        () -> {
          Election current = Objects.requireNonNull(election);
          term++;
          carryOut(current, current.appoint(candidacy(), leader));
        });
  }

  private void leave(String why) {
    leave(why, this::look);
  }

  private void leave(String why, Runnable next) {
    if (leaving || role instanceof Looking) {
      return;
    }
    world.onLeaving(id(), why);
    leaving = true;
    sessions.dropClients();
    peers.forgetAll();
    term++;
    disk.force(host, () -> afterLeaving(next));
  }

  private void afterLeaving(Runnable next) {
    List<Step> left =
        world.mutation == Mutation.VOTES_FOR_LESS_THAN_ITS_LOG ? List.of() : role.onLeft();
    role = new Looking();
    serving = false;
    carryOut(left);
    carryOut(List.of(new Step.Force()));
    afterSteps(() -> onLeft(next));
  }

  /** Runs the task after all pending steps have executed. */
  private void afterSteps(Runnable task) {
    if (stepping) {
      host.after(1, () -> afterSteps(task));
    } else {
      task.run();
    }
  }

  private void onLeft(Runnable next) {
    leaving = false;
    if (!disk.log().isEmpty()) {
      world.ledger.onVote(id(), tree.lastZxid(), Math.max(lastLogged(), tree.lastZxid()));
    }
    if (simulation.chance(0.2)) { // take an occasional snapshot, as a real server does
      snapshots.add(new SnapshotImage(tree.lastZxid(), Map.copyOf(tree.sessions()), tree.image()));
    }
    next.run();
  }

  private long readLong(String file) {
    return Long.parseLong(Objects.requireNonNull(disk.read(file)));
  }
}
