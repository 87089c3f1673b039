package io.castellan.server.amqp.queue;

import static io.castellan.server.amqp.queue.MessageIndex.NONE;
import static java.util.Objects.requireNonNull;

import io.castellan.server.amqp.message.DeathReason;
import io.castellan.server.amqp.queue.MessageIndex.Entry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The messages of a queue, and the order in which the ready ones leave. Every replica keeps one.
 *
 * <p>An id has the inverted priority in its high bits and a sequence number in the rest, so
 * ascending ids are in the order of delivery. A requeued message keeps its id, and in a classic
 * queue therefore its place.
 *
 * <p>Invariant: a ready message is in one of three places, which {@link #readyCount} counts
 * together: flagged as ready in the index, in {@link #returned}, or in {@link #requeued}. Readiness
 * is not in the log: after a replay, every message but the dead letters is ready.
 */
public final class Backlog {
  private static final int RANK_SHIFT = 55;
  private static final int MAX_PRIORITY = 255;
  private static final long LOWEST_RANK = (long) MAX_PRIORITY << RANK_SHIFT;

  /** A quorum queue serves this many urgent messages for each normal one. */
  private static final int URGENT_RATIO = 2;

  /** A message at the back of a quorum queue, with the ids that the next messages then got. */
  private record Requeued(long id, long nextNormal, long nextUrgent) {}

  private final MessageIndex index;
  private final Map<Integer, long[]> nextIds = new HashMap<>();

  /** The messages that a quorum queue serves before all others. */
  private final Set<Long> returned = new LinkedHashSet<>();

  private final Map<Long, Requeued> requeued = new LinkedHashMap<>();
  private long readyCount;
  private long readyBytes;
  private long deadCount;
  private long deadBytes;

  /** Counts the messages that leave, whatever their priority, as RabbitMQ does. */
  private int turn;

  public Backlog() {
    this(change -> {});
  }

  /** Creates a backlog that reports each change of its {@link #heapBytes}. */
  public Backlog(LongConsumer onHeapChange) {
    index = new MessageIndex(onHeapChange);
  }

  /** Adds a message, which is ready unless it is dead, and returns it as the index has it. */
  public Entry add(Entry entry) {
    index.add(entry);
    readyCount++;
    readyBytes += entry.bodySize();
    if (entry.death() != null) {
      setDeath(entry, entry.death());
    }
    return requireNonNull(index.get(entry.id()));
  }

  public @Nullable Entry get(long id) {
    return index.get(id);
  }

  public void remove(Entry entry) {
    take(entry);
    if (deadCount > 0) {
      setDeath(entry, null);
    }
    index.remove(entry.id());
  }

  public void setDelivered(long id, boolean delivered) {
    index.setDelivered(id, delivered);
  }

  /** Makes a message a dead letter, or with null takes that back. A dead letter is never ready. */
  public void setDeath(Entry entry, @Nullable DeathReason death) {
    take(entry);
    int change = index.setDeath(entry.id(), death);
    deadCount += change;
    deadBytes += (long) change * entry.bodySize();
  }

  /** Forgets what only the queue's owner knew, so that the backlog is as a replay leaves it. */
  public void disown() {
    index.forEach(chunk -> ~chunk.ready & ~chunk.dead, id -> index.setReady(id, true));
    readyCount = index.count() - deadCount;
    readyBytes = index.bytes() - deadBytes;
    returned.clear();
    requeued.clear();
    nextIds.clear();
    restartTurns();
  }

  void forEachDead(Consumer<Entry> visitor) {
    index.forEach(chunk -> chunk.dead, id -> visitor.accept(requireNonNull(index.get(id))));
  }

  public void setReturns(long id, int returns) {
    index.setReturns(id, returns);
  }

  public void setLocation(long id, long location) {
    index.setLocation(id, location);
  }

  public void forEach(Consumer<Entry> visitor) {
    index.forEach(chunk -> chunk.present, id -> visitor.accept(requireNonNull(index.get(id))));
  }

  /** Returns the messages as they are now. Any thread may read them while the backlog changes. */
  public Iterable<Entry> snapshot() {
    return index.snapshot();
  }

  /** Visits the messages that a restart loses. The visitor may remove them. */
  public void forEachTransient(Consumer<Entry> visitor) {
    index.forEach(chunk -> ~chunk.persistent, id -> visitor.accept(requireNonNull(index.get(id))));
  }

  /** Returns whether a consumer of an earlier owner may still hold a message. */
  public boolean anyDelivered() {
    return index.anyDelivered();
  }

  /** Returns the heap that every replica needs. */
  public long heapBytes() {
    return index.heapBytes();
  }

  /** Returns the further heap of what only the owner knows. */
  long ownerHeapBytes() {
    return 100L * (returned.size() + requeued.size());
  }

  public long count() {
    return index.count();
  }

  long bytes() {
    return index.bytes();
  }

  public long deadCount() {
    return deadCount;
  }

  long deadBytes() {
    return deadBytes;
  }

  long readyCount() {
    return readyCount;
  }

  long readyBytes() {
    return readyBytes;
  }

  /** Returns a new id. Sequence numbers start at {@code first}, above those of earlier owners. */
  long newId(int priority, long first) {
    return nextId(priority, first)[0]++;
  }

  private long[] nextId(int priority, long first) {
    return nextIds.computeIfAbsent(
        priority, p -> new long[] {((long) (MAX_PRIORITY - p) << RANK_SHIFT) + first});
  }

  /** Returns the ready message that leaves next, or null. */
  @Nullable Entry head(boolean sharesWithUrgent) {
    if (readyCount == 0) {
      return null;
    } else if (!returned.isEmpty()) {
      return index.get(returned.iterator().next());
    }
    long id = index.nextReady(0);
    boolean urgent = id != NONE && id < LOWEST_RANK;
    if (!sharesWithUrgent || (urgent && turn != URGENT_RATIO)) {
      return index.get(id);
    }
    // It is the turn of normal priority, unless the first urgent message is older.
    long normalId = urgent ? index.nextReady(LOWEST_RANK) : id;
    Requeued back = requeued.isEmpty() ? null : requeued.values().iterator().next();
    if (back != null && (normalId == NONE || normalId >= back.nextNormal)) {
      return index.get(urgent && id < back.nextUrgent ? id : back.id);
    }
    Entry head = requireNonNull(index.get(id));
    Entry normal = urgent && normalId != NONE ? index.get(normalId) : null;
    return normal != null && normal.location() < head.location() ? normal : head;
  }

  /**
   * Returns the first ready messages, which are in order unless some were returned or are urgent.
   */
  List<Entry> peek(int count) {
    List<Entry> first = new ArrayList<>();
    Stream.concat(returned.stream(), requeued.keySet().stream())
        .limit(count)
        .forEach(id -> first.add(requireNonNull(index.get(id))));
    for (long id = index.nextReady(0);
        id != NONE && first.size() < count;
        id = index.nextReady(id + 1)) {
      first.add(requireNonNull(index.get(id)));
    }
    return first;
  }

  /** Returns the messages of an {@link Op.Scan}. */
  List<Entry> page(long fromId) {
    List<Entry> page = new ArrayList<>();
    long bytes = 0;
    for (long id = index.next(fromId);
        id != NONE && bytes < Op.Scan.PAGE_BYTES;
        id = index.next(id + 1)) {
      Entry entry = requireNonNull(index.get(id));
      page.add(entry);
      bytes += entry.size();
    }
    return page;
  }

  /** Makes a message no longer ready, and returns whether it was. */
  boolean take(Entry entry) {
    long id = entry.id();
    if (index.isReady(id) || (!requeued.isEmpty() && requeued.remove(id) != null)) {
      index.setReady(id, false);
      turn = (turn + 1) % (URGENT_RATIO + 1);
    } else if (returned.isEmpty() || !returned.remove(id)) {
      return false;
    }
    readyCount--;
    readyBytes -= entry.bodySize();
    return true;
  }

  void restartTurns() {
    turn = 0;
  }

  /** Where a requeued message goes. */
  enum Place {
    OWN,
    FRONT
  }

  void putBack(Entry entry, Place place) {
    long id = entry.id();

    if (place == Place.OWN) {
      index.setReady(id, true);
    } else {
      returned.add(id);
    }
    readyCount++;
    readyBytes += entry.bodySize();
  }

  /** Requeues a quorum queue's message as if it were published now, with normal priority. */
  void putLast(Entry entry, long first) {
    requeued.put(entry.id(), new Requeued(entry.id(), nextId(0, first)[0], nextId(1, first)[0]));
    readyCount++;
    readyBytes += entry.bodySize();
  }
}
