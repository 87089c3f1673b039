package io.castellan.server.balance;

import static io.castellan.server.text.NumberAndTimeFormatter.list;

import io.castellan.server.balance.core.AutoBalancePolicy;
import io.castellan.server.balance.core.ClusterLoad;
import io.castellan.server.balance.core.Move;
import io.castellan.server.balance.core.PlanException;
import io.castellan.server.balance.core.PlanLimits;
import io.castellan.server.config.Settings;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.lane.Clock;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fills new brokers and relieves disks that are filling. Of the live brokers that have it enabled,
 * the one with the lowest id acts. If two disagree on that, the later run fences the earlier one.
 */
public final class AutoBalancer implements BalanceRun.Listener {
  public static final String ENABLE = "castellan.auto.balance.enable";

  private static final Logger log = LoggerFactory.getLogger(AutoBalancer.class);

  /** After a run has given up or was cancelled, this many checks are left out. */
  private static final int PAUSE_CHECKS = 30;

  private final long bytesPerSecond;
  private final PlanLimits limits;
  private final AutoBalancePolicy policy = new AutoBalancePolicy();
  private Map<Integer, String> reasons = Map.of();
  private String lastWait = "";
  private int pausedChecks;

  public AutoBalancer(Settings settings) {
    bytesPerSecond = settings.getLong("castellan.auto.balance.throttle.bytes");
    limits =
        new PlanLimits(settings.getInt("castellan.auto.balance.max.disk.percent") / 100.0, true);
  }

  /** Looks at the cluster once, and returns when the moves that are due have ended. */
  public void check(ClusterClient client, int self) throws InterruptedException {
    if (pausedChecks > 0) {
      pausedChecks--;
      return;
    }
    try {
      BalancePlan plan = isInCharge(client, self) ? propose(client) : null;
      lastWait = "";
      if (plan != null) {
        execute(client, plan);
      }
    } catch (PlanException | ClusterException e) {
      if (!lastWait.equals(e.getMessage()) && !Thread.currentThread().isInterrupted()) {
        lastWait = String.valueOf(e.getMessage());
        log.info("Automatic balancing is waiting. {}", lastWait);
      }
    }
  }

  private static boolean isInCharge(ClusterClient client, int self) {
    for (int id : client.liveBrokers()) {
      if (id == self) {
        return true;
      }
      var config = client.send(id, ConfigCalls.describe(ConfigTarget.broker(id), List.of(ENABLE)));
      if (Boolean.parseBoolean(config.value(ENABLE).orElse(""))) {
        return false;
      }
    }
    return false;
  }

  private @Nullable BalancePlan propose(ClusterClient client) {
    QuorumProbe.avoidStaleBrokers(client);
    BalanceState state = BalanceState.fetch(client);
    state.requireFreeFor(new BalanceGoal(BalanceGoal.Kind.AUTO, new TreeSet<>()));
    LoadSnapshot snapshot = new LoadSnapshot(client);
    List<Move> resumed = BalancePlan.ownMoves(client, state, snapshot);
    BalanceGoal unfinished = state.unfinished();
    List<Integer> down = snapshot.load().downBrokers();
    if (!down.isEmpty()) {
      if (resumed.stream().anyMatch(move -> !Collections.disjoint(move.adding(), down))) {
        RunCanceller.cancel(client, this::onNotice);
      }
      throw new PlanException("Broker " + list(down) + " is down.");
    } else if (snapshot.amqpMoves()) {
      throw new PlanException("The AMQP server is moving its replicas.");
    }
    SortedMap<Integer, String> due = policy.check(snapshot.load(), state.drained(), limits);
    if (unfinished != null) {
      unfinished
          .brokers()
          .forEach(id -> due.putIfAbsent(id, "the balancing of broker " + id + " was interrupted"));
    }
    if (due.isEmpty()) {
      return null;
    }
    // Measuring the traffic reads logs, so it waits until something can move.
    long nowMs = Clock.SYSTEM.monotonicMs();
    if (unfinished == null
        && policy.plan(snapshot.load(), due.keySet(), state.drained(), limits, nowMs).isEmpty()) {
      throw new PlanException(
          "No move would help, although " + String.join(", and ", due.values()) + ".");
    }
    reasons = due;
    ClusterLoad cluster = TrafficProbe.measure(client, snapshot.load());
    return new BalancePlan(
        new BalanceGoal(BalanceGoal.Kind.AUTO, new TreeSet<>(due.keySet())),
        limits,
        cluster,
        policy.plan(cluster, due.keySet(), state.drained(), limits, nowMs),
        resumed,
        List.of(),
        null);
  }

  private void execute(ClusterClient client, BalancePlan plan) throws InterruptedException {
    BalanceRun run =
        new BalanceRun(
            client, plan, bytesPerSecond, 1000L * BalanceRun.DEFAULT_PATIENCE_SECONDS, this);
    log.info(
        "Starting the {} partitions={} bytes={}",
        plan.goal(),
        plan.moves().size(),
        plan.cluster().bytesToCopy(plan.moves()));
    try {
      run.finish();
      log.info("The {} is complete", plan.goal());
    } catch (PlanException e) {
      pausedChecks = PAUSE_CHECKS;
      log.warn("Automatic balancing pauses for {} checks. {}", PAUSE_CHECKS, e.getMessage());
    }
  }

  @Override
  public void onStarted(Move move) {
    policy.onMoved(move, Clock.SYSTEM.monotonicMs());
    String reason =
        Stream.concat(move.removing().stream(), move.copying().stream())
            .map(reasons::get)
            .filter(Objects::nonNull)
            .findFirst()
            .orElse("its broker is drained, or makes room for other moves");
    log.info(
        "Moving a partition because {} partition={} from={} to={} directories={}",
        reason,
        move.partition(),
        move.from(),
        move.to(),
        move.directories());
  }

  @Override
  public void onNotice(String sentence) {
    log.info("Automatic balancing: {}", sentence);
  }
}
