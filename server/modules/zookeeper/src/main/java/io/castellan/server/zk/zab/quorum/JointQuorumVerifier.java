package io.castellan.server.zk.zab.quorum;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks for a quorum of the active config and, while a reconfig is pending, of the proposed config
 * as well. Immutable.
 */
public final class JointQuorumVerifier {
  private final List<ZabQuorumVerifier> verifiers;
  private final Set<Long> voters;

  private JointQuorumVerifier(List<ZabQuorumVerifier> verifiers) {
    this.verifiers = verifiers;
    // the voter IDs are sorted so that iteration order is deterministic in simulations
    Set<Long> all = new TreeSet<>();
    verifiers.forEach(verifier -> all.addAll(verifier.voters()));
    this.voters = Collections.unmodifiableSet(all);
  }

  /**
   * Returns a quorum verifier that checks only one ensemble config, for use when no reconfig is
   * pending.
   */
  public static JointQuorumVerifier of(ZabQuorumVerifier current) {
    return new JointQuorumVerifier(List.of(current));
  }

  /**
   * Returns a quorum verifier for a pending reconfig, which requires a quorum of both the current
   * and the proposed config.
   */
  public static JointQuorumVerifier between(ZabQuorumVerifier current, ZabQuorumVerifier next) {
    return new JointQuorumVerifier(List.of(current, next));
  }

  /** Returns the servers that are voters in the active config or in the proposed config. */
  public Set<Long> voters() {
    return voters;
  }

  /** Returns whether the server is a voter in the active config or in the proposed config. */
  public boolean isVoter(long serverId) {
    return voters.contains(serverId);
  }

  /**
   * Returns whether the server may be elected, which requires it to be a voter in the active
   * config. A server that is a voter only in the proposed config must not vote for itself, because
   * the other servers could never agree on that vote.
   */
  public boolean mayLead(long serverId) {
    return verifiers.get(0).voters().contains(serverId);
  }

  /**
   * Returns the server's voting weight: the higher of its weights in the active and the proposed
   * config. Returns 0 if the server is not a voter in the active config. The proposed weight counts
   * so that the server stays electable, because it may be the only one with every transaction
   * committed under the proposed config.
   */
  public long weight(long serverId) {
    return mayLead(serverId)
        ? verifiers.stream().mapToLong(verifier -> verifier.weight(serverId)).max().orElse(0)
        : 0;
  }

  /**
   * Returns whether the given servers form a quorum of the active config, ignoring any proposed
   * config.
   *
   * <p>A server uses this check to join an established leader. It may be the only server that has
   * seen the proposed config, so requiring a quorum of both configs could block it forever.
   *
   * <p>Ignoring the proposed config is safe. If that config had been committed, a quorum of the
   * active config would know about the commit and would have elected the leader under the new
   * config.
   */
  public boolean isCurrentQuorum(Set<Long> serverIds) {
    return verifiers.get(0).isQuorum(serverIds);
  }

  /**
   * Returns whether the servers form a quorum of the active config and, during a reconfig, also of
   * the proposed config.
   */
  public boolean isQuorum(Set<Long> serverIds) {
    for (ZabQuorumVerifier verifier : verifiers) {
      if (!verifier.isQuorum(serverIds)) {
        return false;
      }
    }
    return true;
  }
}
