package io.castellan.server.amqp.catalog;

import static java.util.Objects.requireNonNull;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.catalog.CatalogState.Batch;
import io.castellan.server.amqp.catalog.CatalogWriter.Result;
import io.castellan.server.amqp.catalog.CatalogWriter.Update;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.ChangeRules;
import io.castellan.server.amqp.definition.ChangeRules.Added;
import io.castellan.server.amqp.definition.ChangeRules.Edit;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.peer.Link;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.amqp.wire.RecordCodec;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import io.castellan.server.logs.Fragments;
import io.castellan.server.logs.RecordLog;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The writer during one leader epoch, or until an append fails. Each batch is appended, committed,
 * pushed to the followers and confirmed, and no batch overtakes another. Owned by the control lane.
 */
final class WriterTerm {
  /** How long changes wait for a node to follow a new writer, or to apply an update. */
  static final long FOLLOWER_TIMEOUT_MS = 3000;

  /** How long a node may take for one part, and after the last for the updates that have waited. */
  private static final long PART_TIMEOUT_MS = 10_000;

  private static final long MAX_IN_FLIGHT_BYTES = 1 << 20;
  private static final RecordCodec<Change> CHANGES = new RecordCodec<>(Change.class);

  /** A change that waits for the running members to follow. */
  private record Early(Change change, CompletableFuture<CompletableFuture<Result>> response) {}

  /** A batch that is not confirmed yet. */
  private static final class Pending {
    final Batch batch;

    /** The followers that have yet to apply it. */
    final Set<Link> awaited;

    /** Those for which it no longer waits, because they are still receiving the definitions. */
    final Set<Link> excused = new HashSet<>();

    final List<CompletableFuture<Void>> responses = new ArrayList<>();
    boolean committed;
    boolean overdue;
    @Nullable ScheduledTaskHandle timeout;

    Pending(Batch batch, Set<Link> followers) {
      this.batch = batch;
      this.awaited = new LinkedHashSet<>(followers);
    }
  }

  private final int epoch;
  private final RecordLog records;
  private final MemberTracker members;
  private final Lane lane;
  private final ClientStateLimits limits;
  private final int partBytes;
  private final Runnable onFailure;
  private final CatalogState state;
  private final Definitions latest;
  private final Set<Link> followers = new LinkedHashSet<>();

  /** The open links that have got the definitions in this term. */
  private final Set<Link> served = new HashSet<>();

  /** When each follower that gets the definitions in parts has last taken one. */
  private final Map<Link, Long> progressMs = new HashMap<>();

  private final Deque<Pending> unappended = new ArrayDeque<>();
  private final Deque<Pending> uncommitted = new ArrayDeque<>();
  private final Deque<Pending> unconfirmed = new ArrayDeque<>();

  /** The responses since the last batch. */
  private final List<CompletableFuture<Void>> responses = new ArrayList<>();

  private final List<Early> early = new ArrayList<>();

  private boolean attached;

  /** Whether a follower was dropped although it may be serving, and will soon follow again. */
  private boolean interrupted;

  private long inFlightBytes;
  private long committedOffset;
  private long startOffset;

  WriterTerm(
      int epoch,
      RecordLog records,
      CatalogLoader.Loaded loaded,
      Optional<List<Definition>> recalled,
      Definitions copy,
      SnapshotPolicy policy,
      ClientStateLimits limits,
      MemberTracker members,
      Lane lane,
      Runnable onFailure) {
    this.epoch = epoch;
    this.records = records;
    this.members = members;
    this.lane = lane;
    this.limits = limits;
    partBytes = policy.batchBytes();
    this.onFailure = onFailure;
    state = new CatalogState(loaded, policy, batch -> enqueue(batch, followers));
    latest = state.latest();
    state.recover(recalled, copy);
    state.deleteAll(loaded.leftovers());
    lane.schedule(FOLLOWER_TIMEOUT_MS, this::onAttached);
  }

