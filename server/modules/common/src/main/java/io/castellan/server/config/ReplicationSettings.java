package io.castellan.server.config;

import org.jspecify.annotations.Nullable;

/**
 * The replica fetcher and ISR config.
 *
 * @param lagTimeMs a follower that has not caught up for this long is removed from the ISR
 * @param fetchersPerLeader the number of connections from a follower to each leader
 * @param fetchWaitMs how long a leader may hold a fetch when there is no new data
 * @param fetchMinBytes the minimum amount of data that a fetch waits for
 * @param partitionBytes maximum bytes fetched per partition, except for the first batch
 * @param responseBytes maximum bytes per fetch response, except for the first batch
 * @param fetchBackoffMs backoff for a partition after a fetch error
 * @param socketTimeoutMs timeout for a leader's response
 * @param throttleWindows the number of sample windows for replication throttling
 * @param throttleWindowSeconds the length of each sample window
 * @param readsNearby whether consumers are directed to a replica in their own rack (KIP-392)
 */
public record ReplicationSettings(
    int lagTimeMs,
    int fetchersPerLeader,
    int fetchWaitMs,
    int fetchMinBytes,
    int partitionBytes,
    int responseBytes,
    int fetchBackoffMs,
    int socketTimeoutMs,
    int throttleWindows,
    int throttleWindowSeconds,
    boolean readsNearby) {
  private static final String RACK_AWARE =
      "org.apache.kafka.common.replica.RackAwareReplicaSelector";

  static ReplicationSettings of(Settings settings) {
    // As in Apache Kafka, replica.fetch.wait.max.ms must not exceed the replica socket timeout or
    // the maximum replica lag time. Otherwise fetches would time out, or followers of idle
    // partitions would keep leaving and rejoining the ISR.
    checkWait(settings, "replica.socket.timeout.ms");
    checkWait(settings, "replica.lag.time.max.ms");
    checkCompression(settings);
    return new ReplicationSettings(
        (int) Math.min(Integer.MAX_VALUE, settings.getLong("replica.lag.time.max.ms")),
        settings.getInt("num.replica.fetchers"),
        settings.getInt("replica.fetch.wait.max.ms"),
        settings.getInt("replica.fetch.min.bytes"),
        settings.getInt("replica.fetch.max.bytes"),
        settings.getInt("replica.fetch.response.max.bytes"),
        settings.getInt("replica.fetch.backoff.ms"),
        settings.getInt("replica.socket.timeout.ms"),
        settings.getInt("replication.quota.window.num"),
        settings.getInt("replication.quota.window.size.seconds"),
        readsNearby(settings.getString("replica.selector.class")));
  }

  private static void checkWait(Settings settings, String limitKey) {
    int waitMs = settings.getInt("replica.fetch.wait.max.ms");
    long limitMs = settings.getLong(limitKey);
    if (waitMs > limitMs) {
      throw new ConfigException(
          "replica.fetch.wait.max.ms: "
              + waitMs
              + " is too large. It must be at most "
              + limitKey
              + " ("
              + limitMs
              + ")");
    }
  }

  private static void checkCompression(Settings settings) {
    String version = settings.getText("inter.broker.protocol.version");
    if (settings.getText("compression.type").equals("zstd")
        && !InterBrokerVersion.of(version).isAtLeast("2.1-IV0")) {
      throw new ConfigException(
          "compression.type: zstd requires inter.broker.protocol.version 2.1 or later. Use another"
              + " codec, or raise the version from "
              + version);
    }
  }

  private static boolean readsNearby(@Nullable String selector) {
    if (selector != null && !selector.equals(RACK_AWARE)) {
      throw new ConfigException(
              "replica.selector.class: "
                  + selector
                  + " is not supported. Castellan cannot load Apache Kafka plugins; use "
                  + RACK_AWARE
                  + " or remove the key")
          .forPlugin("replica.selector.class");
    }
    return selector != null;
  }
}
