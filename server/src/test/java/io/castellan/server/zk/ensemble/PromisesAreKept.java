package io.castellan.server.zk.ensemble;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.Map;

/**
 * Invariant: everything that a server has acknowledged to its leader survives any crash:
 * acceptedEpoch, currentEpoch and each acknowledged transaction. A server also never acknowledges a
 * zxid from an epoch below its acceptedEpoch.
 */
final class PromisesAreKept {
  private final Map<Long, Promises> promises = new HashMap<>();

  /** The last zxid of each epoch's initial history. */
  private final Map<Long, Long> historyOf = new HashMap<>();

  /** The state that one server has acknowledged as durable. */
  private static final class Promises {
    long acceptedEpoch;
    long currentEpoch;
    long zxid;

    /**
     * The zxid to which a later leader truncated the current epoch's history. That leader has every
     * committed transaction, so a crash before the new currentEpoch is written leaves a shorter
     * history but loses nothing.
     */
    long cutZxid = Long.MAX_VALUE;
  }

  private Promises of(long server) {
    return promises.computeIfAbsent(server, id -> new Promises());
  }

  /**
   * Records what a sent message claims to be durable.
   *
   * @param historyZxid the last zxid of the history that a NEWLEADER or its ACK refers to
   */
  void onSent(long server, long epoch, PeerMessage message, long historyZxid) {
    Promises made = of(server);
    if (message instanceof PeerMessage.HistoryEnd end) {
      made.cutZxid = Long.MAX_VALUE;
      if (Zxid.epoch(historyZxid) < end.epoch()) {
        // otherwise this NEWLEADER goes to a late learner
        historyOf.putIfAbsent(end.epoch(), historyZxid);
      }
    } else if (message instanceof PeerMessage.EpochPromise) {
      made.acceptedEpoch = Math.max(made.acceptedEpoch, epoch);
    } else if (message instanceof PeerMessage.Ack ack) {
      assertTrue(
          Zxid.epoch(ack.zxid()) >= made.acceptedEpoch,
          () ->
              "server "
                  + server
                  + " acknowledged zxid "
                  + Zxid.hex(ack.zxid())
                  + " from an epoch below its acceptedEpoch");
      if (Zxid.isFirst(ack.zxid())) {
        if (made.currentEpoch < Zxid.epoch(ack.zxid())) {
          // NEWLEADER is acknowledged twice; only the first ACK counts
          made.currentEpoch = Zxid.epoch(ack.zxid());
          made.zxid = Math.max(made.zxid, historyZxid);
          made.cutZxid = Long.MAX_VALUE;
        }
      } else {
        made.zxid = Math.max(made.zxid, ack.zxid());
      }
    }
  }

  /** Records that a TRUNC or SNAP cut a server's history back to {@code zxid}. */
  void onCut(long server, long zxid) {
    Promises made = of(server);
    made.zxid = Math.min(made.zxid, zxid);
    made.cutZxid = Math.min(made.cutZxid, zxid);
  }

  /** Checks that a restarted server still has everything that it acknowledged. */
  void onStarted(long server, long acceptedEpoch, long currentEpoch, long lastZxid) {
    Promises made = of(server);
    assertTrue(
        acceptedEpoch >= made.acceptedEpoch,
        () -> "server " + server + " lost its acceptedEpoch " + made.acceptedEpoch);
    assertTrue(
        currentEpoch >= made.currentEpoch,
        () -> "server " + server + " lost its currentEpoch " + made.currentEpoch);
    assertTrue(
        lastZxid >= made.zxid,
        () -> "server " + server + " lost acknowledged zxid " + Zxid.hex(made.zxid));
    assertTrue(acceptedEpoch >= currentEpoch, "acceptedEpoch must not be lower than currentEpoch");
    long history = Math.min(historyOf.getOrDefault(currentEpoch, 0L), made.cutZxid);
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
