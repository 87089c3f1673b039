package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.common.TopicPartition;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Keeps a replica from leading in an epoch that its log, or a follower's, has already passed, as
 * restored metadata would have it. Followers could no longer tell where their logs diverge.
 *
 * <p>No request sets an epoch. So the replica reports a failure, and recovers once it is not the
 * leader; the controller starts a new epoch at each of these steps. Thread-safe.
 */
public final class LeaderEpochGuard {
  private static final Logger log = LoggerFactory.getLogger(LeaderEpochGuard.class);

  /** A batch's epoch has no checksum, and a larger distance is taken for damage. */
  static final int MAX_STEPS = 10_000;

  private final Set<TopicPartition> behind = ConcurrentHashMap.newKeySet();
  private volatile boolean enabled;

  /** Turns the guard on, which takes a controller that accepts the failure of one replica. */
  public void enable() {
    enabled = true;
  }

  public boolean needsNewEpoch(TopicPartition partition) {
    return behind.contains(partition);
  }

  /** Runs on the partition's lane. */
  boolean mayLead(Partition partition, int epoch) {
    TopicPartition id = partition.topicPartition();
    int used = partition.usedEpoch();
    // A leader that restarts in ZooKeeper mode may continue its own epoch.
    if (!enabled
        || epoch > used
        || (epoch == used && !behind.contains(id))
        || used - epoch > MAX_STEPS) {
      behind.remove(id);
      return true;
    }
    if (behind.add(id)) {
      partition
          .logger()
          .log(
              log,
              Level.WARN,
              "The log has later leader epochs than the metadata, as after a restore; resigning until the controller has passed them",
              id,
              "leaderEpoch={} logEpoch={}",
              epoch,
              used);
    }
    return false;
  }
}
