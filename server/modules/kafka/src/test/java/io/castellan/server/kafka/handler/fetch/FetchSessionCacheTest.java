package io.castellan.server.kafka.handler.fetch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.lane.Clock;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/**
 * Tests incremental fetch sessions (KIP-227): which partitions requests and responses may omit, and
 * session eviction.
 */
class FetchSessionCacheTest {
  private static final long MAX_PARK_MS = 3000;
  private static final int MAX_WAIT_MS = 500;
  private static final int PARTITION_MAX_BYTES = 1000;

  private long nowMs = 1_000_000;
  private final Clock clock =
      new Clock() {
        @Override
        public long nanoTime() {
          return TimeUnit.MILLISECONDS.toNanos(nowMs);
        }

        @Override
        public long wallClockMs() {
          return nowMs;
        }
      };
  private final FetchSessionCache sessions = new FetchSessionCache(2, clock, MAX_PARK_MS);

  @Test
  void offsetsAreSentAgainInANewLeaderEpoch() {
    int id = fullFetch(2).sessionId();
    var inNewEpoch =
        new Fetch.Request.Partition(
            1, 5, 0, -1, -1, PARTITION_MAX_BYTES, Uuid.ZERO, Long.MAX_VALUE);
    var topic =
        new Fetch.Request.Topic("t", Uuid.ZERO, List.of(partitionRequest(0, 0), inNewEpoch));

    FetchContext context = open(id, 1, List.of(topic));

    assertEquals("{1}", context.finish(responses(context, 7, 0)).included().toString());
  }

  @Test
  void incrementalFetchReturnsOnlyChangedPartitionsAndRotatesReadOrder() {
    int id = fullFetch(3).sessionId();
    assertTrue(id > 0);
    FetchContext context = open(id, 1, List.of());
    assertEquals(List.of(0, 1, 2), partitions(context));
    FetchContext.Result unchanged = context.finish(responses(context, 7, 0));
    assertEquals(id, unchanged.sessionId());
    assertTrue(unchanged.included().isEmpty());

    FetchContext second = open(id, 2, List.of());
    List<Fetch.Response.PartitionData> responses = responses(second, 7, 0);
    responses.set(0, response(0, ErrorCode.NONE, 7, 0, 10));
    responses.set(2, response(2, ErrorCode.NONE, 8, 0, 0));
    assertEquals("{0, 2}", second.finish(responses).included().toString());

    FetchContext third = open(id, 3, List.of());
    assertEquals(
        List.of(1, 2, 0),
        partitions(third),
        "a partition that returned records moves to the end of the read order");
    List<Fetch.Response.PartitionData> same = responses(third, 7, 0);
    same.set(1, response(2, ErrorCode.NONE, 8, 0, 0));
    assertTrue(third.finish(same).included().isEmpty());
  }

  @Test
  void incrementalFetchRepeatsPartitionErrorUntilItClears() {
    int id = fullFetch(1).sessionId();
    for (int epoch = 1; epoch < 3; epoch++) {
      FetchContext context = open(id, epoch, List.of());
      List<Fetch.Response.PartitionData> failed =
          List.of(response(0, ErrorCode.NOT_LEADER_OR_FOLLOWER, -1, -1, 0));
      assertEquals("{0}", context.finish(failed).included().toString());
    }
    FetchContext context = open(id, 3, List.of());
    assertEquals("{0}", context.finish(responses(context, 7, 0)).included().toString());
    FetchContext again = open(id, 4, List.of());
    assertEquals("{}", again.finish(responses(again, 7, 0)).included().toString());
  }

