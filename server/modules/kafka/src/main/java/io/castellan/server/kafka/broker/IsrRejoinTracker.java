package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.lane.Lane;
import io.castellan.server.logging.StartupProgress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether this broker is back in the ISRs that it left when it stopped or lost its ZooKeeper
 * session. A rolling restart waits for that before it stops the next broker.
 *
 * <p>A partition is tracked only until the broker has rejoined its ISR. Otherwise a load peak could
 * make every broker unready at once, and so take the cluster's bootstrap address away.
 *
 * <p>Owned by the maintenance lane; any thread may call {@link #reasonNotInSync}.
 */
final class IsrRejoinTracker {
  private static final Logger log = LoggerFactory.getLogger(IsrRejoinTracker.class);
  private static final int CHECK_INTERVAL_MS = 500;

  /** For this long after a registration, the image may still show ISRs from before it. */
  static final int SETTLE_MS = 15_000;

  /** The state of a local replica that is not in the ISR. */
  enum Replica {
    /** The controller has not given it a role yet. */
    UNASSIGNED,
    FOLLOWING,
    /** A reassignment is adding it, so no ISR has lost it. */
    ADDING,
    /** Its disk has failed or is full, or it rejects the leader's records. */
    FAILED
  }

  private final int brokerId;
  private final Function<TopicPartition, Replica> replicas;
  private final Set<TopicPartition> pending = new LinkedHashSet<>();

  /**
   * The pending replicas whose log directory has failed. A new controller has to find that anew.
   */
  private final Set<TopicPartition> offline = new HashSet<>();

  private boolean started;
  private long brokerEpoch;
  private long settledAtMs;
  private volatile @Nullable String reason;

  IsrRejoinTracker(int brokerId, Function<TopicPartition, Replica> replicas) {
    this.brokerId = brokerId;
    this.replicas = replicas;
  }

  /** Starts tracking. The broker must have received the cluster's metadata. */
  static IsrRejoinTracker start(
      BrokerLifecycle lifecycle, HostedPartitionRegistry hosted, Lane lane) {
    int brokerId = lifecycle.metadataCache().brokerId();
    IsrRejoinTracker tracker =
        new IsrRejoinTracker(brokerId, partition -> stateOf(hosted.find(partition), brokerId));
    Runnable check =
        () ->
            tracker.update(
                lifecycle.metadataCache().image(),
                lifecycle.controllerClient().brokerEpoch(),
                lane.clock().monotonicMs());
    check.run();
    lane.execute(() -> repeat(lane, check));
    return tracker;
  }

  /** Returns what the broker is still waiting for, or null if it is in sync. */
  @Nullable String reasonNotInSync() {
    return reason;
  }

  void update(ClusterImage image, long currentEpoch, long nowMs) {
    if (!started || currentEpoch != brokerEpoch) {
      brokerEpoch = currentEpoch;
      settledAtMs = nowMs + SETTLE_MS;
    }
    if (nowMs < settledAtMs) {
      addPending(image);
    }
    List<TopicPartition> behind = new ArrayList<>();
    List<TopicPartition> unable = new ArrayList<>();
    for (Iterator<TopicPartition> each = pending.iterator(); each.hasNext(); ) {
      TopicPartition id = each.next();
      PartitionImage partition = image.partition(id.topic(), id.partition());
      Replica replica = replicas.apply(id);
      if (partition == null || !isOutsideIsr(partition) || replica == Replica.ADDING) {
        each.remove();
        offline.remove(id);
        continue;
      }
      if (replica == Replica.FOLLOWING) {
        offline.remove(id);
      } else if (partition.failedReplicas().contains(brokerId)) {
        offline.add(id);
      }
      if (image.broker(partition.leader()) == null
          || offline.contains(id)
          || replica == Replica.FAILED) {
        // Waiting could last forever. The partition counts again once it can be replicated.
        unable.add(id);
      } else {
        behind.add(id);
      }
    }
    logChange(behind, unable);
    started = true;
    reason =
        behind.isEmpty()
            ? null
            : "the broker is not back in the ISR of "
                + behind.get(0)
                + (behind.size() == 1 ? "" : " and " + (behind.size() - 1) + " more");
  }

  private void addPending(ClusterImage image) {
    for (TopicImage topic : image.topics().values()) {
      for (PartitionImage partition : topic.partitions()) {
        if (isOutsideIsr(partition)) {
          TopicPartition id = new TopicPartition(topic.name(), partition.partition());
          // After the start, a replica without a role is a new one.
          if (!started || replicas.apply(id) == Replica.FOLLOWING) {
            pending.add(id);
          }
        }
      }
    }
  }

  private boolean isOutsideIsr(PartitionImage partition) {
    return partition.replicas().contains(brokerId) && !partition.isr().contains(brokerId);
  }

  private void logChange(List<TopicPartition> behind, List<TopicPartition> unable) {
    boolean wasBehind = reason != null;
    if (started && wasBehind == !behind.isEmpty()) {
      return;
    }
    StartupProgress.catchingUp(!behind.isEmpty());
    if (!behind.isEmpty()) {
      log.info(
          "The broker is catching up with its leaders; do not stop another broker yet"
              + " partitions={} example={}",
          behind.size(),
          behind.get(0));
    } else if (!unable.isEmpty()) {
      log.warn(
          "The broker is in sync, except for partitions that have no leader or whose replica has"
              + " failed partitions={} example={}",
          unable.size(),
          unable.get(0));
    } else {
      log.info("The broker is in sync");
    }
  }

  private static Replica stateOf(@Nullable PartitionHandle partition, int brokerId) {
    if (partition == null) {
      return Replica.UNASSIGNED;
    } else if (partition.role().addingReplicas().contains(brokerId)) {
      return Replica.ADDING;
    } else if (partition.role().error() == ErrorCode.KAFKA_STORAGE_ERROR
        || partition.hasReplicationFailed()) {
      return Replica.FAILED;
    }
    return partition.role().isFollower() ? Replica.FOLLOWING : Replica.UNASSIGNED;
  }

  private static void repeat(Lane lane, Runnable check) {
    lane.scheduleTick(
        CHECK_INTERVAL_MS,
        () -> {
          check.run();
          repeat(lane, check);
        });
  }
}
