package io.castellan.server.amqp.catalog;

import static io.castellan.server.amqp.catalog.CatalogLoader.KEYS;
import static io.castellan.server.amqp.catalog.CatalogLoader.VALUES;
import static io.castellan.server.amqp.catalog.CatalogMark.NONE;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.castellan.server.amqp.catalog.CatalogWriter.Update;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.ChangeRules;
import io.castellan.server.amqp.definition.ChangeRules.Added;
import io.castellan.server.amqp.definition.ChangeRules.Edit;
import io.castellan.server.amqp.definition.ChangeRules.Removed;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.LostRecords;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.logs.RecordLog;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The writer's definitions, with the changes that are not committed yet. It turns changes into
 * records for the log and updates for the nodes, and does no I/O.
 */
final class CatalogState {
  /**
   * Records that are appended together, and what is due once they are committed.
   *
   * @param startOffset the log needs no record before this one
   */
  record Batch(List<RecordLog.Entry> records, long bytes, Update update, long startOffset) {
    static Batch of(Update update) {
      return new Batch(List.of(), 0, update, 0);
    }
  }

  private static final int MAX_PADDING = 50_000;
  private static final long EMPTY_PERIOD_MS = 60_000;
  private static final long DEFERRAL_MS = 2000;

  /** Client state of this size is on disk once, like a message in a queue, and not three times. */
  private static final int BULKY_BYTES = 4096;

  /**
   * The tombstone of an unused key. In an update, it stands for any record that changes nothing.
   */
  static final Edit NO_OP = new Removed(new Definition.Key("term", List.of()));

  private final Definitions latest;
  private final LiveRecords live;
  private final SnapshotPolicy policy;
  private final Consumer<Batch> output;
  private final long firstOffset;

  /** The sizes of the records that the log lacks. A queue comes before its bindings. */
  private final Map<Definition.Key, Integer> unlogged = new LinkedHashMap<>();

  /**
   * The retained messages of which the log has an older value. An fsync writes a whole page, so a
   * value that changes many times a second would wear out a small device's disk. Invariant: they
   * are logged before any later change, and before the period ends.
   */
  private final Set<Definition.Key> deferred = new LinkedHashSet<>();

  private final List<RecordLog.Entry> records = new ArrayList<>();
  private final List<Edit> edits = new ArrayList<>();
  private long bytes;
  private long endOffset;
  private long sealedRevision;
  private long period = NONE;
  private long periodEnd;
  private long unloggedBytes;
  private long periodUsedMs;
  private long deferredBytes;
  private long deferredSinceMs;
  private boolean checksummed;

  /** The keys that the snapshot has yet to copy, or null if none is being taken. */
  private @Nullable Deque<Definition.Key> uncopied;

  private long snapshotStart;
  private long copiedUntil;

  /** The size of the log after the snapshot's last step. */
  private long copiedBytes;

  CatalogState(CatalogLoader.Loaded loaded, SnapshotPolicy policy, Consumer<Batch> output) {
    this.latest = loaded.definitions();
    this.live = loaded.live();
    this.policy = policy;
    this.output = output;
    firstOffset = latest.version() - loaded.edits().size();
    endOffset = firstOffset;
    checksummed = CatalogMark.SNAPSHOT.in(latest) != NONE;
    log(loaded.edits());
    // Invariant: no response reveals a record that an earlier leader left uncommitted. Committing
    // this one commits those too, and every response waits behind it.
    log(List.of(NO_OP));
  }

  Definitions latest() {
    return latest;
  }

  /**
   * Applies a change, and returns whether it changed anything.
   *
   * @param allFollow whether an unlogged period may begin
   * @throws AmqpException if the change is refused
   */
  boolean apply(Change change, BooleanSupplier allFollow) {
    boolean exclusive =
        change instanceof Change.Create create && mayBeUnlogged(create.definition());
    boolean deferrable = change instanceof Change.Fenced fenced && mayBeDeferred(fenced);
    if (!deferrable || deferredBytes > policy.batchBytes()) {
      logDeferred();
    }
    if (ChangeRules.isAboutMembers(change)) {
      // Invariant: the log's members are the runs that have followed its period from the start.
      endPeriod();
    } else if ((exclusive || deferrable) && period == NONE && allFollow.getAsBoolean()) {
      period = endOffset;
      log(CatalogMark.PERIOD.set(period));
    } else if (latest.sequence() == Definitions.MAX_SEQUENCE) {
      log(List.of(NO_OP));
    }
    boolean addsUnlogged = exclusive && period != NONE;
    boolean defers = deferrable && period != NONE;
    long revision = latest.revision();
    List<Edit> made = ChangeRules.apply(latest, change, addsUnlogged || defers);
    if (made.isEmpty()) {
      return false;
    } else if (defers) {
      made.forEach(edit -> defer(edit.key()));
      edits.addAll(made);
      latest.setRevision(revision + 1);
    } else if (addsUnlogged || made.stream().allMatch(this::removesUnlogged)) {
      for (Edit edit : made) {
        if (addsUnlogged) {
          addUnlogged(edit.key());
        } else {
          removeUnlogged(edit.key());
        }
      }
      edits.addAll(made);
      latest.setRevision(revision + 1);
    } else if (change instanceof Change.Delete) {
      log(made.stream().filter(edit -> !ClientState.isKey(edit.key())).toList());
      // A vhost's client state may be too much for one batch. After a crash, the loader finds what
      // is left.
      made.stream().filter(edit -> ClientState.isKey(edit.key())).forEach(this::logRemoval);
    } else {
      log(made);
    }
    // Invariant: the end of a period fits in a full disk's reserve, since deletions wait behind it.
    while (unloggedBytes > policy.slackBytes()) {
      copy(unlogged.keySet().iterator().next());
    }
    // Invariant: any other change is in one batch, so a crash keeps all of its edits or none.
    sealIfFull();
    return true;
  }

