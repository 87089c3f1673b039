package io.castellan.server.kafka.partition;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.RecordReader;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.HostCrashDetector;
import io.castellan.server.kafka.log.LeaderEpochFileCache;
import io.castellan.server.kafka.log.LogAppendResult;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.PartitionLogFixture;
import io.castellan.server.kafka.log.cleaner.CleanableRange;
import io.castellan.server.kafka.log.cleaner.LogCleanerBuffers;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.partition.cleaner.CompactionTask;
import io.castellan.server.kafka.partition.cleaner.LogCleanerManager;
import io.castellan.server.kafka.replication.core.FollowerFetchStateMachine;
import io.castellan.server.kafka.replication.core.LeaderEpochEndOffset;
import io.castellan.server.lane.Lane;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.PostCrashDiskStateGenerator;
import io.castellan.testing.Await;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Three real replicas of one partition, on disks that lose what was not fsynced. The caller is
 * their controller and their network. By default the leader is alone in the ISR, so the followers
 * may lag freely.
 */
final class ReplicaTrio implements AutoCloseable {
  /** Each replica knows itself by this id, and the others by their index. */
  private static final int SELF = ReplicaManagerFixture.BROKER;

  private static final int FETCH_BYTES = 300;
  private static final long NOW = 1000;

  final List<Replica> replicas = new ArrayList<>();

  /** If set, a replica that is down stays silent. Otherwise the leader gives up on it at once. */
  volatile long timeoutMs;

  /** The replicas from which a leader fetches without that timeout, however slow the caller is. */
  volatile List<Integer> untimedSources = List.of();

  /** Whether the replicas that do not respond count as running. */
  volatile boolean isCutOff;

  final AtomicInteger cutOffChecks = new AtomicInteger();

  /** Whether all are in the ISR, as the ZooKeeper controller leaves it if it suspects them all. */
  boolean wholeIsr;

  /** Whether other partitions use up the bytes of each Fetch response. */
  boolean starved;

  long maxLagMs = 600_000;

  private final Path root;
  private final TopicPartition id;
  private final Map<String, String> config;
  private int leader;
  int epoch;

  ReplicaTrio(Path root, String topic, Map<String, String> config) throws IOException {
    this.root = root;
    this.id = new TopicPartition(topic, 0);
    this.config = config;
    for (int i = 0; i < 3; i++) {
      replicas.add(new Replica(i));
      replicas.get(i).start();
    }
    elect(0);
    replicas.forEach(Replica::fsync);
  }

  Replica get(int index) {
    return replicas.get(index);
  }

  Replica leader() {
    return get(leader);
  }

  /** Starts a new epoch without waiting for its leader. */
  void appoint(int index) {
    leader = index;
    epoch++;
    followers().forEach(Replica::takeRole);
    leader().takeRole();
  }

  void elect(int index) {
    appoint(index);
    awaitLeader();
  }

  void awaitLeader() {
    Await.strictly(
        "the leader to serve",
        () -> {
          leader().catchUp();
          return leader().handle().role().isLeader();
        });
    leader().onLog(log -> {});
  }

  List<Replica> followers() {
    return replicas.stream().filter(one -> one.index != leader && one.broker != null).toList();
  }

  void replicate() {
    followers().forEach(Replica::catchUp);
  }

  void put(String key, @Nullable String value) {
    ByteBuf batch = Unpooled.buffer();
    new RecordBatchBuilder(batch)
        .append(NOW, key.getBytes(UTF_8), value == null ? null : value.getBytes(UTF_8))
        .finish();
    LogAppendResult result =
        call(done ->
            leader()
                .handle()
                .append(
                    new PartitionAppendRequest(
                        batch, AppendOrigin.CLIENT, (short) 1, 10_000, done)));
    assertEquals(ErrorCode.NONE, result.error());
  }

  /** Cuts the power of all, and starts the given replicas. */
  void cutPower(int... returning) throws IOException {
    for (Replica replica : replicas) {
      replica.cutPower(null);
    }
    for (int index : returning) {
      get(index).start();
    }
  }

  @Override
  public void close() {
    replicas.stream()
        .map(replica -> replica.broker)
        .filter(Objects::nonNull)
        .forEach(ReplicaManagerFixture::close);
  }

  private static <T> T call(Consumer<Consumer<T>> action) {
    CompletableFuture<T> result = new CompletableFuture<>();
    action.accept(result::complete);
    return ReplicaManagerFixture.await(result);
  }

  private static ByteBuf bytes(@Nullable LogSegmentSlice slice) {
    return slice == null
        ? Unpooled.EMPTY_BUFFER
        : Unpooled.wrappedBuffer(PartitionLogFixture.bytes(slice));
  }

