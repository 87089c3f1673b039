package io.castellan.server.zk.admin;

import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.MetricReading;
import io.castellan.server.zk.ensemble.ZabPhase;
import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import io.castellan.server.zk.peer.Ensemble;
import io.castellan.server.zk.peer.Snapshots;
import io.castellan.server.zk.request.Clients;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What administrators are shown, by four-letter words and by HTTP alike.
 *
 * @param background where directories are looked at and long texts are written
 * @param clients owned by the ensemble's lane, as is the ensemble
 * @param startedMs when the server started, by the lane's monotonic clock
 */
public record AdminRooms(
    Executor background,
    Clients clients,
    Ensemble ensemble,
    Snapshots snapshots,
    ZooKeeperMetrics metrics,
    ConfigSummary config,
    TraceMask trace,
    long startedMs) {
  /** What commands report on a member of an ensemble that has no quorum. */
  static final String NOT_SERVING = "This ZooKeeper instance is not currently serving requests";

  private static final Logger log = LoggerFactory.getLogger(AdminRooms.class);

  /** Everything about a server that starts now. */
  public static AdminRooms of(
      Executor background,
      Clients clients,
      Ensemble ensemble,
      Snapshots snapshots,
      ZooKeeperMetrics metrics,
      ConfigSummary config) {
    long nowMs = ensemble.lane().clock().monotonicMs();
    ServerGauges.register(metrics.registry(), clients, ensemble, nowMs);
    return new AdminRooms(
        background, clients, ensemble, snapshots, metrics, config, new TraceMask(), nowMs);
  }

  /** The ensemble lane. */
  public Lane lane() {
    return ensemble.lane();
  }

  /** Looks at what the lane owns, there, and hands it to someone in the background. */
  public <T> void look(Supplier<T> onLane, Consumer<T> inBackground) {
    lane()
        .execute(
            () -> {
              T seen = onLane.get();
              background.execute(() -> inBackground.accept(seen));
            });
  }

  /**
   * Like {@link #look}, for a command that changes no server state. If it throws, that is logged
   * and {@code onFailure} runs; an exception that reached a lane would stop the process.
   */
  <T> void query(Supplier<T> onLane, Consumer<T> inBackground, Runnable onFailure) {
    lane()
        .execute(
            guarded(
                () -> {
                  T seen = onLane.get();
                  background.execute(guarded(() -> inBackground.accept(seen), onFailure));
                },
                onFailure));
  }

  /** Wraps a task that changes no server state, as {@link #query} does. */
  static Runnable guarded(Runnable task, Runnable onFailure) {
    return () -> {
      try {
        task.run();
      } catch (RuntimeException e) {
        log.error("An admin command failed; the server keeps running", e);
        onFailure.run();
      }
    };
  }

  /**
   * Whether admin commands are served: with a quorum, even on a leader that takes no clients
   * ({@code leaderServes=no}), and in read-only mode. On the lane.
   */
  boolean isServing() {
    return ensemble.isServing() || ensemble.isOpen();
  }

  /** The metrics that apply to the server's current role. On the lane. */
  MetricReading readMetrics() {
    return new MetricReading(
        metrics.registry().read().values().stream()
            .filter(
                value ->
                    !(value instanceof MetricReading.GaugeValue)
                        || (isServing() && ServerGauges.appliesToRole(value.name(), ensemble)))
            .toList());
  }

  /** What monitors see. On the lane. */
  Monitored monitored() {
    return new Monitored(ensemble.mode(), peerState(), readMetrics());
  }

  /** In stock's words, which are not those for the modes. */
  private @Nullable String peerState() {
    if (ensemble.isAlone() || ensemble.isReadOnly()) {
      return null;
    }
    String doing =
        switch (ensemble.role().mode()) {
          case "leader" -> "leading";
          case "follower" -> "following";
          case "observer" -> "observing";
          default -> "looking";
        };
    ZabPhase phase = ensemble.role().phase();
    return phase == ZabPhase.ELECTION ? doing : doing + " - " + phase.text();
  }

  /** The znodes, as a stock server counts them: it keeps the root under two names. */
  public int nodeCount() {
    return StatText.nodeCount(ensemble);
  }

  /** Bytes of paths and data, likewise. On the lane. */
  public long approximateDataBytes() {
    return ServerGauges.approximateDataBytes(ensemble);
  }

  /** The mean latency of all requests. On the lane. */
  public double averageLatencyMs() {
    return StatText.averageMs(clients.stats().latency());
  }

  /** The date of a moment of the lane's monotonic clock, in milliseconds since 1970. */
  public long wallClockMs(long monotonicMs) {
    return lane().clock().wallClockMs() + monotonicMs - lane().clock().monotonicMs();
  }

  /** Forgets what was counted for each connection. On the lane. */
  void resetConnections() {
    clients.all().forEach(client -> client.stats().reset());
  }

  /** Forgets what was counted for all of them. On the lane. */
  public void resetServer() {
    clients.stats().reset();
    metrics.reset();
  }
}
