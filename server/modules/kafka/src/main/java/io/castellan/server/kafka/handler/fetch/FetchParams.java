package io.castellan.server.kafka.handler.fetch;

import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.replication.fetcher.ReplicationThrottle;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of a fetch that depend on who sent it.
 *
 * @param isolation how far in the log the client may read
 * @param replica the fetching follower, or null for a consumer
 * @param rack the consumer's rack, or empty if it sent none
 * @param allowsFollower whether a follower may serve the fetch (KIP-392)
 */
record FetchParams(
    FetchIsolation isolation,
    @Nullable FollowerProgressReporter replica,
    String rack,
    boolean allowsFollower) {
  private static final int CONSUMER = -1;

  /** The first version in which consumers can fetch from followers. */
  private static final int FIRST_WITH_RACKS = 11;

  static FetchParams of(Fetch.Request request, int version, ReplicationThrottle throttle) {
    FollowerProgressReporter replica = FollowerProgressReporter.of(request, throttle);
    boolean consumer = replica == null && request.replicaId() == CONSUMER;
    return new FetchParams(
        // Followers and debugging consumers (replica ID -2) read up to the log end offset.
        consumer ? isolation(request) : FetchIsolation.LOG_END,
        replica,
        request.rackId(),
        consumer && version >= FIRST_WITH_RACKS);
  }

  private static FetchIsolation isolation(Fetch.Request request) {
    return request.isolationLevel() == 1
        ? FetchIsolation.TXN_COMMITTED
        : FetchIsolation.HIGH_WATERMARK;
  }
}
