package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.config.InterBrokerVersion;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.fetcher.FetcherSettings;
import io.castellan.server.kafka.fetcher.ReplicaFetchers;
import io.castellan.server.kafka.fetcher.ReplicationThrottle;
import io.castellan.server.kafka.interbroker.LinkSettings;
import io.castellan.server.kafka.interbroker.ReplicaVersions;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.PartitionMetadata;
import io.castellan.server.kafka.replica.EpochEnd;
import io.castellan.server.kafka.replica.FollowerSync;
import io.castellan.server.net.Transport;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.FileOperation;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a follower partition, with the test acting as its leader. */
class FollowedLeaderTest {
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
  private static final Uuid TOPIC_ID = new Uuid(3, 4);
  private static final int SELF = RunningPartitions.BROKER;
  private static final int LEADER = 8;

  @TempDir Path root;

  /** The leaders that the partition stopped following, in order. */
  private final List<Integer> left = Collections.synchronizedList(new ArrayList<>());

  /** Two fsyncs for each of thousands of new logs would block the storage lanes. */
  @Test
  void topicIdFileIsAwaitedOnlyBeforeFirstRecord() throws Exception {
    BlockingQueue<FollowerProxy> followers = new LinkedBlockingQueue<>();
    List<Runnable> diskWork = Collections.synchronizedList(new ArrayList<>());
    try (RunningPartitions broker =
        new RunningPartitions(List.of(root), Map.of(), replicatedBy(followers), diskWork::add)) {
      assertEquals(ErrorCode.NONE, follow(broker));
      FollowerProxy follower = followers.take();
      Path log = root.resolve("orders-0");
      assertInstanceOf(FollowerTurn.Ask.class, turn(follower::resume));
      assertInstanceOf(
          FollowerTurn.Ask.class,
          turn(then -> follower.onFetched(Unpooled.EMPTY_BUFFER, 0, 0, then)));
      assertNull(PartitionMetadata.read(log));

      ByteBuf records = Unpooled.buffer();
      new RecordBatchBuilder(records).append(1000, null, new byte[] {1}).finish();
      assertInstanceOf(
          FollowerTurn.Ask.class, turn(then -> follower.onFetched(records, 1, 0, then)));
      assertEquals(TOPIC_ID, PartitionMetadata.read(log));
      assertEquals(1, broker.find(ORDERS).view().logEndOffset());
      assertEquals(1, diskWork.size());
    }
  }

  /** A fetcher scans its partitions for stale ones only after this notification. */
  @Test
  void notifiesFetcherWhenPartitionStopsFollowing() throws Exception {
    BlockingQueue<FollowerProxy> followers = new LinkedBlockingQueue<>();
    try (RunningPartitions broker =
        new RunningPartitions(List.of(root), Map.of(), replicatedBy(followers), Runnable::run)) {
      assertEquals(ErrorCode.NONE, decide(broker, LEADER, 1));
      FollowerProxy first = followers.take();
      assertTrue(first.isCurrent());
      assertEquals(List.of(), left);

      assertEquals(ErrorCode.NONE, decide(broker, LEADER, 2));
      FollowerProxy anew = followers.take();
      assertFalse(first.isCurrent());
      assertTrue(anew.isCurrent());
      assertEquals(List.of(LEADER), left);

      assertEquals(ErrorCode.NONE, decide(broker, SELF, 3));
      assertFalse(anew.isCurrent());
      assertEquals(List.of(LEADER, LEADER), left);

      assertEquals(ErrorCode.NONE, decide(broker, LEADER, 4));
      FollowerProxy last = followers.take();
      RunningPartitions.await(broker.partitions.stopReplica(ORDERS, 4, false));
      assertFalse(last.isCurrent());
      assertEquals(List.of(LEADER, LEADER, LEADER), left);
    }
  }

