package io.castellan.server.zk.zab;

import io.castellan.server.zk.zab.quorum.JointQuorumVerifier;
import java.util.HashSet;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Chooses a new leader's epoch (Zab 1.0, discovery): one more than the highest acceptedEpoch in a
 * quorum. A quorum must then confirm it with ACKEPOCH.
 */
final class ZabEpochNegotiator {
  private final JointQuorumVerifier quorumVerifier;
  private final Set<Long> reported = new HashSet<>();
  private final Set<Long> acked = new HashSet<>();
  private long highestAccepted = -1;
  private long epoch = -1;

  ZabEpochNegotiator(JointQuorumVerifier quorumVerifier) {
    this.quorumVerifier = quorumVerifier;
  }

  /** Returns the new epoch, or empty until a quorum has reported its acceptedEpoch. */
  OptionalLong epoch() {
    return epoch < 0 ? OptionalLong.empty() : OptionalLong.of(epoch);
  }

  /**
   * Records a server's acceptedEpoch.
   *
   * @return whether this call determined the new epoch
   */
  boolean onAcceptedEpoch(long serverId, long acceptedEpoch) {
    if (epoch >= 0) {
      // the epoch is already chosen, and learners that connect later receive it unchanged
      return false;
    }
    highestAccepted = Math.max(highestAccepted, acceptedEpoch);
    reported.add(serverId);
    if (!quorumVerifier.isQuorum(reported)) {
      return false;
    }
    epoch = highestAccepted + 1;
    return true;
  }

  /**
   * Records an ACKEPOCH from a server that is not ahead of the leader.
   *
   * @return whether a quorum has now acknowledged the epoch
   */
  boolean onAckEpoch(long serverId) {
    acked.add(serverId);
    return isAckedByQuorum();
  }

  boolean isAckedByQuorum() {
    return quorumVerifier.isQuorum(acked);
  }
}
