package io.castellan.server.kafka.interbroker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.config.InterBrokerVersion;
import io.castellan.server.kafkaclient.BrokerApiVersions;
import org.jspecify.annotations.Nullable;

/**
 * The API versions of the requests that followers send to leaders, by inter-broker protocol
 * version.
 *
 * <p>The versions of 0.11 are the minimum, regardless of {@code inter.broker.protocol.version}. An
 * older Fetch would get down-converted records, so the follower's log would differ from the
 * leader's. Every release that can share a cluster with Castellan supports them.
 */
public record ReplicaFetcherApiVersions(int fetch, int offsetForLeaderEpoch, int listOffsets) {
  /** The first Fetch version whose response reports a diverging epoch (KIP-595). */
  private static final int FIRST_FETCH_WITH_DIVERGING_EPOCH = 12;

  /** The first Fetch version that identifies topics by ID. */
  private static final int FIRST_FETCH_WITH_TOPIC_IDS = 13;

  private static final String OLDEST = "0.11.0-IV2";

  private static final VersionThreshold[] FETCH = {
    new VersionThreshold("3.9-IV0", 17),
    new VersionThreshold("3.7-IV4", 16),
    new VersionThreshold("3.5-IV1", 15),
    new VersionThreshold("3.5-IV0", 14),
    new VersionThreshold("3.1-IV0", 13),
    new VersionThreshold("2.7-IV1", 12),
    new VersionThreshold("2.3-IV1", 11),
    new VersionThreshold("2.1-IV2", 10),
    new VersionThreshold("2.0-IV1", 8),
    new VersionThreshold("1.1-IV0", 7),
    new VersionThreshold(OLDEST, 5),
  };

  private static final VersionThreshold[] OFFSET_FOR_LEADER_EPOCH = {
    new VersionThreshold("2.8-IV0", 4),
    new VersionThreshold("2.3-IV1", 3),
    new VersionThreshold("2.1-IV1", 2),
    new VersionThreshold("2.0-IV0", 1),
    new VersionThreshold(OLDEST, 0),
  };

  private static final VersionThreshold[] LIST_OFFSETS = {
    new VersionThreshold("3.9-IV0", 9),
    new VersionThreshold("3.5-IV0", 8),
    new VersionThreshold("3.0-IV1", 7),
    new VersionThreshold("2.8-IV0", 6),
    new VersionThreshold("2.2-IV1", 5),
    new VersionThreshold("2.1-IV1", 4),
    new VersionThreshold("2.0-IV1", 3),
    new VersionThreshold(OLDEST, 1),
  };

  private record VersionThreshold(String since, int version) {}

  /**
   * Returns the Fetch, OffsetForLeaderEpoch and ListOffsets versions that a follower uses with the
   * given inter-broker protocol version.
   */
  public static ReplicaFetcherApiVersions of(InterBrokerVersion version) {
    return new ReplicaFetcherApiVersions(
        versionFor(FETCH, version),
        versionFor(OFFSET_FOR_LEADER_EPOCH, version),
        versionFor(LIST_OFFSETS, version));
  }

  /**
   * Returns a copy in which each API version is capped at the highest version that the leader
   * supports.
   *
   * @return null if the follower needs Fetch responses to report diverging epochs and the leader is
   *     too old for that. This happens with a leader before 2.7 when {@code
   *     inter.broker.protocol.version} is not set.
   */
  public @Nullable ReplicaFetcherApiVersions limitedTo(BrokerApiVersions leader) {
    ReplicaFetcherApiVersions limited =
        new ReplicaFetcherApiVersions(
            leader.usableVersion(ApiKey.FETCH, fetch),
            leader.usableVersion(ApiKey.OFFSET_FOR_LEADER_EPOCH, offsetForLeaderEpoch),
            leader.usableVersion(ApiKey.LIST_OFFSETS, listOffsets));
    return limited.truncateOnFetch() == truncateOnFetch() ? limited : null;
  }

  private static int versionFor(VersionThreshold[] thresholds, InterBrokerVersion version) {
    for (VersionThreshold threshold : thresholds) {
      if (version.isAtLeast(threshold.since())) {
        return threshold.version();
      }
    }
    return thresholds[thresholds.length - 1].version();
  }

  /** Returns whether Fetch requests can identify topics by ID. */
  public boolean fetchesById() {
    return fetch >= FIRST_FETCH_WITH_TOPIC_IDS;
  }

  /** Returns the Fetch version to use when some topic has no ID. */
  public int fetchByName() {
    return Math.min(fetch, FIRST_FETCH_WITH_TOPIC_IDS - 1);
  }

  /** Returns whether followers truncate based on the diverging epoch in Fetch responses. */
  public boolean truncateOnFetch() {
    return fetch >= FIRST_FETCH_WITH_DIVERGING_EPOCH;
  }
}
