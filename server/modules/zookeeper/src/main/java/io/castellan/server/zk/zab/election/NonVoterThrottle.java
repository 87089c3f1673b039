package io.castellan.server.zk.zab.election;

import io.castellan.zk.protocol.quorum.ElectionMessage;
import java.util.HashMap;
import java.util.Map;

/**
 * Rate-limits identical election responses to a non-voter.
 *
 * <p>This breaks a message loop that can occur while a server is being added to the config files.
 * Suppose that server A is in round 5 and regards B as a voter, while B is in round 3 and does not
 * have A in its config. A notifies B, and B responds with round 3. A sees that B is behind and
 * notifies it again. B never adopts a non-voter's round, so the exchange would repeat endlessly at
 * network speed.
 */
final class NonVoterThrottle {
  /**
   * The minimum interval between identical election responses to one non-voter. It is shorter than
   * any server's interval for resending its vote, so a resent vote still gets a response.
   */
  private static final long REPEAT_AFTER_MS = 50;

  /**
   * The maximum number of entries in the map that holds the last election response sent to each
   * non-voter. The limit keeps peers with arbitrary server IDs from exhausting memory.
   */
  private static final int MAX_ENTRIES = 256;

  private final Map<Long, SentResponse> lastResponses = new HashMap<>();

  private record SentResponse(ElectionMessage message, long atMs) {}

  /**
   * Returns whether the election response to a non-voter may be sent now, and if so records it as
   * sent. An identical response to the same server is rate-limited.
   */
  boolean tryAcquire(OutboundNotification notification, long nowMs) {
    SentResponse last = lastResponses.get(notification.to());
    if (last != null
        && last.message.equals(notification.message())
        && Math.abs(nowMs - last.atMs) < REPEAT_AFTER_MS) {
      return false;
    }
    if (lastResponses.size() >= MAX_ENTRIES) {
      lastResponses.clear();
    }
    lastResponses.put(notification.to(), new SentResponse(notification.message(), nowMs));
    return true;
  }
}