  @Test
  void incrementalFetchAddsUpdatesAndRemovesPartitions() {
    int id = fullFetch(2).sessionId();
    Fetch.Request change =
        request(
            id,
            1,
            List.of(
                new Fetch.Request.Topic(
                    "t", Uuid.ZERO, List.of(partitionRequest(1, 50), partitionRequest(5, 9)))),
            List.of(new Fetch.Request.ForgottenTopic("t", Uuid.ZERO, List.of(0))));
    FetchContext context = sessions.newContext(change, false);
    assertEquals(List.of(1, 5), partitions(context));
    assertEquals(50, context.partitions().get(0).request().fetchOffset());
    Fetch.Request all =
        request(
            id,
            2,
            List.of(),
            List.of(new Fetch.Request.ForgottenTopic("t", Uuid.ZERO, List.of(1, 5))));
    assertEquals(List.of(), partitions(sessions.newContext(all, false)));
    assertEquals(0, sessions.count(), "a session with no partitions is closed");
  }

  @Test
  void rejectsWrongSessionEpochOrId() {
    int id = fullFetch(1).sessionId();
    assertEquals(ErrorCode.FETCH_SESSION_ID_NOT_FOUND, open(id + 1, 1, List.of()).error());
    assertEquals(ErrorCode.FETCH_SESSION_ID_NOT_FOUND, open(0, 1, List.of()).error());
    assertEquals(ErrorCode.INVALID_FETCH_SESSION_EPOCH, open(id, 2, List.of()).error());
    assertEquals(
        ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR,
        sessions.newContext(request(id, 1, List.of(), List.of()), true).error());
    FetchContext first = open(id, 1, List.of());
    FetchContext newer = open(id, 2, List.of());
    assertEquals(
        ErrorCode.INVALID_FETCH_SESSION_EPOCH, first.finish(responses(first, 7, 0)).error());
    assertEquals(ErrorCode.NONE, newer.finish(responses(newer, 7, 0)).error());
  }

  @Test
  void sessionSkipsIdlePartitionsUntilTheyChange() {
    int id = fullFetch(4).sessionId();
    FetchContext context = open(id, 1, List.of());
    List<FetchRequestPartition> all = context.partitions();
    assertTrue(context.park(all.subList(0, 3)));
    context.refresh();
    assertEquals(List.of(3), partitions(context));
    assertTrue(context.finish(responses(context, 7, 0)).included().isEmpty());

    all.get(1).wake(false);
    assertEquals(List.of(3, 1), partitions(open(id, 2, List.of())));
    FetchContext named =
        open(
            id,
            3,
            List.of(new Fetch.Request.Topic("t", Uuid.ZERO, List.of(partitionRequest(0, 50)))));
    assertEquals(List.of(3, 1, 0), partitions(named));
    assertTrue(named.park(all));
    named.refresh();
    assertEquals(List.of(), partitions(named));
    assertFalse(named.isEmpty(), "parked partitions can still be woken");

    nowMs += MAX_PARK_MS;
    assertEquals(
        4,
        open(id, 4, List.of()).partitions().size(),
        "all partitions are woken after the park timeout");
    assertFalse(named.park(all), "a newer request has taken over the session");
  }

  @Test
  void wakesDelayedFetchOnlyWhenNewRecordsArrive() {
    int id = fullFetch(2).sessionId();
    FetchContext context = open(id, 1, List.of());
    List<FetchRequestPartition> all = context.partitions();
    context.park(all);
    AtomicInteger calls = new AtomicInteger();
    context.onWakeup(calls::incrementAndGet);
    all.get(0).wake(false);
    assertEquals(0, calls.get());
    all.get(1).wake(true);
    assertEquals(1, calls.get());
    context.refresh();
    assertEquals(List.of(0, 1), partitions(context));

    context.park(all);
    // The wake-up listener must be called even if the new records arrived before it was registered.
    all.get(0).wake(true);
    context.onWakeup(calls::incrementAndGet);
    assertEquals(2, calls.get());
  }

