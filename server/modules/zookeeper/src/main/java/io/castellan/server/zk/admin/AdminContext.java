package io.castellan.server.zk.admin;

import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.MetricType;
import io.castellan.server.metrics.MetricsSnapshot;
import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import io.castellan.server.zk.pipeline.ZkSnapshotScheduler;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.request.ZkConnectionRegistry;
import io.castellan.server.zk.zab.ZabPhase;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The server components that four-letter words, the AdminServer and JMX report on.
 *
 * @param background the executor that reads directories and formats long output
 * @param clients the connected clients, which only the ensemble lane may access
 * @param ensemble the write pipeline, which only the ensemble lane may access
 * @param startedMs the server's start time on the lane's monotonic clock
 */
public record AdminContext(
    Executor background,
    ZkConnectionRegistry clients,
    ZkWritePipeline ensemble,
    ZkSnapshotScheduler snapshots,
    ZooKeeperMetrics metrics,
    ZkConfigSummary config,
    ZkTraceMask traceMask,
    long startedMs) {
  /** The error that commands return on an ensemble member without a quorum. */
  static final String NOT_SERVING = "This ZooKeeper instance is not currently serving requests";

  private static final Logger log = LoggerFactory.getLogger(AdminContext.class);

  /**
   * Creates the admin command context for a server that is starting now, and registers the server's
   * gauges.
   */
  public static AdminContext of(
      Executor background,
      ZkConnectionRegistry clients,
      ZkWritePipeline ensemble,
      ZkSnapshotScheduler snapshots,
      ZooKeeperMetrics metrics,
      ZkConfigSummary config) {
    long nowMs = ensemble.lane().clock().monotonicMs();
    ZkServerGauges.register(metrics.registry(), clients, ensemble, nowMs);
    return new AdminContext(
        background, clients, ensemble, snapshots, metrics, config, new ZkTraceMask(), nowMs);
  }

  /** Returns the ensemble lane, which owns the data tree and the client connection state. */
  public Lane lane() {
    return ensemble.lane();
  }

  /**
   * Runs {@code onLane} on the ensemble lane to read server state, and then passes the result to
   * {@code inBackground} on a background thread.
   */
  public <T> void readOnLane(Supplier<T> onLane, Consumer<T> inBackground) {
    lane()
        .execute(() -> {
          T result = onLane.get();
          background.execute(() -> inBackground.accept(result));
        });
  }

  /**
   * Reads state on the ensemble lane and passes the result to a consumer on the background
   * executor. Unlike {@link #readOnLane}, it logs an exception from either step and runs {@code
   * onFailure}, because an uncaught exception on a lane would stop the process.
   */
  <T> void query(Supplier<T> onLane, Consumer<T> inBackground, Runnable onFailure) {
    lane()
        .execute(
            guarded(
                () -> {
                  T result = onLane.get();
                  background.execute(guarded(() -> inBackground.accept(result), onFailure));
                },
                onFailure));
  }

  /**
   * Returns a wrapper that runs the given read-only task. If the task throws, the wrapper logs the
   * exception and runs {@code onFailure}.
   */
  static Runnable guarded(Runnable task, Runnable onFailure) {
    return () -> {
      try {
        task.run();
      } catch (RuntimeException e) {
        log.error(
            "A ZooKeeper four-letter word or AdminServer command failed with an unexpected error;"
                + " the server keeps running",
            e);
        onFailure.run();
      }
    };
  }

  /**
   * Returns whether the server currently responds to admin commands. It does so while it has a
   * quorum or is in read-only mode. This includes a leader that accepts no clients ({@code
   * leaderServes=no}). Call on the ensemble lane.
   */
  boolean isServing() {
    return ensemble.isServing() || ensemble.isAcceptingClients();
  }

  /** Returns the metrics that apply to the server's current role. Call on the ensemble lane. */
  MetricsSnapshot readMetrics() {
    return new MetricsSnapshot(
        metrics.registry().read().families().stream()
            .filter(family ->
                !isServerGauge(family)
                    || (isServing() && ZkServerGauges.appliesToRole(family.name(), ensemble)))
            .toList());
  }

  /** Returns whether a metric is a gauge of the whole server, rather than one per namespace. */
  private static boolean isServerGauge(MetricsSnapshot.Family family) {
    return family.type() == MetricType.GAUGE
        && family.samples().size() == 1
        && family.samples().get(0).labels().isEmpty();
  }

  /** Returns the state that {@code mntr} reports. Call on the ensemble lane. */
  MntrMetricsSnapshot monitorSnapshot() {
    return new MntrMetricsSnapshot(ensemble.mode(), peerState(), readMetrics());
  }

  /**
   * Returns {@code peer_state} in Apache ZooKeeper's wording, such as "following - broadcast", or
   * null on a standalone or read-only server.
   */
  private @Nullable String peerState() {
    if (ensemble.isStandalone() || ensemble.isReadOnly()) {
      return null;
    }
    String state =
        switch (ensemble.role().mode()) {
          case "leader" -> "leading";
          case "follower" -> "following";
          case "observer" -> "observing";
          default -> "looking";
        };
    ZabPhase phase = ensemble.role().phase();
    return phase == ZabPhase.ELECTION ? state : state + " - " + phase.text();
  }

  /** Returns the znode count as Apache ZooKeeper reports it, with the root counted twice. */
  public int nodeCount() {
    return FourLetterStatFormatter.nodeCount(ensemble);
  }

  /**
   * Returns the total size of all paths and data as Apache ZooKeeper reports it. Call on the
   * ensemble lane.
   */
  public long approximateDataBytes() {
    return ZkServerGauges.approximateDataBytes(ensemble);
  }

  /** Returns the mean request latency. Call on the ensemble lane. */
  public double averageLatencyMs() {
    return FourLetterStatFormatter.averageMs(clients.stats().latency());
  }

  /** Converts a time on the lane's monotonic clock to epoch milliseconds. */
  public long wallClockMs(long monotonicMs) {
    return lane().clock().wallClockMs() + monotonicMs - lane().clock().monotonicMs();
  }

  /** Resets the statistics of every connection. Call on the ensemble lane. */
  void resetConnectionStats() {
    clients.all().forEach(client -> client.stats().reset());
  }

  /** Resets the server-wide statistics and metrics. Call on the ensemble lane. */
  public void resetServerStats() {
    clients.stats().reset();
    metrics.reset();
  }
}
