package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.config.InterBrokerVersion;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.interbroker.ReplicaFetcherApiVersions;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.ReplicaDataLossMarkerFile;
import io.castellan.server.kafka.log.dir.PartitionMetadataFile;
import io.castellan.server.kafka.log.dir.ReplicaFlag;
import io.castellan.server.kafka.replication.core.FollowerFetchStateMachine;
import io.castellan.server.kafka.replication.core.LeaderEpochEndOffset;
import io.castellan.server.kafka.replication.fetcher.ReplicaFetcherConfig;
import io.castellan.server.kafka.replication.fetcher.ReplicaFetcherManager;
import io.castellan.server.kafka.replication.fetcher.ReplicationThrottle;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.testing.Await;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a follower partition, with the test acting as its leader. */
class FollowerPartitionTest {
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
  private static final Uuid TOPIC_ID = new Uuid(3, 4);
  private static final int SELF = ReplicaManagerFixture.BROKER;
  private static final int LEADER = 8;

  @TempDir Path root;

  private TopicPartition followed = ORDERS;

  /** The broker ids of the leaders that the partition has stopped following, oldest first. */
  private final List<Integer> abandonedLeaders = Collections.synchronizedList(new ArrayList<>());

  /**
   * Creating a log must not wait for partition.metadata to be written. That write takes two fsyncs,
   * which would block the storage lane if thousands of logs are created at once.
   */
  @Test
  void followerDefersWritingPartitionMetadataFileUntilFirstRecordArrives() throws Exception {
    BlockingQueue<FollowerHandle> followers = new LinkedBlockingQueue<>();
    List<Runnable> diskTasks = Collections.synchronizedList(new ArrayList<>());
    try (ReplicaManagerFixture broker =
        new ReplicaManagerFixture(
            List.of(root), Map.of(), contextWith(followers), diskTasks::add)) {
      assertEquals(ErrorCode.NONE, follow(broker));
      FollowerHandle follower = followers.take();
      Path log = root.resolve("orders-0");
      assertInstanceOf(NextReplicaFetcherStep.SendRequest.class, runStep(follower::resume));
      assertInstanceOf(
          NextReplicaFetcherStep.SendRequest.class,
          runStep(callback -> follower.onFetched(Unpooled.EMPTY_BUFFER, 0, 0, callback)));
      assertNull(PartitionMetadataFile.read(log));

      ByteBuf records = Unpooled.buffer();
      new RecordBatchBuilder(records).append(1000, null, new byte[] {1}).finish();
      assertInstanceOf(
          NextReplicaFetcherStep.SendRequest.class,
          runStep(callback -> follower.onFetched(records, 1, 0, callback)));
      assertEquals(TOPIC_ID, PartitionMetadataFile.read(log));
      assertEquals(1, broker.find(ORDERS).view().logEndOffset());
      assertEquals(1, diskTasks.size());
    }
  }

  /** The fetch offset tells the leader what is durable here, also of records from before a kill. */
  @Test
  void withFlushMessagesOfOneEveryRecordIsFsyncedBeforeTheNextFetch() throws Exception {
    BlockingQueue<FollowerHandle> followers = new LinkedBlockingQueue<>();
    try (ReplicaManagerFixture broker =
        new ReplicaManagerFixture(List.of(root), Map.of(), contextWith(followers))) {
      assertEquals(ErrorCode.NONE, follow(broker));
      FollowerHandle follower = followers.take();
      runStep(follower::resume);
      replicate(follower, 0, 3, 1);
      var log = broker.find(ORDERS).partition().log();
      assertEquals(0, log.recoveryPoint());

      applyLeaderAndIsr(broker, LEADER, 2, Map.of("flush.messages", "1"));
      follower = followers.take();
      runStep(follower::resume);
      assertEquals(3, log.recoveryPoint());
      assertFetchesFrom(4, send(follower, 3, 2));
      assertEquals(4, log.recoveryPoint());
    }
  }