  private void logRemoval(Edit edit) {
    log(List.of(edit));
    sealIfFull();
  }

  /** Deletes the client state that a deleted vhost has left in the log. */
  void deleteAll(List<Definition.Key> leftovers) {
    for (Definition.Key key : leftovers) {
      latest.remove(key);
      logRemoval(new Removed(key));
    }
  }

  private void addUnlogged(Definition.Key key) {
    byte[] value = VALUES.toBytes(requireNonNull(latest.get(key)));
    int size = LiveRecords.size(new RecordLog.Entry(0, KEYS.toBytes(key), value));
    unlogged.put(key, size);
    unloggedBytes += size;
  }

  private void removeUnlogged(Definition.Key key) {
    unloggedBytes -= requireNonNullElse(unlogged.remove(key), 0);
  }

  private boolean mayBeUnlogged(Definition definition) {
    // An auto-delete exchange goes with its last binding, also when all nodes restart.
    return latest.exclusiveQueueOf(definition) != null
        && !(definition instanceof Binding binding
            && latest.get(binding.sourceKey()) instanceof Exchange source
            && source.autoDelete());
  }

  private boolean mayBeDeferred(Change.Fenced change) {
    return change.deferrable()
        && change.deleted().isEmpty()
        && change.stored().stream().allMatch(state -> live.contains(state.key()));
  }

  private void defer(Definition.Key key) {
    deferred.add(key);
    deferredBytes += ((ClientState) requireNonNull(latest.get(key))).value().length;
  }

  private void logDeferred() {
    for (Definition.Key key : deferred) {
      write(key, VALUES.toBytes(requireNonNull(latest.get(key))), false);
      edits.add(NO_OP);
    }
    deferred.clear();
    deferredBytes = 0;
  }

  private boolean removesUnlogged(Edit edit) {
    return edit instanceof Removed && unlogged.containsKey(edit.key());
  }

  /** Logs all that only the nodes' memory has, if an unlogged period is open. */
  void endPeriod() {
    logDeferred();
    if (CatalogMark.PERIOD.in(latest) == NONE) {
      return;
    }
    for (Definition.Key key : List.copyOf(unlogged.keySet())) {
      copy(key);
      sealIfFull();
    }
    // Invariant: a log without this mark has every definition, so it goes after the copies.
    log(new Change.Delete(CatalogMark.PERIOD.key()));
    period = NONE;
    periodEnd = endOffset;
  }

  /**
   * Logs deferred values that are due. Ends a period that has long been empty, so that no later
   * writer waits to recall it.
   */
  void expirePeriod(long nowMs) {
    if (deferred.isEmpty()) {
      deferredSinceMs = nowMs;
    } else if (nowMs - deferredSinceMs >= DEFERRAL_MS) {
      logDeferred();
      deferredSinceMs = nowMs;
    }
    if (period == NONE || !unlogged.isEmpty() || !deferred.isEmpty()) {
      periodUsedMs = nowMs;
    } else if (nowMs - periodUsedMs >= EMPTY_PERIOD_MS) {
      endPeriod();
    }
  }

  /** Returns the offset after the records that ended the last period. */
  long periodEnd() {
    return periodEnd;
  }

