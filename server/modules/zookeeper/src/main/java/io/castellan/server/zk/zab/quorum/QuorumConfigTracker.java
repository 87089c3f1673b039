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
   * Creates the tracker from the ensemble configs found on disk at startup.
   *
   * @param active the active config
   * @param lastSeen the last proposed config; it is ignored if a crash left it older than the
   *     active config
   * @param reconfigEnabled whether dynamic reconfiguration is enabled; if false, the server ignores
   *     configs from peers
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

  /**
   * Returns the most recently proposed ensemble config. If no reconfig is pending, that is the
   * active config.
   */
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
   * Records a proposed ensemble config if its version is newer than that of the last config seen.
   *
   * @return whether the config was recorded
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
   * Replaces this server's pending ensemble config with the one that the new leader sent. The
   * pending config may have been proposed by an earlier leader.
   *
   * @return whether the pending config was replaced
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
   * Makes the given ensemble config the active one, if its version is newer than the active
   * config's.
   *
   * @return whether the config was activated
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