  @Test
  void withFlushMessagesOfOneANewLeaderFsyncsWhatItHasBeforeItCommits() throws Exception {
    BlockingQueue<FollowerHandle> followers = new LinkedBlockingQueue<>();
    try (ReplicaManagerFixture broker =
        new ReplicaManagerFixture(List.of(root), Map.of(), contextWith(followers))) {
      assertEquals(ErrorCode.NONE, follow(broker));
      FollowerHandle follower = followers.take();
      runStep(follower::resume);
      replicate(follower, 0, 3, 1);

      applyLeaderAndIsr(broker, SELF, 2, Map.of("flush.messages", "1"));
      assertEquals(3, broker.find(ORDERS).partition().log().recoveryPoint());
    }
  }

  @Test
  void followerOfAnAmqpLogFsyncsItsEndBeforeItDeletesItsStart() throws Exception {
    followed = new TopicPartition("__amqp_classic", 0);
    BlockingQueue<FollowerHandle> followers = new LinkedBlockingQueue<>();
    try (ReplicaManagerFixture broker =
        new ReplicaManagerFixture(List.of(root), Map.of(), contextWith(followers))) {
      assertEquals(ErrorCode.NONE, follow(broker));
      FollowerHandle follower = followers.take();
      runStep(follower::resume);
      replicate(follower, 0, 3, 1);
      broker.find(followed).roll();
      replicate(follower, 3, 5, 1);
      var log = broker.find(followed).partition().log();

      runStep(callback -> follower.onFetched(Unpooled.EMPTY_BUFFER, 5, 2, callback));
      assertEquals(0, log.view().logStartOffset());
      runStep(callback -> follower.onFetched(Unpooled.EMPTY_BUFFER, 5, 3, callback));
      assertEquals(3, log.view().logStartOffset());
      assertEquals(5, log.recoveryPoint());
    }
  }

