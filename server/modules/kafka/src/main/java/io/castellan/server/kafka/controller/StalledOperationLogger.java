package io.castellan.server.kafka.controller;

import io.castellan.server.kafka.controller.core.StalledControllerOperation;
import io.castellan.server.logging.Audience;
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
          Audience.pick(
                  "Further partitions are waiting for offline brokers and are not logged one by one. List them with kafka-topics.sh --describe --unavailable-partitions",
                  "Further partitions are waiting for nodes that are down, and are not logged one by one. rabbitmqctl cluster_status shows the nodes")
              + " omittedLines={}",
          stalls.size() - MAX_LINES);
    }
  }

  private static String describe(StalledControllerOperation.Kind kind) {
    return switch (kind) {
      case NO_LEADER ->
          Audience.pick(
              "Partitions have no leader, because their in-sync replicas are on brokers that are down"
                  + " or whose logs are offline. Start those brokers; one that lost its data needs its"
                  + " old broker.id or node.id. If another replica is online, kafka-leader-election.sh"
                  + " --election-type unclean elects it and may lose records",
              "Queues or definitions have no leader, because the nodes with their latest data are down or lack their disks. A majority of the replicas elects one by itself. If this lasts, start the nodes that rabbitmqctl cluster_status misses. If they are lost for good, run rabbitmqctl force_recovery, which lists what would be given up");
      case REASSIGNMENT ->
          Audience.pick(
              "Reassignment is waiting for brokers that are down or whose logs are offline. Start them,"
                  + " or cancel it with kafka-reassign-partitions.sh --cancel",
              "A move of replicas is waiting for nodes that are down. Start them, or remove those that are lost for good with rabbitmqctl forget_cluster_node");
      case DELETION ->
          Audience.pick(
              "Topic deletion is waiting for a broker that is down or whose logs are offline, and the"
                  + " name cannot be reused until then. Start it, or start an empty broker with that"
                  + " broker.id",
              "The removal of a deleted stream's files is waiting for a node that is down");
    };
  }
}
