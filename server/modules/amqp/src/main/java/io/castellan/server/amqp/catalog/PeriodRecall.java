package io.castellan.server.amqp.catalog;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.peer.PeerLinks;
import io.castellan.server.amqp.peer.PeerService;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.lane.Lane;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Asks the members for the definitions of the unlogged period that an earlier writer left open.
 * Owned by the control lane.
 */
final class PeriodRecall {
  /** What one run of a node has of a period: the exclusive queues, and then their bindings. */
  record Recalled(long incarnation, List<Definition> definitions) {}

  /** Takes a period. The node refuses that period's updates from then on. */
  static final PeerService<Long, Recalled> RECALL =
      PeerService.of("recall", Long.class, Recalled.class);

  /** After about this long, a node that is cut off closes its connections in any case. */
  private static final long TIMEOUT_MS = 10_000;

  private static final long RETRY_MS = 100;
  private static final long STEP_MS = 1000;

  private final PeerLinks peers;
  private final Lane lane;
  private final long period;
  private final CompletableFuture<Optional<List<Definition>>> result = new CompletableFuture<>();
  private int unanswered;

  private PeriodRecall(PeerLinks peers, Lane lane, long period, int members) {
    this.peers = peers;
    this.lane = lane;
    this.period = period;
    this.unanswered = members;
  }

  /** Completes on the lane. The result is empty if only silent members can have the definitions. */
  static CompletableFuture<Optional<List<Definition>>> run(
      Definitions logged, PeerLinks peers, Lane lane) {
    long period = CatalogMark.PERIOD.in(logged);
    // An older member shows that its release has written since, and has ignored the mark.
    if (period == CatalogMark.NONE || logged.level() < FormatLevel.SNAPSHOTS) {
      return completedFuture(Optional.of(List.of()));
    }
    List<Member> members = logged.all(Member.class).toList();
    PeriodRecall recall = new PeriodRecall(peers, lane, period, members.size());
    members.forEach(recall::ask);
    recall.giveUpAfter(TIMEOUT_MS);
    return recall.result;
  }

  /** Counts in steps, so that a pause of this node does not pass for the others' silence. */
  private void giveUpAfter(long leftMs) {
    if (leftMs <= 0) {
      result.complete(Optional.empty());
    } else if (!result.isDone()) {
      lane.schedule(STEP_MS, () -> giveUpAfter(leftMs - STEP_MS));
    }
  }

  private void ask(Member member) {
    if (result.isDone()) {
      return;
    }
    peers
        .link(member.brokerId())
        .call(RECALL, period)
        .whenCompleteAsync(
            (recalled, failure) -> {
              if (failure != null) {
                lane.schedule(RETRY_MS, () -> ask(member));
              } else if (recalled.incarnation == member.incarnation()) {
                // Invariant: each run that the log names has every confirmed change of the period.
                result.complete(Optional.of(recalled.definitions));
              } else if (--unanswered == 0) {
                // Every member has restarted, so no connection of that time is left.
                result.complete(Optional.of(List.of()));
              }
            },
            lane);
  }
}
