package io.castellan.server.zk.zab;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.simulation.SimulatedDisk;
import io.castellan.server.zk.zab.election.FastLeaderElectionCandidate;
import io.castellan.server.zk.zab.quorum.QuorumConfigTracker;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The active and proposed config of a simulated server, on a disk where only fsynced writes are
 * sure to survive a crash.
 */
final class SimulatedQuorumConfigStore {
  private static final String ACTIVE = "config";
  private static final String NEXT = "config.next";

  private final SimulatedDisk<?> disk;
  private final long serverId;
  private final boolean reconfigEnabled;
  private final boolean skipFsync;
  private QuorumConfigTracker quorumConfig;

  /** The version of the newest config on disk when the server last acknowledged anything. */
  private long ackedVersion;

  private long writtenVersion;

  /**
   * Creates a simulated on-disk store for the ensemble config.
   *
   * @param skipFsync whether to omit the fsync after each write
   */
  SimulatedQuorumConfigStore(
      SimulatedDisk<?> disk,
      long serverId,
      Membership first,
      boolean reconfigEnabled,
      boolean skipFsync) {
    this.disk = disk;
    this.serverId = serverId;
    this.reconfigEnabled = reconfigEnabled;
    this.skipFsync = skipFsync;
    disk.writeAndFsync(ACTIVE, first.text());
    disk.writeAndFsync(NEXT, first.text());
    this.quorumConfig = read();
  }

  private QuorumConfigTracker read() {
    return new QuorumConfigTracker(membership(ACTIVE), membership(NEXT), reconfigEnabled);
  }

  private Membership membership(String file) {
    return Membership.parse(Objects.requireNonNull(disk.read(file)));
  }

  /** Reloads the config from disk, as after a process restart. */
  void restart() {
    quorumConfig = read();
    writtenVersion = storedVersion();
    assertTrue(
        writtenVersion >= ackedVersion,
        () -> "server " + serverId + " lost the config " + Zxid.hex(ackedVersion));
  }

  void onAck() {
    ackedVersion = writtenVersion;
  }

  private long storedVersion() {
    return Math.max(membership(ACTIVE).version(), membership(NEXT).version());
  }

  QuorumConfigTracker current() {
    return quorumConfig;
  }

  /**
   * Returns this simulated server's inputs to leader election, such as its last zxid, currentEpoch
   * and ensemble config.
   */
  FastLeaderElectionCandidate candidateState(
      long lastZxid, long currentEpoch, long lostZxid, long epochEnd) {
    ServerLine own = quorumConfig.active().find(serverId);
    boolean observes = own != null && own.observer();
    return new FastLeaderElectionCandidate(
        quorumConfig.quorumVerifier(),
        lastZxid,
        currentEpoch,
        lostZxid,
        epochEnd,
        observes,
        quorumConfig.active().text());
  }

  /**
   * Parses an ensemble config received from another server. Returns null unless that config is
   * newer than this server's active config.
   */
  @Nullable Membership parseIfNewer(@Nullable String text) {
    if (!reconfigEnabled || text == null || text.isEmpty()) {
      return null;
    }
    Membership received = Membership.parse(text);
    return received.version() > quorumConfig.active().version() ? received : null;
  }

  void write(ZabAction.WriteNextConfig action) {
    write(NEXT, action.next());
  }

  void write(ZabAction.ActivateConfig action) {
    write(ACTIVE, action.active());
  }

  private void write(String file, Membership membership) {
    if (skipFsync) {
      disk.write(file, membership.text());
    } else {
      disk.writeAndFsync(file, membership.text());
    }
    writtenVersion = storedVersion();
    // A leader replaces a proposed config that was never committed.
    ackedVersion = Math.min(ackedVersion, writtenVersion);
  }
}
