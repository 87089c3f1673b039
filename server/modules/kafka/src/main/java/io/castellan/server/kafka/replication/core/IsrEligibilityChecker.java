package io.castellan.server.kafka.replication.core;

/** Decides from this broker's cluster metadata which replicas may join an ISR. */
@FunctionalInterface
public interface IsrEligibilityChecker {
  /** Accepts every replica, for use when the controller checks eligibility itself. */
  IsrEligibilityChecker ALLOW_ALL = (brokerId, brokerEpoch) -> true;

  /**
   * Returns true if the replica's broker is registered, is not shutting down and has not
   * re-registered since its last fetch.
   *
   * @param brokerEpoch the broker epoch from its last fetch, or -1 if it sent none
   */
  boolean isEligible(int brokerId, long brokerEpoch);
}
