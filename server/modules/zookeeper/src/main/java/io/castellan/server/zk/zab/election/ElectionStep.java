package io.castellan.server.zk.zab.election;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the leader election state machine returns after it handles a message or a timer.
 *
 * @param notifications the notifications to send
 * @param result the election's outcome, or null while the election continues
 */
public record ElectionStep(
    List<OutboundNotification> notifications, @Nullable ZabElectionResult result) {
  /** The outcome of a leader election step that sends no notifications and elects no leader. */
  public static final ElectionStep NONE = new ElectionStep(List.of(), null);
}