  /** num.replica.fetchers changes while a new leader epoch starts. */
  @Test
  void staleTransferredPartitionDoesNotReplaceCurrentOne() throws Exception {
    BlockingQueue<FollowerProxy> followers = new LinkedBlockingQueue<>();
    BlockingQueue<Integer> dialled = new LinkedBlockingQueue<>();
    try (Transport transport = Transport.open("test-io", 1);
        RunningPartitions broker =
            new RunningPartitions(List.of(root), Map.of(), replicatedBy(followers));
        ReplicaFetchers fetchers =
            new ReplicaFetchers(
                new FetcherSettings(
                    SELF,
                    1,
                    500,
                    1,
                    1 << 20,
                    1 << 20,
                    1,
                    ReplicaVersions.of(InterBrokerVersion.of("3.9")),
                    new LinkSettings("test", 2_000, 60_000, 1 << 20),
                    ReplicationThrottle.NONE),
                transport.eventLoops(),
                (leader, loop) -> {
                  dialled.add(leader);
                  return null;
                },
                () -> -1L)) {
      assertEquals(ErrorCode.NONE, decide(broker, LEADER, 1));
      assertEquals(ErrorCode.NONE, decide(broker, LEADER, 2));
      FollowerProxy former = followers.take();
      fetchers.follow(followers.take());
      fetchers.follow(former);
      transport.eventLoops().submit(dialled::clear).get();
      for (int i = 0; i < 10; i++) {
        assertEquals(
            LEADER,
            dialled.poll(60, TimeUnit.SECONDS),
            "the fetcher must keep connecting to the leader");
      }
    }
  }

  /**
   * DeleteRecords moved the leader's log start offset into a batch, and a fetch returns that whole
   * batch.
   */
  @Test
  void followsLeaderWhoseLogStartsInsideBatch() throws Exception {
    BlockingQueue<FollowerProxy> followers = new LinkedBlockingQueue<>();
    try (RunningPartitions broker =
        new RunningPartitions(List.of(root), Map.of(), replicatedBy(followers))) {
      assertEquals(ErrorCode.NONE, follow(broker));
      FollowerProxy follower = followers.take();
      assertAsksFrom(0, turn(follower::resume));
      assertAsksFrom(2, turn(then -> follower.onOutOfRange(2, 3, then)));

      ByteBuf records = Unpooled.buffer();
      RecordBatchBuilder batch = new RecordBatchBuilder(records);
      for (byte value = 0; value < 3; value++) {
        batch.append(1000, null, new byte[] {value});
      }
      batch.finish();
      assertAsksFrom(3, turn(then -> follower.onFetched(records, 3, 2, then)));
      assertEquals(2, broker.find(ORDERS).view().logStartOffset());
      assertEquals(3, broker.find(ORDERS).view().highWatermark());
    }
  }

  /**
   * Otherwise recovery would start above the truncation point and record too late a start offset
   * for the new epoch. As leader, this replica would then let followers keep diverged records.
   */
  @Test
  void crashAfterTruncationPreservesNewEpochStartOffset() throws Exception {
    BlockingQueue<FollowerProxy> followers = new LinkedBlockingQueue<>();
    Map<String, String> config = Map.of("segment.bytes", "200");
    try (RunningPartitions broker =
        new RunningPartitions(List.of(root), config, replicatedBy(followers))) {
      assertEquals(ErrorCode.NONE, decide(broker, LEADER, 1, config));
      FollowerProxy follower = followers.take();
      assertAsksFrom(0, turn(follower::resume));
      replicate(follower, 0, 10, 1);
    }
    assertEquals("0\n1\norders 0 10\n", recoveryPoints());

    RunningPartitions broker =
        new RunningPartitions(List.of(root), config, replicatedBy(followers));
    assertEquals(ErrorCode.NONE, decide(broker, LEADER, 2, config));
    FollowerProxy follower = followers.take();
    assertAsksFrom(10, turn(follower::resume));
    assertAsksFrom(5, turn(then -> follower.onDiverging(new EpochEnd(1, 5), then)));
    assertEquals("0\n1\norders 0 5\n", recoveryPoints());
    replicate(follower, 5, 10, 2);
    broker.kill();

    try (RunningPartitions next =
        new RunningPartitions(List.of(root), config, replicatedBy(followers))) {
      assertEquals(ErrorCode.NONE, decide(next, LEADER, 3, config));
      LogView log = next.find(ORDERS).view();
      assertEquals(10, log.logEndOffset());
      assertEquals(5, log.endOffsetForEpoch(1).startOffset());
    }
  }

