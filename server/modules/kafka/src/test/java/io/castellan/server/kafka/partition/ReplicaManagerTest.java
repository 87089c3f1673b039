package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LogAppendResult;
import io.castellan.server.kafka.log.LogConfigFixtures;
import io.castellan.server.kafka.log.LogReadResult;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicaManagerTest {
  private static final int BROKER = 7;
  private static final Uuid TOPIC_ID = new Uuid(1, 2);
  private static final TopicPartition ORDERS = new TopicPartition("orders", 3);

  @TempDir Path root;
  private final AtomicReference<Throwable> laneFailure = new AtomicReference<>();
  private @Nullable ReplicaManager running;
  private @Nullable LogDirectories opened;

  @AfterEach
  void stop() {
    stopIfRunning();
    assertNull(laneFailure.get(), () -> "a lane failed: " + laneFailure.get());
  }

  @Test
  void servesPartitionAfterBecomingLeader() {
    start("a");
    assertNull(replicaManager().registry().find(ORDERS));

    assertEquals(ErrorCode.NONE, lead(ORDERS, 1, List.of(BROKER)));
    LogAppendResult result = append(ORDERS, 1, "one", "two");

    assertEquals(ErrorCode.NONE, result.error());
    assertEquals(0, result.firstOffset());
    PartitionHandle partition = find(ORDERS);
    assertEquals(2, partition.view().highWatermark());
    assertEquals("orders", replicaManager().registry().topicName(TOPIC_ID));
    LogReadResult read = partition.view().read(0, 1000, FetchIsolation.HIGH_WATERMARK, true);
    LogSegmentSlice slice = read.slice();
    assertNotNull(slice);
    assertEquals(partition.readableBytes(), slice.sizeInBytes());
    slice.release();
  }

  @Test
  void keepsRecordsAndTopicIdAcrossCleanRestart() throws Exception {
    start("a", "b");
    lead(ORDERS, 1, List.of(BROKER));
    append(ORDERS, -1, "one");
    append(ORDERS, -1, "two");
    stopIfRunning();
    assertTrue(Files.exists(root.resolve("a/.kafka_cleanshutdown")));
    assertTrue(
        Files.readString(root.resolve("a/replication-offset-checkpoint")).contains("orders 3 2"));

    start("a", "b");
    assertEquals(
        ErrorCode.INCONSISTENT_TOPIC_ID, becomeLeader(ORDERS, new Uuid(9, 9), 2, List.of(BROKER)));
    assertEquals(ErrorCode.NONE, lead(ORDERS, 2, List.of(BROKER)));
    assertEquals(2, append(ORDERS, 1, "three").firstOffset());
    assertEquals(1, replicaManager().logManager().directories().locations().size());
  }

  @Test
  void queuedAppendsAreWrittenTogetherAndCompletedInOrder() throws Exception {
    start("a");
    lead(ORDERS, 1, List.of(BROKER));
    PartitionHandle partition = find(ORDERS);
    CountDownLatch gate = new CountDownLatch(1);
    partition
        .lane()
        .execute(() -> {
          try {
            gate.await();
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
    List<Long> highWatermarksSeen = new CopyOnWriteArrayList<>();
    List<CompletableFuture<LogAppendResult>> sent = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      sent.add(
          send(ORDERS, i % 2 == 0 ? 1 : -1, 10_000, "v" + i)
              .whenComplete(
                  (result, e) -> highWatermarksSeen.add(partition.view().highWatermark())));
    }
    gate.countDown();
    for (int i = 0; i < 5; i++) {
      assertEquals(i, await(sent.get(i)).firstOffset());
    }
    assertEquals(List.of(5L, 5L, 5L, 5L, 5L), highWatermarksSeen);
  }

  @Test
  void ignoresStaleLeaderEpochs() {
    start("a");
    lead(ORDERS, 5, List.of(BROKER));
    assertEquals(ErrorCode.STALE_CONTROLLER_EPOCH, lead(ORDERS, 5, List.of(BROKER)));
    assertEquals(ErrorCode.STALE_CONTROLLER_EPOCH, lead(ORDERS, 4, List.of(BROKER)));
    assertEquals(
        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
        await(
            replicaManager()
                .becomeLeaderOrFollower(
                    partitionState(ORDERS, TOPIC_ID, 6, List.of(1), List.of(1)))));
    assertEquals(5, find(ORDERS).role().leaderEpoch());
  }

  @Test
  void rejectsAcksAllBelowMinIsr() {
    start("a");
    becomeLeader(ORDERS, TOPIC_ID, 1, List.of(BROKER), Map.of("min.insync.replicas", "2"));
    assertEquals(
        ErrorCode.NONE,
        append(ORDERS, -1, "one").error(),
        "min.insync.replicas is capped at the replica count");
    await(
        replicaManager()
            .becomeLeaderOrFollower(
                partitionState(ORDERS, TOPIC_ID, 2, List.of(BROKER), List.of(BROKER, 8))));
    find(ORDERS).updateConfig(LogConfigFixtures.with(Map.of("min.insync.replicas", "2")));
    assertEquals(ErrorCode.NOT_ENOUGH_REPLICAS, append(ORDERS, -1, "two").error());
    assertEquals(ErrorCode.NONE, append(ORDERS, 1, "two").error());
  }

  @Test
  void acksAllWaitsForIsrFollower() {
    start("a");
    await(
        replicaManager()
            .becomeLeaderOrFollower(
                partitionState(ORDERS, TOPIC_ID, 1, List.of(BROKER, 8), List.of(BROKER, 8))));
    CompletableFuture<LogAppendResult> acksAll = send(ORDERS, -1, 100, "one");
    assertEquals(ErrorCode.NONE, append(ORDERS, 1, "two").error());
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, await(acksAll).error());
    assertEquals(
        0,
        await(acksAll).firstOffset(),
        "a timed-out append stays in the log and reports its offset");
    assertEquals(0, find(ORDERS).view().highWatermark());
    assertEquals(2, find(ORDERS).view().logEndOffset());

    CompletableFuture<LogAppendResult> pending = send(ORDERS, -1, 60_000, "three");
    CompletableFuture<ErrorCode> replicated = new CompletableFuture<>();
    find(ORDERS).awaitReplicas(60_000, replicated::complete);
    await(CompletableFuture.runAsync(() -> {}, find(ORDERS).partition().executor()));
    assertFalse(replicated.isDone());
    lead(ORDERS, 2, List.of(BROKER));
    assertEquals(ErrorCode.NONE, await(replicated));
    assertEquals(ErrorCode.NONE, await(pending).error());
    assertEquals(3, find(ORDERS).view().highWatermark());
  }

  @Test
  void stopReplicaStopsServingAndDeletesLog() {
    start("a");
    lead(ORDERS, 1, List.of(BROKER));
    append(ORDERS, 1, "one");
    PartitionHandle before = find(ORDERS);
    assertEquals(
        ErrorCode.FENCED_LEADER_EPOCH, await(replicaManager().stopReplica(ORDERS, 0, false)));
    assertEquals(ErrorCode.NONE, await(replicaManager().stopReplica(ORDERS, 1, false)));
    assertNull(replicaManager().registry().find(ORDERS));
    assertNull(replicaManager().registry().topicName(TOPIC_ID));
    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, before.role().error());

    assertEquals(ErrorCode.NONE, await(replicaManager().stopReplica(ORDERS, -2, true)));
    assertFalse(Files.exists(root.resolve("a/orders-3")));
    assertEquals(ErrorCode.NONE, becomeLeader(ORDERS, new Uuid(3, 4), 1, List.of(BROKER)));
    assertEquals(0, append(ORDERS, 1, "again").firstOffset());
  }

  @Test
  void rejectsDirectoryOfAnotherClusterOrBroker() {
    start("a");
    directories().verifyAndWriteMetaProperties(BROKER, "cluster-1", List.of(), 0);
    assertEquals(BROKER, directories().brokerId());
    stopIfRunning();

    LogDirectories directories = LogDirectories.open(List.of(root.resolve("b"), root.resolve("a")));
    StorageException wrongCluster =
        assertThrows(
            StorageException.class,
            () -> directories.verifyAndWriteMetaProperties(BROKER, "cluster-2", List.of(), 0));
    assertEquals(
        root.resolve("a/meta.properties")
            + ": cluster.id: cluster-1 (expected: cluster-2, the id in ZooKeeper: this directory"
            + " belongs to another cluster). Check zookeeper.connect and its chroot. If ZooKeeper"
            + " has lost its data, restore its dataDir: deleting this file lets the broker start,"
            + " but does not bring the topics back fault=OTHER_CLUSTER",
        wrongCluster.getMessage());
    assertThrows(
        StorageException.class,
        () -> directories.verifyAndWriteMetaProperties(8, "cluster-1", List.of(), 0));
    assertFalse(
        Files.exists(root.resolve("b/meta.properties")),
        "the new directory must not get the wrong cluster id");
    assertThrows(
        StorageException.class,
        () -> LogDirectories.open(List.of(root.resolve("b"))),
        "a locked directory is rejected");
    directories.close();
  }

  @Test
  void corruptLogStaysOfflineAndPreventsCleanShutdownMarker() throws Exception {
    start("a");
    lead(ORDERS, 1, List.of(BROKER));
    for (int i = 0; i < 10; i++) {
      append(ORDERS, 1, "value " + i);
    }
    TopicPartition other = new TopicPartition("other", 0);
    becomeLeader(other, new Uuid(5, 5), 1, List.of(BROKER));
    append(other, 1, "sound");
    stopIfRunning();
    Path segment = root.resolve("a/orders-3/00000000000000000000.log");
    byte[] bytes = Files.readAllBytes(segment);
    bytes[100] ^= 1;
    Files.write(segment, bytes);
    Files.delete(root.resolve("a/.kafka_cleanshutdown"));
    Files.writeString(root.resolve("a/recovery-point-offset-checkpoint"), "0\n0\n");

    start("a");
    assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, lead(ORDERS, 2, List.of(BROKER)));
    assertEquals(ErrorCode.NONE, becomeLeader(other, new Uuid(5, 5), 2, List.of(BROKER)));
    assertEquals(1, append(other, 1, "more").firstOffset());
    stopIfRunning();
    assertFalse(Files.exists(root.resolve("a/.kafka_cleanshutdown")));
  }

  private void start(String... dirs) {
    LogDirectories directories =
        LogDirectories.open(List.of(dirs).stream().map(root::resolve).toList());
    LaneGroup lanes =
        new LaneGroup("storage", 2, 1000, Clock.SYSTEM, (lane, error) -> laneFailure.set(error));
    ReplicaManager replicaManager = TestReplicaManagerFactory.open(BROKER, directories, lanes);
    running = replicaManager;
    opened = directories;
  }

  private ReplicaManager replicaManager() {
    return Objects.requireNonNull(running);
  }

  private LogDirectories directories() {
    return Objects.requireNonNull(opened);
  }

  private void stopIfRunning() {
    if (running != null) {
      running.logManager().close();
      directories().close();
      running = null;
    }
  }

  private ErrorCode lead(TopicPartition partition, int epoch, List<Integer> isr) {
    return becomeLeader(partition, TOPIC_ID, epoch, isr);
  }

  private ErrorCode becomeLeader(TopicPartition partition, Uuid id, int epoch, List<Integer> isr) {
    return becomeLeader(partition, id, epoch, isr, Map.of());
  }

  private ErrorCode becomeLeader(
      TopicPartition partition, Uuid id, int epoch, List<Integer> isr, Map<String, String> config) {
    return await(
        replicaManager()
            .becomeLeaderOrFollower(
                new LeaderAndIsrPartitionState(
                    partition,
                    id,
                    isr.get(0),
                    epoch,
                    isr,
                    List.of(BROKER),
                    0,
                    epoch == 1,
                    config)));
  }

  private static LeaderAndIsrPartitionState partitionState(
      TopicPartition partition, Uuid id, int epoch, List<Integer> isr, List<Integer> replicas) {
    return new LeaderAndIsrPartitionState(
        partition, id, isr.get(0), epoch, isr, replicas, 0, epoch == 1, Map.of());
  }

  private PartitionHandle find(TopicPartition partition) {
    PartitionHandle found = replicaManager().registry().find(partition);
    assertNotNull(found);
    return found;
  }

  private LogAppendResult append(TopicPartition partition, int acks, String... values) {
    return await(send(partition, acks, 10_000, values));
  }

  private CompletableFuture<LogAppendResult> send(
      TopicPartition partition, int acks, int timeoutMs, String... values) {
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
                (short) acks,
                timeoutMs,
                result -> {
                  records.release();
                  outcome.complete(result);
                }));
    return outcome;
  }

  private static <T> T await(CompletionStage<T> stage) {
    try {
      return stage.toCompletableFuture().get(10, TimeUnit.SECONDS);
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }
}
