package io.castellan.server.kafka.controller;

import io.castellan.server.fault.Fault;
import io.castellan.server.kafka.controller.core.StalledControllerOperation;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the operations that the controller cannot finish, each with a suggested remedy. They are
 * logged again whenever the set of stalled operations changes, and otherwise every few minutes.
 * Owned by the controller's lane.
 */
public final class StalledOperationLogger {
  /** The interval at which {@link #report} should be called. */
  public static final long CHECK_MS = 5_000;

  static final long REPEAT_MS = 300_000;

  private static final Logger log = LoggerFactory.getLogger(StalledOperationLogger.class);
  private static final int MAX_LINES = 10;
  private static final int MAX_EXAMPLES = 10;

  private List<StalledControllerOperation> reported = List.of();
  private long reportedAtMs;

  public void report(
      List<StalledControllerOperation> stalls, Set<Integer> liveBrokers, long nowMs) {
    if (stalls.equals(reported) && (stalls.isEmpty() || nowMs - reportedAtMs < REPEAT_MS)) {
      return;
    }
    reported = stalls;
    reportedAtMs = nowMs;
    if (stalls.isEmpty()) {
      log.info(
          "All leader elections, reassignments and topic deletions that were waiting for offline"
              + " brokers are unblocked");
    }
    for (StalledControllerOperation stall : stalls.subList(0, Math.min(MAX_LINES, stalls.size()))) {
      log.warn(
          "{} waitingFor={} liveBrokers={} count={} partitions={}",
          describe(stall.kind()),
          stall.brokers(),
          liveBrokers,
          stall.partitions().size(),
          stall.partitions().stream().limit(MAX_EXAMPLES).toList());
    }
    if (stalls.size() > MAX_LINES) {
      log.warn(
          Fault.MORE_PARTITIONS_WAITING.text() + " omittedLines={}", stalls.size() - MAX_LINES);
    }
  }

  private static String describe(StalledControllerOperation.Kind kind) {
    return switch (kind) {
      case NO_LEADER -> Fault.NO_LEADER.text();
      case REASSIGNMENT -> Fault.REASSIGNMENT_WAITING.text();
      case DELETION -> Fault.DELETION_WAITING.text();
    };
  }
}
