package io.castellan.server.zk.peer;

import io.castellan.server.zk.txn.WriteRequest;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.message.DeleteContainer;
import java.util.Iterator;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes empty container nodes and expired TTL nodes through ordinary transactions. Owned by the
 * ensemble lane.
 *
 * <p>Each check is split into small tasks, so that a large number of TTL nodes does not delay
 * clients.
 */
public final class Reaper {
  private static final Logger log = LoggerFactory.getLogger(Reaper.class);

  /** The number of nodes to check before yielding the lane. */
  private static final int SLICE = 1000;

  private final Ensemble ensemble;
  private final ReapSettings settings;

  public Reaper(Ensemble ensemble, ReapSettings settings) {
    this.ensemble = ensemble;
    this.settings = settings;
  }

  /** Schedules the next check after one interval. Runs on the ensemble lane. */
  public void start() {
    ensemble.lane().schedule(settings.intervalMs(), this::look);
  }

  private void look() {
    if (!ensemble.isServing() || !ensemble.role().expiresSessions()) {
      start(); // only the leader deletes nodes
      return;
    }
    lookAt(ensemble.tree().selfDeleting().iterator(), settings.limitPerCheck());
  }

  private void lookAt(Iterator<String> left, int limit) {
    long nowMs = ensemble.lane().clock().wallClockMs();
    int deleted = 0;
    for (int looked = 0; looked < SLICE && deleted < limit && left.hasNext(); looked++) {
      String path = left.next();
      if (ensemble.tree().isOverdue(path, nowMs, settings.maxNeverUsedMs())) {
        delete(path);
        deleted++;
      }
    }
    int limitLeft = limit - deleted;
    if (left.hasNext() && limitLeft > 0) {
      ensemble.lane().execute(() -> lookAt(left, limitLeft));
    } else {
      start();
    }
  }

  private void delete(String path) {
    log.debug("Deleting an empty container or expired TTL node path={}", path);
    ensemble.propose(
        new WriteRequest(
            0, 0, OpCode.DELETE_CONTAINER, new DeleteContainer.Request(path), List.of()),
        Completion.NOBODY);
  }
}
