package io.castellan.server.kafka.raft;

import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.raft.core.LeaderAndEpoch;
import io.castellan.server.kafka.raft.core.QuorumException;
import io.castellan.server.kafka.raft.core.RaftBatch;
import io.castellan.server.kafka.raft.core.RaftNode;
import io.castellan.server.kafka.raft.core.RaftRequest;
import io.castellan.server.kafka.raft.core.RaftResponse;
import io.castellan.server.kafka.raft.core.VoterSet;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.storage.StorageException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link RaftNode} on a lane, with real files, connections and time.
 *
 * <p>Each event queues a step behind the tasks that are already waiting, so one step, and one
 * fsync, serves all of them. Between events the only timer is the node's next deadline.
 */
public final class KafkaRaftClient implements RaftClient {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaRaftClient.class);
  private static final long FULL_WARNING_INTERVAL_MS = 60_000;

  private final RaftConfig config;
  private final Lane lane;
  private final Clock clock;
  private final long originMs;
  private final MetadataLog log;
  private final RaftConnections peers;
  private final RaftNode node;
  private final Snapshotter snapshotter;
  private final RaftMetrics metrics;
  private final CompletableFuture<Void> closed = new CompletableFuture<>();

  /**
   * The node's state for other threads, which never read the node itself. Only the lane replaces
   * it.
   */
  private volatile QuorumStatus status;

  private @Nullable RaftListener listener;

  /** Null before the start, and after a failure of the listener. */
  private @Nullable CommitNotifier delivery;

  private boolean running;
  private boolean broken;
  private boolean stepQueued;
  private @Nullable ScheduledTaskHandle timer;
  private long timerMs = RaftNode.NEVER;
  private long closeMs = RaftNode.NEVER;
  private long nextFullWarningMs;

  /** The disk counts as full until a later commit, or until retries have long stopped failing. */
  private volatile long fullUntilMs;

  private long committedWhenFull;
  private Runnable makeRoom = () -> {};

  private KafkaRaftClient(
      RaftConfig config,
      MetadataLogReader.Contents files,
      Lane lane,
      BiFunction<HostPort, BrokerClientConfig, BrokerClient> clients) {
    this.config = config;
    this.lane = lane;
    this.clock = lane.clock();
    this.originMs = clock.monotonicMs();
    this.log = new MetadataLog(config, files, clock);
    this.peers = new RaftConnections(config.quorum(), clients, this::submit, this::nowMs);
    this.node =
        new RaftNode(
            config.quorum(),
            log.state(),
            log.storedElection(),
            log.dataLoss(),
            log,
            peers,
            new SplittableRandom(),
            clock::wallClockMs);
    this.snapshotter = new Snapshotter(config, log, clock, this::submit);
    this.metrics = new RaftMetrics(clock);
    this.status = QuorumStatus.of(node, log.state(), null);
  }

  /**
   * Opens and recovers the log. May be called on any thread.
   *
   * @param files what {@link MetadataLogReader#read} has just found in the directory
   * @param clients creates a client for a controller's listener
   * @throws StorageException if a file is damaged; the message names it and the remedy
   * @throws QuorumException if there is no way to find the quorum
   */
  public static RaftClient open(
      RaftConfig config,
      MetadataLogReader.Contents files,
      Lane lane,
      BiFunction<HostPort, BrokerClientConfig, BrokerClient> clients) {
    KafkaRaftClient client = new KafkaRaftClient(config, files, lane, clients);
    if (client.node.peerAddresses().isEmpty() && !client.voters().isOnly(config.quorum().self())) {
      client.log.close(true);
      throw new QuorumException(
          "This node knows of no other controller, and is not the quorum's only voter. Set"
              + " controller.quorum.bootstrap.servers, or format the first controller with"
              + " kafka-storage.sh format --standalone");
    }
    return client;
  }

  @Override
  public void serve(KafkaApiHandlerRegistry registry) {
    new RaftHandlers(config.quorum(), registry, this::handle, this::onForeign).register();
  }

  private void onForeign(RaftRequest request) {
    lane.executeOnLaneThread(() -> node.onForeignRequest(request));
  }

  private void handle(RaftRequest request, Consumer<RaftResponse> responder) {
    lane.executeOnLaneThread(() -> {
      if (!run(() -> node.handle(request, responder, nowMs()))) {
        responder.accept(RaftResponse.of(ErrorCode.BROKER_NOT_AVAILABLE, RaftResponse.Flag.EMPTY));
      }
    });
  }

  @Override
  public void declareMetrics(MetricRegistry registry) {
    metrics.declare(registry, () -> status, config.quorum().listener(), peers.traffic());
    stats().declare(registry);
  }

  @Override
  public MetadataStats stats() {
    return log.stats();
  }

  @Override
  public void start(RaftListener newListener) {
    lane.executeOnLaneThread(() -> {
      listener = newListener;
      node.dropCommittedIf(newListener::mayDrop);
      delivery = new CommitNotifier(config, node, log, newListener, snapshotter);
      running = !closed.isDone();
      run(() -> node.start(nowMs()));
    });
  }

  @Override
  public long append(int epoch, List<byte[]> values) {
    lane.assertOwner();
    long bytes = RecordBatch.HEADER_SIZE;
    for (byte[] value : values) {
      bytes += value.length + RaftBatch.RECORD_OVERHEAD;
    }
    if (values.isEmpty() || bytes > MAX_BATCH_BYTES) {
      throw new IllegalArgumentException(
          "Cannot append a batch of " + values.size() + " records and " + bytes + " bytes");
    }
    long before = endOffset();
    if (!run(() -> node.append(epoch, values)) || endOffset() == before) {
      return NOT_LEADER;
    }
    metrics.onAppend(values.size(), endOffset());
    return endOffset() - 1;
  }

  @Override
  public long endOffset() {
    return log.state().end().offset();
  }

  @Override
  public long highWatermark() {
    return status.highWatermark();
  }

  @Override
  public LeaderAndEpoch leader() {
    return status.leader();
  }

  @Override
  public boolean hasQuorum() {
    return status.hasQuorum();
  }

  @Override
  public @Nullable HostPort leaderAddress() {
    return status.leaderAddress();
  }

  @Override
  public List<HostPort> bootstrapAddresses() {
    return status.addresses();
  }

  @Override
  public void resign(int epoch) {
    lane.assertOwner();
    run(() -> node.resign(epoch, nowMs()));
  }

  @Override
  public void whenDiskFull(Runnable action) {
    makeRoom = action;
  }

  @Override
  public boolean isDiskFull() {
    return nowMs() < fullUntilMs;
  }

  @Override
  public VoterSet voters() {
    return status.voters();
  }

  @Override
  public int kraftVersion() {
    return status.kraftVersion();
  }

  @Override
  public @Nullable KafkaAdminApiError upgradeKraftVersion(
      int epoch, int version, boolean validateOnly) {
    lane.assertOwner();
    RaftResponse[] response = {RaftResponse.of(ErrorCode.NOT_CONTROLLER, RaftResponse.Flag.EMPTY)};
    run(() -> response[0] = node.upgrade(epoch, version, validateOnly));
    publish(0);
    return response[0].isOk()
        ? null
        : new KafkaAdminApiError(response[0].error(), ResponseEncoder.message(response[0]));
  }

  @Override
  public CompletableFuture<Void> shutdown() {
    lane.executeOnLaneThread(() -> {
      if (!running) {
        close();
      } else if (closeMs == RaftNode.NEVER) {
        closeMs = nowMs() + config.quorum().electionTimeoutMs();
        run(() -> node.stop(nowMs()));
      }
    });
    return closed;
  }

  /** Runs an event from another thread. */
  private void submit(Runnable event) {
    lane.executeOnLaneThread(() -> run(event));
  }

  /**
   * Runs an event, and queues the step that follows it.
   *
   * @return false if the event failed, or the client has stopped
   */
  private boolean run(Runnable event) {
    if (!running) {
      return false;
    }
    queueStep();
    try {
      event.run();
      return true;
    } catch (RuntimeException e) {
      onError(e);
      return false;
    }
  }

  private void queueStep() {
    if (!stepQueued) {
      stepQueued = true;
      lane.executeOnLaneThread(this::step);
    }
  }

  /** A full disk is waited out, so that the broker beside this client can still free space. */
  private void onError(RuntimeException cause) {
    if (!(cause instanceof StorageException storage && storage.isFull())) {
      fail(cause);
      return;
    }
    fullUntilMs =
        nowMs() + 2L * config.quorum().electionTimeoutMs() + config.quorum().fetchTimeoutMs();
    committedWhenFull = node.committedOffset();
    if (!storage.isOutOfDescriptors()) {
      makeRoom.run();
    }
    if (nowMs() >= nextFullWarningMs) {
      nextFullWarningMs = nowMs() + FULL_WARNING_INTERVAL_MS;
      LOG.warn(
          "This node cannot lead, vote or fetch metadata until its disk has room again: {}",
          cause.getMessage());
    }
    try {
      node.onDiskFull(log.endAfterFullDisk(), nowMs());
      queueStep();
    } catch (RuntimeException e) {
      fail(e);
    }
  }

  private void step() {
    stepQueued = false;
    if (!running) {
      return;
    }
    long startNanos = clock.nanoTime();
    long nextMs;
    try {
      checkClusterId();
      nextMs = Math.min(node.poll(nowMs()), closeMs);
    } catch (RuntimeException e) {
      onError(e);
      return;
    }
    // Before the delivery: the listener, and whoever it responds to, reads the high watermark from
    // the status, and must not find it below the records that were delivered.
    publish(clock.nanoTime() - startNanos);
    // The poll has flushed the log, so a controller neither records nor delivers as committed what
    // its own disk could still lose.
    log.onCommitted(node.committedOffset());
    if (node.committedOffset() > committedWhenFull) {
      fullUntilMs = 0;
    }
    deliver();
    if (closeMs != RaftNode.NEVER && (node.isHandedOver() || nowMs() >= closeMs)) {
      close();
    } else if (nextMs < timerMs) {
      cancelTimer();
      timerMs = nextMs;
      // Through the queue, so that responses that have arrived meanwhile come before a timeout.
      timer = lane.schedule(nextMs - nowMs(), () -> run(this::cancelTimer));
    }
  }

  private void deliver() {
    try {
      if (delivery != null && delivery.run()) {
        queueStep();
      }
    } catch (RuntimeException e) {
      if (e instanceof StorageException storage && storage.isFull()) {
        // A read first writes what the listener has just appended, or opens a file.
        onError(e);
        return;
      }
      // The log is intact, so the node can still hand over and vote until it is shut down.
      delivery = null;
      run(() -> node.stop(nowMs()));
      report(e);
    }
  }

  /**
   * Stops this node if most of its peers have another cluster id and it has not yet heard a high
   * watermark. If only a minority differs, those peers are the misconfigured ones.
   */
  private void checkClusterId() {
    if (!peers.foreign().isEmpty()
        && node.highWatermark() < 0
        && peers.foreign().size() * 2 > node.peerAddresses().size()) {
      throw new QuorumException(
          "cluster.id is "
              + config.quorum().clusterId()
              + " in "
              + config.logDir().resolve("meta.properties")
              + ", but the controllers at "
              + peers.foreign()
              + " belong to another cluster. Correct controller.quorum.voters or"
              + " controller.quorum.bootstrap.servers. If those controllers have lost their disks, mount or restore them, and keep this node's data, which may be the only copy. To join their cluster without the topics, use other, empty directories");
    }
  }

  private void publish(long busyNanos) {
    QuorumStatus before = status;
    status = QuorumStatus.of(node, log.state(), before);
    metrics.onStep(before, status, busyNanos);
  }

  private void fail(RuntimeException cause) {
    running = false;
    broken = true;
    RuntimeException reported =
        cause instanceof DecodeException
            ? new QuorumException(
                "The quorum's leader wrote a control record that this release cannot read ("
                    + cause.getMessage()
                    + "). Run the leader's release of Kafka on this node")
            : cause;
    // Queued, because the failure may have come from inside a call of the listener's.
    lane.executeOnLaneThread(() -> {
      report(reported);
      if (closeMs != RaftNode.NEVER) {
        close();
      }
    });
  }

  private void report(RuntimeException cause) {
    RaftListener failed = listener;
    listener = null;
    if (failed != null) {
      failed.onFailure(cause);
    }
  }

  private void close() {
    if (closed.isDone()) {
      return;
    }
    running = false;
    cancelTimer();
    try {
      peers.close();
      snapshotter.close();
      log.close(broken);
      closed.complete(null);
    } catch (RuntimeException e) {
      closed.completeExceptionally(e);
    }
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel();
    }
    timerMs = RaftNode.NEVER;
  }

  private long nowMs() {
    return clock.monotonicMs() - originMs;
  }
}
