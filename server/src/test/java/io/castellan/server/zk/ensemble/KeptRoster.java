package io.castellan.server.zk.ensemble;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.simulation.Disk;
import io.castellan.server.zk.ensemble.election.Candidacy;
import io.castellan.server.zk.ensemble.quorum.Roster;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The active and proposed config of a simulated server, on a disk where only fsynced writes are
 * sure to survive a crash.
 */
final class KeptRoster {
  private static final String ACTIVE = "config";
  private static final String NEXT = "config.next";

  private final Disk<?> disk;
  private final long serverId;
  private final boolean changeable;
  private final boolean forgetful;
  private Roster roster;

  /**
   * Creates the store.
   *
   * @param forgetful whether to omit the fsync after each write
   */
  KeptRoster(Disk<?> disk, long serverId, Membership first, boolean changeable, boolean forgetful) {
    this.disk = disk;
    this.serverId = serverId;
    this.changeable = changeable;
    this.forgetful = forgetful;
    disk.writeForced(ACTIVE, first.text());
    disk.writeForced(NEXT, first.text());
    this.roster = read();
  }

  private Roster read() {
    return new Roster(membership(ACTIVE), membership(NEXT), changeable);
  }

  private Membership membership(String file) {
    return Membership.parse(Objects.requireNonNull(disk.read(file)));
  }

  /** Reloads the config from disk, as after a process restart. */
  void restart() {
    roster = read();
  }

  Roster now() {
    return roster;
  }

  /** Returns the state with which the server enters an election. */
  Candidacy candidacy(long lastZxid, long currentEpoch) {
    ServerLine own = roster.active().find(serverId);
    boolean observes = own != null && own.observer();
    return new Candidacy(
        roster.electorate(), lastZxid, currentEpoch, observes, roster.active().text());
  }

  /**
   * Returns the config received from another server if it is newer than the active one, otherwise
   * null.
   */
  @Nullable Membership newer(@Nullable String text) {
    if (!changeable || text == null || text.isEmpty()) {
      return null;
    }
    Membership theirs = Membership.parse(text);
    return theirs.version() > roster.active().version() ? theirs : null;
  }

  void write(Step.KeepProposal step) {
    write(NEXT, step.next());
  }

  void write(Step.Activate step) {
    write(ACTIVE, step.active());
  }

  private void write(String file, Membership membership) {
    if (forgetful) {
      disk.write(file, membership.text());
    } else {
      disk.writeForced(file, membership.text());
    }
  }
}