  /**
   * Fetches in a session must not update the last fetch time of a partition that was removed from
   * it. Otherwise a follower that stopped fetching the partition would still count as caught up.
   */
  @Test
  void partitionRemovedFromFetchSessionKeepsItsLastFetchTime() {
    int id = fullFetch(2).sessionId();
    List<FetchRequestPartition> all = open(id, 1, List.of()).partitions();
    nowMs += 10;
    sessions.newContext(
        request(
            id,
            2,
            List.of(),
            List.of(new Fetch.Request.ForgottenTopic("t", Uuid.ZERO, List.of(0)))),
        false);
    long forgottenMs = all.get(0).lastFetchMs();
    nowMs += 10;
    open(id, 3, List.of());
    assertEquals(forgottenMs, all.get(0).lastFetchMs());
    assertEquals(nowMs, all.get(1).lastFetchMs());
  }

  @Test
  void sessionEpochWrapsAroundToOne() {
    assertEquals(1, FetchSession.nextEpoch(Integer.MAX_VALUE));
    assertEquals(8, FetchSession.nextEpoch(7));
  }

  @Test
  void fullFetchClosesExistingSession() {
    int id = fullFetch(1).sessionId();
    FetchContext closing = sessions.newContext(request(id, -1, topics(1), List.of()), false);
    assertEquals(0, closing.finish(responses(closing, 7, 0)).sessionId());
    assertEquals(0, sessions.count());
    int next = fullFetch(1).sessionId();
    FetchContext renewing = sessions.newContext(request(next, 0, topics(1), List.of()), false);
    assertNotEquals(next, renewing.finish(responses(renewing, 7, 0)).sessionId());
    assertEquals(1, sessions.count());
  }

  @Test
  void fetchWithOverlongTopicNameGetsNoFetchSession() {
    List<Fetch.Request.Topic> oversized =
        List.of(
            new Fetch.Request.Topic("t".repeat(250), Uuid.ZERO, List.of(partitionRequest(0, 0))));
    FetchContext first = sessions.newContext(request(0, 0, oversized, List.of()), false);
    assertEquals(0, first.finish(responses(first, 7, 0)).sessionId());
    int id = fullFetch(1).sessionId();
    assertEquals(ErrorCode.FETCH_SESSION_ID_NOT_FOUND, open(id, 1, oversized).error());
    assertEquals(0, sessions.count());
  }

  @Test
  void evictsIdleAndSmallSessionsFirst() {
    int small = fullFetch(1).sessionId();
    int large = fullFetch(5).sessionId();
    assertEquals(0, fullFetch(9).sessionId(), "both sessions are too new to evict");
    nowMs += FetchSessionCache.MIN_EVICTION_AGE_MS + 1;
    assertEquals(ErrorCode.NONE, open(small, 1, List.of()).error());
    assertEquals(ErrorCode.NONE, open(large, 1, List.of()).error());
    assertEquals(0, fullFetch(0).sessionId(), "a fetch with no partitions gets no session");
    int newSessionId = fullFetch(3).sessionId();
    assertNotEquals(0, newSessionId);
    assertEquals(ErrorCode.FETCH_SESSION_ID_NOT_FOUND, open(small, 2, List.of()).error());
    assertEquals(ErrorCode.NONE, open(large, 2, List.of()).error());
    nowMs += FetchSessionCache.MIN_EVICTION_AGE_MS + 1;
    assertEquals(ErrorCode.NONE, open(large, 3, List.of()).error());
    assertNotEquals(0, fullFetch(1).sessionId(), "any new session evicts an idle session");
    assertEquals(ErrorCode.FETCH_SESSION_ID_NOT_FOUND, open(newSessionId, 1, List.of()).error());
    assertEquals(2, sessions.evictions());
  }

  @Test
  void followerSessionEvictsConsumerSession() {
    fullFetch(5);
    fullFetch(5);
    Fetch.Request follower =
        new Fetch.Request(
            null,
            3,
            new Fetch.Request.ReplicaState(-1, -1),
            0,
            0,
            0,
            (byte) 0,
            0,
            0,
            topics(1),
            List.of(),
            "");
    FetchContext context = sessions.newContext(follower, false);
    assertNotEquals(0, context.finish(responses(context, 7, 0)).sessionId());
    assertEquals(2, sessions.count());
  }

