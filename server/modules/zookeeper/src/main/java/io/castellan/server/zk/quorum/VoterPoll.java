package io.castellan.server.zk.quorum;

import io.castellan.server.lane.Lane;
import io.castellan.server.zk.zab.election.Vote;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.castellan.zk.protocol.quorum.PeerState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds out which voters are in the quorum now. Owned by the ensemble lane.
 *
 * <p>Zab tells a follower nothing about the others, and their client ports may be unknown or need a
 * login. But every release answers a LOOKING notification on its election port with its own state.
 * The question is that of an observer: it names no candidate, and its round precedes all others, so
 * no election counts it.
 *
 * <p>Apache's servers answer FOLLOWING while they still sync with the leader. This server answers
 * with {@link #abstention} until it has.
 */
final class VoterPoll {
  private static final long ROUND = Long.MIN_VALUE;
  private static final int TIMEOUT_MS = 2_000;

  /**
   * How long a voter that is in an election is not asked again. Apache's servers resend their votes
   * only after a silence, which frequent questions would prevent.
   */
  private static final int QUIET_MS = 5_000;

  private record Pending(
      long leader, Set<Long> awaited, Set<Long> inSync, CompletableFuture<Set<Long>> result) {}

  private final Lane lane;
  private final BiConsumer<Long, ElectionMessage> sender;
  private final List<Pending> pending = new ArrayList<>();
  private final Set<Long> electing = new HashSet<>();

  VoterPoll(Lane lane, BiConsumer<Long, ElectionMessage> sender) {
    this.lane = lane;
    this.sender = sender;
  }

  /** Returns whether a notification is a question or an abstention, and so no vote. */
  static boolean owns(ElectionMessage message) {
    return message.round() == ROUND;
  }

  static ElectionMessage abstention(String config) {
    return message(PeerState.OBSERVING, config);
  }

  private static ElectionMessage message(PeerState state, String config) {
    Vote none = Vote.NONE;
    return new ElectionMessage(
        state,
        none.leader(),
        none.zxid(),
        ROUND,
        none.peerEpoch(),
        ElectionMessage.VERSION,
        config);
  }

  /** Returns those of the other voters that follow a leader, or are that leader. */
  CompletableFuture<Set<Long>> ask(Collection<Long> voters, long leader, String config) {
    Pending poll =
        new Pending(leader, new HashSet<>(voters), new HashSet<>(), new CompletableFuture<>());
    poll.awaited.removeAll(electing);
    pending.add(poll);
    poll.awaited.forEach(voter -> sender.accept(voter, message(PeerState.LOOKING, config)));
    lane.schedule(poll.awaited.isEmpty() ? 0 : TIMEOUT_MS, () -> finish(poll));
    return poll.result;
  }

  /** Takes a server's notification, or null if the server cannot be reached. */
  void onAnswer(long from, @Nullable ElectionMessage answer) {
    for (Pending poll : List.copyOf(pending)) {
      if (poll.awaited.remove(from) && answer != null) {
        if (answer.state() == PeerState.LOOKING) {
          electing.add(from);
          lane.schedule(QUIET_MS, () -> electing.remove(from));
        } else if (answer.state() != PeerState.OBSERVING && answer.leader() == poll.leader) {
          poll.inSync.add(from);
        }
      }
      if (poll.awaited.isEmpty()) {
        finish(poll);
      }
    }
  }

  private void finish(Pending poll) {
    pending.remove(poll);
    poll.result.complete(poll.inSync);
  }
}
