package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.Bytes;
import java.util.List;

/**
 * An assignment protocol that a member supports, with its metadata for the group leader.
 *
 * @param name the protocol name, such as "range"
 * @param metadata opaque to the coordinator, except for consumer protocol subscriptions
 */
public record JoinGroupProtocol(String name, Bytes metadata) {

  /** Returns the total size of the names and metadata of the protocols. */
  static long bytes(List<JoinGroupProtocol> protocols) {
    long bytes = 0;
    for (JoinGroupProtocol protocol : protocols) {
      bytes += (long) protocol.name.length() + protocol.metadata.size();
    }
    return bytes;
  }
}
