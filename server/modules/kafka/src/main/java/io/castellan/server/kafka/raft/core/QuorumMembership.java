package io.castellan.server.kafka.raft.core;

import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.record.KRaftVersionRecord;
import io.castellan.kafka.protocol.record.RaftControlRecord;
import io.castellan.kafka.protocol.record.VotersRecord;
import io.castellan.server.config.HostPort;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * What the control records of a log or snapshot say about the quorum.
 *
 * @param voters empty if the voters are static, or have yet to be fetched
 */
public record QuorumMembership(int kraftVersion, VoterSet voters) {
  /** The highest supported {@code kraft.version}. */
  public static final int MAX_KRAFT_VERSION = 1;

  /** The membership before any control record. */
  public static final QuorumMembership STATIC = new QuorumMembership(0, VoterSet.EMPTY);

  /**
   * Returns the membership after a control record.
   *
   * @throws DecodeException if the record sets an unknown {@code kraft.version}
   */
  public QuorumMembership apply(RaftControlRecord record) {
    if (record instanceof KRaftVersionRecord version) {
      if (version.kRaftVersion() < 0 || version.kRaftVersion() > MAX_KRAFT_VERSION) {
        throw new DecodeException(
            "kraft.version " + version.kRaftVersion() + " is not supported (expected: 0 or 1)");
      }
      return new QuorumMembership(version.kRaftVersion(), voters);
    }
    return record instanceof VotersRecord set
        ? new QuorumMembership(
            kraftVersion, new VoterSet(set.voters().stream().map(QuorumMembership::voter).toList()))
        : this;
  }

  /** Returns the control records that state this membership. */
  public List<RaftControlRecord> toRecords() {
    List<RaftControlRecord> records = new ArrayList<>();
    if (kraftVersion > 0) {
      records.add(new KRaftVersionRecord((short) 0, (short) kraftVersion));
    }
    if (voters.size() > 0) {
      records.add(record(voters));
    }
    return records;
  }

  static VotersRecord record(VoterSet voters) {
    return new VotersRecord(
        (short) 0, voters.voters().stream().map(QuorumMembership::record).toList());
  }

  private static VotersRecord.Voter record(Voter voter) {
    return new VotersRecord.Voter(
        voter.id(),
        voter.key().directoryId(),
        voter.endpoints().entrySet().stream()
            .map(e ->
                new VotersRecord.Endpoint(e.getKey(), e.getValue().host(), e.getValue().port()))
            .toList(),
        new VotersRecord.KRaftVersionFeature(
            (short) voter.minKraftVersion(), (short) voter.maxKraftVersion()));
  }

  private static Voter voter(VotersRecord.Voter record) {
    Map<String, HostPort> endpoints = new LinkedHashMap<>();
    record.endpoints().forEach(e -> endpoints.put(e.name(), new HostPort(e.host(), e.port())));
    return new Voter(
        new ReplicaKey(record.voterId(), record.voterDirectoryId()),
        endpoints,
        record.kRaftVersionFeature().minSupportedVersion(),
        record.kRaftVersionFeature().maxSupportedVersion());
  }
}
