package io.castellan.server.balance.core;

import static io.castellan.server.balance.core.RandomClusters.GIB;
import static io.castellan.server.balance.core.RandomClusters.brokers;
import static io.castellan.server.balance.core.RandomClusters.put;
import static io.castellan.server.balance.core.RandomClusters.setCapacity;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests which moves start, how they are followed, and how they are throttled. */
class MoveSchedulingTest {
  private static final long THROTTLE = 50 << 20;

  private final ClusterLoad cluster = brokers(3, 0);

  private List<Move> moves(int count, long bytes, long bytesPerSecond) {
    List<Integer> from = List.of(0, 1);
    return IntStream.range(0, count)
        .mapToObj(
            i -> new Move(put(cluster, "t", i, from, bytes, bytesPerSecond), from, List.of(0, 2)))
        .toList();
  }

  private int started(List<Move> active, List<Move> pending) {
    return new MoveScheduler(cluster.after(active), active, THROTTLE, 0.9).next(pending).size();
  }

  @Test
  void batchIsBoundedByCountBytesAndTraffic() {
    assertEquals(50, started(List.of(), moves(99, 1, 0)));
    assertEquals(2, started(List.of(), moves(9, GIB, 0)));
    assertEquals(1, started(List.of(), moves(9, 99 * GIB, 0)));
    List<Move> busy = moves(9, 1, THROTTLE / 10);
    assertEquals(2, started(busy.subList(0, 3), busy.subList(3, 9)));
  }

  @Test
  void movesInProgressCountAgainstTheFreeSpace() {
    setCapacity(cluster, 2, 1000);
    List<Move> moves = moves(4, 400, 0);
    assertEquals(1, started(moves.subList(0, 1), moves.subList(1, 4)));
  }

  @Test
  void inSyncReplicaIsNotReplacedWhileAnotherIsBehind() {
    List<Move> moves = moves(1, 1, 0);
    for (int inSync : List.of(0, 1)) {
      cluster
          .partitions()
          .replaceAll((id, old) ->
              new ClusterLoad.Partition(old.replicas(), inSync, List.of(inSync), 1, 0, false));
      assertEquals(inSync == 0 ? 1 : 0, started(List.of(), moves));
    }
  }

  @Test
  void trackerGoesByWhatTheClusterShows() {
    List<Move> moves = moves(5, 10, 0);
    MoveTracker tracker = new MoveTracker();
    tracker.add(moves);
    ClusterLoad now = cluster.after(moves.subList(0, 2));
    now.partitions().remove(moves.get(2).partition());
    put(now, "t", 3, List.of(1, 2), 10, 0);
    List<String> notices = new ArrayList<>();

    assertEquals(
        moves.subList(0, 1),
        tracker.update(now, Map.of(moves.get(1).partition(), moves.get(1)), 0, notices::add));

    assertEquals(moves.subList(1, 2), tracker.active());
    assertEquals(moves.subList(4, 5), tracker.pending());
    assertEquals(
        List.of("Skipping t-3, whose replicas have changed since the plan was made."), notices);
    assertEquals(Set.of(moves.get(3).partition()), tracker.skipped());
  }

  @Test
  void moveThatAnotherToolCancelsEndsTheRun() {
    MoveTracker tracker = new MoveTracker();
    tracker.onStarted(moves(1, 10, 0).get(0));
    tracker.update(cluster, Map.of(), 0, notice -> {});
    assertTrue(tracker.isUnsettled());
    assertThrows(
        PlanException.class, () -> tracker.update(cluster, Map.of(), 60_000, notice -> {}));
  }

  @Test
  void moveIsCompleteAlthoughItsReplicasWereReordered() {
    List<Move> moves = moves(1, 10, 0);
    MoveTracker tracker = new MoveTracker();
    tracker.onStarted(moves.get(0));
    put(cluster, "t", 0, List.of(2, 0), 10, 0);

    tracker.update(cluster, Map.of(), 0, notice -> {});

    assertEquals(moves, tracker.update(cluster, Map.of(), 60_000, notice -> {}));
  }

  @Test
  void timeLeftIsThatOfTheBusiestBroker() {
    List<Move> moves =
        List.of(
            moves(1, 1000, 0).get(0),
            new Move(put(cluster, "u", 0, List.of(2), 200, 0), List.of(2), List.of(1)));
    TimeLeft time = new TimeLeft();

    time.record(1200, MoveScheduler.backlogs(cluster, moves, (broker, id) -> 0), 0);
    time.record(1000, MoveScheduler.backlogs(cluster, moves, (broker, id) -> 100), 1000);

    assertEquals(9000, time.estimateMs());
  }

  @Test
  void timeLeftFollowsTheLastMinute() {
    TimeLeft time = new TimeLeft();
    time.record(1000, Map.of(), 0);
    assertNull(time.estimateMs());
    time.record(900, Map.of(), 10_000);
    assertEquals(90_000, time.estimateMs());
    assertFalse(time.isStalled());
    time.record(950, Map.of(), 70_000);
    assertTrue(time.isStalled());
  }
}