  @Test
  void waitIsNoLongerThanTheTimeSinceAPartitionWithBacklogWasRemoved() {
    FetchContext removal = removePartitionAfterSending(PARTITION_MAX_BYTES);
    assertEquals(1, removal.maxWaitMs());
    nowMs += 40;
    assertEquals(40, open(removal.sessionId(), 2, List.of()).maxWaitMs());
    nowMs += MAX_WAIT_MS;
    assertEquals(MAX_WAIT_MS, open(removal.sessionId(), 3, List.of()).maxWaitMs());
  }

  @Test
  void removingAPartitionWithoutBacklogKeepsTheRequestedWait() {
    assertEquals(MAX_WAIT_MS, removePartitionAfterSending(PARTITION_MAX_BYTES - 1).maxWaitMs());
  }

  private FetchContext removePartitionAfterSending(int bytes) {
    FetchContext full = sessions.newContext(request(0, 0, topics(2), List.of()), false);
    int id = full.finish(responses(full, 7, bytes)).sessionId();
    List<Fetch.Request.ForgottenTopic> removed =
        List.of(new Fetch.Request.ForgottenTopic("t", Uuid.ZERO, List.of(1)));
    return sessions.newContext(request(id, 1, List.of(), removed), false);
  }

  private FetchContext.Result fullFetch(int count) {
    FetchContext context = sessions.newContext(request(0, 0, topics(count), List.of()), false);
    return context.finish(responses(context, 7, 0));
  }

  private FetchContext open(int id, int epoch, List<Fetch.Request.Topic> topics) {
    return sessions.newContext(request(id, epoch, topics, List.of()), false);
  }

  private static List<Integer> partitions(FetchContext context) {
    return context.partitions().stream().map(target -> target.request().partition()).toList();
  }

  private static List<Fetch.Response.PartitionData> responses(
      FetchContext context, long highWatermark, int bytes) {
    List<Fetch.Response.PartitionData> responses = new ArrayList<>();
    for (FetchRequestPartition target : context.partitions()) {
      responses.add(
          response(target.request().partition(), ErrorCode.NONE, highWatermark, 0, bytes));
    }
    return responses;
  }

  private static Fetch.Response.PartitionData response(
      int partition, ErrorCode error, long highWatermark, long logStart, int bytes) {
    return new Fetch.Response.PartitionData(
        partition,
        error.code(),
        highWatermark,
        highWatermark,
        logStart,
        new Fetch.Response.EpochEndOffset(-1, -1),
        new Fetch.Response.LeaderIdAndEpoch(-1, -1),
        new Fetch.Response.SnapshotId(-1, -1),
        null,
        -1,
        RecordsPayload.of(Unpooled.wrappedBuffer(new byte[bytes])));
  }

  private static List<Fetch.Request.Topic> topics(int count) {
    List<Fetch.Request.Partition> partitions = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      partitions.add(partitionRequest(i, 0));
    }
    return List.of(new Fetch.Request.Topic("t", Uuid.ZERO, partitions));
  }

  private static Fetch.Request.Partition partitionRequest(int partition, long offset) {
    return new Fetch.Request.Partition(
        partition, -1, offset, -1, -1, PARTITION_MAX_BYTES, Uuid.ZERO, Long.MAX_VALUE);
  }

  private static Fetch.Request request(
      int id,
      int epoch,
      List<Fetch.Request.Topic> topics,
      List<Fetch.Request.ForgottenTopic> forgotten) {
    return new Fetch.Request(
        null,
        -1,
        new Fetch.Request.ReplicaState(-1, -1),
        MAX_WAIT_MS,
        0,
        0,
        (byte) 0,
        id,
        epoch,
        topics,
        forgotten,
        "");
  }
}
