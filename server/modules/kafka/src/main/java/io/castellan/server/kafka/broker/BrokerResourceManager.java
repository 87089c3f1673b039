package io.castellan.server.kafka.broker;

import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.kafka.membership.BrokerResources;
import io.castellan.server.kafka.partition.LogManager;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.lane.SharedQueueExecutor;
import io.castellan.server.lifecycle.Closer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The lanes and other resources of one broker. {@link #close} stops the maintenance lane first, so
 * that no periodic task touches a closed component, and then the rest in reverse order of creation.
 */
final class BrokerResourceManager implements BrokerResources, AutoCloseable {
  /** The number of queued tasks at which a lane rejects new work. */
  private static final int LANE_CAPACITY = 1 << 17;

  private final Clock clock;
  private final BiConsumer<Lane, Throwable> onFailure;
  private final Closer resources = new Closer();
  private final Closer maintenance = new Closer();
  private final CompletableFuture<Void> killed = new CompletableFuture<>();
  private final Scope state = StateBudget.PROCESS.scope();
  private final Lane maintenanceLane;
  private @Nullable LogManager logManager;

  BrokerResourceManager(Clock clock, BiConsumer<Lane, Throwable> onFailure) {
    this.clock = clock;
    this.onFailure =
        (lane, cause) -> {
          killed.complete(null);
          onFailure.accept(lane, cause);
        };
    this.maintenanceLane =
        maintenance.add(new Lane("log-maintenance", LANE_CAPACITY, clock, this.onFailure));
    maintenanceLane.start();
  }

  /** Returns the scope for the accounts of state that ends with the broker. */
  Scope state() {
    return state;
  }

  Clock clock() {
    return clock;
  }

  /**
   * Returns a future that completes when the broker is killed or one of its lanes fails. After
   * that, closing the broker must behave like a crash: no controlled shutdown, and no clean
   * shutdown marker.
   */
  CompletableFuture<Void> killed() {
    return killed;
  }

  /**
   * Returns the lane for periodic tasks, which may block briefly on DNS lookups. This lane writes
   * to disk only if the broker has a single log directory.
   */
  Lane maintenanceLane() {
    return maintenanceLane;
  }

  @Override
  public <T extends AutoCloseable> T add(T resource) {
    return resources.add(resource);
  }

  /**
   * Registers the log manager to be closed with the broker. Call this only after the log manager's
   * lanes have started.
   */
  void addLogManager(LogManager startedLogManager) {
    logManager = add(startedLogManager);
    killed.thenRun(startedLogManager::skipCleanShutdown);
  }

  /**
   * Returns whether any of the log manager's threads is still running. If this is true after {@link
   * #close}, a thread is stuck in a disk write.
   */
  boolean isWritingLogs() {
    return logManager != null && !logManager.isTerminated();
  }

  /**
   * Registers a resource to be closed before the maintenance lane stops, because its {@code close}
   * uses that lane. Returns the resource.
   */
  <T extends AutoCloseable> T addMaintenanceTask(T resource) {
    return maintenance.add(resource);
  }

  @Override
  public Lane startLane(String name) {
    Lane lane = createLane(name);
    lane.startOnDemand();
    return add(lane);
  }

  LaneGroup startLanes(String name, int count) {
    LaneGroup lanes = createLanes(name, count);
    lanes.start();
    return add(lanes);
  }

  /** Starts a thread pool for stateless tasks that may block on disk I/O. */
  Executor startBlockingPool(String name, int maxThreads) {
    return new SharedQueueExecutor(startLanes(name, maxThreads));
  }

  /** Creates a lane without starting it. The caller must start and close it. */
  Lane createLane(String name) {
    return new Lane(name, LANE_CAPACITY, clock, onFailure);
  }

  /** Creates a group of lanes without starting them. The caller must start and close them. */
  LaneGroup createLanes(String name, int count) {
    return new LaneGroup(name, count, LANE_CAPACITY, clock, onFailure);
  }

  @Override
  public void close() {
    maintenance.close();
    resources.close();
    state.close();
  }
}
