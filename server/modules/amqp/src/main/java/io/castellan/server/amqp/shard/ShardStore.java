package io.castellan.server.amqp.shard;

import static java.util.Objects.requireNonNull;

import io.castellan.server.amqp.message.DeathReason;
import io.castellan.server.amqp.queue.Backlog;
import io.castellan.server.amqp.queue.MessageIndex.Entry;
import io.castellan.server.amqp.shard.Block.QueueName;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.logs.RecordLog;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What a shard's log amounts to: the messages of its queues, and which parts of it they need.
 *
 * <p>Invariant: every change leaves a step in the undo log, so after {@link #rollBack} the store is
 * what a replay of the committed blocks would make it.
 *
 * <p>Owned by the shard's lane. On a leader, it is ahead of the log by the block that is being
 * built.
 */
final class ShardStore implements Block.Visitor, AutoCloseable {
  /** The log is accounted for, copied forward and deleted in regions of about this size. */
  static final int REGION_BYTES = 1 << 20;

  /**
   * How many sessions' marks are kept. The one that was written longest ago is dropped first, and
   * its session's repeated publishes would then be stored again.
   */
  private static final int MAX_MARKS = 1024;

  private static final int NAME_BYTES = 300;
  private static final int MESSAGE_BYTES = 17;

  /** A value, and the last block that has it. */
  record Logged<T>(T value, long offset) {}

  private final StateBudget.Account account;
  private final UndoLog undoLog;
  private final Map<Long, Backlog> backlogs = new HashMap<>();
  private final Map<Long, Logged<QueueName>> names = new HashMap<>();
  private final Map<Long, Logged<QueueEnd>> ends = new HashMap<>();
  private final Map<Long, Logged<Block.Mark>> marks = new LinkedHashMap<>();
  private final TreeMap<Long, LogRegion> regions = new TreeMap<>();
  private LogRegion lastUsed;
  private LogRegion open;
  private @Nullable PublishKeys publishKeys;

  /** The message that was added last, while a queue has it. Its queues are added in a row. */
  private long lastLocation = -1;

  private long startOffset;
  private int lastEpoch = RecordLog.FOLLOWER;
  private boolean allDelivered;
  private long appendedBytes;
  private long logBytes;
  private long liveBytes;
  private long timeMs;
  private long messageCount;
  private long lastSalvagedOffset = -1;

  /** The heap of the backlogs. They report each change, so that no tick has to visit them. */
  private long backlogBytes;

  ShardStore(long startOffset, StateBudget.Account account) {
    this.startOffset = startOffset;
    this.account = account;
    undoLog = new UndoLog(startOffset);
    open = new LogRegion(startOffset);
    lastUsed = open;
    regions.put(startOffset, open);
  }

  /**
   * Returns the store as it is now, without visiting its messages. No entry of the next block must
   * have been applied.
   *
   * <p>Invariant: the snapshot and the later blocks amount to what all blocks do. So whatever a
   * replay leaves in the store must be in the snapshot too.
   */
  ShardSnapshot snapshot() {
    Map<Long, Iterable<Entry>> messages = new HashMap<>();
    backlogs.forEach((queue, backlog) -> {
      if (backlog.count() > 0 || names.containsKey(queue)) {
        messages.put(queue, backlog.snapshot());
      }
    });
    ShardSnapshot.Tables tables =
        new ShardSnapshot.Tables(
            regions.values().stream().map(LogRegion::snapshot).toList(),
            List.copyOf(marks.values()),
            new HashMap<>(names),
            new HashMap<>(ends),
            publishKeys == null ? null : new Logged<>(publishKeys.toArray(), publishKeys.offset),
            timeMs());
    return new ShardSnapshot(startOffset, lastEpoch, tables, messages);
  }

  /** Completes a new store, to whose backlogs the messages of a snapshot have been added. */
  void restore(long savedStartOffset, int epoch, ShardSnapshot.Tables tables) {
    // A crash can take a log's start back. The store's follows, so that it is deleted again.
    startOffset = Math.min(startOffset, savedStartOffset);
    lastEpoch = epoch;
    timeMs = tables.timeMs();
    regions.clear();
    for (LogRegion region : tables.regions()) {
      regions.put(region.firstOffset, region);
      logBytes += region.bytes;
      liveBytes += region.liveBytes;
      open = region;
    }
    lastUsed = open;
    appendedBytes = logBytes;
    tables.marks().forEach(mark -> marks.put(mark.value.session(), mark));
    names.putAll(tables.names());
    ends.putAll(tables.ends());
    Logged<long[]> keys = tables.publishKeys();
    publishKeys = keys == null ? null : new PublishKeys(keys.offset, keys.value);
    messageCount = backlogs.values().stream().mapToLong(Backlog::count).sum();
    commit(endOffset());
  }

  /** Returns the last block that was replayed without its damaged parts, or -1. */
  long lastSalvagedOffset() {
    return lastSalvagedOffset;
  }

  /** Returns the offset of the next block. */
  long endOffset() {
    return open.endOffset;
  }

  /** Returns the leader epoch of the last block. */
  int lastEpoch() {
    return lastEpoch;
  }

  boolean isCommitted() {
    return endOffset() <= undoLog.committedOffset();
  }

  void commit(long offset) {
    undoLog.commit(offset);
  }

  private void undo(Runnable step) {
    undoLog.add(endOffset(), step);
  }

  /** Goes back to the last committed block, or returns false if only a replay can. */
  boolean rollBack() {
    if (!undoLog.rollBack()) {
      return false;
    }
    backlogs.values().forEach(Backlog::disown);
    lastLocation = -1;
    allDelivered = false;
    return true;
  }

  void replay(RecordLog.Entry block, int epoch) {
    if (block.offset() != endOffset()) {
      throw new IllegalArgumentException("offset " + endOffset() + " is missing");
    }
    if (!Block.isSalvaged(requireNonNull(block.value()))) {
      time(0); // A release that writes no time takes its deadlines from the wall clock.
    }
    Block.read(block.offset(), requireNonNull(block.value()), this);
    if (Block.isSalvaged(requireNonNull(block.value()))) {
      lastSalvagedOffset = block.offset();
    }
    onBlock(block, epoch);
  }

  /** Counts a block whose entries have been applied. */
  void onBlock(RecordLog.Entry block, int epoch) {
    int bytes = requireNonNull(block.value()).length + 70; // With the header of its batch.
    int epochBefore = lastEpoch;
    undo(() -> {
      logBytes -= bytes;
      open.bytes -= bytes;
      open.endOffset--;
      lastEpoch = epochBefore;
    });
    appendedBytes += bytes;
    logBytes += bytes;
    open.bytes += bytes;
    open.endOffset++;
    lastEpoch = epoch;
    if (open.bytes >= REGION_BYTES) {
      closeRegion();
    }
  }

  /** Begins a new region. No entry of the next block must have been applied. */
  void closeRegion() {
    LogRegion closed = open;
    if (closed.bytes > 0) {
      undoLog.add(
          endOffset() - 1,
          () -> {
            regions.pollLastEntry();
            open = closed;
            lastUsed = closed;
          });
      open = new LogRegion(closed.endOffset);
      regions.put(open.firstOffset, open);
    }
  }

  Backlog backlog(long queue) {
    return backlogs.computeIfAbsent(queue, id -> new Backlog(change -> backlogBytes += change));
  }

  Set<Long> queues() {
    return Set.copyOf(backlogs.keySet());
  }

  /** Returns the names of the queues that have messages before an offset. Visits every message. */
  List<QueueName> queuesBefore(long offset) {
    Set<Long> found = new HashSet<>();
    backlogs.forEach((queue, backlog) ->
        backlog.forEach(entry -> {
          if (Block.offset(entry.location()) < offset) {
            found.add(queue);
          }
        }));
    return found.stream().map(this::name).filter(Objects::nonNull).toList();
  }

  long count(long queue) {
    Backlog backlog = backlogs.get(queue);
    return backlog == null ? 0 : backlog.count();
  }

  @Nullable Entry find(long queue, long id) {
    Backlog backlog = backlogs.get(queue);
    return backlog == null ? null : backlog.get(id);
  }

  @Override
  public void enqueue(long queue, Entry entry) {
    removed(queue, entry.id());
    add(queue, entry);
  }

  Entry add(long queue, Entry entry) {
    Entry added = backlog(queue).add(entry);
    hold(added.location(), added.size(), added.location() == lastLocation);
    allDelivered = false;
    undo(() -> {
      backlog(queue).remove(added);
      release(added.location(), added.size());
    });
    return added;
  }

  void move(long queue, Entry entry, long location) {
    boolean shared = release(entry.location(), entry.size());
    hold(location, entry.size(), location == lastLocation);
    backlog(queue).setLocation(entry.id(), location);
    undo(() -> {
      release(location, entry.size());
      hold(entry.location(), entry.size(), shared);
      backlog(queue).setLocation(entry.id(), entry.location());
    });
  }

  @Override
  public void removed(long queue, long id) {
    Entry entry = find(queue, id);
    if (entry != null) {
      backlog(queue).remove(entry);
      onRemoved(queue, entry);
    }
  }

  /**
   * Accounts for a message that the caller has already removed from its backlog, and records how to
   * undo that. {@link #onDelivered}, {@link #onReturned} and {@link #onDied} likewise follow a
   * change that the caller has made.
   */
  void onRemoved(long queue, Entry entry) {
    boolean shared = release(entry.location(), entry.size());
    undo(() -> {
      backlog(queue).add(entry);
      hold(entry.location(), entry.size(), shared);
    });
  }

  private void hold(long location, int size, boolean shared) {
    // Invariant: a region has live bytes exactly while a queue has a message in it. That alone
    // keeps it from deletion, so every message is held once and released once.
    LogRegion region = region(location);
    if (shared) {
      region.share(location, 1);
    }
    lastLocation = location;
    long bytes = Block.TARGET_ENTRY_BYTES + (shared ? 0L : size);
    region.count(bytes);
    liveBytes += bytes;
    messageCount++;
  }

  /** Returns whether another queue still has the message. */
  private boolean release(long location, int size) {
    LogRegion region = region(location);
    boolean shared = region.unshare(location);
    if (!shared && location == lastLocation) {
      lastLocation = -1;
    }
    long bytes = Block.TARGET_ENTRY_BYTES + (shared ? 0L : size);
    region.count(-bytes);
    liveBytes -= bytes;
    messageCount--;
    return shared;
  }

  private LogRegion region(long location) {
    long offset = Block.offset(location);
    if (offset >= open.firstOffset) {
      return open;
    } else if (offset < lastUsed.firstOffset || offset >= lastUsed.endOffset) {
      lastUsed = regions.floorEntry(offset).getValue();
    }
    return lastUsed;
  }

  @Override
  public void delivered(long queue, long id) {
    Entry entry = find(queue, id);
    if (entry != null && !entry.delivered()) {
      backlog(queue).setDelivered(id, true);
      onDelivered(queue, id);
    }
  }

  void onDelivered(long queue, long id) {
    undo(() -> backlog(queue).setDelivered(id, false));
  }

  @Override
  public void returned(long queue, long id, int returns) {
    Entry entry = find(queue, id);
    if (entry != null) {
      backlog(queue).setReturns(id, returns);
      onReturned(queue, id, entry.returns());
    }
  }

  void onReturned(long queue, long id, int returnsBefore) {
    undo(() -> backlog(queue).setReturns(id, returnsBefore));
  }

  @Override
  public void died(long queue, long id, DeathReason death) {
    Entry entry = find(queue, id);
    if (entry != null) {
      backlog(queue).setDeath(entry, death);
      onDied(queue, entry);
    }
  }

  void onDied(long queue, Entry before) {
    undo(() -> backlog(queue).setDeath(before, before.death()));
  }

  /**
   * Marks every message as delivered, because a damaged block may have recorded the delivery of any
   * of them. A message that a consumer may have seen must come back marked as redelivered.
   */
  @Override
  public void changesLost() {
    if (!allDelivered) {
      backlogs.forEach((queue, backlog) -> backlog.forEach(entry -> delivered(queue, entry.id())));
    }
    allDelivered = true;
  }

  @Override
  public void mark(Block.Mark mark) {
    set(marks, mark.session(), new Logged<>(mark, endOffset()));
    if (marks.size() > MAX_MARKS) {
      set(marks, marks.keySet().iterator().next(), null);
    }
  }

  Block.Mark mark(long session) {
    Logged<Block.Mark> mark = marks.get(session);
    return mark == null ? new Block.Mark(session, 0, 0) : mark.value;
  }

  @Override
  public void published(long key) {
    PublishKeys keys = publishKeys;
    if (keys == null) {
      publishKeys(key);
    } else {
      long dropped = keys.add(key);
      undo(() -> keys.undoAdd(dropped));
    }
  }

  @Override
  public void publishKeys(long... keys) {
    PublishKeys before = publishKeys;
    undo(() -> publishKeys = before);
    publishKeys = keys.length == 0 ? null : new PublishKeys(endOffset(), keys);
  }

  boolean isPublished(long key) {
    return publishKeys != null && publishKeys.contains(key);
  }

  boolean hasPublishKeys() {
    return publishKeys != null;
  }

  @Override
  public void named(long queue, QueueName name) {
    set(names, queue, new Logged<>(name, endOffset()));
  }

  @Nullable QueueName name(long queue) {
    Logged<QueueName> name = names.get(queue);
    return name == null ? null : name.value;
  }

  @Override
  public void ended(long queue, @Nullable QueueEnd end) {
    set(ends, queue, end == null ? null : new Logged<>(end, endOffset()));
  }

  @Nullable QueueEnd end(long queue) {
    Logged<QueueEnd> end = ends.get(queue);
    return end == null ? null : end.value;
  }

  @Override
  public void time(long newTimeMs) {
    long before = timeMs;
    undo(() -> timeMs = before);
    timeMs = newTimeMs;
  }

  /** Returns the time of the last block, or 0 if no deadline depends on it. */
  long timeMs() {
    return hasMessages() ? timeMs : 0;
  }

  boolean hasMessages() {
    return messageCount > 0;
  }

  Set<Long> endedQueues() {
    return Set.copyOf(ends.keySet());
  }

  @Override
  public void deleted(long queue) {
    Backlog backlog = backlogs.get(queue);
    if (backlog != null) {
      backlog.forEach(entry -> onRemoved(queue, entry));
      forget(queue);
    }
    set(names, queue, null);
    set(ends, queue, null);
  }

  private void forget(long queue) {
    Backlog backlog = backlogs.remove(queue);
    backlogBytes -= backlog == null ? 0 : backlog.heapBytes();
  }

  @Override
  public void renumbered(long queue, long newQueue) {
    forget(newQueue);
    backlogs.put(newQueue, backlog(queue));
    backlogs.remove(queue);
    undo(() -> {
      forget(queue);
      backlogs.put(queue, backlog(newQueue));
      backlogs.remove(newQueue);
    });
    set(names, newQueue, set(names, queue, null));
    set(ends, newQueue, set(ends, queue, null));
  }

  /** Puts a value last, or with null removes it, and returns the one from before. */
  private <V> @Nullable V set(Map<Long, V> map, long key, @Nullable V value) {
    V before = map.remove(key);
    if (value != null) {
      map.put(key, value);
    }
    if (before != null || value != null) {
      undo(() -> map.compute(key, (same, now) -> before));
    }
    return before;
  }

  /**
   * Writes the marks, publish keys, names and ends again that only blocks before an offset have.
   */
  void carryOver(long offset, Block.Writer writer) {
    if (publishKeys != null && publishKeys.offset < offset) {
      long[] keys = publishKeys.toArray();
      writer.publishKeys(keys);
      publishKeys(keys);
    }
    for (long session : loggedBefore(marks, offset)) {
      writer.mark(mark(session));
      mark(mark(session));
    }
    for (long queue : loggedBefore(ends, offset)) {
      writer.ended(queue, end(queue));
      ended(queue, end(queue));
    }
    for (long queue : loggedBefore(names, offset)) {
      QueueName name = requireNonNull(set(names, queue, null)).value;
      if (count(queue) > 0) {
        writer.named(queue, name);
        named(queue, name);
      }
    }
  }

  private static <T> List<Long> loggedBefore(Map<Long, Logged<T>> map, long offset) {
    return map.entrySet().stream()
        .filter(entry -> entry.getValue().offset < offset)
        .map(Map.Entry::getKey)
        .toList();
  }

  /**
   * Forgets what another leader has deleted from the log without an entry, such as a message that
   * it lost to damage.
   */
  void startAt(long offset) {
    long before = startOffset;
    if (offset > before) {
      undo(() -> startOffset = before);
      startOffset = offset;
      if (trim() < offset && oldest().liveBytes > 0) {
        backlogs.forEach((queue, backlog) ->
            backlog.forEach(entry -> {
              if (Block.offset(entry.location()) < offset) {
                removed(queue, entry.id());
              }
            }));
      }
      loggedBefore(names, offset).forEach(queue -> set(names, queue, null));
      loggedBefore(ends, offset).forEach(queue -> set(ends, queue, null));
      backlogs.keySet().stream().filter(queue -> count(queue) == 0).toList().forEach(this::forget);
    }
  }

  /**
   * Forgets the oldest regions that no message needs, and returns the offset where the rest begins.
   */
  long trim() {
    while (oldest().liveBytes == 0 && isOldestClosed()) {
      LogRegion region = regions.pollFirstEntry().getValue();
      logBytes -= region.bytes;
      undo(() -> {
        regions.put(region.firstOffset, region);
        logBytes += region.bytes;
      });
    }
    return oldest().firstOffset;
  }

  LogRegion oldest() {
    return regions.firstEntry().getValue();
  }

  boolean isOldestClosed() {
    return regions.size() > 1;
  }

  long startOffset() {
    return startOffset;
  }

  long appendedBytes() {
    return appendedBytes;
  }

  long liveBytes() {
    return liveBytes;
  }

  long logBytes() {
    return logBytes;
  }

  /** Returns about the heap of what a snapshot has to visit. */
  long indexBytes() {
    return MESSAGE_BYTES * messageCount + (long) NAME_BYTES * (names.size() + regions.size());
  }

  long garbageBytes() {
    return logBytes - liveBytes;
  }

  /** Reports the heap of the backlogs, and of what the caller keeps besides, to the budget. */
  void account(long otherBytes) {
    account.set(
        otherBytes
            + (long) NAME_BYTES * (names.size() + ends.size())
            + regions.values().stream().mapToLong(LogRegion::heapBytes).sum()
            + (publishKeys == null ? 0 : publishKeys.heapBytes())
            + backlogBytes);
  }

  @Override
  public void close() {
    account.close();
  }
}
