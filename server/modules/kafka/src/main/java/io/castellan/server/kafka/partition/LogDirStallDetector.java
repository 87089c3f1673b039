package io.castellan.server.kafka.partition;

import io.castellan.server.fault.Fault;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneWatch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects log directories whose disk blocks instead of failing. A directory is stalled while one of
 * its storage lanes, or its checkpoint lane, has been busy for the timeout without any {@linkplain
 * Lane#progress progress}.
 *
 * <p>Other directories keep working without this class, because they have their own lanes. Stall
 * detection protects the resources that all directories share, such as the memory for Produce
 * requests and the controller's connection.
 *
 * <p>Owned by a lane that does not write to any log directory.
 */
public final class LogDirStallDetector {
  private static final Logger log = LoggerFactory.getLogger(LogDirStallDetector.class);
  public static final int CHECKS_PER_TIMEOUT = 10;

  private final LogManager logManager;
  private final Lane lane;
  private final long timeoutMs;
  private final Map<Lane, LaneWatch> watches = new HashMap<>();
  private final List<IntConsumer> changeListeners = new ArrayList<>();
  private final List<Runnable> stalledCheckListeners = new ArrayList<>();
  private boolean watchesCheckpoints = true;

  /**
   * Creates a detector that is not running yet.
   *
   * @param timeoutMs {@code castellan.log.dir.stall.timeout.ms}
   */
  public LogDirStallDetector(LogManager logManager, Lane lane, long timeoutMs) {
    this.logManager = logManager;
    this.lane = lane;
    this.timeoutMs = timeoutMs;
  }

  /** Call before {@link #start} if the checkpoint lane also waits for other things, such as DNS. */
  public void ignoreCheckpointLane() {
    watchesCheckpoints = false;
  }

  /** Starts the periodic checks. Thread-safe. */
  public void start() {
    lane.execute(this::check);
  }

  /**
   * Registers a listener that receives the number of stalled lanes when it changes. Thread-safe.
   */
  public void onChange(IntConsumer listener) {
    lane.execute(() -> changeListeners.add(listener));
  }

  /** Registers a task to run after each check that finds a stalled directory. Thread-safe. */
  void whileStalled(Runnable listener) {
    lane.execute(() -> stalledCheckListeners.add(listener));
  }

  private void check() {
    int stalledBefore = stalledLanes();
    logManager.directoryStorages().forEach(this::check);
    int stalled = stalledLanes();
    if (stalled != stalledBefore) {
      changeListeners.forEach(listener -> listener.accept(stalled));
    }
    if (stalled > 0) {
      stalledCheckListeners.forEach(Runnable::run);
    }
    lane.scheduleTick(Math.max(1, timeoutMs / CHECKS_PER_TIMEOUT), this::check);
  }

  private void check(LogDirStorage storage) {
    boolean stalled = watchesCheckpoints && isBlocked(storage.lanes().checkpoints());
    for (StorageLane owner : storage.usedStorageLanes()) {
      boolean blocked = isBlocked(owner.lane());
      owner.setStalled(blocked);
      stalled |= blocked;
    }
    if (stalled == storage.isStalled()) {
      return;
    }
    storage.setStalled(stalled);
    if (stalled) {
      log.error(
          Fault.DISK_STALLED.text() + " directory={} timeoutMs={}",
          storage.directory().path(),
          timeoutMs);
    } else {
      log.info("Log directory is no longer stalled directory={}", storage.directory().path());
    }
  }

  private boolean isBlocked(Lane watched) {
    return watches
        .computeIfAbsent(watched, any -> new LaneWatch(watched, CHECKS_PER_TIMEOUT))
        .check();
  }

  private int stalledLanes() {
    return (int) watches.values().stream().filter(LaneWatch::isBlocked).count();
  }
}
