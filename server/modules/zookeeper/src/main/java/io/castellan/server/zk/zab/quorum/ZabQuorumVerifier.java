package io.castellan.server.zk.zab.quorum;

import io.castellan.server.config.Membership;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Decides whether a set of voters is a quorum of one config. Any two quorums share a voter.
 * Immutable.
 */
public sealed interface ZabQuorumVerifier
    permits MajorityQuorumVerifier, HierarchicalQuorumVerifier {
  /**
   * Returns a hierarchical verifier if the config defines groups, otherwise a majority verifier.
   */
  static ZabQuorumVerifier of(Membership membership) {
    Set<Long> voters = membership.voters();
    if (membership.groups().isEmpty()) {
      return new MajorityQuorumVerifier(voters);
    }
    Map<Long, Long> groups = new HashMap<>(membership.groups());
    groups.keySet().retainAll(voters);
    return new HierarchicalQuorumVerifier(groups, membership.weights());
  }

  Set<Long> voters();

  /** Returns the server's voting weight, or 0 for a non-voter. */
  long weight(long serverId);

  /** Returns whether the servers form a quorum. Non-voters in the set are ignored. */
  boolean isQuorum(Set<Long> serverIds);
}