  final class Replica implements ReplicaFetcherService, LogEndLookup {
    final AtomicInteger lookups = new AtomicInteger();

    /** Each {@link #source} since the last start. */
    final List<Integer> sources = new CopyOnWriteArrayList<>();

    private final int index;
    FaultyDisk disk = FaultyDisk.over(Files.createTempDirectory(root, "disk"));
    private volatile @Nullable ReplicaManagerFixture broker;
    private volatile @Nullable FollowerHandle fetching;

    private Replica(int index) throws IOException {
      this.index = index;
    }

    void start() {
      ReplicationContext alone = TestReplicaManagerFactory.STANDALONE;
      fetching = null;
      sources.clear();
      broker =
          new ReplicaManagerFixture(
              List.of(disk.root()),
              config,
              new ReplicationContext(
                  maxLagMs,
                  alone.isrEligibility(),
                  alone.isrChangeSubmitter(),
                  this,
                  new PartitionReplicationStats(),
                  null,
                  this));
    }

    void stop() {
      broker().close();
      broker = null;
    }

    /** Loses what was not fsynced or, given a seed, a random part of it. */
    void cutPower(@Nullable Long seed) throws IOException {
      PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
      replay.advanceTo(replay.end());
      stop();
      Path left = Files.createTempDirectory(root, "disk");
      if (seed == null) {
        replay.afterPowerLoss(left);
      } else {
        replay.afterPowerLoss(seed, left);
      }
      try (LogDirectory directory = LogDirectory.open(FaultyDisk.over(left).root())) {
        directory.markPossibleDataLoss();
      }
      disk = FaultyDisk.over(left);
    }

    /** Stops with the files that a killed process leaves, or a snapshot of its volume has. */
    void kill() throws IOException {
      stop();
      Files.delete(disk.root().resolve(".kafka_cleanshutdown"));
      HostCrashDetector.write(disk.root(), List.of());
    }

    void takeRole() {
      assertEquals(ErrorCode.NONE, offerRole());
    }

    ErrorCode offerRole() {
      IntUnaryOperator local = other -> other == index ? SELF : other;
      int leaderId = local.applyAsInt(leader);
      List<Integer> all = IntStream.range(0, 3).map(local).boxed().toList();
      return broker()
          .applyLeaderAndIsr(id, leaderId, epoch, wholeIsr ? all : List.of(leaderId), all);
    }

    ReplicaManagerFixture broker() {
      return requireNonNull(broker);
    }

    PartitionHandle handle() {
      return broker().find(id);
    }

    void onLog(Consumer<PartitionLog> task) {
      ReplicaManagerFixture.await(
          CompletableFuture.runAsync(
              () -> task.accept(handle().partition().log()), handle().partition().executor()));
    }

    Path directory() {
      return disk.root().resolve(id.toString());
    }

    /** Works before the replica has a role. */
    LogView view() {
      PartitionLaneAssignment placement = broker().logManager.placement(id);
      return ReplicaManagerFixture.await(
          CompletableFuture.supplyAsync(
              () -> requireNonNull(placement.owner().get(id)).partition().view(),
              placement.executor()));
    }

    boolean isInDoubt() {
      return broker().directories.online().get(0).state().isTailInDoubt(id);
    }

    /** Returns the broker from which this replica was last told to fetch, or -1. */
    int source() {
      FollowerHandle follower = fetching;
      return follower == null ? -1 : follower.leader();
    }

    /** Returns when the replica's timers of up to this delay have run. */
    void awaitTimers(long delayMs) {
      CompletableFuture<Void> due = new CompletableFuture<>();
      onLog(log -> handle().partition().executor().schedule(delayMs, () -> due.complete(null)));
      ReplicaManagerFixture.await(due);
    }

    void fsync() {
      onLog(PartitionLog::flush);
    }

    void checkpoint() {
      ReplicaManagerFixture.await(handle().checkpoint());
    }

    /** Rolls the log, and runs the broker's cleaner on it. */
    void compact() {
      onLog(log -> log.roll(NOW));
      CleanableRange range = CleanableRange.of(handle().view(), handle().config(), NOW);
      if (range.dirtyBytes() == 0) {
        return;
      }
      Lane lane = broker().logManager.timerLane();
      try (var buffers =
          new LogCleanerBuffers(
              new LogCleanerBuffers.Limits(1 << 16, 0.9, 1000), bytes -> {}, () -> false)) {
        var work = new LogCleanerManager.LogToClean(handle().partition(), range);
        CompactionTask.Outcome outcome =
            call(done ->
                lane.execute(
                    new CompactionTask(lane, work, buffers, broker().logManager, done)::start));
        assertNotNull(outcome.directory(), outcome::toString);
      }
    }

