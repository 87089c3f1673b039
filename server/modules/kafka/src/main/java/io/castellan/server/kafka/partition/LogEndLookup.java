package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.replication.core.LeaderEpochEndOffset;
import java.util.concurrent.CompletableFuture;

/** Asks followers where their logs end, for an {@link UncleanRecovery}. Thread-safe. */
public interface LogEndLookup {

  /** The end of a follower's log, and whether that log has lost records before it. */
  record FollowerLog(LeaderEpochEndOffset end, boolean damaged) {}

  /** Returns {@code castellan.unclean.recovery.timeout.ms}. */
  long timeoutMs();

  /**
   * Returns whether a broker that was asked is registered but cannot be reached, or has only just
   * become reachable. It is running, so its records are not to be given up.
   */
  boolean isCutOff(int broker);

  /** Fails unless the broker follows this one in that epoch, and so takes records from no other. */
  CompletableFuture<FollowerLog> logEnd(int broker, TopicPartition partition, int leaderEpoch);
}
