package io.castellan.server.zk.ensemble.election;

import io.castellan.zk.protocol.quorum.ElectionMessage;
import java.util.HashMap;
import java.util.Map;

/**
 * Suppresses rapid identical responses to election notifications from non-voters.
 *
 * <p>This breaks a message loop that can occur while a server is being added to the config files. A
 * is in round 5 and regards B as a voter; B is in round 3 and does not know A. A notifies B, and B
 * responds. A sees that B is behind and notifies it again. B does not adopt a non-voter's round and
 * responds again, endlessly and at network speed.
 */
final class OutsiderAnswers {
  /** Shorter than any server's resend interval. */
  private static final long REPEAT_AFTER_MS = 50;

  /** Bounds the memory that unknown server IDs can consume. */
  private static final int MOST_KEPT = 256;

  private final Map<Long, Answer> answers = new HashMap<>();

  private record Answer(ElectionMessage message, long atMs) {}

  /** Returns whether the response may be sent now, and if so records it as sent. */
  boolean isDue(Ballot ballot, long nowMs) {
    Answer last = answers.get(ballot.to());
    if (last != null
        && last.message.equals(ballot.message())
        && Math.abs(nowMs - last.atMs) < REPEAT_AFTER_MS) {
      return false;
    }
    if (answers.size() >= MOST_KEPT) {
      answers.clear();
    }
    answers.put(ballot.to(), new Answer(ballot.message(), nowMs));
    return true;
  }
}
