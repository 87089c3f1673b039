package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.LogAppendResult;
import io.castellan.server.kafka.log.LogConfigFixtures;
import io.castellan.server.kafka.log.dir.LogDirectoryReport;
import io.castellan.server.kafka.replication.core.IsrChange;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests a leader partition, with the test acting as its followers. */
class LeaderPartitionTest {
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
  private static final int SELF = ReplicaManagerFixture.BROKER;
  private static final short ACKS_ALL = -1;

  private record SubmittedChange(IsrChange change, Consumer<AlterPartitionResult> callback) {}

  private final PartitionReplicationStats stats = new PartitionReplicationStats();

  @TempDir Path root;
  private final LinkedBlockingQueue<SubmittedChange> submitted = new LinkedBlockingQueue<>();
  private ReplicaManagerFixture broker;

  @BeforeEach
  void start() {
    broker =
        new ReplicaManagerFixture(
            List.of(root),
            Map.of(),
            new ReplicationContext(
                1,
                (brokerId, brokerEpoch) -> true,
                (partition, topicId, change, callback) ->
                    submitted.add(new SubmittedChange(change, callback)),
                TestReplicaManagerFactory.STANDALONE.fetchers(),
                stats));
  }

  @AfterEach
  void stop() {
    broker.close();
  }

  @Test
  void acksAllCompletesOnceWholeIsrHasFetched() {
    broker.becomeLeader(ORDERS, 1, List.of(SELF, 8, 9), List.of(SELF, 8, 9));
    CompletableFuture<LogAppendResult> first = broker.send(ORDERS, ACKS_ALL, "one");
    CompletableFuture<LogAppendResult> second = broker.send(ORDERS, ACKS_ALL, "two");

    fetch(8, 2);
    fetch(9, 0);
    assertFalse(first.isDone());
    fetch(9, 1);
    assertEquals(ErrorCode.NONE, ReplicaManagerFixture.await(first).error());
    assertFalse(second.isDone());
    fetch(9, 2);
    assertEquals(ErrorCode.NONE, ReplicaManagerFixture.await(second).error());
    assertEquals(2, broker.find(ORDERS).view().highWatermark());
  }

  @Test
  void loweringMinIsrAdvancesHighWatermark() {
    broker.becomeLeader(ORDERS, 1, List.of(SELF), List.of(SELF, 8));
    broker.find(ORDERS).updateConfig(LogConfigFixtures.with(Map.of("min.insync.replicas", "2")));
    broker.append(ORDERS, "one");
    assertEquals(0, broker.find(ORDERS).view().highWatermark());
    broker.find(ORDERS).updateConfig(LogConfigFixtures.with(Map.of("min.insync.replicas", "1")));
    Await.strictly(() -> broker.find(ORDERS).view().highWatermark() == 1);
  }

  @Test
  void ignoresFollowerFetchFromOtherLeaderEpoch() {
    broker.becomeLeader(ORDERS, 2, List.of(SELF, 8), List.of(SELF, 8));
    broker.send(ORDERS, ACKS_ALL, "one");
    broker.onLaneOf(ORDERS, () -> broker.find(ORDERS).onFollowerFetch(fetchInfo(8, 1, 1)));
    assertEquals(0, broker.find(ORDERS).view().highWatermark());
  }

