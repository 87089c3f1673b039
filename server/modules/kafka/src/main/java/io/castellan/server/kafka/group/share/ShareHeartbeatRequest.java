package io.castellan.server.kafka.group.share;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A ShareGroupHeartbeat request.
 *
 * @param epoch the member epoch, or 0 to join, -1 to leave
 * @param topics the subscribed topic names; null if unchanged
 */
public record ShareHeartbeatRequest(
    String memberId,
    int epoch,
    @Nullable String rack,
    String clientId,
    String clientHost,
    @Nullable List<String> topics) {}
