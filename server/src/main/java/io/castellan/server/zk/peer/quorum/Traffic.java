package io.castellan.server.zk.peer.quorum;

import io.castellan.server.zk.ensemble.PeerMessage;
import io.castellan.server.zk.ensemble.Zxid;
import io.castellan.server.zk.metrics.QuorumMetrics;
import io.castellan.zk.protocol.quorum.QuorumPacket;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.ToIntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Updates Apache ZooKeeper's quorum metrics from Zab messages, and logs learner syncs. Owned by the
 * ensemble lane.
 */
final class Traffic {
  private static final Logger log = LoggerFactory.getLogger(Traffic.class);

  private final QuorumMetrics metrics;
  private final LongFunction<String> names;
  private final ToIntFunction<Boolean> inFlight;

  /**
   * Creates the recorder.
   *
   * @param names maps a connection to the learner's name for log messages
   * @param inFlight returns the number of syncs in progress: SNAP syncs for true, other syncs for
   *     false
   */
  Traffic(QuorumMetrics metrics, LongFunction<String> names, ToIntFunction<Boolean> inFlight) {
    this.metrics = metrics;
    this.names = names;
    this.inFlight = inFlight;
  }

  /**
   * Records a sent message.
   *
   * @param bytes the packet size, or 0 if no recipient was connected
   */
  void onSent(List<Long> to, PeerMessage message, int bytes) {
    if (message instanceof PeerMessage.Proposal) {
      metrics.onProposed(Math.max(0, bytes - QuorumPacket.FRAME_BYTES));
    } else if (message instanceof PeerMessage.Commit) {
      metrics.onCommitted();
    } else if (message instanceof PeerMessage.Diff diff) {
      metrics.onDiff(inFlight.applyAsInt(false));
      log.info("Sending DIFF to {} zxid={}", name(to), Zxid.hex(diff.zxid()));
    } else if (message instanceof PeerMessage.Truncate truncate) {
      metrics.onDiff(inFlight.applyAsInt(false));
      log.info("Sending TRUNC to {} zxid={}", name(to), Zxid.hex(truncate.zxid()));
    } else if (message instanceof PeerMessage.WholeState whole) {
      metrics.onSnapshot(inFlight.applyAsInt(true));
      log.info("Sending SNAP to {} zxid={}", name(to), Zxid.hex(whole.image().zxid()));
    } else if (message instanceof PeerMessage.UpToDate) {
      to.forEach(
          connection -> log.info("Sync complete, sending UPTODATE to {}", names.apply(connection)));
    } else if (message instanceof PeerMessage.Revalidated) {
      metrics.onRevalidated();
    }
  }

  /** Returns the name of the single recipient of a sync message. */
  private String name(List<Long> to) {
    return names.apply(to.get(0));
  }

  void onReceived(PeerMessage message) {
    if (message instanceof PeerMessage.Proposal) {
      metrics.onProposalReceived();
    } else if (message instanceof PeerMessage.Commit) {
      metrics.onCommitReceived();
    }
  }
}
