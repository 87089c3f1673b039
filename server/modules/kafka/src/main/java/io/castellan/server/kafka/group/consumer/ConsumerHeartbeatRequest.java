package io.castellan.server.kafka.group.consumer;

import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A ConsumerGroupHeartbeat request, independent of its version.
 *
 * @param memberId never empty
 * @param epoch the member epoch, or 0 to join, -1 to leave, -2 to leave temporarily
 * @param rebalanceTimeoutMs -1 if unchanged
 * @param topics null if unchanged
 * @param regex null if unchanged
 * @param assignor null if unchanged
 * @param owned the partitions that the member owns; null if unchanged
 * @param isTopicAuthorized tests whether the member may describe a topic
 */
public record ConsumerHeartbeatRequest(
    String memberId,
    int epoch,
    @Nullable String instanceId,
    @Nullable String rack,
    String clientId,
    String clientHost,
    int rebalanceTimeoutMs,
    @Nullable List<String> topics,
    @Nullable String regex,
    @Nullable String assignor,
    @Nullable Set<TopicIdPartition> owned,
    Predicate<String> isTopicAuthorized) {

  /**
   * Returns whether this is a full request, which a member sends when it joins or after an error or
   * timeout.
   */
  boolean isFull() {
    return rebalanceTimeoutMs != -1 && (topics != null || regex != null) && owned != null;
  }
}
