package io.castellan.server.balance;

import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static io.castellan.server.text.NumberAndTimeFormatter.duration;
import static io.castellan.server.text.NumberAndTimeFormatter.list;

import io.castellan.server.balance.core.ClusterLoad;
import io.castellan.server.balance.core.DiskChange;
import io.castellan.server.balance.core.Move;
import io.castellan.server.balance.core.MoveScheduler;
import io.castellan.server.balance.core.MoveTracker;
import io.castellan.server.balance.core.PlanException;
import io.castellan.server.balance.core.ReassignmentPlanner;
import io.castellan.server.balance.core.TimeLeft;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lane.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Executes a plan in throttled batches. Only one thread at a time may use it.
 *
 * <p>The controller removes an old replica only once the new one is in sync, so a run can stop at
 * any point. One that cannot go on cancels its moves and removes its throttle. One that is killed
 * or interrupted, or loses the cluster, leaves both for the next.
 */
public final class BalanceRun {
  /** Long enough for a broker to restart. */
  public static final int DEFAULT_PATIENCE_SECONDS = 300;

  private static final long POLL_MS = 300;
  private static final long MAX_POLL_MS = 10_000;

  /** Unanswered requests are retried for at least this long, which outlasts a broker's session. */
  private static final long MIN_RETRY_MS = 60_000;

  /** Outlasts the default of {@code log.segment.delete.delay.ms}. */
  private static final long DELETION_WAIT_MS = 75_000;

  /** For how long the last elections are repeated. A replica may be just rejoining its ISR. */
  private static final long ELECTION_WAIT_MS = 10_000;

  private static final String DELETION_PENDING =
      "the brokers have yet to delete the old copies, which takes about a minute";

  private static final String STALLED =
      "the new replicas are not gaining on their leaders, so the throttle may be too low";

  private static final String AMQP_PENDING =
      "the AMQP server has yet to move its replicas, for which it must run on three other nodes";

  /** Receives a run's events, on its thread. */
  public interface Listener {
    default void onStarted(Move move) {}

    default void onProgress(RunProgress progress) {}

    void onNotice(String sentence);
  }

  private final ClusterClient client;
  private final BalancePlan plan;
  private final long bytesPerSecond;
  private final long patienceMs;
  private final Listener listener;
  private final MoveThrottle throttle;
  private final BalanceState.Claim claim;
  private final MoveTracker moves = new MoveTracker();
  private final Set<PartitionId> unelected = new TreeSet<>();
  private final TimeLeft timeLeft = new TimeLeft();

  /**
   * Logs grow while the run lasts, so it cancels moves only halfway between the plan's limit and
   * full.
   */
  private final double maxDiskUse;

  private final List<DiskChange> disks;
  private long movedAtMs = Clock.SYSTEM.monotonicMs();
  private String electionFailure = "";
  private boolean rateIsSet;
  private long amqpBacklog;
  private long unblockedAtMs = Clock.SYSTEM.monotonicMs();

  /**
   * Checks the user's permissions, and takes the place of an earlier run.
   *
   * @param bytesPerSecond for each broker, or {@link MoveThrottle#NONE}
   * @param patienceMs how long to wait for a broker or the cluster to come back
   */
  public BalanceRun(
      ClusterClient client,
      BalancePlan plan,
      long bytesPerSecond,
      long patienceMs,
      Listener listener) {
    this.client = client;
    this.plan = plan;
    this.bytesPerSecond = bytesPerSecond;
    this.patienceMs = patienceMs;
    this.listener = listener;
    this.throttle = new MoveThrottle(client);
    this.maxDiskUse = (1 + plan.limits().maxDiskUse()) / 2;
    this.disks = DiskChange.of(plan.cluster(), plan.moves());
    plan.requireComplete();
    ReassignmentCalls.start(client, List.of()); // Fails without the permission.
    throttle.requireAllowed(plan.moves());
    BalanceState state = BalanceState.fetch(client);
    state.requireFreeFor(plan.goal());
    if (plan.moves().stream()
        .anyMatch(move -> !Collections.disjoint(move.adding(), state.drained()))) {
      throw new PlanException("A broker has been drained since the plan was made. Make it again.");
    }
    claim = state.take(client, plan.goal(), false);
    plan.resumed().forEach(moves::onStarted);
    moves.add(plan.moves());
  }

