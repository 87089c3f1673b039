package io.castellan.server.kafka.interbroker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.config.InterBrokerVersion;

/**
 * The API versions of the requests between the controller and brokers. They follow from {@code
 * inter.broker.protocol.version}, which every broker must support.
 */
public record ControlVersions(
    int leaderAndIsr, int updateMetadata, int stopReplica, int controlledShutdown) {

  /**
   * Returns the versions for an inter-broker protocol version. Versions before 0.10.2 are treated
   * as 0.10.2.
   */
  public static ControlVersions of(InterBrokerVersion version) {
    return new ControlVersions(
        count(version, "1.0-IV0", "2.2-IV0", "2.4-IV0", "2.4-IV1", "2.8-IV1", "3.2-IV0", "3.4-IV0"),
        3 + count(version, "1.0-IV0", "2.2-IV0", "2.4-IV1", "2.8-IV1", "3.4-IV0"),
        count(version, "2.2-IV0", "2.4-IV1", "2.6-IV0", "3.4-IV0"),
        1 + count(version, "2.2-IV0", "2.4-IV1"));
  }

  /** Returns these versions, lowered to what the other broker supports. */
  public ControlVersions knownBy(KnownVersions other) {
    return new ControlVersions(
        other.atMost(ApiKey.LEADER_AND_ISR, leaderAndIsr),
        other.atMost(ApiKey.UPDATE_METADATA, updateMetadata),
        other.atMost(ApiKey.STOP_REPLICA, stopReplica),
        other.atMost(ApiKey.CONTROLLED_SHUTDOWN, controlledShutdown));
  }

  /** Counts the protocol versions reached, each of which introduced a new API version. */
  private static int count(InterBrokerVersion version, String... steps) {
    int taken = 0;
    for (String step : steps) {
      taken += version.isAtLeast(step) ? 1 : 0;
    }
    return taken;
  }
}
