package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.Bytes;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A SyncGroup request, independent of its version.
 *
 * @param protocolType the protocol type that the member expects; null in versions before KIP-559
 * @param protocolName the protocol name that the member expects; null in versions before KIP-559
 * @param assignments the assignments by member id; empty unless the sender is the leader
 */
public record ClassicSyncGroupRequest(
    String memberId,
    @Nullable String instanceId,
    int generation,
    @Nullable String protocolType,
    @Nullable String protocolName,
    Map<String, Bytes> assignments) {

  /**
   * Returns whether the request's protocol type and name match the group's (KIP-559). Null values
   * always match.
   */
  public boolean matchesProtocol(String groupProtocolType, @Nullable String groupProtocolName) {
    return (protocolType == null || protocolType.equals(groupProtocolType))
        && (protocolName == null || protocolName.equals(groupProtocolName));
  }

  long assignmentBytes() {
    return assignments.values().stream().mapToLong(Bytes::size).sum();
  }
}
