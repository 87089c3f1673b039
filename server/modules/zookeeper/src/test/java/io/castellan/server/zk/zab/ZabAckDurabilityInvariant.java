package io.castellan.server.zk.zab;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.Map;

/**
 * Invariant: everything that a server has acknowledged to its leader survives any crash:
 * acceptedEpoch, currentEpoch and each acknowledged transaction. A server also never acknowledges a
 * zxid from an epoch below its acceptedEpoch.
 */
final class ZabAckDurabilityInvariant {
  private final Map<Long, AckedState> ackedByServer = new HashMap<>();

  /** Maps each epoch to the last zxid in its leader's log at the start of that epoch. */
  private final Map<Long, Long> initialZxidByEpoch = new HashMap<>();

  /**
   * The epochs and the zxid that one server has acknowledged, and that must therefore be on its
   * disk.
   */
  private static final class AckedState {
    long acceptedEpoch;
    long currentEpoch;
    long zxid;

    /**
     * The zxid to which the leader of a later epoch truncated this server's log. If the server
     * crashes before it writes the new currentEpoch, its log may end at this zxid, although the
     * server had acknowledged later transactions. That is allowed, because the new leader has every
     * committed transaction.
     */
    long truncatedZxid = Long.MAX_VALUE;
  }

  private AckedState of(long server) {
    return ackedByServer.computeIfAbsent(server, id -> new AckedState());
  }

  /**
   * Records the epoch or zxid that a server acknowledges by sending the given Zab message. From
   * then on, that value must be on the server's disk.
   *
   * @param historyZxid for a NEWLEADER or its ACK, the last zxid of the synced history
   */
  void onSent(long server, long epoch, ZabMessage message, long historyZxid) {
    AckedState acked = of(server);
    if (message instanceof ZabMessage.NewLeader newLeader) {
      acked.truncatedZxid = Long.MAX_VALUE;
      if (Zxid.epoch(historyZxid) < newLeader.epoch()) {
        // Record the last zxid that the leader had when this epoch began. Ignore later NEWLEADER
        // messages whose history already includes transactions of this epoch.
        initialZxidByEpoch.putIfAbsent(newLeader.epoch(), historyZxid);
      }
    } else if (message instanceof ZabMessage.AckEpoch) {
      acked.acceptedEpoch = Math.max(acked.acceptedEpoch, epoch);
    } else if (message instanceof ZabMessage.Ack ack) {
      assertTrue(
          Zxid.epoch(ack.zxid()) >= acked.acceptedEpoch,
          () ->
              "server "
                  + server
                  + " acknowledged zxid "
                  + Zxid.hex(ack.zxid())
                  + " from an epoch below its acceptedEpoch");
      if (Zxid.isFirst(ack.zxid())) {
        if (acked.currentEpoch < Zxid.epoch(ack.zxid())) {
          // NEWLEADER is acknowledged twice; only the first ACK counts
          acked.currentEpoch = Zxid.epoch(ack.zxid());
          acked.zxid = Math.max(acked.zxid, historyZxid);
          acked.truncatedZxid = Long.MAX_VALUE;
        }
      } else {
        acked.zxid = Math.max(acked.zxid, ack.zxid());
      }
    }
  }

  /** Records that a TRUNC or SNAP truncated a server's history to {@code zxid}. */
  void onTruncated(long server, long zxid) {
    AckedState acked = of(server);
    acked.zxid = Math.min(acked.zxid, zxid);
    acked.truncatedZxid = Math.min(acked.truncatedZxid, zxid);
  }

  /** Checks that a restarted server still has everything that it acknowledged. */
  void onStarted(long server, long acceptedEpoch, long currentEpoch, long lastZxid) {
    AckedState acked = of(server);
    assertTrue(
        acceptedEpoch >= acked.acceptedEpoch,
        () -> "server " + server + " lost its acceptedEpoch " + acked.acceptedEpoch);
    assertTrue(
        currentEpoch >= acked.currentEpoch,
        () -> "server " + server + " lost its currentEpoch " + acked.currentEpoch);
    assertTrue(
        lastZxid >= acked.zxid,
        () -> "server " + server + " lost acknowledged zxid " + Zxid.hex(acked.zxid));
    assertTrue(acceptedEpoch >= currentEpoch, "acceptedEpoch must not be lower than currentEpoch");
    long history = Math.min(initialZxidByEpoch.getOrDefault(currentEpoch, 0L), acked.truncatedZxid);
    assertTrue(
        lastZxid >= history,
        () ->
            "server "
                + server
                + " has currentEpoch "
                + currentEpoch
                + ", whose initial history ends at "
                + Zxid.hex(history)
                + ", but its last zxid is "
                + Zxid.hex(lastZxid));
  }
}
