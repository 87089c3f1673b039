package io.castellan.kafka.protocol.record;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;

/**
 * The first record of a leader's epoch.
 *
 * @param version the version in which the record is serialized
 */
@Versions(last = 1, flexibleSince = 0)
public record LeaderChangeMessage(
    short version, int leaderId, List<Voter> voters, List<Voter> grantingVoters)
    implements RaftControlRecord {

  /** A member of the quorum. */
  public record Voter(int voterId, @Since(1) Uuid voterDirectoryId) {}
}
