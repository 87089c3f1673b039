package io.castellan.server.service;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.health.HealthSource;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Failures;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.Watchdog;
import io.castellan.server.metrics.ServerMetricsReader;
import io.castellan.server.net.BlockingTaskThreadPools;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The health of a node, which every probe reports: that of its services and its threads. It exists
 * before the node does, and has no thread until it is used. Thread-safe.
 */
public final class NodeHealth implements HealthSource, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(NodeHealth.class);
  private static final int WATCHDOG_INTERVAL_MS = 1_000;
  private static final int SURVEY_TIMEOUT_SECONDS = 6;

  /**
   * Questions within this time share a survey. They need no login, and must not flood the peers.
   */
  private static final int SURVEY_DELAY_MS = 250;

  private enum Phase {
    STARTING,
    RUNNING,
    STOPPING
  }

  private final Lane lane = new Lane("health", 1, Clock.SYSTEM, (failed, cause) -> {});
  private final AtomicBoolean watching = new AtomicBoolean();
  private volatile List<Service> services = List.of();
  private volatile Phase phase = Phase.STARTING;
  private volatile Watchdog.@Nullable Stall stall;

  /** The survey that has not begun yet. Guarded by this. */
  private @Nullable CompletableFuture<StopVerdict> nextSurvey;

  public NodeHealth() {
    lane.startOnDemand();
  }

  public void onStarting(List<Service> starting) {
    services = List.copyOf(starting);
  }

  public void onStarted() {
    phase = Phase.RUNNING;
  }

  public void onStopping() {
    phase = Phase.STOPPING;
  }

  /** Returns whether all services have started and none is stopping, however healthy they are. */
  public boolean isRunning() {
    return phase == Phase.RUNNING;
  }

  /** Returns the metrics of the node's KRaft broker from early in its start on, or null. */
  public @Nullable ServerMetricsReader brokerMetrics() {
    for (Service service : services) {
      if (service instanceof BrokerService broker) {
        return broker.kraftMetrics();
      }
    }
    return null;
  }

  /** Starts the {@link Watchdog}. Call it if a probe can ask, and once recovery is over. */
  public void watchThreads() {
    if (!watching.getAndSet(true)) {
      lane.execute(() -> watch(new Watchdog()));
    }
  }

  private void watch(Watchdog watchdog) {
    Watchdog.Stall before = stall;
    Watchdog.Stall now =
        phase == Phase.RUNNING ? watchdog.check().stream().findFirst().orElse(null) : null;
    stall = now;
    if (now != null && (before == null || before.isStuck() != now.isStuck())) {
      // On another thread, because the stalled one may be waiting for the log.
      BlockingTaskThreadPools.bulk()
          .execute(() ->
              log.warn(
                  "The node is not {}: {}. Check its disks. If they work, take a thread dump with kill -3, and restart it",
                  now.isStuck() ? "live" : "ready",
                  now.reason()));
    }
    lane.schedule(WATCHDOG_INTERVAL_MS, () -> watch(watchdog));
  }

  @Override
  public @Nullable String reasonNotLive() {
    Watchdog.Stall now = stall;
    return now != null && now.isStuck() ? now.reason() : null;
  }

  @Override
  public @Nullable String reasonStalled() {
    Watchdog.Stall now = stall;
    return now == null ? null : now.reason();
  }

  @Override
  public @Nullable String reasonNotReady() {
    return firstReason(HealthSource::reasonNotReady);
  }

  @Override
  public @Nullable String reasonNotInSync() {
    return firstReason(HealthSource::reasonNotInSync);
  }

  private @Nullable String firstReason(Function<HealthSource, @Nullable String> check) {
    Phase current = phase;
    String stalled = reasonStalled();
    if (current == Phase.STOPPING) {
      return "the server is shutting down";
    } else if (stalled != null) {
      return stalled;
    }
    for (HealthSource part : parts()) {
      String reason = check.apply(part);
      if (reason != null) {
        return reason;
      }
    }
    return current == Phase.STARTING ? "the server is starting" : null;
  }

  private List<HealthSource> parts() {
    return services.stream().map(Service::health).filter(Objects::nonNull).toList();
  }

  /** The verdict rests only on what is found out after this call. The future never fails. */
  @Override
  public synchronized CompletableFuture<StopVerdict> canStop() {
    if (phase != Phase.RUNNING) {
      return completedFuture(
          StopVerdict.unknown(
              "the server is " + (phase == Phase.STOPPING ? "shutting down" : "starting")));
    }
    if (nextSurvey == null) {
      Executor soon = task -> lane.execute(() -> lane.schedule(SURVEY_DELAY_MS, task));
      nextSurvey =
          CompletableFuture.supplyAsync(this::survey, soon)
              .thenCompose(verdict -> verdict)
              .exceptionally(failure -> StopVerdict.unknown(Failures.message(failure)))
              .completeOnTimeout(
                  StopVerdict.unknown(
                      "the cluster's state is still unknown after "
                          + SURVEY_TIMEOUT_SECONDS
                          + " s"),
                  SURVEY_TIMEOUT_SECONDS,
                  TimeUnit.SECONDS);
    }
    return nextSurvey;
  }

  private CompletableFuture<StopVerdict> survey() {
    synchronized (this) {
      nextSurvey = null;
    }
    CompletableFuture<StopVerdict> verdict = completedFuture(StopVerdict.SAFE);
    for (HealthSource part : parts()) {
      verdict = verdict.thenCombine(part.canStop(), StopVerdict::and);
    }
    return verdict;
  }

  @Override
  public void close() {
    lane.close();
  }
}
