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
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.log.AppendResult;
import io.castellan.server.kafka.log.TopicLogs;
import io.castellan.server.kafka.replica.IsrChange;
import java.nio.file.Files;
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
class ReplicatedPartitionTest {
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
  private static final int SELF = RunningPartitions.BROKER;
  private static final short ALL = -1;

  private record Asked(IsrChange change, Consumer<IsrAnswer> whenDone) {}

  private final ReplicationCounts counts = new ReplicationCounts();

  @TempDir Path root;
  private final LinkedBlockingQueue<Asked> asked = new LinkedBlockingQueue<>();
  private RunningPartitions broker;

  @BeforeEach
  void start() {
    broker =
        new RunningPartitions(
            List.of(root),
            Map.of(),
            new ReplicaTerms(
                1,
                (brokerId, brokerEpoch) -> true,
                (partition, topicId, change, whenDone) -> asked.add(new Asked(change, whenDone)),
                ReplicaTerms.ALONE.fetchers(),
                counts));
  }

  @AfterEach
  void stop() {
    broker.close();
  }

  @Test
  void acksAllCompletesOnceWholeIsrHasFetched() {
    broker.lead(ORDERS, 1, List.of(SELF, 8, 9), List.of(SELF, 8, 9));
    CompletableFuture<AppendResult> first = broker.send(ORDERS, ALL, "one");
    CompletableFuture<AppendResult> second = broker.send(ORDERS, ALL, "two");

    fetch(8, 2);
    fetch(9, 0);
    assertFalse(first.isDone());
    fetch(9, 1);
    assertEquals(ErrorCode.NONE, RunningPartitions.await(first).error());
    assertFalse(second.isDone());
    fetch(9, 2);
    assertEquals(ErrorCode.NONE, RunningPartitions.await(second).error());
    assertEquals(2, broker.find(ORDERS).view().highWatermark());
  }

  @Test
  void loweringMinIsrAdvancesHighWatermark() {
    broker.lead(ORDERS, 1, List.of(SELF), List.of(SELF, 8));
    broker.find(ORDERS).updateConfig(TopicLogs.with(Map.of("min.insync.replicas", "2")));
    broker.append(ORDERS, "one");
    assertEquals(0, broker.find(ORDERS).view().highWatermark());
    broker.find(ORDERS).updateConfig(TopicLogs.with(Map.of("min.insync.replicas", "1")));
    RunningPartitions.await(() -> broker.find(ORDERS).view().highWatermark() == 1);
  }

  @Test
  void ignoresFollowerFetchFromOtherLeaderEpoch() {
    broker.lead(ORDERS, 2, List.of(SELF, 8), List.of(SELF, 8));
    broker.send(ORDERS, ALL, "one");
    broker.onLaneOf(ORDERS, () -> broker.find(ORDERS).onFollowerFetch(fetchOf(8, 1, 1)));
    assertEquals(0, broker.find(ORDERS).view().highWatermark());
  }

  @Test
  void laggingFollowerLeavesIsrAndRejoinsWhenCaughtUp() throws Exception {
    broker.lead(ORDERS, 1, List.of(SELF, 8), List.of(SELF, 8));
    CompletableFuture<AppendResult> waiting = broker.send(ORDERS, ALL, "one");
    RunningPartitions.await(
        () -> {
          broker.onLaneOf(ORDERS, () -> broker.hosted(ORDERS).expireReplicas());
          return !asked.isEmpty();
        });
    Asked out = next();
    assertEquals(List.of(SELF), out.change().isr());
    assertFalse(waiting.isDone());
    out.whenDone().accept(new IsrAnswer.Written(SELF, 1, List.of(SELF), false, 1));
    assertEquals(ErrorCode.NONE, RunningPartitions.await(waiting).error());
    assertEquals(List.of(SELF), broker.find(ORDERS).role().isr());

    fetch(8, 1);
    Asked in = next();
    assertEquals(List.of(SELF, 8), in.change().isr());
    assertEquals(1, in.change().partitionEpoch());
    in.whenDone().accept(new IsrAnswer.Lost());
    Asked again = next();
    assertEquals(in.change(), again.change());
    again.whenDone().accept(new IsrAnswer.Written(SELF, 1, List.of(SELF, 8), false, 2));
    RunningPartitions.await(() -> broker.find(ORDERS).role().isr().size() == 2);
  }

