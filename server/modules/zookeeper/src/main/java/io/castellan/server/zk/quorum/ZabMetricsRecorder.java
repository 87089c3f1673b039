package io.castellan.server.zk.quorum;

import io.castellan.server.zk.metrics.QuorumMetrics;
import io.castellan.server.zk.zab.ZabMessage;
import io.castellan.server.zk.zab.Zxid;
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
final class ZabMetricsRecorder {
  private static final Logger log = LoggerFactory.getLogger(ZabMetricsRecorder.class);

  private final QuorumMetrics metrics;
  private final LongFunction<String> names;
  private final ToIntFunction<Boolean> syncsInFlight;

  /**
   * Creates the recorder of Zab metrics.
   *
   * @param names maps a connection to the learner's name for log messages
   * @param syncsInFlight returns the number of SNAP syncs in progress if its argument is true, and
   *     the number of other syncs if it is false
   */
  ZabMetricsRecorder(
      QuorumMetrics metrics, LongFunction<String> names, ToIntFunction<Boolean> syncsInFlight) {
    this.metrics = metrics;
    this.names = names;
    this.syncsInFlight = syncsInFlight;
  }

  /**
   * Updates the quorum metrics for a Zab message that was sent.
   *
   * @param bytes the packet size, or 0 if no recipient was connected
   */
  void onSent(List<Long> to, ZabMessage message, int bytes) {
    if (message instanceof ZabMessage.Proposal) {
      metrics.onProposed(Math.max(0, bytes - QuorumPacket.FRAME_BYTES));
    } else if (message instanceof ZabMessage.Commit) {
      metrics.onCommitted();
    } else if (message instanceof ZabMessage.Diff diff) {
      metrics.onDiff(syncsInFlight.applyAsInt(false));
      log.info("Sending DIFF to {} zxid={}", name(to), Zxid.hex(diff.zxid()));
    } else if (message instanceof ZabMessage.Trunc truncate) {
      metrics.onDiff(syncsInFlight.applyAsInt(false));
      log.info("Sending TRUNC to {} zxid={}", name(to), Zxid.hex(truncate.zxid()));
    } else if (message instanceof ZabMessage.Snap snap) {
      metrics.onSnapshot(syncsInFlight.applyAsInt(true));
      log.info("Sending SNAP to {} zxid={}", name(to), Zxid.hex(snap.image().zxid()));
    } else if (message instanceof ZabMessage.UpToDate) {
      to.forEach(
          connection -> log.info("Sync complete, sending UPTODATE to {}", names.apply(connection)));
    } else if (message instanceof ZabMessage.RevalidateResponse) {
      metrics.onRevalidated();
    }
  }

  /**
   * Returns the name of the learner that is being synced, for log messages. A sync message has only
   * one recipient.
   */
  private String name(List<Long> to) {
    return names.apply(to.get(0));
  }

  void onReceived(ZabMessage message) {
    if (message instanceof ZabMessage.Proposal) {
      metrics.onProposalReceived();
    } else if (message instanceof ZabMessage.Commit) {
      metrics.onCommitReceived();
    }
  }
}
