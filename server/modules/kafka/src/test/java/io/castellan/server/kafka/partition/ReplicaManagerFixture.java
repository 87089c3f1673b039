package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.LogAppendResult;
import io.castellan.server.kafka.log.LogConfigFixtures;
import io.castellan.server.kafka.log.PartitionLogTestReader;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.log.segment.OpenSegmentCache;
import io.castellan.server.kafka.partition.move.ReplicaAlterLogDirsManager;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.testing.Await;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A test fixture with a replica manager, its log manager, log directories, storage lanes and log
 * mover, but no broker. Checkpoints are written only on demand and at shutdown.
 */
public final class ReplicaManagerFixture implements AutoCloseable {
  static final int BROKER = 7;
  static final Uuid TOPIC_ID = new Uuid(1, 2);

  public final LogDirectories directories;
  public final ReplicaManager replicaManager;
  final LogManager logManager;
  final AtomicInteger leaderAndIsrRequests = new AtomicInteger();
  public final ReplicaAlterLogDirsManager mover;

  public final AtomicLong moveBytesPerSecond = new AtomicLong(Long.MAX_VALUE);
  public final List<Path> offline = new CopyOnWriteArrayList<>();
  private final Map<String, String> topicConfig;
  private final AtomicReference<Throwable> laneFailure = new AtomicReference<>();
  private final Lane moverLane;

  public ReplicaManagerFixture(List<Path> dirs, Map<String, String> topicConfig) {
    this(dirs, topicConfig, TestReplicaManagerFactory.STANDALONE);
  }

  ReplicaManagerFixture(
      List<Path> dirs, Map<String, String> topicConfig, ReplicationContext context) {
    this(dirs, topicConfig, context, Runnable::run);
  }

  ReplicaManagerFixture(
      List<Path> dirs,
      Map<String, String> topicConfig,
      ReplicationContext context,
      Executor diskExecutor) {
    this.topicConfig = topicConfig;
    directories = LogDirectories.open(dirs);

    moverLane = new Lane("mover", 1000, Clock.SYSTEM, (lane, error) -> laneFailure.set(error));
    moverLane.start();
    logManager =
        new LogManager(
            directories,
            directory ->
                new LogDirLanes(
                    new LaneGroup(
                        "storage", 2, 1000, Clock.SYSTEM, (lane, error) -> laneFailure.set(error)),
                    moverLane,
                    diskExecutor,
                    Runnable::run),
            moverLane,
            OpenSegmentCache.defaultMaxOpenSegments());
    HostedPartitionRegistry registry = new HostedPartitionRegistry();
    mover =
        new ReplicaAlterLogDirsManager(
            logManager, registry, target -> moverLane, moveBytesPerSecond::get);
    replicaManager =
        ReplicaManager.open(
            new ReplicaManager.Config(
                BROKER,
                2,
                LogConfigFixtures.with(topicConfig),
                (topic, overrides) -> LogConfigFixtures.with(overrides)),
            logManager,
            registry,
            context,
            mover,
            leaderAndIsrRequests::incrementAndGet);
    directories.onOffline(offline::add);
  }

  public ErrorCode becomeLeader(TopicPartition partition, int epoch) {
    return becomeLeader(partition, epoch, List.of(BROKER), List.of(BROKER));
  }

  ErrorCode becomeLeader(
      TopicPartition partition, int epoch, List<Integer> isr, List<Integer> replicas) {
    return applyLeaderAndIsr(partition, BROKER, epoch, isr, replicas);
  }

  /** Applies a LeaderAndIsr partition state and returns the result. */
  ErrorCode applyLeaderAndIsr(
      TopicPartition partition, int leader, int epoch, List<Integer> isr, List<Integer> replicas) {
    return await(
        replicaManager.becomeLeaderOrFollower(
            new LeaderAndIsrPartitionState(
                partition, TOPIC_ID, leader, epoch, isr, replicas, 0, epoch == 1, topicConfig)));
  }

  public PartitionHandle find(TopicPartition partition) {
    PartitionHandle found = replicaManager.registry().find(partition);
    assertNotNull(found);
    return found;
  }

  /** Returns the partition object. Must be called on its lane. */
  public Partition hosted(TopicPartition partition) {
    for (StorageLane owner : logManager.storageLanes()) {
      if (owner.lane() == find(partition).lane()) {
        StorageLane.HostedPartition hosted = owner.get(partition);
        assertNotNull(hosted);
        return hosted.partition();
      }
    }
    throw new AssertionError("no storage lane hosts " + partition);
  }

  public LogAppendResult append(TopicPartition partition, String... values) {
    return await(send(partition, values));
  }

  CompletableFuture<LogAppendResult> send(TopicPartition partition, String... values) {
    return send(partition, (short) 1, values);
  }

  /** Runs a task on a partition's lane and waits for it. */
  public void onLaneOf(TopicPartition partition, Runnable task) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    find(partition)
        .partition()
        .executor()
        .execute(() -> {
          task.run();
          done.complete(null);
        });
    await(done);
  }

  CompletableFuture<LogAppendResult> send(TopicPartition partition, short acks, String... values) {
    ByteBuf records = Unpooled.directBuffer();
    RecordBatchBuilder builder = new RecordBatchBuilder(records);
    for (String value : values) {
      builder.append(1000, null, value.getBytes(StandardCharsets.UTF_8));
    }
    builder.finish();
    CompletableFuture<LogAppendResult> outcome = new CompletableFuture<>();
    find(partition)
        .append(
            new PartitionAppendRequest(
                records,
                AppendOrigin.CLIENT,
                acks,
                10_000,
                result -> {
                  records.release();
                  outcome.complete(result);
                }));
    return outcome;
  }

  /** Returns all record values of a partition in offset order. */
  public List<String> values(TopicPartition partition) {
    return PartitionLogTestReader.values(find(partition).view());
  }

  /** Schedules the periodic write of each directory's high watermark checkpoint. */
  void writeHighWatermarks() {
    logManager.directoryStorages().forEach(storage -> storage.checkpoints().writeHighWatermarks());
  }

  /**
   * Waits until the lane that moves logs between directories has run its queued tasks, and repeats
   * this {@code rounds} times.
   */
  public void awaitMover(int rounds) {
    for (int i = 0; i < rounds; i++) {
      CompletableFuture<Void> round = new CompletableFuture<>();
      moverLane.execute(() -> round.complete(null));
      await(round);
    }
  }

  public void awaitMoved(TopicPartition partition, Path to) {
    Await.strictly(() -> find(partition).logDirectory().equals(to) && mover.moves().isEmpty());
  }

  public static <T> T await(CompletionStage<T> stage) {
    try {
      return stage.toCompletableFuture().get(20, TimeUnit.SECONDS);
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  /**
   * Simulates a process crash: stops the lanes and releases the directory locks without closing the
   * logs.
   */
  void kill() {
    moverLane.close();
    logManager.storageLanes().forEach(owner -> owner.lane().close());
    directories.close();
  }

  @Override
  public void close() {
    mover.close();
    moverLane.close();
    logManager.close();
    directories.close();
    assertNull(laneFailure.get(), () -> "a lane failed: " + laneFailure.get());
  }

  public void assertAppends(TopicPartition partition, String value) {
    LogAppendResult result = append(partition, value);
    assertEquals(ErrorCode.NONE, result.error(), () -> "append was rejected: " + result.message());
  }
}
