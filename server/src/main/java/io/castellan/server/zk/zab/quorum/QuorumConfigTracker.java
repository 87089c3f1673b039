package io.castellan.server.zk.zab.quorum;

import io.castellan.server.config.Membership;

/**
 * One server's view of the ensemble config: the active config and, between proposal and activation,
 * the next one (ZOOKEEPER-107). While both exist, every decision needs a quorum of both. Owned by
 * the ensemble lane.
 *
 * <p>Each change is persisted before it is acknowledged; see {@link
 * io.castellan.server.zk.zab.ZabAction.WriteNextConfig} and {@link
 * io.castellan.server.zk.zab.ZabAction.ActivateConfig}.
 */
public final class QuorumConfigTracker {
  private final boolean reconfigEnabled;
  private Membership active;
  private Membership lastSeen;
  private JointQuorumVerifier quorumVerifier;

  /**
   * Creates the state at startup.
   *
   * @param active the active config
   * @param lastSeen the last proposed config; one older than the active config is a leftover from a
   *     crash and is ignored
   * @param reconfigEnabled the value of {@code reconfigEnabled}; if false, the server uses its own
   *     file and ignores configs from peers
   */
  public QuorumConfigTracker(Membership active, Membership lastSeen, boolean reconfigEnabled) {
    this.reconfigEnabled = reconfigEnabled;
    this.active = active;
    this.lastSeen = reconfigEnabled && lastSeen.version() > active.version() ? lastSeen : active;
    this.quorumVerifier = buildVerifier();
  }

  public boolean isReconfigEnabled() {
    return reconfigEnabled;
  }

  public Membership active() {
    return active;
  }

  /** Returns the last proposed config, which is the active one if no reconfig is pending. */
  public Membership lastSeen() {
    return lastSeen;
  }

  /** Returns whether a config has been proposed but not yet activated. */
  public boolean isReconfigPending() {
    return lastSeen.version() > active.version();
  }

  public JointQuorumVerifier quorumVerifier() {
    return quorumVerifier;
  }

  /**
   * Records a proposed config if it is newer than the last one seen.
   *
   * @return whether the state changed
   */
  public boolean propose(Membership next) {
    if (!reconfigEnabled || next.version() <= lastSeen.version()) {
      return false;
    }
    lastSeen = next;
    quorumVerifier = buildVerifier();
    return true;
  }

  /**
   * Replaces the proposed config, which may be left over from an earlier leader, with the latest
   * config that the new leader sent.
   *
   * @return whether the state changed
   */
  public boolean replaceProposed(Membership next) {
    if (!reconfigEnabled
        || next.version() == lastSeen.version()
        || next.version() < active.version()) {
      return false;
    }
    lastSeen = next;
    quorumVerifier = buildVerifier();
    return true;
  }

  /**
   * Activates a config if it is newer than the active one.
   *
   * @return whether the state changed
   */
  public boolean activate(Membership next) {
    if (!reconfigEnabled || next.version() <= active.version()) {
      return false;
    }
    active = next;
    if (next.version() > lastSeen.version()) {
      lastSeen = next;
    }
    quorumVerifier = buildVerifier();
    return true;
  }

  private JointQuorumVerifier buildVerifier() {
    ZabQuorumVerifier current = ZabQuorumVerifier.of(active);
    return isReconfigPending()
        ? JointQuorumVerifier.between(current, ZabQuorumVerifier.of(lastSeen))
        : JointQuorumVerifier.of(current);
  }
}
