package io.castellan.server.zk.zab.quorum;

import java.util.Set;

/**
 * Majority quorums: a quorum is more than half of the voters. If there are no voters, no set is a
 * quorum.
 */
public record MajorityQuorumVerifier(Set<Long> voters) implements ZabQuorumVerifier {
  public MajorityQuorumVerifier {
    voters = Set.copyOf(voters);
  }

  @Override
  public long weight(long serverId) {
    return voters.contains(serverId) ? 1 : 0;
  }

  @Override
  public boolean isQuorum(Set<Long> serverIds) {
    int count = 0;
    for (long id : serverIds) {
      if (voters.contains(id)) {
        count++;
      }
    }
    return count > voters.size() / 2;
  }
}