    void catchUp() {
      for (int fetches = 0; fetch(); fetches++) {
        assertTrue(fetches < 1000, "The replica does not catch up");
      }
    }

    /** Serves one fetch of this replica, and returns false if there was nothing to do. */
    boolean fetch() {
      if (handle().partition().isOffline()) {
        takeRole();
      }
      FollowerHandle follower = fetching;
      if (follower == null || !follower.isCurrent() || get(follower.leader()).broker == null) {
        return false;
      }
      NextReplicaFetcherStep next = call(follower::resume);
      if (next instanceof NextReplicaFetcherStep.SendRequest request
          && request.step() instanceof FollowerFetchStateMachine.FetchEpochEndOffset lookup) {
        LeaderEpochFileCache.Entry end =
            get(follower.leader()).view().endOffsetForEpoch(lookup.epoch());
        respond(done ->
            follower.onEpochEnd(new LeaderEpochEndOffset(end.epoch(), end.startOffset()), done));
      }
      if (!(next instanceof NextReplicaFetcherStep.SendRequest request
          && request.step() instanceof FollowerFetchStateMachine.Fetch fetch)) {
        return true;
      }
      LogView view = get(follower.leader()).handle().view();
      LeaderEpochFileCache.Entry end = view.endOffsetForEpoch(fetch.lastEpoch());
      if (end.epoch() >= 0
          && (end.epoch() < fetch.lastEpoch() || end.startOffset() < fetch.offset())) {
        respond(done ->
            follower.onDiverging(new LeaderEpochEndOffset(end.epoch(), end.startOffset()), done));
      } else if (fetch.offset() < view.logStartOffset() || fetch.offset() > view.logEndOffset()) {
        respond(done -> follower.onOutOfRange(view.logStartOffset(), view.logEndOffset(), done));
      } else {
        ByteBuf records =
            starved
                ? Unpooled.EMPTY_BUFFER
                : bytes(
                    view.read(fetch.offset(), FETCH_BYTES, FetchIsolation.LOG_END, true).slice());
        respond(
            done -> follower.onFetched(records, view.highWatermark(), view.logStartOffset(), done));
        return records.isReadable() || handle().partition().isOffline();
      }
      return true;
    }

    private void respond(Consumer<Consumer<NextReplicaFetcherStep>> response) {
      assertFalse(
          call(response) instanceof NextReplicaFetcherStep.BackOff
              && !handle().partition().hadDiskFaultSince(Long.MIN_VALUE));
    }

    /** Returns the last value of each key, as a consumer of this replica would find it. */
    Map<String, String> table() throws InvalidRecordException {
      Map<String, String> table = new TreeMap<>();
      LogView view = handle().view();
      try (RecordReader reader = new RecordReader(RecordReader.Depth.WHOLE, 1 << 20)) {
        for (long offset = view.logStartOffset(); offset < view.logEndOffset(); ) {
          Records batches =
              new Records()
                  .wrap(bytes(view.read(offset, 1 << 20, FetchIsolation.LOG_END, true).slice()));
          for (offset = Long.MAX_VALUE; batches.next(); offset = batches.lastOffset() + 1) {
            for (reader.open(batches.batch()); reader.next(); ) {
              ByteBuf value = reader.record().value();
              table.compute(
                  requireNonNull(reader.record().key()).toString(UTF_8),
                  (key, old) -> value == null ? null : value.toString(UTF_8));
            }
          }
        }
      }
      return table;
    }

    @Override
    public boolean truncateOnFetch() {
      return true;
    }

    @Override
    public void addPartition(FollowerHandle follower) {
      sources.add(follower.leader());
      fetching = follower;
    }

    @Override
    public void onPartitionRemoved(TopicPartition partition, int from) {}

    @Override
    public long timeoutMs() {
      return (timeoutMs == 0 || untimedSources.contains(source())) ? Integer.MAX_VALUE : timeoutMs;
    }

    @Override
    public boolean isCutOff(int broker) {
      cutOffChecks.incrementAndGet();
      return isCutOff;
    }

    @Override
    public CompletableFuture<FollowerLog> logEnd(
        int other, TopicPartition partition, int leaderEpoch) {
      lookups.incrementAndGet();
      ReplicaManagerFixture peer = get(other).broker;
      PartitionHandle found = peer == null ? null : peer.replicaManager.registry().find(partition);
      if (found != null && found.role().follows(index, leaderEpoch)) {
        return CompletableFuture.completedFuture(
            new FollowerLog(found.logEnd(), found.isIncomplete()));
      }
      return timeoutMs == 0
          ? CompletableFuture.completedFuture(
              new FollowerLog(LeaderEpochEndOffset.UNDEFINED, false))
          : CompletableFuture.failedFuture(new IOException("down"));
    }
  }
}
