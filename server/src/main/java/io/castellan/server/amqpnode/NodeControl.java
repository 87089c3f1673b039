package io.castellan.server.amqpnode;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.amqp.catalog.ClusterMembership;
import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.health.HealthSource;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.service.BrokerService;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the commands that start and stop a node's application and change its cluster. The
 * methods block. Thread-safe: commands about this node take turns, and so do those about others.
 */
final class NodeControl implements BrokerService.Dependent, HealthSource, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(NodeControl.class);

  private final NodeStore store;
  private final ControlClient peers;
  private final HealthSource nodeHealth;
  private final boolean readOnlyConsole;
  private final BiConsumer<Lane, Throwable> onLaneFailure;
  private final Object memberChanges = new Object();

  private volatile AmqpConfig config;
  private volatile @Nullable AmqpApp app;

  /** That of the application, also while it waits for the other nodes. */
  private volatile @Nullable ClusterMembership membership;

  private volatile boolean closed;
  private volatile boolean resumeWithBroker;

  /** Guards the next two fields, and is never held during a blocking call. */
  private final Object startLock = new Object();

  private @Nullable Thread starter;
  private boolean cancelled;

  NodeControl(
      AmqpConfig config,
      NodeStore store,
      ControlClient peers,
      HealthSource nodeHealth,
      boolean readOnlyConsole,
      BiConsumer<Lane, Throwable> onLaneFailure) {
    this.readOnlyConsole = readOnlyConsole;
    this.config = config;
    this.store = store;
    this.peers = peers;
    this.nodeHealth = nodeHealth;
    this.onLaneFailure = onLaneFailure;
  }

  AmqpConfig config() {
    return config;
  }

  NodeStore store() {
    return store;
  }

  /** Returns the application, or null while it is stopped or starting. */
  @Nullable AmqpApp app() {
    return app;
  }

  AmqpApp running() throws CommandRefusedException {
    AmqpApp running = app;
    if (running == null) {
      throw new CommandRefusedException(
          "not_running",
          "The application of " + config.nodeName() + " is not running. Run start_app first");
    }
    return running;
  }

  /** Returns the health of the whole node, of which this is a part. */
  HealthSource nodeHealth() {
    return nodeHealth;
  }

  @Override
  public @Nullable String reasonNotReady() {
    AmqpApp running = app;
    if (running == null) {
      return "the AMQP server is " + (isBooting() ? "starting" : "not running");
    }
    String reason = running.management().health().reasonNotReady();
    return reason != null ? reason : store.reasonNotReady();
  }

  @Override
  public @Nullable String reasonNotInSync() {
    String notReady = reasonNotReady();
    AmqpApp running = app;
    if (notReady == null && running != null) {
      notReady = running.management().health().reasonNotInSync();
    }
    return notReady != null ? notReady : store.reasonNotInSync();
  }

  @Override
  public CompletableFuture<StopVerdict> canStop() {
    AmqpApp running = app;
    return running == null
        ? store.canStop()
        : store.canStop().thenCombine(running.management().health().canStop(), StopVerdict::and);
  }

  boolean isBooting() {
    synchronized (startLock) {
      return starter != null;
    }
  }

  List<String> members() {
    List<String> members = store.members();
    AmqpApp running = app;
    if (!members.isEmpty()) {
      return members;
    }
    return running == null ? List.of(config.nodeName()) : running.members();
  }

  /**
   * Starts the application for the first time. The node outlives a start that an operator cancels
   * or has to decide about, since the tools need it for that.
   *
   * @param onBooting runs once the node's status says so
   */
  synchronized void boot(Runnable onBooting) throws Exception {
    try {
      start(onBooting);
    } catch (CommandRefusedException e) {
      resumeWithBroker = true; // The broker beside it may be down after a disk failure.
      log.warn("The application has not started: {}", e.getMessage());
    }
  }

  synchronized void startApp() throws Exception {
    if (app == null) {
      config = config.reload();
      start(() -> {});
    }
  }

  private void start(Runnable onBooting) throws Exception {
    synchronized (startLock) {
      if (closed) {
        throw new CommandRefusedException("failed", "The node is shutting down");
      }
      starter = Thread.currentThread();
      cancelled = false;
    }
    Exception failure = null;
    try {
      onBooting.run();
      LogCluster cluster = store.startBroker();

      AmqpApp started =
          new AmqpApp(config, cluster, readOnlyConsole, onLaneFailure, this::onJoining);
      started.management().setNodeHealth(nodeHealth);
      app = started;
    } catch (Exception e) {
      failure = e;
    }
    synchronized (startLock) {
      starter = null;
      if (cancelled) {
        var _ = Thread.interrupted();
        failure =
            failure == null
                ? null
                : new CommandRefusedException("failed", "Another command has cancelled the start");
      }
    }
    if (failure != null) {
      membership = null;
      store.stopBroker();
      throw failure;
    }
    if (!store.halfForgotten().isEmpty()) {
      synchronized (memberChanges) { // Or one that has joined again would be removed.
        running().forget(store.halfForgotten(), true);
        for (String node : store.halfForgotten()) {
          forget(node);
        }
      }
    }
    // Testcontainers and many scripts wait for these words. Its module for Rust includes the count.
    log.info(
        "Server startup complete; {} plugins started. node={} nodes={}",
        config.plugins().size(),
        config.nodeName(),
        members());
  }

  private void onJoining(ClusterMembership joining) {
    membership = joining;
    if (!store.halfForgotten().isEmpty()) {
      var _ = joining.forceRecovery();
    }
  }

  /**
   * Returns what is unavailable, and if the loss is accepted, continues it on the running nodes.
   */
  List<String> forceRecovery(boolean accepted)
      throws CommandRefusedException, InterruptedException {
    ClusterMembership current = membership;
    if (current == null) {
      throw new CommandRefusedException(
          "failed",
          "The application of "
              + config.nodeName()
              + " is stopped, or waits for more than half of the nodes. Start those first. If they are lost for good, use forget_cluster_node --offline");
    }
    List<String> unavailable = current.unavailable();
    if (accepted) {
      try {
        current.forceRecovery().get();
      } catch (ExecutionException e) {
        throw new CommandRefusedException(
            "failed", "The recovery is not complete. See the nodes' logs, and repeat the command");
      }
    }
    return unavailable;
  }

  /** Ends a start that may be waiting for other nodes for ever. */
  private void cancelStart() {
    synchronized (startLock) {
      if (starter != null) {
        cancelled = true;
        starter.interrupt();
      }
    }
  }

  void stopApp() {
    cancelStart();
    synchronized (this) {
      AmqpApp running = app;
      app = null;
      membership = null;
      resumeWithBroker = false;
      if (running != null) {
        running.close();
        store.stopBroker();
        log.info("Stopped the application node={}", config.nodeName());
      }
    }
  }

  @Override
  public void onBrokerStopping() {
    boolean wanted = app != null || isBooting() || resumeWithBroker;
    stopApp();
    resumeWithBroker = wanted;
  }

  @Override
  public synchronized void onBrokerRestarted() throws Exception {
    if (resumeWithBroker && app == null) {
      start(() -> {});
    }
  }

  /** Returns false if this node is in the other's cluster already. */
  boolean join(String seed) throws Exception {
    if (seed.equals(config.nodeName())) {
      throw new CommandRefusedException("self", "A node cannot join itself");
    }
    if (!store.needsJoin(seed)) {
      return false;
    }
    // As in RabbitMQ since 4.1, a running node restarts its application itself.
    boolean wasRunning = app != null || isBooting();
    stopApp();
    synchronized (this) {
      requireStopped();
      AtomicBoolean admitted = new AtomicBoolean();
      try {
        store.join(seed, () -> admitted.set(true));
      } catch (IOException e) {
        if (wasRunning && !admitted.get()) {
          startApp();
        }
        throw e;
      }
      if (wasRunning) {
        startApp();
      }
    }
    return true;
  }

  void reset(boolean force) throws IOException, InterruptedException {
    store.checkCanReset();
    requireStopped();
    synchronized (this) {
      requireStopped();
      store.reset(force);
    }
  }

  private void requireStopped() throws CommandRefusedException {
    if (app != null || isBooting()) {
      throw new CommandRefusedException(
          "app_running",
          "The application of " + config.nodeName() + " is running. Run stop_app first");
    }
  }

  /** Lets a node join this one's cluster. */
  Object admit(String node) throws IOException, InterruptedException {
    synchronized (memberChanges) {
      running();
      if (store.knows(node)) {
        // It has lost its data or been reset, so its old replicas and vote are worth nothing.
        forget(node);
      }
      return store.admit(node);
    }
  }

  /** Moves a node's replicas to the others, and removes it from the cluster. */
  void forget(String node) throws IOException, InterruptedException {
    synchronized (memberChanges) {
      boolean lost = !checkCanForget(node);
      AmqpApp running = running();
      store.checkQuorum();
      running.forget(List.of(node), lost);
      store.remove(node);

      log.info("Removed a node from the cluster node={} nodes={}", node, members());
    }
  }

  /** Lets the remaining nodes form a quorum without one that is lost. */
  void forgetOffline(String node) throws IOException, InterruptedException {
    store.checkCanRemoveOffline();
    requireStopped();
    synchronized (this) {
      requireStopped();
      checkCanForget(node);
      store.removeOffline(node);
    }
  }

  /** Returns whether the node still answers as a member, so that its data is not lost. */
  private boolean checkCanForget(String node) throws CommandRefusedException {
    if (node.equals(config.nodeName())) {
      throw new CommandRefusedException(
          "self",
          "A node cannot forget itself. Run stop_app and reset on it, which discards its data");
    }
    if (!store.knows(node) && !members().contains(node)) {
      throw new CommandRefusedException("not_member", node + " is not in the cluster");
    }
    JsonNode status;
    try {
      status = peers.status(node);
    } catch (IOException down) {
      return false;
    }
    if (runsInThisCluster(status)) {
      throw new CommandRefusedException(
          "node_running", node + " is running. Run stop_app on it first");
    }
    return isInThisCluster(status);
  }

  /** Returns whether a node with this status serves clients, and has not gone its own way. */
  boolean runsInThisCluster(JsonNode status) {
    return isInThisCluster(status) && status.path("running").asBoolean();
  }

  private boolean isInThisCluster(JsonNode status) {
    for (JsonNode member : status.path("members")) {
      if (member.asText().equals(config.nodeName())) {
        return true;
      }
    }
    return false;
  }

  @Override
  public void close() {
    closed = true;
    peers.abort();
    stopApp();
  }
}