  @Test
  void resumesFetchingOnceDiskHasSpace() throws Exception {
    BlockingQueue<FollowerProxy> followers = new LinkedBlockingQueue<>();
    FaultyDisk disk = FaultyDisk.over(root);
    try (RunningPartitions broker =
        new RunningPartitions(List.of(disk.root()), Map.of(), replicatedBy(followers))) {
      assertEquals(ErrorCode.NONE, follow(broker));
      FollowerProxy follower = followers.take();
      assertAsksFrom(0, turn(follower::resume));
      replicate(follower, 0, 1, 1);
      disk.leaveRoom(10);
      assertInstanceOf(FollowerTurn.Rest.class, send(follower, 1, 1));
      disk.heal();
      // The disk-full check must pass both before the fetch and when its records arrive.
      RunningPartitions.await(
          () ->
              turn(follower::resume) instanceof FollowerTurn.Ask
                  && send(follower, 1, 1) instanceof FollowerTurn.Ask);
      assertEquals(2, broker.find(ORDERS).view().logEndOffset());
    }
  }

  /** All partitions of a fetcher wait for each one's callback, whichever disk they are on. */
  @Test
  void backsOffInsteadOfBlockingFetcherOnFullDisk() throws Exception {
    BlockingQueue<FollowerProxy> followers = new LinkedBlockingQueue<>();
    FaultyDisk disk = FaultyDisk.over(root);
    try (RunningPartitions broker =
        new RunningPartitions(List.of(disk.root()), Map.of(), replicatedBy(followers))) {
      assertEquals(ErrorCode.NONE, follow(broker));
      FollowerProxy follower = followers.take();
      assertAsksFrom(0, turn(follower::resume));
      replicate(follower, 0, 10, 1);
      disk.failWhen(
          FileOperation.of(FileOperation.Kind.WRITE, "offset-checkpoint.tmp"), FaultyDisk.NO_SPACE);
      EpochEnd earlier = new EpochEnd(1, 5);
      assertInstanceOf(FollowerTurn.Rest.class, turn(then -> follower.onDiverging(earlier, then)));
      disk.heal();
      RunningPartitions.await(() -> turn(follower::resume) instanceof FollowerTurn.Ask);
      assertEquals("0\n1\norders 0 0\n", recoveryPoints());
      replicate(follower, 5, 10, 2);
    }
  }

  private String recoveryPoints() throws IOException {
    return Files.readString(root.resolve("recovery-point-offset-checkpoint"));
  }

  /** Delivers records of one leader epoch, one per fetch. */
  private static void replicate(FollowerProxy follower, long from, long until, int epoch) {
    for (long offset = from; offset < until; offset++) {
      assertAsksFrom(offset + 1, send(follower, offset, epoch));
    }
  }

  private static FollowerTurn send(FollowerProxy follower, long offset, int epoch) {
    ByteBuf records = Unpooled.buffer();
    new RecordBatchBuilder(records)
        .baseOffset(offset)
        .leaderEpoch(epoch)
        .append(1000, null, new byte[] {1})
        .finish();
    return turn(then -> follower.onFetched(records, 0, 0, then));
  }

  private static void assertAsksFrom(long offset, FollowerTurn turn) {
    FollowerTurn.Ask ask = assertInstanceOf(FollowerTurn.Ask.class, turn);
    assertEquals(offset, assertInstanceOf(FollowerSync.Fetch.class, ask.step()).offset());
  }

  private static ErrorCode follow(RunningPartitions broker) {
    return decide(broker, LEADER, 1);
  }

  private static ErrorCode decide(RunningPartitions broker, int leader, int epoch) {
    return decide(broker, leader, epoch, Map.of());
  }

  private static ErrorCode decide(
      RunningPartitions broker, int leader, int epoch, Map<String, String> config) {
    List<Integer> both = List.of(LEADER, SELF);
    return RunningPartitions.await(
        broker.partitions.becomeLeaderOrFollower(
            new LeaderAndIsr(ORDERS, TOPIC_ID, leader, epoch, both, both, 0, epoch == 1, config)));
  }

  private static FollowerTurn turn(Consumer<Consumer<FollowerTurn>> step) {
    CompletableFuture<FollowerTurn> next = new CompletableFuture<>();
    step.accept(next::complete);
    return RunningPartitions.await(next);
  }

  private ReplicaTerms replicatedBy(BlockingQueue<FollowerProxy> followers) {
    ReplicaTerms alone = ReplicaTerms.ALONE;
    return new ReplicaTerms(
        alone.lagLimitMs(),
        alone.members(),
        alone.requests(),
        new Followers() {
          @Override
          public boolean truncateOnFetch() {
            return true;
          }

          @Override
          public void follow(FollowerProxy follower) {
            followers.add(follower);
          }

          @Override
          public void left(TopicPartition partition, int leader) {
            left.add(leader);
          }
        },
        alone.counts());
  }
}