  /** A follower rejoins the ISR only by fetching the partition. */
  @Test
  void isrShrinkWakesParkedFollower() throws Exception {
    broker.lead(ORDERS, 1, List.of(SELF, 8), List.of(SELF, 8));
    broker.append(ORDERS, "one");
    RunningPartitions.await(
        () -> {
          broker.onLaneOf(ORDERS, () -> broker.hosted(ORDERS).expireReplicas());
          return !asked.isEmpty();
        });
    Asked out = next();
    fetch(8, 1);
    RunningPartitions.await(() -> broker.find(ORDERS).view().highWatermark() == 1);
    AtomicInteger woken = new AtomicInteger();
    rest(8, woken);
    assertEquals(0, woken.get());

    out.whenDone().accept(new IsrAnswer.Written(SELF, 1, List.of(SELF), false, 1));
    RunningPartitions.await(() -> woken.get() == 1);
    rest(8, woken); // a follower outside the ISR is woken again at once
    assertEquals(2, woken.get());
  }

  /** Otherwise an acks=all append would wait for the follower's fetch to time out. */
  @Test
  void parkedFollowerIsWokenByAppendAfterLogStartOffsetMoves() throws Exception {
    broker.lead(ORDERS, 1, List.of(SELF, 8), List.of(SELF, 8));
    broker.append(ORDERS, "one");
    fetch(8, 1);
    RunningPartitions.await(() -> broker.find(ORDERS).view().highWatermark() == 1);
    AtomicInteger woken = new AtomicInteger();
    AtomicInteger wokenForRecords = new AtomicInteger();
    rest(8, woken, wokenForRecords);
    broker.find(ORDERS).deleteRecords(1, 0, (error, start) -> {});
    RunningPartitions.await(() -> woken.get() == 1);
    assertEquals(0, wokenForRecords.get());

    broker.append(ORDERS, "two");
    RunningPartitions.await(() -> wokenForRecords.get() == 1);
    assertEquals(2, woken.get());
  }

  private void rest(int follower, AtomicInteger woken) {
    rest(follower, woken, new AtomicInteger());
  }

  private void rest(int follower, AtomicInteger woken, AtomicInteger wokenForRecords) {
    RestingFollower resting =
        new RestingFollower() {
          @Override
          public int brokerId() {
            return follower;
          }

          @Override
          public long fetchedMs() {
            return Long.MIN_VALUE;
          }

          @Override
          public void wake(boolean records) {
            woken.incrementAndGet();
            if (records) {
              wokenForRecords.incrementAndGet();
            }
          }
        };
    PartitionProxy partition = broker.find(ORDERS);
    broker.onLaneOf(ORDERS, () -> partition.onRest(resting, 1, partition.view()));
  }