  /**
   * Ends the period that an earlier writer left open.
   *
   * @param recalled a member's exclusive queues and then their bindings, or empty if they are lost
   * @param copy this node's definitions, which have all that was confirmed in a period that they
   *     know
   */
  void recover(Optional<List<Definition>> recalled, Definitions copy) {
    long open = CatalogMark.PERIOD.in(latest);
    if (open != NONE && open == CatalogMark.PERIOD.in(copy)) {
      // A copy that has seen a key's last record, and has another value, has a deferred one.
      copy.all(ClientState.class)
          .filter(state -> state.table().equals(ClientState.RETAINED))
          .filter(state -> live.endsBefore(state.key(), copy.version()))
          .filter(state -> !state.equals(latest.get(state.key())))
          .filter(state -> latest.vhost(state.vhost()) != null)
          .forEach(state -> log(new Change.Put(state)));
    }
    if (recalled.isEmpty()) {
      log(CatalogMark.LOST_PERIOD.set(CatalogMark.PERIOD.in(latest)));
    }
    Set<Long> runs = latest.all(Member.class).map(Member::incarnation).collect(Collectors.toSet());
    Set<Long> ids = new HashSet<>();
    // The log may end in changes that the member has not seen. Where they conflict, the log wins.
    for (Definition definition : recalled.orElse(List.of())) {
      boolean valid = false;
      if (definition instanceof Queue queue) {
        ids.add(queue.id());
        valid = latest.vhost(queue.vhost()) != null && runs.contains(queue.shard().incarnation());
      } else if (definition instanceof Binding binding) {
        Queue queue = latest.exclusiveQueueOf(binding);
        valid =
            queue != null && ids.contains(queue.id()) && latest.get(binding.sourceKey()) != null;
      }
      if (valid && latest.get(definition.key()) == null) {
        latest.put(definition);
        addUnlogged(definition.key());
      }
    }
    endPeriod();
  }

  /** Pads the log towards a node's version, which may be from records that a recovery gave up. */
  void overtake(long version) {
    if (version > latest.version()) {
      log(new Change.Put(new LostRecords(firstOffset, version - 1).toParameter()));
    }
    // Invariant: no node's version goes back, and the ids of its queues are not given out again.
    log(Collections.nCopies((int) Math.min(MAX_PADDING, version + 1 - latest.version()), NO_OP));
  }

  /** Begins a snapshot if one is due, and copies one batch at a time, so that changes go on. */
  void advanceSnapshot(long committedOffset) {
    if (uncopied == null && policy.isDue(live) && latest.level() >= FormatLevel.SNAPSHOTS) {
      seal();
      snapshotStart = endOffset;
      uncopied = live.beginSnapshot();
      copiedBytes = 0;
    }
    Deque<Definition.Key> keys = uncopied;
    if (keys == null || committedOffset < copiedUntil) {
      return;
    }
    // Invariant: the snapshot keeps pace with the changes, so the log stays within a multiple of
    // it.
    long limit = live.logBytes() + Math.max(policy.batchBytes(), live.logBytes() - copiedBytes);
    while (live.logBytes() < limit && !keys.isEmpty()) {
      Definition.Key key = keys.remove();
      if (live.contains(key)) {
        sealIfFull();
        copy(key);
      }
    }
    copiedBytes = live.logBytes();
    if (keys.isEmpty()) {
      // Invariant: every live key has a record between the marked offset and the end of the log.
      log(CatalogMark.SNAPSHOT.set(snapshotStart));
      uncopied = null;
    }
    copiedUntil = endOffset;
  }

  /** Logs a key's present value, which the nodes have already. */
  private void copy(Definition.Key key) {
    // Invariant: what a newer release has stored is copied byte for byte.
    byte[] verbatim = unlogged.containsKey(key) ? null : live.verbatim(key);
    write(
        key,
        verbatim != null ? verbatim : VALUES.toBytes(requireNonNull(latest.get(key))),
        verbatim != null);
    edits.add(NO_OP);
  }

  private void log(Change change) {
    log(ChangeRules.apply(latest, change));
  }

  private void log(List<Edit> made) {
    for (Edit edit : made) {
      Definition now = edit instanceof Added added ? added.definition() : null;
      if (now instanceof Binding binding && unlogged.containsKey(binding.destinationKey())) {
        // Invariant: the log has both ends of each of its bindings.
        copy(binding.destinationKey());
      }
      write(edit.key(), now == null ? null : VALUES.toBytes(now), false);
      edits.add(edit);
    }
  }

  private void write(Definition.Key key, byte @Nullable [] value, boolean opaque) {
    boolean bulky = value != null && value.length >= BULKY_BYTES && ClientState.isKey(key);
    RecordLog.Entry entry = new RecordLog.Entry(endOffset++, KEYS.toBytes(key), value, bulky);
    records.add(entry);
    bytes += LiveRecords.size(entry);
    live.add(key, entry, opaque);
    removeUnlogged(key);
    latest.setVersion(endOffset);
  }

  private void sealIfFull() {
    if (bytes >= policy.batchBytes()) {
      seal();
    }
  }

  /** Outputs the edits since the last batch, if there are any. */
  void seal() {
    // A log that has always been short needs none: it fits in one segment.
    checksummed |= live.logBytes() > policy.slackBytes();
    if (checksummed && !records.isEmpty()) {
      Definition checksum = CatalogMark.CHECKSUM.of(live.checksum());
      write(checksum.key(), VALUES.toBytes(checksum), false);
      edits.add(NO_OP);
    }
    if (!edits.isEmpty()) {
      Update update =
          new Update(
              latest.version(),
              false,
              List.copyOf(edits),
              latest.sequence(),
              sealedRevision,
              period);
      output.accept(
          new Batch(List.copyOf(records), bytes, update, CatalogMark.SNAPSHOT.in(latest)));
      records.clear();
      edits.clear();
      bytes = 0;
      sealedRevision = latest.revision();
    }
  }
}