  @Test
  void followerStaysOfflineOnceLeaderHasMovedRecordsToTieredStorage() throws Exception {
    BlockingQueue<FollowerHandle> followers = new LinkedBlockingQueue<>();
    try (ReplicaManagerFixture broker =
        new ReplicaManagerFixture(List.of(root), Map.of(), contextWith(followers))) {
      assertEquals(ErrorCode.NONE, follow(broker));
      FollowerHandle follower = followers.take();
      runStep(follower::resume);

      assertInstanceOf(
          NextReplicaFetcherStep.Stop.class,
          runStep(callback -> follower.onMovedToTieredStorage(0, callback)));

      Await.strictly(() -> broker.leaderAndIsrRequests.get() > 0);
      ReplicaManagerFixture.await(broker.replicaManager.stopReplica(ORDERS, 1, false));
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, applyLeaderAndIsr(broker, SELF, 2));
    }
  }

  @Test
  void followerReportsReplicationFailureUntilLeaderSendsValidRecords() throws Exception {
    BlockingQueue<FollowerHandle> followers = new LinkedBlockingQueue<>();
    MetricRegistry metrics = new MetricRegistry();
    String failedPartitions = "FailedPartitionsCount";
    try (NettyTransport transport = NettyTransport.open("test-io", 1);
        ReplicaManagerFixture broker =
            new ReplicaManagerFixture(
                List.of(root), Map.of(), contextWith(followers), Runnable::run);
        ReplicaFetcherManager fetchers = fetchers(transport, leader -> {})) {
      fetchers.declareMetrics(metrics, broker.replicaManager.registry());
      assertEquals(ErrorCode.NONE, follow(broker));
      FollowerHandle follower = followers.take();
      runStep(follower::resume);
      assertFalse(broker.find(ORDERS).hasReplicationFailed());

      ByteBuf records = Unpooled.buffer();
      new RecordBatchBuilder(records).append(1000, null, new byte[] {1}).finish();
      ByteBuf corrupt = records.copy().setByte(records.writerIndex() - 2, 2);
      runStep(callback -> follower.onFetched(corrupt, 1, 0, callback));
      assertTrue(broker.find(ORDERS).hasReplicationFailed());
      assertEquals(1, GaugeReader.read(metrics, failedPartitions));

      runStep(callback -> follower.onFetched(records, 1, 0, callback));
      assertFalse(broker.find(ORDERS).hasReplicationFailed());
      assertEquals(0, GaugeReader.read(metrics, failedPartitions));
    }
  }

  /**
   * A replica fetcher must be notified when a partition stops following its leader. Without a
   * notification, the fetcher never checks for partitions to drop.
   */
  @Test
  void notifiesFetcherWhenPartitionStopsFollowing() throws Exception {
    BlockingQueue<FollowerHandle> followers = new LinkedBlockingQueue<>();
    try (ReplicaManagerFixture broker =
        new ReplicaManagerFixture(List.of(root), Map.of(), contextWith(followers), Runnable::run)) {
      assertEquals(ErrorCode.NONE, applyLeaderAndIsr(broker, LEADER, 1));
      FollowerHandle first = followers.take();
      assertTrue(first.isCurrent());
      assertEquals(List.of(), abandonedLeaders);

      assertEquals(ErrorCode.NONE, applyLeaderAndIsr(broker, LEADER, 2));
      FollowerHandle second = followers.take();
      assertFalse(first.isCurrent());
      assertTrue(second.isCurrent());
      assertEquals(List.of(LEADER), abandonedLeaders);

      assertEquals(ErrorCode.NONE, applyLeaderAndIsr(broker, SELF, 3));
      assertFalse(second.isCurrent());
      assertEquals(List.of(LEADER, LEADER), abandonedLeaders);

      assertEquals(ErrorCode.NONE, applyLeaderAndIsr(broker, LEADER, 4));
      FollowerHandle last = followers.take();
      ReplicaManagerFixture.await(broker.replicaManager.stopReplica(ORDERS, 4, false));
      assertFalse(last.isCurrent());
      assertEquals(List.of(LEADER, LEADER, LEADER), abandonedLeaders);
    }
  }

  /**
   * A partition can be added to a fetcher twice and out of order, first with the new leader epoch
   * and then with the old one. This happens if num.replica.fetchers changes just as the leader
   * epoch does.
   */
  @Test
  void fetcherIgnoresPartitionAddedWithOlderLeaderEpoch() throws Exception {
    BlockingQueue<FollowerHandle> followers = new LinkedBlockingQueue<>();
    BlockingQueue<Integer> connectAttempts = new LinkedBlockingQueue<>();
    try (NettyTransport transport = NettyTransport.open("test-io", 1);
        ReplicaManagerFixture broker =
            new ReplicaManagerFixture(List.of(root), Map.of(), contextWith(followers));
        ReplicaFetcherManager fetchers = fetchers(transport, connectAttempts::add)) {
      assertEquals(ErrorCode.NONE, applyLeaderAndIsr(broker, LEADER, 1));
      assertEquals(ErrorCode.NONE, applyLeaderAndIsr(broker, LEADER, 2));
      FollowerHandle stale = followers.take();
      fetchers.addPartition(followers.take());
      fetchers.addPartition(stale);
      transport.eventLoops().submit(connectAttempts::clear).get();
      for (int i = 0; i < 10; i++) {
        assertEquals(
            LEADER,
            connectAttempts.poll(60, TimeUnit.SECONDS),
            "the fetcher must keep connecting to the leader");
      }
    }
  }

  /**
   * DeleteRecords has moved the leader's log start offset into the middle of a batch. The
   * follower's fetch still returns that whole batch.
   */
  @Test
  void replicatesFromLeaderWhoseLogStartOffsetIsInsideBatch() throws Exception {
    BlockingQueue<FollowerHandle> followers = new LinkedBlockingQueue<>();
    try (ReplicaManagerFixture broker =
        new ReplicaManagerFixture(List.of(root), Map.of(), contextWith(followers))) {
      assertEquals(ErrorCode.NONE, follow(broker));
      FollowerHandle follower = followers.take();
      assertFetchesFrom(0, runStep(follower::resume));
      assertFetchesFrom(2, runStep(callback -> follower.onOutOfRange(2, 3, callback)));

      ByteBuf records = Unpooled.buffer();
      RecordBatchBuilder batch = new RecordBatchBuilder(records);
      for (byte value = 0; value < 3; value++) {
        batch.append(1000, null, new byte[] {value});
      }
      batch.finish();
      assertFetchesFrom(3, runStep(callback -> follower.onFetched(records, 3, 2, callback)));
      assertEquals(2, broker.find(ORDERS).view().logStartOffset());
      assertEquals(3, broker.find(ORDERS).view().highWatermark());
    }
  }

  /**
   * After a truncation, a follower must checkpoint its lowered recovery point. Otherwise crash
   * recovery would skip the first records appended after the truncation, and the leader epoch cache
   * would show their epoch as starting too late. If this replica later became leader, its followers
   * would not truncate far enough.
   */
  @Test
  void crashAfterTruncationPreservesNewEpochStartOffset() throws Exception {
    BlockingQueue<FollowerHandle> followers = new LinkedBlockingQueue<>();
    Map<String, String> config = Map.of("segment.bytes", "200");
    try (ReplicaManagerFixture broker =
        new ReplicaManagerFixture(List.of(root), config, contextWith(followers))) {
      assertEquals(ErrorCode.NONE, applyLeaderAndIsr(broker, LEADER, 1, config));
      FollowerHandle follower = followers.take();
      assertFetchesFrom(0, runStep(follower::resume));
      replicate(follower, 0, 10, 1);
    }
    assertEquals("0\n1\norders 0 10\n", recoveryPoints());

    ReplicaManagerFixture broker =
        new ReplicaManagerFixture(List.of(root), config, contextWith(followers));
    assertEquals(ErrorCode.NONE, applyLeaderAndIsr(broker, LEADER, 2, config));
    FollowerHandle follower = followers.take();
    assertFetchesFrom(10, runStep(follower::resume));
    assertFetchesFrom(
        5, runStep(callback -> follower.onDiverging(new LeaderEpochEndOffset(1, 5), callback)));
    assertEquals("0\n1\norders 0 5\n", recoveryPoints());
    replicate(follower, 5, 10, 2);
    broker.kill();

    try (ReplicaManagerFixture restarted =
        new ReplicaManagerFixture(List.of(root), config, contextWith(followers))) {
      assertEquals(ErrorCode.NONE, applyLeaderAndIsr(restarted, LEADER, 3, config));
      LogView log = restarted.find(ORDERS).view();
      assertEquals(10, log.logEndOffset());
      assertEquals(5, log.endOffsetForEpoch(1).startOffset());
    }
  }

  @Test
  void resumesFetchingOnceDiskHasSpace() throws Exception {
    BlockingQueue<FollowerHandle> followers = new LinkedBlockingQueue<>();
    FaultyDisk disk = FaultyDisk.over(root);
    try (ReplicaManagerFixture broker =
        new ReplicaManagerFixture(List.of(disk.root()), Map.of(), contextWith(followers))) {
      assertEquals(ErrorCode.NONE, follow(broker));
      FollowerHandle follower = followers.take();
      assertFetchesFrom(0, runStep(follower::resume));
      replicate(follower, 0, 1, 1);
      disk.setFreeSpace(10);
      assertInstanceOf(NextReplicaFetcherStep.BackOff.class, send(follower, 1, 1));
      disk.heal();
      // Retry until the follower notices that the disk has space again. It checks free space twice:
      // before it fetches and when the records arrive.
      Await.strictly(() ->
          runStep(follower::resume) instanceof NextReplicaFetcherStep.SendRequest
              && send(follower, 1, 1) instanceof NextReplicaFetcherStep.SendRequest);
      assertEquals(2, broker.find(ORDERS).view().logEndOffset());
    }
  }

  /**
   * A replica fetcher sends its next request only after all its partitions have processed the last
   * response. A partition that blocked on a full disk would therefore also stall the partitions on
   * other disks.
   */
  @Test
  void backsOffInsteadOfBlockingFetcherOnFullDisk() throws Exception {
    BlockingQueue<FollowerHandle> followers = new LinkedBlockingQueue<>();
    FaultyDisk disk = FaultyDisk.over(root);
    try (ReplicaManagerFixture broker =
        new ReplicaManagerFixture(List.of(disk.root()), Map.of(), contextWith(followers))) {
      assertEquals(ErrorCode.NONE, follow(broker));
      FollowerHandle follower = followers.take();
      assertFetchesFrom(0, runStep(follower::resume));
      replicate(follower, 0, 10, 1);
      disk.failWhen(
          SimulatedFileOperation.of(SimulatedFileOperation.Kind.WRITE, "offset-checkpoint.tmp"),
          FaultyDisk.NO_SPACE);
      LeaderEpochEndOffset earlier = new LeaderEpochEndOffset(1, 5);
      assertInstanceOf(
          NextReplicaFetcherStep.BackOff.class,
          runStep(callback -> follower.onDiverging(earlier, callback)));
      disk.heal();
      Await.strictly(() -> runStep(follower::resume) instanceof NextReplicaFetcherStep.SendRequest);
      assertEquals("0\n1\norders 0 0\n", recoveryPoints());
      replicate(follower, 5, 10, 2);
    }
  }

  /** Returns fetchers that report each attempt to connect to a leader, and never connect. */
  private static ReplicaFetcherManager fetchers(
      NettyTransport transport, Consumer<Integer> onConnectAttempt) {
    return new ReplicaFetcherManager(
        new ReplicaFetcherConfig(
            SELF,
            1,
            500,
            1,
            1 << 20,
            1 << 20,
            1,
            ReplicaFetcherApiVersions.of(InterBrokerVersion.of("3.9")),
            new BrokerClientConfig("test", 2_000, 60_000, 1 << 20),
            ReplicationThrottle.NONE),
        transport.eventLoops(),
        (leader, loop) -> {
          onConnectAttempt.accept(leader);
          return null;
        },
        () -> -1L);
  }

  private String recoveryPoints() throws IOException {
    return Files.readString(root.resolve("recovery-point-offset-checkpoint"));
  }

  /** Passes records of one leader epoch to the follower, one record per Fetch response. */
  private static void replicate(FollowerHandle follower, long from, long until, int epoch) {
    for (long offset = from; offset < until; offset++) {
      assertFetchesFrom(offset + 1, send(follower, offset, epoch));
    }
  }

  private static NextReplicaFetcherStep send(FollowerHandle follower, long offset, int epoch) {
    ByteBuf records = Unpooled.buffer();
    new RecordBatchBuilder(records)
        .baseOffset(offset)
        .leaderEpoch(epoch)
        .append(1000, null, new byte[] {1})
        .finish();
    return runStep(callback -> follower.onFetched(records, 0, 0, callback));
  }

  private static void assertFetchesFrom(long offset, NextReplicaFetcherStep action) {
    NextReplicaFetcherStep.SendRequest request =
        assertInstanceOf(NextReplicaFetcherStep.SendRequest.class, action);
    assertEquals(
        offset, assertInstanceOf(FollowerFetchStateMachine.Fetch.class, request.step()).offset());
  }

  private ErrorCode follow(ReplicaManagerFixture broker) {
    return applyLeaderAndIsr(broker, LEADER, 1);
  }

  private ErrorCode applyLeaderAndIsr(ReplicaManagerFixture broker, int leader, int epoch) {
    return applyLeaderAndIsr(broker, leader, epoch, Map.of());
  }

  private ErrorCode applyLeaderAndIsr(
      ReplicaManagerFixture broker, int leader, int epoch, Map<String, String> config) {
    List<Integer> both = List.of(LEADER, SELF);
    return ReplicaManagerFixture.await(
        broker.replicaManager.becomeLeaderOrFollower(
            new LeaderAndIsrPartitionState(
                followed, TOPIC_ID, leader, epoch, both, both, 0, epoch == 1, config)));
  }

  private static NextReplicaFetcherStep runStep(Consumer<Consumer<NextReplicaFetcherStep>> step) {
    CompletableFuture<NextReplicaFetcherStep> next = new CompletableFuture<>();
    step.accept(next::complete);
    return ReplicaManagerFixture.await(next);
  }

  private ReplicationContext contextWith(BlockingQueue<FollowerHandle> followers) {
    ReplicationContext standalone = TestReplicaManagerFactory.STANDALONE;
    return new ReplicationContext(
        standalone.maxLagMs(),
        standalone.isrEligibility(),
        standalone.isrChangeSubmitter(),
        new ReplicaFetcherService() {
          @Override
          public boolean truncateOnFetch() {
            return true;
          }

          @Override
          public void addPartition(FollowerHandle follower) {
            followers.add(follower);
          }

          @Override
          public void onPartitionRemoved(TopicPartition partition, int leader) {
            abandonedLeaders.add(leader);
          }
        },
        standalone.stats());
  }

  @Test
  void committedRecordsThatTheLeaderLacksAreKeptAside() throws Exception {
    BlockingQueue<FollowerHandle> followers = new LinkedBlockingQueue<>();
    try (ReplicaManagerFixture broker =
        new ReplicaManagerFixture(List.of(root), Map.of(), contextWith(followers))) {
      applyLeaderAndIsr(broker, LEADER, 1, Map.of("segment.bytes", "250"));
      FollowerHandle follower = followers.take();
      runStep(follower::resume);
      replicate(follower, 0, 12, 1);
      runStep(callback -> follower.onFetched(Unpooled.EMPTY_BUFFER, 10, 0, callback));

      assertFetchesFrom(
          10, runStep(callback -> follower.onDiverging(new LeaderEpochEndOffset(1, 10), callback)));
      assertEquals(List.of(), keptOffsets());
      assertFetchesFrom(
          4, runStep(callback -> follower.onDiverging(new LeaderEpochEndOffset(1, 4), callback)));
      replicate(follower, 4, 8, 1);
      assertEquals(List.of(4L, 5L, 6L, 7L, 8L, 9L), keptOffsets());
    }
  }

  @Test
  void recordsFromBeforeACleanShutdownAreKeptAsideAboveTheHighWatermarkToo() throws Exception {
    BlockingQueue<FollowerHandle> followers = new LinkedBlockingQueue<>();
    try (var broker = new ReplicaManagerFixture(List.of(root), Map.of(), contextWith(followers))) {
      follow(broker);
      FollowerHandle follower = followers.take();
      runStep(follower::resume);
      replicate(follower, 0, 3, 1);
    }
    try (var broker = new ReplicaManagerFixture(List.of(root), Map.of(), contextWith(followers))) {
      applyLeaderAndIsr(broker, LEADER, 2);
      FollowerHandle follower = followers.take();
      runStep(follower::resume);
      runStep(callback -> follower.onDiverging(new LeaderEpochEndOffset(1, 1), callback));
      assertEquals(List.of(1L, 2L), keptOffsets());
    }
  }

  @Test
  void aLogThatRecoveryFoundDamagedLosesItsVote() throws Exception {
    BlockingQueue<FollowerHandle> followers = new LinkedBlockingQueue<>();
    try (var broker = new ReplicaManagerFixture(List.of(root), Map.of(), contextWith(followers))) {
      follow(broker);
      FollowerHandle follower = followers.take();
      runStep(follower::resume);
      replicate(follower, 0, 3, 1);
    }
    Path directory = root.resolve(ORDERS.toString());
    assertTrue(ReplicaFlag.INTACT.set(directory, true));
    new ReplicaManagerFixture(List.of(root), Map.of(), contextWith(followers)).close();
    assertTrue(ReplicaFlag.INTACT.isSet(directory));

    ReplicaDataLossMarkerFile.write(directory, 1);
    new ReplicaManagerFixture(List.of(root), Map.of(), contextWith(followers)).close();
    assertFalse(ReplicaFlag.INTACT.isSet(directory));
  }

  private List<Long> keptOffsets() throws Exception {
    List<Long> offsets = new ArrayList<>();
    try (Stream<Path> files = Files.walk(root)) {
      for (Path segment :
          files
              .filter(file ->
                  root.equals(file.getParent()) && file.toString().endsWith(".truncated.log"))
              .sorted()
              .toList()) {
        for (Records records =
                new Records().wrap(Unpooled.wrappedBuffer(Files.readAllBytes(segment)));
            records.next(); ) {
          offsets.add(records.lastOffset());
        }
      }
    }
    return offsets;
  }
}
