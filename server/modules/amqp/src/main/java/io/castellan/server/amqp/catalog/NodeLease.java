package io.castellan.server.amqp.catalog;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.peer.Link;
import io.castellan.server.amqp.peer.PeerLinks;
import io.castellan.server.amqp.peer.PeerService;
import io.castellan.server.lane.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether this node can be sure that its clients have not been taken over without its knowledge.
 * The lease lasts while the node runs and hears half of the members, which costs no message.
 *
 * <p>Invariant: a lease that has lapsed is renewed only once this node has applied the definitions
 * that a majority had after the lapse. Those have every takeover, and the record that this node is
 * down. The writer is not asked, because this node may still take itself for the writer.
 *
 * <p>Owned by the control lane. Any thread may ask.
 */
public final class NodeLease {
  private static final Logger log = LoggerFactory.getLogger(NodeLease.class);
  private static final PeerService<Boolean, Long> REVISION =
      PeerService.of("revision", Boolean.class, Long.class);

  /** For so long, a takeover waits for this node. */
  private static final long LEASE_MS = WriterTerm.FOLLOWER_TIMEOUT_MS;

  private static final long FOREVER = Long.MAX_VALUE;
  private static final long LAPSED = Long.MIN_VALUE;

  private final PeerLinks peers;
  private final Catalog catalog;
  private final MemberTracker members;
  private final Clock clock;

  /** The revisions for which the members have been asked since the lapse, by broker id. */
  private final Map<Integer, CompletableFuture<Long>> revisions = new HashMap<>();

  private volatile long validUntilMs = FOREVER;
  private volatile long awakeUntilMs = FOREVER;
  private volatile Object lastLapse = new Object();
  private long lastTickMs = FOREVER;
  private long lapsedMs;

  public NodeLease(PeerLinks peers, Catalog catalog, MemberTracker members, Clock clock) {
    this.peers = peers;
    this.catalog = catalog;
    this.members = members;
    this.clock = clock;
    peers.serve(REVISION, (link, _) -> completedFuture(catalog.definitions().revision()));
    catalog.listen((old, now) -> {
      if (now instanceof Member) {
        onMemberChanged();
      }
    });
  }

  /** A node that is no longer alone can be replaced at once, so this cannot wait for a tick. */
  private void onMemberChanged() {
    if (validUntilMs == FOREVER && members.electorate().size() > 1) {
      lastTickMs = clock.monotonicMs();
      renew(lastTickMs + LEASE_MS);
    }
  }

  /** Returns whether the node may send its clients' messages to queues. */
  public boolean isValid() {
    return isBefore(validUntilMs);
  }

  /**
   * Returns a check that fails for good once the present lease has lapsed. What was decided under
   * this lease must then be decided again. Without a lease, it never fails.
   */
  public BooleanSupplier watch() {
    Object before = lastLapse;
    return isValid() ? () -> isValid() && lastLapse.equals(before) : () -> true;
  }

  /** Returns whether the lease has lapsed in a pause, so that what the sockets hold may be old. */
  public boolean hasSlept() {
    return !isBefore(awakeUntilMs);
  }

  private boolean isBefore(long deadlineMs) {
    return deadlineMs == FOREVER || clock.monotonicMs() < deadlineMs;
  }

  /** Runs several times a second. */
  public void tick() {
    long nowMs = clock.monotonicMs();
    boolean paused = lastTickMs <= nowMs - LEASE_MS;
    List<Integer> electorate = members.electorate();
    if (electorate.size() <= 1) {
      renew(FOREVER);
    } else if (paused
        || 2 * electorate.stream().filter(members::isHeard).count() < electorate.size()) {
      validUntilMs = LAPSED;
      lastLapse = new Object();
      if (paused) {
        awakeUntilMs = LAPSED;
        log.warn(
            "This node was paused. Its clients wait until it has caught up with the other AMQP nodes pauseMs={}",
            nowMs - lastTickMs);
      }
      lapsedMs = nowMs;
      revisions.clear();
    } else if (validUntilMs != LAPSED || hasCaughtUp(electorate, nowMs)) {
      renew(nowMs + LEASE_MS);
    }
    if (validUntilMs == LAPSED && awakeUntilMs != LAPSED) {
      awakeUntilMs = nowMs + LEASE_MS;
    }
    lastTickMs = nowMs;
  }

  private void renew(long untilMs) {
    validUntilMs = untilMs;
    awakeUntilMs = untilMs;
  }

  private boolean hasCaughtUp(List<Integer> electorate, long nowMs) {
    long answers = 0;
    long latest = Long.MIN_VALUE;
    for (int id : electorate) {
      CompletableFuture<Long> revision = revisions.get(id);
      if (revision == null || revision.isCompletedExceptionally()) {
        revisions.put(id, ask(peers.link(id)));
      } else if (revision.isDone() && !revision.isCompletedExceptionally()) {
        answers++;
        latest = Math.max(latest, revision.join());
      }
    }
    // Half of the nodes serve their clients, but the other half gets some time to answer.
    boolean enough =
        2 * answers > electorate.size()
            || (2 * answers == electorate.size() && nowMs - lapsedMs >= LEASE_MS);
    return enough && catalog.definitions().revision() >= latest;
  }

  private CompletableFuture<Long> ask(Link link) {
    // Release 0.5 fails the call, and leaves the link open. The writer then answers in its place.
    return link.call(REVISION, true)
        .exceptionallyCompose(failure ->
            link.isOpen()
                ? catalog.sync().thenApply(_ -> catalog.definitions().revision())
                : failedFuture(failure));
  }
}
