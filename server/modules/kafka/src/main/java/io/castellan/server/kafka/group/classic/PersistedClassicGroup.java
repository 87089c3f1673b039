package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.Bytes;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A classic group as stored in {@code __consumer_offsets}, with everything a new coordinator needs
 * to restore it.
 *
 * @param protocolType empty for a group that only stores offsets
 * @param stateTimestampMs when the group entered its current state; -1 if unknown
 */
public record PersistedClassicGroup(
    String groupId,
    String protocolType,
    int generation,
    @Nullable String protocolName,
    @Nullable String leaderId,
    long stateTimestampMs,
    List<StoredMember> members) {

  /**
   * A classic group member as stored in the log, with its assignment and its subscription for the
   * group's selected assignment protocol.
   */
  public record StoredMember(
      String memberId,
      @Nullable String instanceId,
      String clientId,
      String clientHost,
      int rebalanceTimeoutMs,
      int sessionTimeoutMs,
      Bytes subscription,
      Bytes assignment) {}
}