  /** Subscribes a link, and responds with false if its node must ask again. */
  CompletableFuture<Boolean> follow(Link link, long version) {
    if (followers.contains(link)) {
      return respond(true);
    }
    state.endPeriod(); // The node may be of a release that knows no unlogged changes.
    if (version >= latest.version() && !served.contains(link)) {
      state.overtake(version);
      if (version >= latest.version()) {
        return respond(false);
      }
    }
    served.removeIf(earlier -> !earlier.isOpen());
    served.add(link);
    // Invariant: a follower gets everything up to one batch, and then the edits of each later one.
    // So a node learns of all deletions, however long it was away.
    state.seal();
    followers.add(link);
    if (version != latest.version()) {
      List<Edit> all = latest.all().stream().<Edit>map(Added::new).toList();
      enqueue(Batch.of(new Update(latest.version(), true, all)), Set.of(link));
    }
    return respond(true);
  }

  CompletableFuture<Result> change(Change change) {
    // Invariant: a confirmed change is on every running member, unless that one has timed out. A
    // node is recognized as a member only once it has joined, so that change cannot wait.
    if (!attached && !ChangeRules.isAboutMembers(change)) {
      Early waiting = new Early(change, new CompletableFuture<>());
      early.add(waiting);
      return waiting.response.thenCompose(Function.identity());
    }
    try {
      limits.check(latest, change);
      boolean deletes = change instanceof Change.Delete || change instanceof Change.DeleteQueue;
      if (!deletes && Fragments.occursIn(CHANGES.toBytes(change))) {
        // After damage to the disk, binary arguments could pass for another record, such as a user.
        throw new AmqpException(
            ReplyCode.PRECONDITION_FAILED, "the arguments contain a reserved byte sequence");
      }
      boolean changed = state.apply(change, this::allFollow);
      return respond(
          new Result(latest.version(), changed, ReplyCode.NOT_FOUND, "", latest.sequence()));
    } catch (AmqpException e) {
      return respond(new Result(latest.version(), false, e.code(), e.detail(), latest.sequence()));
    }
  }

  /** A refusal waits like any other response, because it may rest on uncommitted edits. */
  private <R> CompletableFuture<R> respond(R response) {
    CompletableFuture<Void> confirmed = new CompletableFuture<>();
    responses.add(confirmed);
    return confirmed.thenApply(_ -> response);
  }

  private void onAttached() {
    attached = true;
    early.forEach(waiting -> waiting.response.complete(change(waiting.change)));
    early.clear();
  }

  private boolean follows(Member member) {
    return followers.contains(members.linkFrom(member));
  }

  private boolean isAwaited(Member member) {
    return !member.hasEnded() && members.isRunning(member.brokerId()) && !follows(member);
  }

  /** Returns whether the followers are exactly the members, and all take unlogged changes. */
  private boolean allFollow() {
    return latest.level() >= FormatLevel.SNAPSHOTS
        && latest.all(Member.class).count() == followers.size()
        && latest.all(Member.class).allMatch(this::follows);
  }

  private void enqueue(Batch batch, Set<Link> recipients) {
    Pending pending = new Pending(batch, recipients);
    unappended.add(pending);
    pending.responses.addAll(responses);
    responses.clear();
  }

  /** Moves every batch as far as it can go. Runs whenever the lane has drained. */
  void advance() {
    followers.stream().filter(link -> !link.isOpen()).toList().forEach(this::interrupt);
    if (!attached && latest.all(Member.class).noneMatch(this::isAwaited)) {
      onAttached();
    }
    pushCommitted();
    state.expirePeriod(lane.clock().monotonicMs());
    if (attached) {
      state.advanceSnapshot(committedOffset);
    }
    state.seal();
    if (!responses.isEmpty()) {
      enqueue(Batch.of(new Update(latest.version(), false, List.of())), Set.of());
    }
    while (!unappended.isEmpty() && inFlightBytes < MAX_IN_FLIGHT_BYTES) {
      append(unappended.remove());
    }
    pushCommitted();
    // Invariant: a confirmed change is in the memory of every member, or the committed log has all
    // definitions. A writer that has been replaced achieves neither.
    while (!unconfirmed.isEmpty()
        && unconfirmed.getFirst().awaited.isEmpty()
        && committedOffset >= state.periodEnd()
        && !awaitsReturn(unconfirmed.getFirst())) {
      Pending pending = unconfirmed.remove();
      requireNonNull(pending.timeout).cancel();
      pending.responses.forEach(response -> response.complete(null));
    }
  }

