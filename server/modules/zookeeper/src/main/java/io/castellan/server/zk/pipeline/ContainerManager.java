package io.castellan.server.zk.pipeline;

import io.castellan.server.config.ZooNodeKinds;
import io.castellan.server.zk.txn.ZkWriteRequest;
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
public final class ContainerManager {
  private static final Logger log = LoggerFactory.getLogger(ContainerManager.class);

  /**
   * The number of container and TTL znodes that one task checks before it lets the lane run other
   * tasks.
   */
  private static final int NODES_PER_TASK = 1000;

  private static final long MINUTE_MS = 60_000;

  private final ZkWritePipeline pipeline;
  private final ZooNodeKinds config;

  public ContainerManager(ZkWritePipeline pipeline, ZooNodeKinds config) {
    this.pipeline = pipeline;
    this.config = config;
  }

  /**
   * Schedules the next check for empty containers and expired TTL znodes. Runs on the ensemble
   * lane.
   */
  public void start() {
    pipeline.lane().schedule(config.checkIntervalMs(), this::checkContainers);
  }

  private void checkContainers() {
    if (!pipeline.isServing() || !pipeline.role().expiresSessions()) {
      // This server is neither an active leader nor standalone, so it must not delete container or
      // TTL znodes. Only schedule the next check.
      start();
      return;
    }
    long perCheck = (long) config.maxPerMinute() * config.checkIntervalMs() / MINUTE_MS;
    int limit = (int) Math.max(1, Math.min(Integer.MAX_VALUE, perCheck));
    checkNextSlice(pipeline.tree().containerAndTtlPaths().iterator(), limit);
  }

  private void checkNextSlice(Iterator<String> candidates, int limit) {
    long nowMs = pipeline.lane().clock().wallClockMs();
    int deleted = 0;
    for (int checked = 0;
        checked < NODES_PER_TASK && deleted < limit && candidates.hasNext();
        checked++) {
      String path = candidates.next();
      if (pipeline.tree().isEligibleForDeletion(path, nowMs, config.maxNeverUsedMs())) {
        delete(path);
        deleted++;
      }
    }
    int remainingLimit = limit - deleted;
    if (candidates.hasNext() && remainingLimit > 0) {
      pipeline.lane().execute(() -> checkNextSlice(candidates, remainingLimit));
    } else {
      start();
    }
  }

  private void delete(String path) {
    log.debug("Deleting an empty container or expired TTL node path={}", path);
    pipeline.propose(
        new ZkWriteRequest(
            0, 0, OpCode.DELETE_CONTAINER, new DeleteContainer.Request(path), List.of()),
        ZkWriteCallback.NO_OP);
  }
}
