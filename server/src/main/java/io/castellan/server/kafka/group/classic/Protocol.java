package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.Bytes;
import java.util.List;

/**
 * One assignment strategy that a member offers, with what it wants to tell the leader.
 *
 * @param name of the strategy ("range")
 * @param metadata opaque to us, but for the consumer protocol's subscription
 */
public record Protocol(String name, Bytes metadata) {

  /** The size of the names and the metadata of a member's protocols. */
  static long bytes(List<Protocol> protocols) {
    long bytes = 0;
    for (Protocol protocol : protocols) {
      bytes += (long) protocol.name.length() + protocol.metadata.size();
    }
    return bytes;
  }
}
