package io.castellan.server.zk.ensemble;

import io.castellan.server.zk.ensemble.quorum.Electorate;
import java.util.HashSet;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Chooses a new leader's epoch (Zab 1.0, discovery): one more than the highest acceptedEpoch in a
 * quorum. A quorum must then confirm it with ACKEPOCH.
 */
final class EpochAgreement {
  private final Electorate electorate;
  private final Set<Long> heard = new HashSet<>();
  private final Set<Long> promised = new HashSet<>();
  private long highestAccepted = -1;
  private long epoch = -1;

  EpochAgreement(Electorate electorate) {
    this.electorate = electorate;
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
  boolean onIntroduction(long serverId, long acceptedEpoch) {
    if (epoch >= 0) {
      return false; // late learners get the epoch that was already chosen
    }
    highestAccepted = Math.max(highestAccepted, acceptedEpoch);
    heard.add(serverId);
    if (!electorate.isQuorum(heard)) {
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
  boolean onPromise(long serverId) {
    promised.add(serverId);
    return isPromised();
  }

  boolean isPromised() {
    return electorate.isQuorum(promised);
  }
}
