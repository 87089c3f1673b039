package io.castellan.kafka.protocol.record;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Uint16;
import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;

/**
 * Sets the voters of the quorum, from the moment it is appended (KIP-853).
 *
 * @param version the version in which the record is serialized
 */
@Versions(last = 0, flexibleSince = 0)
public record VotersRecord(short version, List<Voter> voters) implements RaftControlRecord {

  /** A member of the quorum. */
  public record Voter(
      int voterId,
      Uuid voterDirectoryId,
      List<Endpoint> endpoints,
      KRaftVersionFeature kRaftVersionFeature) {}

  /** The address of a controller listener. */
  public record Endpoint(String name, String host, @Uint16 int port) {}

  /** The levels of {@code kraft.version} that the voter supports. */
  public record KRaftVersionFeature(short minSupportedVersion, short maxSupportedVersion) {}
}
