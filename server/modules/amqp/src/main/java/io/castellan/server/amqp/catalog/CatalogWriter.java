package io.castellan.server.amqp.catalog;

import static io.castellan.server.amqp.catalog.CatalogLoader.KEYS;
import static io.castellan.server.amqp.catalog.CatalogLoader.VALUES;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.ChangeRules;
import io.castellan.server.amqp.definition.ChangeRules.Added;
import io.castellan.server.amqp.definition.ChangeRules.Edit;
import io.castellan.server.amqp.definition.ChangeRules.Removed;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.LostRecords;
import io.castellan.server.amqp.peer.Link;
import io.castellan.server.amqp.peer.PeerLinks;
import io.castellan.server.amqp.peer.PeerService;
import io.castellan.server.amqp.wire.RecordCodec;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.Fragments;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.logs.RecordLog;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the definitions while this node leads their partition, and feeds the nodes that follow.
 *
 * <p>Owned by the control lane; only {@link #load} runs on the log's reader threads. Like the KRaft
 * controller, it decides on a private copy that includes its uncommitted edits, and drops that copy
 * when its term ends. Each append names the leader epoch and the expected offset, so a decision is
 * stored only on top of the records that it was based on.
 */
final class CatalogWriter {
  private static final Logger log = LoggerFactory.getLogger(CatalogWriter.class);

  /**
   * Edits up to a version.
   *
   * @param complete whether the edits add every definition, so that all others are gone
   */
  record Update(long version, boolean complete, List<Edit> edits) {}

  /**
   * The result of a change.
   *
   * @param refusal the detail of a refusal with that code, or empty
   */
  record Result(long version, boolean changed, ReplyCode code, String refusal) {}

  /** Subscribes a link, from the version that its node has. Repeating it changes nothing. */
  static final PeerService<Long, Boolean> FOLLOW =
      PeerService.of("follow", Long.class, Boolean.class);

  static final PeerService<Update, Boolean> UPDATE =
      PeerService.of("update", Update.class, Boolean.class);
  static final PeerService<Change, Result> CHANGE =
      PeerService.of("change", Change.class, Result.class);

  /** How long a response waits for a node to apply the change, before that node is dropped. */
  private static final long FOLLOWER_TIMEOUT_MS = 3000;

  private static final RecordCodec<Change> CHANGES = new RecordCodec<>(Change.class);
  private static final long RETRY_MS = 200;
  private static final int MAX_PADDING = 50_000;
  private static final Edit NO_OP = new Removed(new Definition.Key("term", List.of()));

  private final RecordLog records;
  private final Lane lane;
  private final Runnable onReady;
  private @Nullable Term term;
  private boolean backingOff;

  /** The state of one period of leadership. A failed append ends it. */
  private static final class Term {
    final int epoch;
    final long firstOffset;
    final Set<Link> followers = new HashSet<>();

    /** The open links that have got the definitions in this term. */
    final Set<Link> served = new HashSet<>();

    final Deque<Batch> batches = new ArrayDeque<>();
    Batch open = new Batch();

    /** Includes the changes that are not committed yet. Null while loading. */
    @Nullable Definitions latest;

    Term(int epoch, long firstOffset) {
      this.firstOffset = firstOffset;
      this.epoch = epoch;
    }
  }

  /** Edits that are appended together, and what is due when they are committed. */
  private static final class Batch {
    final List<Edit> edits = new ArrayList<>();
    final CompletableFuture<Void> spread = new CompletableFuture<>();
    boolean awaited;
    final Map<Link, Update> newFollowers = new HashMap<>();
    long version;
    boolean committed;
  }

  CatalogWriter(LogCluster cluster, PeerLinks peers, Lane lane, Runnable onReady) {
    this.records = cluster.log(InternalTopic.DEFINITIONS.topic(), 0);
    this.lane = lane;
    this.onReady = onReady;
    peers.serve(
        FOLLOW,
        (link, version) -> request((current, latest) -> follow(current, latest, link, version)));
    peers.serve(
        CHANGE, (link, change) -> request((current, latest) -> apply(current, latest, change)));
    lane.onDrained(this::flush);
  }

  /** Begins or ends a term if the replica's role has changed. */
  void checkRole() {
    RecordLog.State state = records.state();
    int epoch = state == null ? RecordLog.FOLLOWER : state.leaderEpoch();
    if (term != null && term.epoch != epoch) {
      resign(term);
    }
    if (term == null && state != null && epoch != RecordLog.FOLLOWER && !backingOff) {
      Term loading = new Term(epoch, state.endOffset());
      term = loading;
      records.reader().execute(() -> load(loading, state));
    }
  }

  private void load(Term loading, RecordLog.State state) {
    CatalogLoader.Loaded loaded;
    try {
      loaded = CatalogLoader.load(records, state);
    } catch (IOException | RuntimeException e) {
      log.error(
          "Cannot read the AMQP definitions; will try again. Check the disk topic={} reason={}",
          InternalTopic.DEFINITIONS.topic(),
          e.toString());
      lane.execute(() -> fail(loading));
      return;
    }
    // This counts the no-op record that is added below.
    loaded.definitions().setVersion(loaded.definitions().version() + 1);
    lane.execute(
        () -> {
          if (loading.equals(term)) {
            loading.open.edits.addAll(loaded.edits());
            // The loaded log may end in records that an earlier leader left uncommitted. Committing
            // this tombstone of an unused key commits them too, and every response waits behind it.
            loading.open.edits.add(NO_OP);
            loading.latest = loaded.definitions();
            onReady.run();
          }
        });
  }

  /**
   * Runs a request on the lane, and responds once its batch is committed and pushed to the
   * followers. A refusal waits for the commit too, because it may rest on uncommitted edits.
   */
  private <R> CompletableFuture<R> request(BiFunction<Term, Definitions, R> action) {
    CompletableFuture<R> response = new CompletableFuture<>();
    lane.execute(
        () -> {
          Term current = term;
          if (current == null || current.latest == null) {
            response.completeExceptionally(notLeading());
            return;
          }
          R result = action.apply(current, current.latest);
          current.open.awaited = true;
          current.open.spread.whenComplete(
              (unused, failure) -> {
                if (failure == null) {
                  response.complete(result);
                } else {
                  response.completeExceptionally(failure);
                }
              });
        });
    return response;
  }

  private boolean follow(Term current, Definitions latest, Link link, long version) {
    if (current.followers.contains(link)) {
      return true;
    }
    if (version >= latest.version() && !current.served.contains(link)) {
      overtake(current, latest, version);
      if (version >= latest.version()) {
        return false; // The node asks again.
      }
    }
    current.served.removeIf(earlier -> !earlier.isOpen());
    current.served.add(link);
    List<Edit> all =
        version == latest.version()
            ? List.of()
            : latest.all().stream().<Edit>map(Added::new).toList();
    current.open.newFollowers.put(
        link, new Update(latest.version(), version != latest.version(), all));
    return true;
  }

  /**
   * Pads the log beyond a node's version, which may be from records that a lossy recovery gave up.
   * Versions then never go back, and the ids of that node's queues are not given out again.
   */
  private void overtake(Term current, Definitions latest, long version) {
    flush();
    if (version > latest.version()) {
      apply(
          current,
          latest,
          new Change.Put(new LostRecords(current.firstOffset, version - 1).toParameter()));
    }
    int padding = (int) Math.min(MAX_PADDING, version + 1 - latest.version());
    current.open.edits.addAll(Collections.nCopies(padding, NO_OP));
    latest.setVersion(latest.version() + padding);
  }

  private Result apply(Term current, Definitions latest, Change change) {
    if (!current.open.newFollowers.isEmpty()) {
      flush(); // Their snapshots end before this change.
    }
    try {
      if (Fragments.occursIn(CHANGES.toBytes(change))) {
        // After damage to the disk, binary arguments could pass for another record, such as a user.
        throw new AmqpException(
            ReplyCode.PRECONDITION_FAILED, "the arguments contain a reserved byte sequence");
      }
      List<Edit> edits = ChangeRules.apply(latest, change);
      current.open.edits.addAll(edits);
      return new Result(latest.version(), !edits.isEmpty(), ReplyCode.NOT_FOUND, "");
    } catch (AmqpException e) {
      return new Result(latest.version(), false, e.code(), e.detail());
    }
  }

  private void flush() {
    Term current = term;
    if (current == null
        || current.latest == null
        || (current.open.edits.isEmpty() && !current.open.awaited)) {
      return;
    }
    Batch batch = current.open;
    current.open = new Batch();
    current.batches.add(batch);
    batch.version = current.latest.version();
    if (batch.edits.isEmpty()) {
      onAppended(current, batch, true);
      return;
    }
    List<RecordLog.Entry> entries = new ArrayList<>();
    long offset = batch.version - batch.edits.size();
    for (Edit edit : batch.edits) {
      entries.add(
          edit instanceof Added added
              ? new RecordLog.Entry(
                  offset++,
                  KEYS.toBytes(added.definition().key()),
                  VALUES.toBytes(added.definition()))
              : new RecordLog.Entry(offset++, KEYS.toBytes(((Removed) edit).key()), null));
    }
    records.append(
        current.epoch, entries, ok -> lane.execute(() -> onAppended(current, batch, ok)));
  }

  private void onAppended(Term current, Batch batch, boolean ok) {
    if (!ok) {
      fail(current);
    }
    batch.committed = ok;
    while (current.equals(term)
        && !current.batches.isEmpty()
        && current.batches.getFirst().committed) {
      spread(current, current.batches.removeFirst());
    }
  }

  private void spread(Term current, Batch batch) {
    Map<Link, Update> updates = new HashMap<>(batch.newFollowers);
    if (!batch.edits.isEmpty()) {
      current.followers.forEach(
          link -> updates.put(link, new Update(batch.version, false, batch.edits)));
    }
    // A new follower's snapshot already includes this batch, so it gets edits from the next one on.
    current.followers.addAll(batch.newFollowers.keySet());
    CompletableFuture<?>[] applied =
        updates.entrySet().stream()
            .map(update -> push(current, update.getKey(), update.getValue()))
            .toArray(CompletableFuture<?>[]::new);
    CompletableFuture.allOf(applied)
        .whenCompleteAsync((unused, failure) -> batch.spread.complete(null), lane);
  }

  private CompletableFuture<Boolean> push(Term current, Link link, Update update) {
    return link.call(UPDATE, update)
        .orTimeout(FOLLOWER_TIMEOUT_MS, TimeUnit.MILLISECONDS)
        .whenCompleteAsync(
            (applied, failure) -> {
              if (failure != null || !applied) {
                // The change is confirmed without this node, so that it cannot block all
                // declarations. Its definitions are stale until it follows again and gets a
                // snapshot.
                current.followers.remove(link);
              }
            },
            lane);
  }

  private void fail(Term failed) {
    if (failed.equals(term)) {
      resign(failed);
      backingOff = true;
      lane.schedule(
          RETRY_MS,
          () -> {
            backingOff = false;
            checkRole();
          });
    }
  }

  private void resign(Term ended) {
    term = null;
    ended.batches.add(ended.open);
    ended.batches.forEach(batch -> batch.spread.completeExceptionally(notLeading()));
  }

  private static IOException notLeading() {
    return new IOException("the node does not lead " + InternalTopic.DEFINITIONS.topic());
  }
}