  @Test
  void laggingFollowerLeavesIsrAndRejoinsWhenCaughtUp() throws Exception {
    broker.becomeLeader(ORDERS, 1, List.of(SELF, 8), List.of(SELF, 8));
    CompletableFuture<LogAppendResult> waiting = broker.send(ORDERS, ACKS_ALL, "one");
    Await.strictly(() -> {
      broker.onLaneOf(ORDERS, () -> broker.hosted(ORDERS).maybeShrinkIsr());
      return !submitted.isEmpty();
    });
    SubmittedChange shrink = nextSubmitted();
    assertEquals(List.of(SELF), shrink.change().isr());
    assertFalse(waiting.isDone());
    shrink.callback().accept(new AlterPartitionResult.Committed(SELF, 1, List.of(SELF), false, 1));
    assertEquals(ErrorCode.NONE, ReplicaManagerFixture.await(waiting).error());
    assertEquals(List.of(SELF), broker.find(ORDERS).role().isr());

    fetch(8, 1);
    SubmittedChange expand = nextSubmitted();
    assertEquals(List.of(SELF, 8), expand.change().isr());
    assertEquals(1, expand.change().partitionEpoch());
    expand.callback().accept(new AlterPartitionResult.Unknown());
    SubmittedChange retry = nextSubmitted();
    assertEquals(expand.change(), retry.change());
    retry
        .callback()
        .accept(new AlterPartitionResult.Committed(SELF, 1, List.of(SELF, 8), false, 2));
    Await.strictly(() -> broker.find(ORDERS).role().isr().size() == 2);
  }

  /**
   * As an optimization, the leader skips an idle partition when it serves a caught-up follower's
   * Fetch. It must stop skipping the partition once that follower is removed from the ISR, or the
   * follower could never rejoin.
   */
  @Test
  void followerWaitingForDataIsWokenWhenItIsRemovedFromIsr() throws Exception {
    broker.becomeLeader(ORDERS, 1, List.of(SELF, 8), List.of(SELF, 8));
    broker.append(ORDERS, "one");
    Await.strictly(() -> {
      broker.onLaneOf(ORDERS, () -> broker.hosted(ORDERS).maybeShrinkIsr());
      return !submitted.isEmpty();
    });
    SubmittedChange shrink = nextSubmitted();
    fetch(8, 1);
    Await.strictly(() -> broker.find(ORDERS).view().highWatermark() == 1);
    AtomicInteger woken = new AtomicInteger();
    park(8, woken);
    assertEquals(0, woken.get());

    shrink.callback().accept(new AlterPartitionResult.Committed(SELF, 1, List.of(SELF), false, 1));
    Await.strictly(() -> woken.get() == 1);
    // A follower outside the ISR must keep fetching in order to rejoin, so the leader wakes its
    // delayed fetch immediately.
    park(8, woken);
    assertEquals(2, woken.get());
  }

  /**
   * A waiting follower that is notified of a new log start offset must still be woken by the next
   * append. Otherwise an acks=all append would wait for the follower's fetch to time out.
   */
  @Test
  void appendWakesDelayedFollowerFetchAfterDeleteRecords() throws Exception {
    broker.becomeLeader(ORDERS, 1, List.of(SELF, 8), List.of(SELF, 8));
    broker.append(ORDERS, "one");
    fetch(8, 1);
    Await.strictly(() -> broker.find(ORDERS).view().highWatermark() == 1);
    AtomicInteger woken = new AtomicInteger();
    AtomicInteger wokenForRecords = new AtomicInteger();
    park(8, woken, wokenForRecords);
    broker.find(ORDERS).deleteRecords(1, 0, (error, start) -> {});
    Await.strictly(() -> woken.get() == 1);
    broker.onLaneOf(ORDERS, () -> {});
    assertEquals(0, wokenForRecords.get());

    broker.append(ORDERS, "two");
    Await.strictly(() -> wokenForRecords.get() == 1);
    assertEquals(2, woken.get());
  }

  private void park(int follower, AtomicInteger woken) {
    park(follower, woken, new AtomicInteger());
  }

  private void park(int follower, AtomicInteger woken, AtomicInteger wokenForRecords) {
    CaughtUpFollower parked =
        new CaughtUpFollower() {
          @Override
          public int brokerId() {
            return follower;
          }

          @Override
          public long lastFetchMs() {
            return Long.MIN_VALUE;
          }

          @Override
          public void wake(boolean hasRecords) {
            woken.incrementAndGet();
            if (hasRecords) {
              wokenForRecords.incrementAndGet();
            }
          }
        };
    PartitionHandle partition = broker.find(ORDERS);
    broker.onLaneOf(ORDERS, () -> partition.parkFollower(parked, 1, partition.view()));
  }

