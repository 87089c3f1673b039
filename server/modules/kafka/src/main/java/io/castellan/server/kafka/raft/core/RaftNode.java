package io.castellan.server.kafka.raft.core;

import static io.castellan.server.kafka.raft.core.LeaderAndEpoch.NONE;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafka.raft.core.RaftResponse.Body;
import io.castellan.server.kafka.raft.core.RaftResponse.Flag;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member of the quorum, voter or observer. It holds the epoch and the leader, and passes the
 * work to {@link RaftElector}, {@link RaftFetcher} and, while it leads, {@link RaftLeader}.
 *
 * <p>The owner calls {@link #poll} after every run of other calls and responses, and when the time
 * that it returned has come. Times are monotonic and not negative. Not thread-safe.
 */
public final class RaftNode {
  private static final Logger LOG = LoggerFactory.getLogger(RaftNode.class);

  /** The deadline of something that is not waited for. */
  public static final long NEVER = Long.MAX_VALUE;

  final QuorumConfig config;
  final LogState log;
  final RaftStorage storage;
  final LongSupplier wallClockMs;
  final RaftElector elector;
  final RejoinGuard rejoin;
  private final RaftNetwork network;
  private final RaftFetcher fetcher;
  private final FoundingGuard founding;
  private final VoterSet staticVoters;

  /** The time of the event that is being handled. */
  long nowMs;

  private ElectionState state;

  /**
   * What {@code quorum-state} holds. It may lag behind {@link #state} until the next message is
   * sent.
   */
  private ElectionState stored;

  private final Map<String, HostPort> leaderEndpoints = new LinkedHashMap<>();

  /**
   * Set only by winning an election, and never from the stored state. A leader sends batches before
   * it fsyncs them, so one that resumed its epoch after a crash could write different records at
   * the same offset and epoch.
   */
  private @Nullable RaftLeader leader;

  private long highWatermark = -1;
  private long committedOffset;
  private boolean stopping;

  /** When {@link #poll} resumes its work after the disk was full. */
  private long resumeMs;

  /** How many of the voters that were told of this node's resignation may still elect another. */
  private int successors;

  /**
   * Creates a node as it is after a restart. A former leader does not lead again in its epoch.
   *
   * @param log the state of the storage's log, all of which is durable
   * @param wallClockMs stamps the batches
   */
  public RaftNode(
      QuorumConfig config,
      LogState log,
      ElectionState stored,
      DataLoss loss,
      RaftStorage storage,
      RaftNetwork network,
      RandomGenerator random,
      LongSupplier wallClockMs) {
    this.config = config;
    this.log = log;
    this.storage = storage;
    this.network = network;
    this.wallClockMs = wallClockMs;
    this.staticVoters = VoterSet.ofStatic(config.listener(), config.staticVoters());
    this.state = stored.epoch() < log.end().epoch() ? ElectionState.of(log.end().epoch()) : stored;
    this.stored = stored;
    this.committedOffset = log.snapshot().offset();
    this.elector = new RaftElector(this, random);
    this.fetcher = new RaftFetcher(this);
    this.founding = new FoundingGuard(this);
    this.rejoin = new RejoinGuard(this, loss);
  }

  /**
   * Names the batches that may go although they were committed, if a restored leader lacks them.
   */
  public void dropCommittedIf(Predicate<List<byte[]>> test) {
    fetcher.mayDrop = test;
  }

  /** Starts the timers. */
  public void start(long now) {
    nowMs = now;
    elector.start();
    founding.start();
  }

  /** Returns the epoch and its leader, who is unknown once this node has resigned. */
  public LeaderAndEpoch leader() {
    return new LeaderAndEpoch(
        leader == null && state.leaderId() == id() ? NONE : state.leaderId(), state.epoch());
  }

  /**
   * Returns whether this node leads or hears from the leader. One that is cut off still names it.
   */
  public boolean hasQuorum() {
    return isLeader() || elector.isLeaderAlive();
  }

  public ElectionState election() {
    return state;
  }

  /** Returns the node's state by the name that Apache Kafka's metrics give it. */
  public String stateName() {
    if (leader != null) {
      return "leader";
    }
    if (elector.isCandidate()) {
      return "candidate";
    }
    if (leader().hasLeader() && !elector.isProspective()) {
      return isVoter() ? "follower" : "observer";
    }
    return (elector.isProspective() ? "prospective" : "unattached")
        + (state.voted() == null ? "" : "-voted");
  }

  /** Returns the leader's address on the controller listener, or null. */
  public @Nullable HostPort leaderAddress() {
    return leaderEndpoints().get(config.listener());
  }

  /** Returns the addresses of the voters and the bootstrap servers, which may include this node. */
  public List<HostPort> addresses() {
    Set<HostPort> addresses = new LinkedHashSet<>();
    for (Voter voter : voters().voters()) {
      HostPort address = voter.endpoints().get(config.listener());
      if (address != null) {
        addresses.add(address);
      }
    }
    addresses.addAll(config.bootstrapServers());
    addresses.addAll(config.staticVoters().values());
    return List.copyOf(addresses);
  }

  /** Returns the latest voters, whether committed or not. */
  public VoterSet voters() {
    return votersOf(log.membership());
  }

  /** Returns the last high watermark that a leader reported, or -1. It may exceed the log. */
  public long highWatermark() {
    return highWatermark;
  }

  /** Returns the offset below which this node's log is known to be committed. */
  public long committedOffset() {
    return committedOffset;
  }

  /** Returns whether this node leads, and has committed a record of its own epoch. */
  public boolean isEstablishedLeader() {
    return leader != null && leader.isEstablished();
  }

  /** Returns whether the latest voters are not known to be committed. */
  public boolean isVoterChangePending() {
    return log.membershipOffset() > committedOffset;
  }

  /** Returns how many observers fetch from this node. */
  public int observerCount() {
    return leader == null ? 0 : leader.observerCount();
  }

  /**
   * Appends a batch, if this node leads the epoch.
   *
   * @return the offset of the last record, or -1
   */
  public long append(int epoch, List<byte[]> values) {
    return leader == null || epoch != state.epoch() ? -1 : leader.append(values, List.of());
  }

  /** Raises {@code kraft.version}, if this node leads the epoch. */
  public RaftResponse upgrade(int epoch, int kraftVersion, boolean validateOnly) {
    return leader == null || epoch != state.epoch()
        ? error(ErrorCode.NOT_CONTROLLER)
        : leader.voterChanges.upgrade(kraftVersion, validateOnly);
  }

  /** Notes a request that was rejected for its cluster id. */
  public void onForeignRequest(RaftRequest request) {
    founding.onRequest(request);
  }

  /** Handles a request. The response may come in a later call. */
  public void handle(RaftRequest request, Consumer<RaftResponse> responder, long now) {
    nowMs = now;
    founding.onRequest(request);
    ErrorCode error = checkEpoch(request);
    if (error != ErrorCode.NONE) {
      responder.accept(error(error));
    } else if (request instanceof RaftRequest.Vote vote) {
      responder.accept(elector.onVoteRequest(vote));
      if (vote.logEnd().compareTo(log.end()) < 0) {
        // A node that is shutting down stays to vote for its successor. The first one to stand has
        // the longest log of them, so if even that is behind this log, there is no reason to wait.
        successors = 0;
      }
    } else if (request instanceof RaftRequest.BeginEpoch begin) {
      observe(begin.leader(), begin.endpoints());
      responder.accept(error(isAddressee(begin.voter()) ? error : ErrorCode.INVALID_VOTER_KEY));
    } else if (request instanceof RaftRequest.EndEpoch end) {
      observe(end.leader(), end.endpoints());
      if (leader == null && leader().equals(end.leader())) {
        elector.onResignation(end.successors());
      }
      responder.accept(ok(Flag.EMPTY));
    } else if (leader == null) {
      responder.accept(error(ErrorCode.NOT_LEADER_OR_FOLLOWER));
    } else {
      leader.handle(request, responder);
    }
  }

  /**
   * Rejects a request from an earlier epoch (Raft §5.1). Only Vote, BeginQuorumEpoch and
   * EndQuorumEpoch may bring a later one, so an observer's fetch cannot depose a leader.
   */
  private ErrorCode checkEpoch(RaftRequest request) {
    int epoch = state.epoch();
    boolean mayAdvance = true;
    switch (request) {
      case RaftRequest.Vote vote -> epoch = vote.epoch();
      case RaftRequest.BeginEpoch begin -> epoch = begin.leader().epoch();
      case RaftRequest.EndEpoch end -> epoch = end.leader().epoch();
      default -> {
        mayAdvance = false;
        if (request instanceof RaftRequest.Fetch fetch) {
          epoch = fetch.epoch();
        } else if (request instanceof RaftRequest.FetchSnapshot fetch) {
          epoch = fetch.epoch();
        } else if (request instanceof RaftRequest.UpdateVoter update) {
          epoch = update.epoch();
        }
      }
    }
    if (epoch < state.epoch()) {
      return ErrorCode.FENCED_LEADER_EPOCH;
    }
    if (epoch > state.epoch() && !mayAdvance) {
      return ErrorCode.UNKNOWN_LEADER_EPOCH;
    }
    // No election could follow the last epoch.
    return epoch == Integer.MAX_VALUE ? ErrorCode.INVALID_REQUEST : ErrorCode.NONE;
  }

  /**
   * Fsyncs what was appended, acts on the timers that are due, and sends what must be sent.
   *
   * @return when to call it again at the latest
   */
  public long poll(long now) {
    nowMs = now;
    if (now < resumeMs) {
      return resumeMs;
    }
    long nextMs = Math.min(founding.poll(), rejoin.poll());
    if (leader == null) {
      elector.poll();
    }
    RaftLeader current = leader;
    if (current != null) {
      nextMs = Math.min(nextMs, current.poll());
    }
    if (leader == null) {
      // The next fetch acknowledges the whole log, so the fsync comes first.
      storage.flush();
      nextMs = Math.min(nextMs, Math.min(elector.deadlineMs(), fetcher.poll()));
    }
    return nextMs;
  }

  /** Hands the leadership to the best other voter, if this node leads the epoch. */
  public void resign(int epoch, long now) {
    nowMs = now;
    if (epoch == state.epoch()) {
      resign("it was asked to");
    }
  }

  /**
   * Recovers from a write that found the disk full, in whichever call. The node resigns and tries
   * again later, like one that has crashed and lost what it had not fsynced.
   *
   * @param endOffset where the storage's log ends now
   */
  public void onDiskFull(long endOffset, long now) {
    nowMs = now;
    resumeMs = now + config.electionTimeoutMs();
    if (endOffset < log.end().offset()) {
      log.truncate(endOffset);
      committedOffset = Math.min(committedOffset, endOffset);
    }
    // Only unwritten batches were dropped, but a leader has already given out their offsets.
    // Resigning keeps it from using those offsets again in the same epoch.
    resign("its disk is full");
    elector.onResigned();
    fetcher.reset();
    rejoin.reset();
  }

  /** Resigns, and never stands again. The node still votes, to help its successor. */
  public void stop(long now) {
    nowMs = now;
    stopping = true;
    successors = 0;
    resign("it is shutting down");
  }

  /** Returns whether, after {@link #stop}, another voter leads or none is going to. */
  public boolean isHandedOver() {
    return successors == 0 || leader().hasLeader();
  }

  void resign(String reason) {
    RaftLeader former = leader;
    if (former == null) {
      return;
    }
    LOG.info("Resigning as the quorum's leader because {} epoch={}", reason, state.epoch());
    RaftRequest.EndEpoch request =
        new RaftRequest.EndEpoch(leader(), leaderEndpoints(), former.successors());
    leader = null;
    former.close();
    elector.onResigned();
    for (Voter voter : otherVoters()) {
      successors++;
      send(voter, request, response -> successors -= response.isOk() || successors == 0 ? 0 : 1);
    }
  }

  /** Adopts a later epoch, or the leader of this one, from any message. */
  void observe(LeaderAndEpoch seen, Map<String, HostPort> endpoints) {
    if (seen.epoch() > state.epoch() && seen.epoch() < Integer.MAX_VALUE) {
      transition(new ElectionState(seen.epoch(), seen.leaderId(), null), endpoints);
    } else if (seen.epoch() == state.epoch() && seen.hasLeader()) {
      // An epoch has a second leader only if a majority has lost its state. The first fetch from
      // that leader shows whether it has lost records too.
      if (leader == null && state.leaderId() != seen.leaderId()) {
        transition(new ElectionState(seen.epoch(), seen.leaderId(), state.voted()), endpoints);
      } else if (state.leaderId() == seen.leaderId()) {
        leaderEndpoints.putAll(endpoints);
      }
    }
  }

  private void transition(ElectionState next, Map<String, HostPort> endpoints) {
    RaftLeader former = leader;
    leader = null;
    setState(next);
    leaderEndpoints.clear();
    leaderEndpoints.putAll(endpoints);
    if (former != null) {
      former.close();
    }
    elector.onTransition(former != null);
    if (leader().hasLeader()) {
      LOG.info("Following the quorum's leader leader={} epoch={}", next.leaderId(), next.epoch());
    }
  }

  /**
   * Makes the epoch and vote durable if they have changed. Every request and response of this node
   * passes through here first, so a restart cannot forget what a peer has been told (Raft, figure
   * 2). Waiting until then lets a new epoch and the vote in it share one fsync.
   */
  void persist() {
    if (!state.equals(stored)) {
      storage.saveElection(state, new QuorumMembership(log.membership().kraftVersion(), voters()));
      stored = state;
    }
  }

  void setState(ElectionState next) {
    if (next.epoch() != state.epoch() || next.leaderId() != state.leaderId()) {
      fetcher.reset();
    }
    state = next;
  }

  void becomeLeader(int epoch, List<Integer> grantingVoters) {
    rejoin.finish();
    setState(new ElectionState(epoch, id(), config.self()));
    persist();
    LOG.info("Elected as the quorum's leader epoch={} votes={}", epoch, grantingVoters);
    RaftLeader elected = new RaftLeader(this);
    leader = elected;
    elected.begin(grantingVoters);
  }

  /** Records that the log is committed up to a high watermark, as far as it reaches. */
  void commit(long offset) {
    highWatermark = Math.max(highWatermark, offset);
    committedOffset = Math.max(committedOffset, Math.min(offset, log.end().offset()));
  }

  void onSnapshotInstalled(OffsetAndEpoch end, QuorumMembership membership) {
    log.reset(end, membership);
    committedOffset = end.offset();
  }

  void send(Voter voter, RaftRequest request, Consumer<RaftResponse> handler) {
    HostPort address = voter.endpoints().get(config.listener());
    if (address == null) {
      LOG.warn(
          "Cannot reach voter {}, which has no endpoint for the listener {}. Give all controllers"
              + " the same first entry in controller.listener.names",
          voter.id(),
          config.listener());
    } else {
      send(address, request, handler);
    }
  }

  /** Sends a request. The handler runs after the response's epoch and leader were adopted. */
  void send(HostPort address, RaftRequest request, Consumer<RaftResponse> handler) {
    persist();
    network.send(
        address,
        request,
        (response, now) -> {
          nowMs = now;
          observe(response.leader(), response.leaderEndpoints());
          handler.accept(response);
        });
  }

  RaftResponse ok(Body body) {
    return response(ErrorCode.NONE, body);
  }

  RaftResponse error(ErrorCode error) {
    return response(error, Flag.EMPTY);
  }

  RaftResponse response(ErrorCode error, Body body) {
    persist();
    return new RaftResponse(error, leader(), leaderEndpoints(), body);
  }

  /**
   * Returns the leader's address on every listener that is known, because the nodes may differ in
   * which one they use. A static voter's configured address wins over the one that it advertises.
   */
  Map<String, HostPort> leaderEndpoints() {
    if (!leader().hasLeader()) {
      return Map.of();
    }
    Map<String, HostPort> endpoints =
        new LinkedHashMap<>(leader != null ? config.endpoints() : leaderEndpoints);
    Voter voter = voters().get(state.leaderId());
    if (voter != null && log.membership().kraftVersion() == 0) {
      endpoints.putAll(voter.endpoints());
    } else if (voter != null) {
      voter.endpoints().forEach(endpoints::putIfAbsent);
    }
    return endpoints;
  }

  boolean isAddressee(ReplicaKey key) {
    return key.id() < 0 || key.matches(config.self());
  }

  boolean isLeader() {
    return leader != null;
  }

  boolean isVoter() {
    return config.isController() && voters().contains(config.self());
  }

  /**
   * Returns whether this node may stand for election. One whose removal is not committed still
   * does, because it may be the only node whose log can win.
   */
  boolean mayStand() {
    boolean leaving =
        config.isController()
            && isVoterChangePending()
            && votersOf(log.membershipAt(log.membershipOffset() - 1)).contains(config.self());
    return !stopping
        && !founding.isActive()
        && (isVoter() || leaving)
        && rejoin.mayVoteFor(log.end());
  }

  List<Voter> otherVoters() {
    return voters().without(id()).voters();
  }

  /** Returns the addresses at which to look for the leader. */
  public List<HostPort> peerAddresses() {
    Voter self = voters().get(id());
    List<HostPort> own =
        Stream.concat(
                config.endpoints().values().stream(),
                self == null ? Stream.empty() : self.endpoints().values().stream())
            .toList();
    return addresses().stream().filter(address -> !own.contains(address)).toList();
  }

  int id() {
    return config.self().id();
  }

  int epoch() {
    return state.epoch();
  }

  private VoterSet votersOf(QuorumMembership membership) {
    return membership.voters().size() > 0 ? membership.voters() : staticVoters;
  }
}
