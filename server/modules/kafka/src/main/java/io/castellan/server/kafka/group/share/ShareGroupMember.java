package io.castellan.server.kafka.group.share;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The identity and subscription of a share group member.
 *
 * @param rack the member's rack; null if unknown
 * @param clientId the client id from the request header
 * @param clientHost the client address, such as "/10.0.0.7"
 * @param topics the subscribed topic names, sorted
 */
public record ShareGroupMember(
    @Nullable String rack, String clientId, String clientHost, List<String> topics) {}
