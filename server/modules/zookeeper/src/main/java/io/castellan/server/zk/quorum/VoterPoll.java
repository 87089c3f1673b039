package io.castellan.server.zk.quorum;

import io.castellan.server.health.PeerReports;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.PortProbe;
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
 *
 * <p>The question's zxid, which other releases ignore, asks for a {@link #report} of the voter's
 * links in place of its state. So only a server that knows reports ever gets one.
 */
final class VoterPoll {
  private static final long ROUND = Long.MIN_VALUE;
  private static final long WANTS_REPORT = -2;
  private static final int TIMEOUT_MS = PortProbe.TIMEOUT_MS + 1_000;

  /**
   * How long a voter that is in an election is not asked again. Apache's servers resend their votes
   * only after a silence, which frequent questions would prevent.
   */
  private static final int QUIET_MS = 5_000;

  /**
   * The outcome of a poll.
   *
   * @param inSync the voters that follow the leader, or are that leader
   * @param silent those that were asked in vain
   */
  record Result(Set<Long> inSync, Set<Long> silent, PeerReports reports) {}

  private record Pending(
      long leader,
      Set<Long> awaited,
      Set<Long> inSync,
      Set<Long> silent,
      List<PeerReports> reports,
      CompletableFuture<Result> result) {}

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

  static boolean wantsReport(ElectionMessage question) {
    return question.zxid() == WANTS_REPORT;
  }

  static ElectionMessage abstention(String config) {
    return message(PeerState.OBSERVING, Vote.NONE.leader(), Vote.NONE.zxid(), config);
  }

  /** Returns the answer of a server that is in sync with a leader. No election counts it. */
  static ElectionMessage report(long leader, PeerReports links) {
    return message(PeerState.OBSERVING, leader, WANTS_REPORT, links.text());
  }

  private static ElectionMessage message(PeerState state, long leader, long zxid, String text) {
    return new ElectionMessage(
        state, leader, zxid, ROUND, Vote.NONE.peerEpoch(), ElectionMessage.VERSION, text);
  }

  /** Asks the other voters whether they are in sync with a leader. */
  CompletableFuture<Result> ask(Collection<Long> voters, long leader, String config) {
    Pending poll =
        new Pending(
            leader,
            new HashSet<>(voters),
            new HashSet<>(),
            new HashSet<>(),
            new ArrayList<>(),
            new CompletableFuture<>());
    poll.awaited.removeAll(electing);
    pending.add(poll);
    ElectionMessage question = message(PeerState.LOOKING, Vote.NONE.leader(), WANTS_REPORT, config);
    poll.awaited.forEach(voter -> sender.accept(voter, question));
    lane.schedule(poll.awaited.isEmpty() ? 0 : TIMEOUT_MS, () -> finish(poll));
    return poll.result;
  }

  /** Takes a server's notification, or null if the server cannot be reached. */
  void onAnswer(long from, @Nullable ElectionMessage answer) {
    for (Pending poll : List.copyOf(pending)) {
      if (poll.awaited.remove(from)) {
        if (answer == null) {
          poll.silent.add(from);
        } else if (answer.state() == PeerState.LOOKING) {
          electing.add(from);
          lane.schedule(QUIET_MS, () -> electing.remove(from));
        } else if (answer.leader() == poll.leader && owns(answer)) {
          poll.inSync.add(from);
          poll.reports.add(PeerReports.parse(String.valueOf(answer.config())));
        } else if (answer.leader() == poll.leader && answer.state() != PeerState.OBSERVING) {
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
    poll.silent.addAll(poll.awaited);
    poll.result.complete(new Result(poll.inSync, poll.silent, PeerReports.merge(poll.reports)));
  }
}