  /**
   * Returns when the goal is reached, with the sentences that say so.
   *
   * @throws PlanException if the run has given up or left a part of its plan undone, or another has
   *     taken its place
   * @throws ClusterException if the cluster refuses a request or stays unreachable
   */
  public List<String> finish() throws InterruptedException {
    try {
      repeat(this::step);
      repeatElections();
    } catch (PlanException e) {
      // A drain stays unfinished, so that automatic balancing does not refill its brokers.
      repeat(() -> cleanUp(plan.goal().kind() != BalanceGoal.Kind.DRAIN));
      throw e;
    }
    repeat(() -> cleanUp(true));
    boolean drains = plan.goal().kind() == BalanceGoal.Kind.DRAIN;
    List<String> outcome = shortfalls(drains);
    if (outcome.isEmpty()) {
      outcome.add("The " + plan.goal() + " is complete.");
    } else if (drains) {
      outcome.add(0, "The " + plan.goal() + " has moved all replicas.");
    } else {
      throw new PlanException(
          "The %s is incomplete. %s A new plan covers the rest."
              .formatted(plan.goal(), String.join(" ", outcome)));
    }
    if (drains) {
      repeat(() -> {
        new DrainCheck(client, new LoadSnapshot(client), plan.goal().brokers())
            .canSwitchOff(outcome::add);
        return true;
      });
    }
    return outcome;
  }

  private void repeatElections() throws InterruptedException {
    long deadlineMs = Clock.SYSTEM.monotonicMs() + Math.min(patienceMs, ELECTION_WAIT_MS);
    repeat(() -> {
      if (!unelected.isEmpty()) {
        requireClaim();
        elect(new LoadSnapshot(client).load());
      }
      return unelected.isEmpty() || Clock.SYSTEM.monotonicMs() >= deadlineMs;
    });
  }

  /** Returns what was planned and not done. A drain has planned again for the moves it skipped. */
  private List<String> shortfalls(boolean drains) {
    List<String> sentences = new ArrayList<>();
    if (!drains && !moves.skipped().isEmpty()) {
      sentences.add("It skipped " + name(moves.skipped()) + ", which another tool has changed.");
    }
    if (!unelected.isEmpty()) {
      sentences.add(
          ("The preferred leader does not lead " + name(unelected) + ". " + electionFailure)
              .strip());
    }
    return sentences;
  }

  private static String name(Set<PartitionId> ids) {
    return ids.iterator().next()
        + (ids.size() > 1 ? " and " + count(ids.size() - 1L, "other") : "");
  }

  /**
   * A cancellation may have missed the last batch, so only a run that takes over inherits the
   * moves. If the cluster refuses to undo one, the run stays unfinished.
   */
  private boolean cleanUp(boolean releases) {
    throttle.handOver();
    BalanceState.Claim current = BalanceState.fetch(client).claim();
    List<String> refusals =
        current == null || current.cancels() || current.equals(claim)
            ? RunCanceller.undo(client, moves.active(), listener::onNotice)
            : List.of();
    if (!refusals.isEmpty()) {
      listener.onNotice(RunCanceller.describe(plan.goal(), refusals));
    } else if (releases) {
      BalanceState.fetch(client).release(client, claim);
    }
    return true;
  }

