package io.castellan.server.kafka.membership;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.membership.core.BrokerRun;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** What the metadata knows of a broker's last run. The methods may block. */
public interface RunStore {
  /** Returns the id by which the metadata knows a directory. */
  String idOf(LogDirectory directory);

  CompletableFuture<BrokerRun> lastRun();

  /** Returns the id of each replica's directory, if the metadata has those. */
  Map<TopicPartition, String> assignedDirectories();

  /** Returns whether the cluster knows of no other broker. */
  boolean isAlone() throws Exception;

  /** Returns a future for whether another broker's last run is known to have stopped cleanly. */
  CompletableFuture<Boolean> hasStopped(int peer);

  /** Returns the number for a start or a stop of the registered broker. */
  long numberAfter(long highest);

  /**
   * Returns a future for whether the metadata now has the run's number.
   *
   * @param wasIdle whether the run has ended with the same logs as the one before
   */
  CompletableFuture<Boolean> record(BrokerRun run, boolean wasIdle);
}
