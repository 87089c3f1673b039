package io.castellan.server.kafka.interbroker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.config.InterBrokerVersion;
import io.castellan.server.kafkaclient.BrokerApiVersions;

/**
 * The API versions of the requests between the controller and brokers. They follow from {@code
 * inter.broker.protocol.version}, which every broker must support.
 */
public record ControllerRpcVersions(
    int leaderAndIsr, int updateMetadata, int stopReplica, int controlledShutdown) {

  /**
   * Returns the versions for an inter-broker protocol version. Versions before 0.10.2 are treated
   * as 0.10.2.
   */
  public static ControllerRpcVersions of(InterBrokerVersion version) {
    return new ControllerRpcVersions(
        countReached(
            version, "1.0-IV0", "2.2-IV0", "2.4-IV0", "2.4-IV1", "2.8-IV1", "3.2-IV0", "3.4-IV0"),
        3 + countReached(version, "1.0-IV0", "2.2-IV0", "2.4-IV1", "2.8-IV1", "3.4-IV0"),
        countReached(version, "2.2-IV0", "2.4-IV1", "2.6-IV0", "3.4-IV0"),
        1 + countReached(version, "2.2-IV0", "2.4-IV1"));
  }

  /**
   * Returns a copy in which each API version is capped at the highest version that the other broker
   * supports.
   */
  public ControllerRpcVersions limitedTo(BrokerApiVersions other) {
    return new ControllerRpcVersions(
        other.usableVersion(ApiKey.LEADER_AND_ISR, leaderAndIsr),
        other.usableVersion(ApiKey.UPDATE_METADATA, updateMetadata),
        other.usableVersion(ApiKey.STOP_REPLICA, stopReplica),
        other.usableVersion(ApiKey.CONTROLLED_SHUTDOWN, controlledShutdown));
  }

  /**
   * Returns how many of the Kafka releases in {@code thresholds} the inter-broker protocol version
   * has reached. Each listed release raised an API's version by one, so the count determines the
   * API version.
   */
  private static int countReached(InterBrokerVersion version, String... thresholds) {
    int reached = 0;
    for (String threshold : thresholds) {
      reached += version.isAtLeast(threshold) ? 1 : 0;
    }
    return reached;
  }
}
