package io.castellan.server.tool.storagetool;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.security.KafkaAclEntry;
import java.util.UUID;

/**
 * The ids that a conversion or a format has to make up. They are hashes and not random, so that
 * every run on every node gives the same ones, and a revert can tell which topic ids ZooKeeper does
 * not know.
 */
public final class DerivedIds {
  private DerivedIds() {}

  /** Returns the id for a topic that was created before Kafka 2.8, and never got one. */
  public static Uuid topic(String clusterId, String topic) {
    return of("topic", clusterId, topic);
  }

  /** Returns the id of a voter's metadata directory, which the other voters must know. */
  public static Uuid voterDirectory(String clusterId, int nodeId) {
    return of("directory", clusterId, Integer.toString(nodeId));
  }

  public static Uuid acl(String path, KafkaAclEntry entry) {
    return of(
        "acl",
        path,
        entry.principal(),
        entry.host(),
        entry.operation().name(),
        Boolean.toString(entry.allows()));
  }

  private static Uuid of(String... parts) {
    UUID hash = UUID.nameUUIDFromBytes(String.join("\0", parts).getBytes(UTF_8));
    // Without the top bit, the text cannot start with "-", which tools would take for an option.
    return new Uuid(hash.getMostSignificantBits() & Long.MAX_VALUE, hash.getLeastSignificantBits());
  }
}