  @Test
  void replicaOnReplacedDiskDoesNotLeadWithEmptyLog() throws Exception {
    broker.directories.verifyAndWriteMetaProperties(SELF, "cluster", List.of(ORDERS), 0);
    List<Integer> both = List.of(SELF, 8);
    // After a controller failover, the LeaderAndIsr request for a new partition may lack the isNew
    // flag.
    assertEquals(ErrorCode.NONE, broker.becomeLeader(new TopicPartition("made", 0), 4, both, both));
    assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.becomeLeader(ORDERS, 4, both, both));
    // After the storage error, the controller leaves the partition without a leader. Even then the
    // broker must not create an empty log, because the empty replica could be elected leader.
    assertEquals(
        ErrorCode.KAFKA_STORAGE_ERROR, broker.applyLeaderAndIsr(ORDERS, -1, 5, both, both));
    assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.becomeLeader(ORDERS, 6, both, both));
    assertEquals(ErrorCode.NONE, broker.becomeLeader(new TopicPartition("alone", 0), 4));
    assertEquals(ErrorCode.NONE, broker.becomeLeader(new TopicPartition("new", 0), 1, both, both));
    assertEquals(2, stats.lossesPrevented());
    LogDirectoryReport.of(root).losses().get(0).accept().run();
    assertTrue(broker.directories.online().get(0).state().sync());
    assertEquals(ErrorCode.NONE, broker.becomeLeader(ORDERS, 4, both, both));
  }

  /**
   * A missing log is reported at WARN rather than ERROR while another ISR member can lead. An ERROR
   * line would prompt the operator to force a leader election, which would lose that member's
   * records.
   */
  @Test
  void missingLogIsErrorOnLastIsrMemberAndWarningOtherwise() {
    broker.directories.verifyAndWriteMetaProperties(SELF, "cluster", List.of(ORDERS), 0);
    Logger logger = (Logger) LoggerFactory.getLogger(ReplicaManager.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    logger.addAppender(lines);
    try {
      broker.applyLeaderAndIsr(ORDERS, -1, 5, List.of(SELF, 8), List.of(SELF, 8));
      broker.applyLeaderAndIsr(ORDERS, -1, 6, List.of(SELF), List.of(SELF, 8));
      // In KRaft mode the last ISR member moves to the ELR.
      applyLeaderless(7, List.of(8));
      applyLeaderless(8, List.of());
    } finally {
      logger.detachAppender(lines);
    }
    assertEquals(
        List.of(Level.WARN, Level.ERROR, Level.WARN, Level.ERROR),
        lines.list.stream().map(ILoggingEvent::getLevel).toList());
  }

  private void applyLeaderless(int epoch, List<Integer> eligible) {
    List<Integer> none = List.of();
    ReplicaManagerFixture.await(
        broker.replicaManager.becomeLeaderOrFollower(
            new LeaderAndIsrPartitionState(
                ORDERS,
                ReplicaManagerFixture.TOPIC_ID,
                -1,
                epoch,
                none,
                List.of(SELF, 8),
                epoch,
                false,
                Map.of(),
                none,
                none,
                eligible,
                true)));
  }

  @Test
  void replicaOnReplacedDiskCanBecomeLeaderAfterFollowingAnotherBroker() {
    broker.directories.verifyAndWriteMetaProperties(SELF, "cluster", List.of(ORDERS), 0);
    List<Integer> both = List.of(SELF, 8);
    assertEquals(ErrorCode.NONE, broker.applyLeaderAndIsr(ORDERS, 8, 4, List.of(8), both));
    assertEquals(ErrorCode.NONE, broker.becomeLeader(ORDERS, 5, both, both));
  }

  @Test
  void replicaOnReplacedDiskLeavesTheIsrBeforeItCopiesAnything() {
    broker.directories.verifyAndWriteMetaProperties(SELF, "cluster", List.of(ORDERS), 0);
    List<Integer> both = List.of(SELF, 8);
    assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.applyLeaderAndIsr(ORDERS, 8, 4, both, both));
    broker.close();
    broker = new ReplicaManagerFixture(List.of(root), Map.of());
    assertEquals(
        ErrorCode.KAFKA_STORAGE_ERROR, broker.becomeLeader(ORDERS, 5, List.of(SELF), both));
    assertEquals(ErrorCode.NONE, broker.applyLeaderAndIsr(ORDERS, 8, 6, List.of(8), both));
    assertEquals(ErrorCode.NONE, broker.becomeLeader(ORDERS, 7, both, both));
  }

  @Test
  void deleteRecordsCompletesOnceAllReplicasAdvanceLogStart() {
    broker.becomeLeader(ORDERS, 1, List.of(SELF, 8), List.of(SELF, 8));
    broker.send(ORDERS, ACKS_ALL, "one");
    broker.send(ORDERS, ACKS_ALL, "two");
    fetch(8, 2);
    CompletableFuture<String> deleted = new CompletableFuture<>();
    broker
        .find(ORDERS)
        .deleteRecords(1, 60_000, (error, start) -> deleted.complete(error + " " + start));
    fetch(8, 2);
    assertFalse(deleted.isDone());
    broker.onLaneOf(
        ORDERS,
        () -> broker.find(ORDERS).onFollowerFetch(new FollowerFetchProgress(8, -1, 1, 2, 1)));
    assertEquals("NONE 1", ReplicaManagerFixture.await(deleted));
  }

  /**
   * The leader must redirect a consumer to a follower only for offsets that every ISR member has.
   * Otherwise the consumer would be redirected back and forth between replicas and never reset its
   * offset.
   */
  @Test
  void offsetIsReadableFromFollowersOnlyIfEveryIsrMemberHasIt() {
    broker.becomeLeader(ORDERS, 1, List.of(SELF, 8), List.of(SELF, 8));
    broker.send(ORDERS, ACKS_ALL, "one");
    broker.send(ORDERS, ACKS_ALL, "two");
    PartitionHandle partition = broker.find(ORDERS);
    assertFalse(partition.isReadableOnAllIsr(0));
    fetch(8, 2);
    Await.strictly(() -> partition.isReadableOnAllIsr(2));
    assertTrue(partition.isReadableOnAllIsr(0));
    assertFalse(partition.isReadableOnAllIsr(3));
    broker.onLaneOf(
        ORDERS, () -> partition.onFollowerFetch(new FollowerFetchProgress(8, -1, 1, 2, 1)));
    assertFalse(partition.isReadableOnAllIsr(0));
    assertTrue(partition.isReadableOnAllIsr(1));
  }

  private SubmittedChange nextSubmitted() throws InterruptedException {
    SubmittedChange next = submitted.poll(20, TimeUnit.SECONDS);
    if (next == null) {
      throw new AssertionError("no ISR change was submitted within 20 s");
    }
    return next;
  }

  private void fetch(int follower, long offset) {
    broker.onLaneOf(
        ORDERS, () -> broker.find(ORDERS).onFollowerFetch(fetchInfo(follower, 1, offset)));
  }

  private static FollowerFetchProgress fetchInfo(int follower, int leaderEpoch, long offset) {
    return new FollowerFetchProgress(follower, -1, leaderEpoch, offset, 0);
  }

  /**
   * A rejected ISR change is retried only while the broker is the leader. Otherwise a former leader
   * would retry it forever.
   */
  @Test
  void formerLeaderStopsRetryingIsrChange() throws Exception {
    List<Integer> both = List.of(SELF, 8);
    broker.becomeLeader(ORDERS, 1, List.of(SELF), both);
    fetch(8, 0);
    nextSubmitted()
        .callback()
        .accept(new AlterPartitionResult.Rejected(ErrorCode.FENCED_LEADER_EPOCH));
    nextSubmitted()
        .callback()
        .accept(new AlterPartitionResult.Rejected(ErrorCode.FENCED_LEADER_EPOCH));
    assertEquals(ErrorCode.NONE, broker.applyLeaderAndIsr(ORDERS, 8, 2, both, both));
    submitted.clear();
    assertNull(submitted.poll(1200, TimeUnit.MILLISECONDS));
  }
}
