package io.castellan.server.zk.ensemble.quorum;

import io.castellan.server.config.Membership;

/**
 * One server's view of the ensemble config: the active config and, between proposal and activation,
 * the next one (ZOOKEEPER-107). While both exist, every decision needs a quorum of both. Owned by
 * the ensemble lane.
 *
 * <p>Each change is persisted before it is acknowledged; see {@link
 * io.castellan.server.zk.ensemble.Step.KeepProposal} and {@link
 * io.castellan.server.zk.ensemble.Step.Activate}.
 */
public final class Roster {
  private final boolean changeable;
  private Membership active;
  private Membership lastSeen;
  private Electorate electorate;

  /**
   * Creates the state at startup.
   *
   * @param active the active config
   * @param lastSeen the last proposed config; one older than the active config is a leftover from a
   *     crash and is ignored
   * @param changeable the value of {@code reconfigEnabled}; if false, the server uses its own file
   *     and ignores configs from peers
   */
  public Roster(Membership active, Membership lastSeen, boolean changeable) {
    this.changeable = changeable;
    this.active = active;
    this.lastSeen = changeable && lastSeen.version() > active.version() ? lastSeen : active;
    this.electorate = electorateNow();
  }

  public boolean isChangeable() {
    return changeable;
  }

  public Membership active() {
    return active;
  }

  /** Returns the last proposed config, which is the active one if no reconfig is pending. */
  public Membership lastSeen() {
    return lastSeen;
  }

  /** Returns whether a config has been proposed but not yet activated. */
  public boolean isChanging() {
    return lastSeen.version() > active.version();
  }

  public Electorate electorate() {
    return electorate;
  }

  /**
   * Records a proposed config if it is newer than the last one seen.
   *
   * @return whether the state changed
   */
  public boolean propose(Membership next) {
    if (!changeable || next.version() <= lastSeen.version()) {
      return false;
    }
    lastSeen = next;
    electorate = electorateNow();
    return true;
  }

  /**
   * Replaces a config proposed by an earlier leader with the new leader's last config.
   *
   * @return whether the state changed
   */
  public boolean proposeInstead(Membership next) {
    if (!changeable || next.version() == lastSeen.version() || next.version() < active.version()) {
      return false;
    }
    lastSeen = next;
    electorate = electorateNow();
    return true;
  }

  /**
   * Activates a config if it is newer than the active one.
   *
   * @return whether the state changed
   */
  public boolean activate(Membership next) {
    if (!changeable || next.version() <= active.version()) {
      return false;
    }
    active = next;
    if (next.version() > lastSeen.version()) {
      lastSeen = next;
    }
    electorate = electorateNow();
    return true;
  }

  private Electorate electorateNow() {
    QuorumRule current = QuorumRule.of(active);
    return isChanging()
        ? Electorate.between(current, QuorumRule.of(lastSeen))
        : Electorate.of(current);
  }
}
