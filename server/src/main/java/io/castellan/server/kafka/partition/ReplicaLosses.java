package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.kafka.log.LogOwner;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.PartitionLogger;
import io.castellan.server.kafka.log.PartitionMetadata;
import java.nio.file.Files;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Handles a replica whose log has lost records while its disk still works. Owned by the partition's
 * lane.
 *
 * <p>If other replicas are in the ISR, they have the records. This replica then reports a storage
 * error until the controller removes it from the ISR, truncates its log at the first lost offset,
 * and fetches the rest again. If it is the only ISR member, it continues with the gap.
 */
final class ReplicaLosses implements LogOwner {
  private static final Logger log = LoggerFactory.getLogger(ReplicaLosses.class);
  private static final long NONE_LOST = Long.MAX_VALUE;
  private static final long REPORT_INTERVAL_MS = 5_000;

  private final Partition partition;
  private final StorageLane storage;
  private final int brokerId;
  private final Runnable reportToController;
  private @Nullable LogDirectory directory;
  private long lostFrom = NONE_LOST;
  private boolean reporting;

  /**
   * Creates a handler.
   *
   * @param reportToController asks the controller to resend this broker's partition states
   */
  ReplicaLosses(
      Partition partition, StorageLane storage, int brokerId, Runnable reportToController) {
    this.partition = partition;
    this.storage = storage;
    this.brokerId = brokerId;
    this.reportToController = reportToController;
  }

  /** Sets the directory that holds the log and returns this handler. */
  LogOwner in(LogDirectory place) {
    directory = place;
    return this;
  }

  /**
   * Loads a data loss that the previous process had not resolved. Call before the first
   * LeaderAndIsr request.
   */
  void restore() {
    lostFrom = LossFile.read(partition.log().directory()).orElse(NONE_LOST);
  }

  @Override
  public PartitionLogger logger() {
    return storage.logger();
  }

  @Override
  public boolean allowsRepair() {
    return directory != null && directory.isInPlace();
  }

  @Override
  public void onRecordsLost(long fromOffset) {
    PartitionRole role = partition.role();
    if (role.leads() && role.isr().size() == 1) {
      return;
    }
    if (fromOffset < lostFrom) {
      lostFrom = fromOffset;
      LossFile.write(partition.log().directory(), fromOffset);
    }
    if (role.leads() || role.follows()) {
      partition.withdraw();
      partition.lane().execute(this::startReporting);
    }
  }

  @Override
  public void onRepaired() {
    partition
        .lane()
        .executeUnlent(
            () ->
                partition.onUpkeep(
                    repaired -> {
                      restoreTopicId(repaired);
                      storage.renewCheckpoints(partition.topicPartition(), () -> {}, () -> {});
                    }));
  }

  /** Rewrites {@code partition.metadata} if it has been deleted externally. */
  void restoreTopicId(PartitionLog of) {
    Uuid topicId = partition.topicId();
    if (topicId != null
        && partition.identity().isOnDisk()
        && Files.notExists(of.directory().resolve(PartitionMetadata.FILE))) {
      PartitionMetadata.write(of.directory(), topicId);
    }
  }

  /**
   * Reports to the controller that the partition is offline until restart, although its directory
   * is online.
   */
  void onOffline() {
    lostFrom = NONE_LOST;
    reportToController.run();
  }

  /** Returns true if records were lost and {@link #admits} has not resolved the loss yet. */
  boolean isPending() {
    return lostFrom != NONE_LOST;
  }

  /**
   * Resolves a pending data loss if the new partition state allows it. Returns false if the replica
   * must stay offline until it is removed from the ISR.
   */
  boolean admits(LeaderAndIsr decision) {
    if (!isPending()) {
      return true;
    }
    boolean inSync = decision.isr().contains(brokerId);
    if (inSync && decision.isr().size() > 1) {
      partition.withdraw();
      startReporting();
      return false;
    }
    partition.onStop(-1);
    if (!inSync && decision.leader() < 0) {
      return true; // an unclean election may still need the records after the gap
    }
    PartitionLog local = partition.log();
    if (!inSync) {
      logger()
          .log(
              log,
              Level.WARN,
              "Truncating a replica that has lost records, to fetch them from the leader again",
              partition.topicPartition(),
              "leader={} fromOffset={} untilOffset={}",
              decision.leader(),
              lostFrom,
              local.logEndOffset());
      local.truncateTo(lostFrom, partition.lane().clock().wallClockMs());
      local.flush();
    }
    restoreTopicId(local);
    LossFile.delete(local.directory());
    lostFrom = NONE_LOST;
    storage.renewCheckpoints(partition.topicPartition(), () -> {}, () -> {});
    return true;
  }

  private void startReporting() {
    if (!reporting) {
      reporting = true;
      report();
    }
  }

  private void report() {
    reporting = isPending() && partition.isOffline() && !partition.log().isClosed();
    if (reporting) {
      reportToController.run();
      partition.lane().schedule(REPORT_INTERVAL_MS, this::report);
    }
  }
}
