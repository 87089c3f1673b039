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

  /** Returns a verifier for a single config. */
  public static JointQuorumVerifier of(ZabQuorumVerifier current) {
    return new JointQuorumVerifier(List.of(current));
  }

  /** Returns a verifier that requires a quorum of both configs. */
  public static JointQuorumVerifier between(ZabQuorumVerifier current, ZabQuorumVerifier next) {
    return new JointQuorumVerifier(List.of(current, next));
  }

  /** Returns the servers that vote in either config. */
  public Set<Long> voters() {
    return voters;
  }

  /** Returns whether the server votes in either config. */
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
   * Returns the higher of the server's weights in the active and the proposed config, or 0 if the
   * server may not be elected. A server with a weight only in the proposed config must be
   * electable, because it may be the only server that has every transaction committed under that
   * config.
   */
  public long weight(long serverId) {
    return mayLead(serverId)
        ? verifiers.stream().mapToLong(verifier -> verifier.weight(serverId)).max().orElse(0)
        : 0;
  }

  /**
   * Returns whether the servers form a quorum of the active config, ignoring any proposed config.
   * Such a quorum is enough for a server to join an established leader. If the proposed config had
   * been committed, a quorum of the active config would have known that config and used it to elect
   * the leader. Requiring a quorum of both configs would leave a server waiting forever if no other
   * server had seen the proposed config.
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
