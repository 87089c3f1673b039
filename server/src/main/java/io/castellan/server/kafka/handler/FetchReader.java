package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.kafka.fetcher.ReplicationThrottle;
import io.castellan.server.kafka.log.Isolation;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of a fetch that depend on who sent it.
 *
 * @param isolation how far in the log the client may read
 * @param replica the fetching follower, or null for a consumer
 * @param rack the consumer's rack, or empty if it sent none
 * @param anyReplica whether a follower may serve the fetch (KIP-392)
 */
record FetchReader(
    Isolation isolation, @Nullable FetchingReplica replica, String rack, boolean anyReplica) {
  private static final int CONSUMER = -1;

  /** The first version in which consumers can fetch from followers. */
  private static final int FIRST_WITH_RACKS = 11;

  static FetchReader of(Fetch.Request request, int version, ReplicationThrottle throttle) {
    FetchingReplica replica = FetchingReplica.of(request, throttle);
    boolean consumer = replica == null && request.replicaId() == CONSUMER;
    return new FetchReader(
        // for followers and debugging consumers (replica ID -2)
        consumer ? isolation(request) : Isolation.LOG_END,
        replica,
        request.rackId(),
        consumer && version >= FIRST_WITH_RACKS);
  }

  private static Isolation isolation(Fetch.Request request) {
    return request.isolationLevel() == 1 ? Isolation.COMMITTED : Isolation.HIGH_WATERMARK;
  }
}