  @Test
  void replicaOnReplacedDiskDoesNotLeadWithEmptyLog() throws Exception {
    broker.directories.takeIdentity(SELF, "cluster", List.of(ORDERS), 0);
    List<Integer> both = List.of(SELF, 8);
    // A new partition may arrive without isNew after a controller failover.
    assertEquals(ErrorCode.NONE, broker.lead(new TopicPartition("made", 0), 4, both, both));
    assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.lead(ORDERS, 4, both, both));
    // The controller then leaves the partition leaderless. Creating the log now would let it become
    // leader next.
    assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.decide(ORDERS, -1, 5, both, both));
    assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.lead(ORDERS, 6, both, both));
    assertEquals(ErrorCode.NONE, broker.lead(new TopicPartition("alone", 0), 4));
    assertEquals(ErrorCode.NONE, broker.lead(new TopicPartition("new", 0), 1, both, both));
    assertEquals(2, counts.lossesPrevented());
    Files.delete(root.resolve(".castellan_new_disk"));
    assertEquals(ErrorCode.NONE, broker.lead(ORDERS, 4, both, both));
  }

  /**
   * An error would prompt the operator to force a leader, which would lose the other replica's
   * records.
   */
  @Test
  void logsOnlyWarningWhileReplacedDiskWaitsForIsrMember() {
    broker.directories.takeIdentity(SELF, "cluster", List.of(ORDERS), 0);
    Logger logger = (Logger) LoggerFactory.getLogger(Partitions.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    logger.addAppender(lines);
    try {
      broker.decide(ORDERS, -1, 5, List.of(SELF, 8), List.of(SELF, 8));
      broker.decide(ORDERS, -1, 6, List.of(SELF), List.of(SELF, 8));
    } finally {
      logger.detachAppender(lines);
    }
    assertEquals(
        List.of(Level.WARN, Level.ERROR),
        lines.list.stream().map(ILoggingEvent::getLevel).toList());
  }

  @Test
  void replicaOnReplacedDiskMayLeadAfterFollowing() {
    broker.directories.takeIdentity(SELF, "cluster", List.of(ORDERS), 0);
    List<Integer> both = List.of(SELF, 8);
    assertEquals(ErrorCode.NONE, broker.decide(ORDERS, 8, 4, List.of(8), both));
    assertEquals(ErrorCode.NONE, broker.lead(ORDERS, 5, both, both));
  }

  @Test
  void deleteRecordsCompletesOnceAllReplicasAdvanceLogStart() {
    broker.lead(ORDERS, 1, List.of(SELF, 8), List.of(SELF, 8));
    broker.send(ORDERS, ALL, "one");
    broker.send(ORDERS, ALL, "two");
    fetch(8, 2);
    CompletableFuture<String> deleted = new CompletableFuture<>();
    broker
        .find(ORDERS)
        .deleteRecords(1, 60_000, (error, start) -> deleted.complete(error + " " + start));
    fetch(8, 2);
    assertFalse(deleted.isDone());
    broker.onLaneOf(
        ORDERS, () -> broker.find(ORDERS).onFollowerFetch(new FollowerFetch(8, -1, 1, 2, 1)));
    assertEquals("NONE 1", RunningPartitions.await(deleted));
  }

  /**
   * Otherwise a consumer would be redirected back and forth between replicas and never reset its
   * offset.
   */
  @Test
  void offsetIsReadableOnAllIsrOnlyWithinCommonRange() {
    broker.lead(ORDERS, 1, List.of(SELF, 8), List.of(SELF, 8));
    broker.send(ORDERS, ALL, "one");
    broker.send(ORDERS, ALL, "two");
    PartitionProxy partition = broker.find(ORDERS);
    assertFalse(partition.isEverywhere(0));
    fetch(8, 2);
    RunningPartitions.await(() -> partition.isEverywhere(2));
    assertTrue(partition.isEverywhere(0));
    assertFalse(partition.isEverywhere(3));
    broker.onLaneOf(ORDERS, () -> partition.onFollowerFetch(new FollowerFetch(8, -1, 1, 2, 1)));
    assertFalse(partition.isEverywhere(0));
    assertTrue(partition.isEverywhere(1));
  }

  private Asked next() throws InterruptedException {
    Asked next = asked.poll(20, TimeUnit.SECONDS);
    if (next == null) {
      throw new AssertionError("no ISR change was submitted within 20 s");
    }
    return next;
  }

  private void fetch(int follower, long offset) {
    broker.onLaneOf(
        ORDERS, () -> broker.find(ORDERS).onFollowerFetch(fetchOf(follower, 1, offset)));
  }

  private static FollowerFetch fetchOf(int follower, int leaderEpoch, long offset) {
    return new FollowerFetch(follower, -1, leaderEpoch, offset, 0);
  }

  /** Otherwise a former leader would retry its ISR changes forever. */
  @Test
  void formerLeaderStopsRetryingIsrChange() throws Exception {
    List<Integer> both = List.of(SELF, 8);
    broker.lead(ORDERS, 1, List.of(SELF), both);
    fetch(8, 0);
    next().whenDone().accept(new IsrAnswer.Refused(ErrorCode.FENCED_LEADER_EPOCH));
    next().whenDone().accept(new IsrAnswer.Refused(ErrorCode.FENCED_LEADER_EPOCH));
    assertEquals(ErrorCode.NONE, broker.decide(ORDERS, 8, 2, both, both));
    asked.clear();
    assertNull(asked.poll(1200, TimeUnit.MILLISECONDS));
  }
}