  /** Repeats a step until it returns true. The pause grows with what a step costs the cluster. */
  private void repeat(BooleanSupplier step) throws InterruptedException {
    long succeededMs = Clock.SYSTEM.monotonicMs();
    String lastFailure = "";
    while (true) {
      long startMs = Clock.SYSTEM.monotonicMs();
      try {
        if (step.getAsBoolean()) {
          return;
        }
        succeededMs = Clock.SYSTEM.monotonicMs();
        lastFailure = "";
      } catch (ClusterException e) {
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }

        if (!e.error().isRetriable()
            || startMs - succeededMs > Math.max(patienceMs, MIN_RETRY_MS)) {
          throw e;
        } else if (!e.getMessage().equals(lastFailure)) {
          lastFailure = e.getMessage();
          listener.onNotice(lastFailure + " Retrying.");
        }
      }
      TimeUnit.MILLISECONDS.sleep(
          Math.min(MAX_POLL_MS, POLL_MS + Clock.SYSTEM.monotonicMs() - startMs));
    }
  }

  /** Looks at the cluster, starts the next moves, and returns whether the goal is reached. */
  private boolean step() {
    BalanceState state = requireClaim();
    LoadSnapshot snapshot = new LoadSnapshot(client);
    ClusterLoad cluster = snapshot.load().withTraffic(this::plannedTraffic);
    long nowMs = Clock.SYSTEM.monotonicMs();
    // The run that this one has fenced may have started another batch since the plan was made.
    throttle
        .owned(
            Stream.concat(snapshot.ongoing().values().stream(), cluster.diskMoves().stream())
                .filter(move -> !moves.isActive(move))
                .toList())
        .forEach(moves::onStarted);
    moves
        .update(cluster, snapshot.ongoing(), nowMs, listener::onNotice)
        .forEach(move -> {
          movedAtMs = nowMs;
          if (move.reassigns()) {
            unelected.add(move.partition());
          }
        });
    elect(cluster);

    MoveScheduler scheduler =
        new MoveScheduler(cluster, moves.active(), bytesPerSecond, plan.limits().maxDiskUse());
    String obstacle = checkActive(snapshot, scheduler);
    boolean yields = !others(snapshot).isEmpty();
    List<Move> batch = List.of();
    if (obstacle == null && !yields && !moves.isUnsettled()) {
      batch = scheduler.next(moves.pending());
      if (batch.isEmpty() && moves.active().isEmpty() && !moves.open().isEmpty()) {
        obstacle = scheduler.obstacle(moves.pending().get(0));
      }
    }
    String refusal = start(batch);
    obstacle = obstacle == null ? refusal : obstacle;
    if (obstacle == null && timeLeft.isStalled() && plan.goal().kind() == BalanceGoal.Kind.AUTO) {
      obstacle = STALLED; // Nobody is watching who could raise the throttle.
    }

    String waitingFor =
        obstacle == null && yields ? "another tool's reassignment is in progress" : obstacle;
    boolean reached = moves.open().isEmpty();
    if (reached && plan.goal().kind() == BalanceGoal.Kind.DRAIN) {
      waitingFor = finishDrain(state, snapshot, waitingFor);
      reached = waitingFor == null && moves.open().isEmpty();
    } else if (reached && awaitsDeletion(cluster, nowMs)) {
      waitingFor = DELETION_PENDING;
      reached = false;
    } else if (reached && plan.goal().kind() == BalanceGoal.Kind.REBALANCE) {
      cluster.partitions().keySet().stream()
          .filter(id -> cluster.partition(id).isElectable())
          .forEach(unelected::add);
      elect(cluster);
    }
    if (obstacle == null
        && AMQP_PENDING.equals(waitingFor)
        && snapshot.amqpBacklog() >= amqpBacklog) {
      obstacle = AMQP_PENDING;
    }
    amqpBacklog = snapshot.amqpBacklog();
    if (obstacle == null) {
      unblockedAtMs = nowMs;
    } else if (nowMs - unblockedAtMs > patienceMs) {
      throw new PlanException("Gave up after " + duration(patienceMs) + ": " + obstacle + ".");
    }
    report(snapshot, waitingFor, nowMs);
    return reached;
  }

  private boolean awaitsDeletion(ClusterLoad cluster, long nowMs) {
    return nowMs - movedAtMs < DELETION_WAIT_MS
        && disks.stream()
            .anyMatch(disk ->
                disk.awaitsDeletion(cluster, moves.doneBytes(), plan.limits().maxDiskUse()));
  }

  private BalanceState requireClaim() {
    BalanceState state = BalanceState.fetch(client);
    if (!claim.equals(state.claim())) {
      throw new PlanException(
          "Another command has cancelled the " + plan.goal() + " or taken it over.");
    }
    return state;
  }

  private long plannedTraffic(PartitionId id) {
    ClusterLoad.Partition planned = plan.cluster().partitions().get(id);
    return planned == null ? 0 : planned.bytesPerSecond();
  }

  private List<Move> others(LoadSnapshot snapshot) {
    return snapshot.ongoing().values().stream().filter(move -> !moves.isActive(move)).toList();
  }

  /** Returns what the run must wait for, or null. A disk that is filling cannot be waited for. */
  private @Nullable String checkActive(LoadSnapshot snapshot, MoveScheduler scheduler) {
    for (Move move : moves.active()) {
      Optional<Integer> full = scheduler.fullTarget(move, maxDiskUse);
      if (full.isPresent()) {
        throw new PlanException(
            "Gave up: the disk of broker %d that receives %s would be more than %d%% full."
                .formatted(full.get(), move.partition(), (int) (100 * maxDiskUse)));
      }
    }
    boolean drains = plan.goal().kind() == BalanceGoal.Kind.DRAIN;
    if (drains && moves.open().isEmpty()) {
      return new DrainCheck(client, snapshot, plan.goal().brokers())
          .lateObstacle(plan.cluster().brokers().keySet());
    }
    for (int id : moves.open().isEmpty() ? List.<Integer>of() : snapshot.load().downBrokers()) {
      if (plan.cluster().brokers().containsKey(id)
          && !(drains && plan.goal().brokers().contains(id))) {
        return "broker " + id + " is down";
      }
    }
    return moves.active().stream()
        .map(snapshot::obstacle)
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  /**
   * Updates the throttle and starts a batch. Returns why the controller refused a move, or null.
   */
  private @Nullable String start(List<Move> batch) {
    List<Move> throttled = Stream.concat(moves.active().stream(), batch.stream()).toList();
    if (!rateIsSet && throttled.stream().anyMatch(move -> !move.copying().isEmpty())) {
      Set<Integer> relocating =
          moves.remaining().stream()
              .flatMap(move -> move.relocating().stream())
              .collect(Collectors.toSet());
      Set<Integer> foreign = throttle.setRate(bytesPerSecond, relocating);
      rateIsSet = true;
      if (!foreign.isEmpty()) {
        listener.onNotice(
            "Broker "
                + list(foreign)
                + " already has a replication throttle. Its rate applies, and stays.");
      }
    } else if (rateIsSet && !batch.isEmpty()) {
      throttle.restoreRate(bytesPerSecond);
    }
    throttle.apply(requireClaim(), throttled);
    if (batch.isEmpty()) {
      return null;
    }
    requireClaim();
    Map<PartitionId, ClusterException> failures = ReassignmentCalls.start(client, batch);
    for (Move move : batch) {
      if (!failures.containsKey(move.partition())) {
        moves.onStarted(move);
        listener.onStarted(move);
      }
    }
    return failures.values().stream()
        .map(e -> e.getMessage().replaceFirst("\\.$", ""))
        .findFirst()
        .orElse(null);
  }

  /**
   * A reassignment keeps a leader that remains a replica. A partition whose election fails, or
   * whose preferred leader is out of sync, stays for the next attempt.
   */
  private void elect(ClusterLoad cluster) {
    unelected.removeIf(id ->
        !cluster.partitions().containsKey(id) || !cluster.partition(id).lacksPreferredLeader());
    List<PartitionId> due =
        unelected.stream().filter(id -> cluster.partition(id).isElectable()).toList();
    Map<PartitionId, ClusterException> failures = ReassignmentCalls.electPreferred(client, due);
    due.stream().filter(id -> !failures.containsKey(id)).forEach(unelected::remove);
    failures.values().stream().findFirst().ifPresent(e -> electionFailure = e.getMessage());
  }

  /**
   * Plans for the replicas that have arrived meanwhile, or else marks the brokers as drained, upon
   * which the AMQP server moves its own. Returns what is left to wait for.
   */
  private @Nullable String finishDrain(
      BalanceState state, LoadSnapshot snapshot, @Nullable String waitingFor) {
    Set<Integer> brokers = plan.goal().brokers();
    Set<Integer> leaving = new TreeSet<>(state.drained());
    boolean unmarked = leaving.addAll(brokers);
    DrainCheck check = new DrainCheck(client, snapshot, brokers);
    if (brokers.stream().anyMatch(id -> check.kafkaReplicas(id) > 0)) {
      if (waitingFor == null) {
        moves.add(ReassignmentPlanner.drain(snapshot.load(), leaving, plan.limits()));
      }
      return waitingFor == null && moves.open().isEmpty() ? "replicas are left" : waitingFor;
    }
    if (unmarked) {
      state.markDrained(client, brokers);
    }
    return brokers.stream().anyMatch(check::hasAmqp) ? AMQP_PENDING : waitingFor;
  }

  private void report(LoadSnapshot snapshot, @Nullable String waitingFor, long nowMs) {
    long total = moves.doneBytes() + snapshot.load().bytesToCopy(moves.remaining());
    long copied = Math.min(total, moves.doneBytes() + snapshot.copiedBytes(moves.active()));
    timeLeft.record(
        total - copied,
        MoveScheduler.backlogs(snapshot.load(), moves.remaining(), snapshot::copiedBytes),
        nowMs);
    Long leftMs = timeLeft.estimateMs();
    String delay = waitingFor;
    if (delay == null && timeLeft.isStalled()) {
      delay = STALLED;
    }
    listener.onProgress(
        new RunProgress(
            moves.done(), moves.done() + moves.open().size(), copied, total, leftMs, delay));
  }
}
