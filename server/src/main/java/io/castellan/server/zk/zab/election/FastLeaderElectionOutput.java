package io.castellan.server.zk.zab.election;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The output of one election event.
 *
 * @param notifications the notifications to send
 * @param result the outcome, or null while the election continues
 */
public record FastLeaderElectionOutput(
    List<OutboundElectionNotification> notifications, @Nullable ZabElectionResult result) {
  /** An output with no notifications to send and no result. */
  public static final FastLeaderElectionOutput NONE = new FastLeaderElectionOutput(List.of(), null);
}
