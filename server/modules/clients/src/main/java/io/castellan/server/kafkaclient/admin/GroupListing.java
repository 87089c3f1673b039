package io.castellan.server.kafkaclient.admin;

/**
 * A group as ListGroups reports it, with the broker that coordinates it.
 *
 * @param type classic, consumer, share or streams; empty before Kafka 3.8
 * @param protocolType such as consumer or connect; empty for a group that only commits offsets
 * @param state empty before Kafka 2.6
 */
public record GroupListing(
    String id, int coordinatorId, String type, String protocolType, String state) {
  /** Returns whether this is a share group (KIP-932), which has start offsets, not commits. */
  public boolean isShareGroup() {
    return type.equalsIgnoreCase("share") || protocolType.equals("share");
  }
}