  /** A broken link does not excuse a running member, which gets one timeout to catch up. */
  private boolean awaitsReturn(Pending next) {
    interrupted =
        interrupted
            && !next.overdue
            && (latest.all(Member.class).anyMatch(this::isAwaited)
                || pending()
                    .anyMatch(each -> each.batch.update().complete() && !each.awaited.isEmpty()));
    return interrupted;
  }

  private void append(Pending pending) {
    uncommitted.add(pending);
    inFlightBytes += pending.batch.bytes();
    if (pending.batch.records().isEmpty()) {
      pending.committed = true;
      return;
    }
    // Invariant: a decision is stored only on top of the records that it was based on. The append
    // fails in another leader epoch, or at another offset.
    records.append(
        epoch,
        pending.batch.records(),
        ok -> lane.execute(ok ? () -> pending.committed = true : onFailure));
  }

  private void pushCommitted() {
    // Invariant: no node sees an edit, and no record is deleted for its copy, before the log is
    // committed up to there.
    while (!uncommitted.isEmpty() && uncommitted.getFirst().committed) {
      Pending pending = uncommitted.remove();
      Batch batch = pending.batch;
      unconfirmed.add(pending);
      inFlightBytes -= batch.bytes();
      committedOffset = batch.update().version();
      if (batch.startOffset() > startOffset) {
        startOffset = batch.startOffset();
        records.flush();
        records.deleteBefore(startOffset);
      }
      pending.timeout = lane.schedule(FOLLOWER_TIMEOUT_MS, () -> onTimeout(pending));
      pending.awaited.forEach(link -> push(pending, link));
    }
  }

  private void push(Pending pending, Link link) {
    for (Update part : UpdateParts.split(pending.batch.update(), link.level(), partBytes)) {
      link.call(CatalogWriter.UPDATE, part)
          .whenCompleteAsync(
              (applied, failure) ->
                  onPushed(pending, link, part.more(), failure == null && applied),
              lane);
    }
  }

  private void onPushed(Pending pending, Link link, boolean more, boolean applied) {
    if (!pending.excused.contains(link) && !pending.awaited.contains(link)) {
      return;
    }
    if (!applied) {
      interrupt(link);
    } else if (more && followers.contains(link)) {
      progressMs.put(link, lane.clock().monotonicMs());
    }
    if (!more) {
      pending.awaited.remove(link);
    }
  }

  /** Keeps a node that is catching up, because it would start over and might never finish. */
  private void onTimeout(Pending pending) {
    pending.overdue = true;
    long nowMs = lane.clock().monotonicMs();
    for (Link link : List.copyOf(pending.awaited)) {
      if (progressMs.getOrDefault(link, Long.MIN_VALUE) > nowMs - PART_TIMEOUT_MS) {
        pending.awaited.remove(link);
        pending.excused.add(link);
        state.endPeriod();
      } else {
        drop(link);
      }
    }
  }

  /**
   * Goes on without a node, so that it cannot block all declarations. Its definitions are stale
   * until it follows again.
   */
  private void drop(Link link) {
    followers.remove(link);
    progressMs.remove(link);
    pending().forEach(pending -> pending.awaited.remove(link));
    state.endPeriod();
  }

  private void interrupt(Link link) {
    interrupted = true;
    drop(link);
  }

  private Stream<Pending> pending() {
    return Stream.of(unconfirmed, uncommitted, unappended).flatMap(Deque::stream);
  }

  /** Fails the requests that are waiting. Their changes may or may not take effect. */
  void end(IOException cause) {
    Stream.concat(pending().flatMap(pending -> pending.responses.stream()), responses.stream())
        .forEach(response -> response.completeExceptionally(cause));
    early.forEach(waiting -> waiting.response.completeExceptionally(cause));
    early.clear();
  }
}
