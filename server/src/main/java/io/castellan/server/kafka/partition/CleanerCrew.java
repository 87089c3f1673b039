package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.log.CleanerBench;
import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The lanes that compact logs under one cleaner config. The first lane also owns the {@link
 * CleanerBoard} and this object's mutable state.
 */
final class CleanerCrew implements AutoCloseable {
  private final Cleaner.Settings settings;
  private final LogManager logManager;
  private final LaneGroup lanes;
  private final Consumer<LogDirectory> onCleaned;
  private final CleanerCounts counts;
  private final Lane boardLane;
  private final CleanerBoard board;
  private final List<CleanerBrake> brakes = new ArrayList<>();
  private int atWork;
  private Runnable whenIdle = () -> {};

  /**
   * Creates the cleaner threads.
   *
   * @param lanes unstarted lanes, one per thread
   * @param onCleaned called, on a cleaner lane, with the directory of each compacted log
   */
  CleanerCrew(
      Cleaner.Settings settings,
      LogManager logManager,
      PartitionTable table,
      LaneGroup lanes,
      Consumer<LogDirectory> onCleaned,
      CleanerCounts counts) {
    this.settings = settings;
    this.logManager = logManager;
    this.lanes = lanes;
    this.onCleaned = onCleaned;
    this.counts = counts;
    this.boardLane = lanes.of(0);
    this.board = new CleanerBoard(boardLane, table);
  }

  void start() {
    double rate = settings.bytesPerSecond() / lanes.all().size();
    for (Lane lane : lanes.all()) {
      CleanerBrake brake = new CleanerBrake(rate, lane.clock()::nanoTime);
      brakes.add(brake);
      CleanerBench bench =
          new CleanerBench(settings.share(), count -> onBytes(brake, count), brake::isStopped);
      boardLane.execute(() -> findWork(lane, bench, brake));
    }
    lanes.start();
  }

  /**
   * Assigns the dirtiest log to a cleaner lane, or retries after the backoff. Runs on the manager's
   * lane.
   */
  private void findWork(Lane lane, CleanerBench bench, CleanerBrake brake) {
    if (brake.isStopped()) {
      return;
    }
    counts.lastRunMs = lane.clock().monotonicMs();
    CleanerBoard.Pick pick = board.take(lane.clock().wallClockMs());
    if (pick == null) {
      boardLane.schedule(settings.backoffMs(), () -> findWork(lane, bench, brake));
      return;
    }
    atWork++;
    CleanerRun run =
        new CleanerRun(
            lane, pick, bench, logManager, outcome -> onEnded(pick, outcome, lane, bench, brake));
    lane.execute(run::begin);
  }

  private void onEnded(
      CleanerBoard.Pick pick,
      CleanerRun.Outcome outcome,
      Lane lane,
      CleanerBench bench,
      CleanerBrake brake) {
    boardLane.execute(
        () -> {
          atWork--;
          board.release(pick.partition());
          LogDirectory directory = outcome.directory();
          if (outcome.unreadable() != null) {
            board.setAside(pick.partition(), outcome.unreadable());
            counts.uncleanable = board.uncleanableCount();
          } else if (directory != null) {
            counts.runs.increment();
            onCleaned.accept(directory);
          } else {
            board.putOff(pick.partition(), settings.backoffMs());
          }
          if (brake.isStopped() && atWork == 0) {
            whenIdle.run();
          }
          findWork(lane, bench, brake);
        });
  }

  private void onBytes(CleanerBrake brake, int count) {
    counts.movedBytes.add(count);
    brake.onBytes(count);
  }

  /**
   * Aborts running compactions and starts no new ones. Thread-safe.
   *
   * @param idle called on a cleaner lane once all are idle and can be closed
   */
  void dismiss(Runnable idle) {
    brakes.forEach(CleanerBrake::stop);
    boardLane.execute(
        () -> {
          if (atWork == 0) {
            idle.run();
          } else {
            whenIdle = idle;
          }
        });
  }

  /** Aborts running compactions and stops the lanes. */
  @Override
  public void close() {
    brakes.forEach(CleanerBrake::stop);
    lanes.close();
  }
}
