package io.castellan.server.amqp.queue;

import static java.util.Objects.requireNonNull;

import io.castellan.server.amqp.message.DeathReason;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The messages of one queue by id, in about 17 bytes each. Ids are dense and ordered as messages
 * are delivered, so a chunk of 64 needs no keys, and keeps each flag as one word.
 */
public final class MessageIndex {
  public static final long NONE = -1;
  public static final long NEVER = Long.MAX_VALUE;

  private static final int CHUNK_BYTES = Long.SIZE * 14 + 200;

  /** What a message's size exceeds its body by is stored in units of this many bytes. */
  private static final int OVERHEAD_UNIT = 16;

  /**
   * A message without its content.
   *
   * @param location where the log has it
   * @param size its whole size, which is rounded up in the index
   * @param death why it waits as a dead letter, or null
   */
  public record Entry(
      long id,
      long location,
      int bodySize,
      int size,
      long expiresAtMs,
      boolean persistent,
      boolean delivered,
      int returns,
      @Nullable DeathReason death) {
    public Entry(
        long id,
        long location,
        int bodySize,
        int size,
        long expiresAtMs,
        boolean persistent,
        boolean delivered,
        int returns) {
      this(id, location, bodySize, size, expiresAtMs, persistent, delivered, returns, null);
    }
  }

  /** A shift of a long takes its distance modulo 64, so {@code 1L << id} is an id's bit here. */
  static final class Chunk {
    final long firstId;
    final long[] locations = new long[Long.SIZE];
    final int[] bodySizes = new int[Long.SIZE];
    final char[] overheads = new char[Long.SIZE];
    long @Nullable [] expiries;
    int @Nullable [] returns;
    DeathReason @Nullable [] deaths;
    long present;
    long ready;
    long delivered;
    long persistent;
    long dead;

    /** How many snapshots had been taken when it was made. Each later one has it. */
    int generation;

    Chunk(long firstId) {
      this.firstId = firstId;
    }

    Chunk copy() {
      Chunk copy = new Chunk(firstId);
      System.arraycopy(locations, 0, copy.locations, 0, Long.SIZE);
      System.arraycopy(bodySizes, 0, copy.bodySizes, 0, Long.SIZE);
      System.arraycopy(overheads, 0, copy.overheads, 0, Long.SIZE);
      copy.expiries = expiries == null ? null : expiries.clone();
      copy.returns = returns == null ? null : returns.clone();
      copy.deaths = deaths == null ? null : deaths.clone();
      copy.present = present;
      copy.ready = ready;
      copy.delivered = delivered;
      copy.persistent = persistent;
      copy.dead = dead;
      return copy;
    }

    Entry entry(long id) {
      long bit = 1L << id;
      int slot = slot(id);
      return new Entry(
          id,
          locations[slot],
          bodySizes[slot],
          bodySizes[slot] + overheads[slot] * OVERHEAD_UNIT,
          expiries == null ? NEVER : expiries[slot],
          (persistent & bit) != 0,
          (delivered & bit) != 0,
          returns == null ? 0 : returns[slot],
          (dead & bit) == 0 ? null : requireNonNull(deaths)[slot]);
    }

    int heapBytes() {
      return CHUNK_BYTES
          + (expiries == null ? 0 : Long.SIZE * 8)
          + (returns == null ? 0 : Long.SIZE * 4)
          + (deaths == null ? 0 : Long.SIZE * 4);
    }
  }

  private final TreeMap<Long, Chunk> chunks = new TreeMap<>();
  private final TreeMap<Long, Chunk> readyChunks = new TreeMap<>();
  private final LongConsumer onHeapChange;

  /** The chunk of the last addition. It stays when it is empty, or a short queue would churn. */
  private @Nullable Chunk tail;

  private @Nullable Chunk lastUsed;
  private long count;
  private long bytes;
  private long heapBytes;
  private int generation;

  MessageIndex(LongConsumer onHeapChange) {
    this.onHeapChange = onHeapChange;
  }

  long count() {
    return count;
  }

  long bytes() {
    return bytes;
  }

  long heapBytes() {
    return heapBytes;
  }

  private void countHeap(long change) {
    heapBytes += change;
    onHeapChange.accept(change);
  }

  private @Nullable Chunk chunk(long id) {
    long firstId = id & -Long.SIZE;
    if (lastUsed == null || lastUsed.firstId != firstId) {
      lastUsed = chunks.get(firstId);
    }
    return lastUsed;
  }

  /**
   * Returns a message's chunk for a change. Invariant: a chunk that a snapshot has changes only in
   * {@code ready}, which no snapshot reads. For any other change, a copy takes its place.
   */
  private Chunk writable(long id) {
    Chunk chunk = requireNonNull(chunk(id));
    if (chunk.generation == generation) {
      return chunk;
    }
    Chunk copy = chunk.copy();
    copy.generation = generation;
    chunks.put(copy.firstId, copy);
    readyChunks.replace(copy.firstId, copy);
    tail = chunk.equals(tail) ? copy : tail;
    lastUsed = copy;
    return copy;
  }

  /** Returns the messages as they are now, for any thread. It copies one reference for a chunk. */
  Iterable<Entry> snapshot() {
    generation++;
    Chunk[] frozen = chunks.values().toArray(new Chunk[0]);
    return () -> new EntryIterator(frozen);
  }

  private static final class EntryIterator implements Iterator<Entry> {
    private final Chunk[] chunks;
    private int index = -1;
    private long remaining;

    EntryIterator(Chunk[] chunks) {
      this.chunks = chunks;
    }

    @Override
    public boolean hasNext() {
      while (remaining == 0 && index + 1 < chunks.length) {
        remaining = chunks[++index].present;
      }
      return remaining != 0;
    }

    @Override
    public Entry next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      long id = chunks[index].firstId + Long.numberOfTrailingZeros(remaining);
      remaining &= remaining - 1;
      return chunks[index].entry(id);
    }
  }

  private static int slot(long id) {
    return (int) id & (Long.SIZE - 1);
  }

  /** Adds a message that is not there, as ready. */
  void add(Entry entry) {
    long id = entry.id;
    Chunk chunk = chunk(id);
    if (chunk == null) {
      chunk = new Chunk(id & -Long.SIZE);
      chunk.generation = generation;
      chunks.put(chunk.firstId, chunk);
      countHeap(CHUNK_BYTES);
    } else {
      chunk = writable(id);
    }
    Chunk before = tail;
    tail = chunk;
    int slot = slot(id);
    long bit = 1L << id;
    chunk.present |= bit;
    chunk.locations[slot] = entry.location;
    chunk.bodySizes[slot] = entry.bodySize;
    chunk.overheads[slot] =
        (char)
            Math.min(
                Character.MAX_VALUE,
                (entry.size - entry.bodySize + OVERHEAD_UNIT - 1) / OVERHEAD_UNIT);
    chunk.persistent = entry.persistent ? chunk.persistent | bit : chunk.persistent & ~bit;
    chunk.delivered = entry.delivered ? chunk.delivered | bit : chunk.delivered & ~bit;
    if (entry.expiresAtMs != NEVER && chunk.expiries == null) {
      chunk.expiries = new long[Long.SIZE];
      Arrays.fill(chunk.expiries, NEVER);
      countHeap(Long.SIZE * 8);
    }
    if (chunk.expiries != null) {
      chunk.expiries[slot] = entry.expiresAtMs;
    }
    setReturns(id, entry.returns);
    setReady(id, true);
    count++;
    bytes += entry.bodySize;
    if (before != null) {
      dropIfEmpty(before);
    }
  }

  @Nullable Entry get(long id) {
    Chunk chunk = chunk(id);
    return chunk == null || (chunk.present & (1L << id)) == 0 ? null : chunk.entry(id);
  }

  void remove(long id) {
    setReady(id, false);
    Chunk chunk = writable(id);
    chunk.present &= ~(1L << id);
    count--;
    bytes -= chunk.bodySizes[slot(id)];
    dropIfEmpty(chunk);
  }

  private void dropIfEmpty(Chunk chunk) {
    if (chunk.present == 0 && !chunk.equals(tail)) {
      chunks.remove(chunk.firstId);
      countHeap(-chunk.heapBytes());
      lastUsed = null;
    }
  }

  boolean isReady(long id) {
    Chunk chunk = chunk(id);
    return chunk != null && (chunk.ready & (1L << id)) != 0;
  }

  void setReady(long id, boolean ready) {
    Chunk chunk = requireNonNull(chunk(id));
    long before = chunk.ready;
    chunk.ready = ready ? before | (1L << id) : before & ~(1L << id);
    if (before == 0 && chunk.ready != 0) {
      readyChunks.put(chunk.firstId, chunk);
    } else if (before != 0 && chunk.ready == 0) {
      readyChunks.remove(chunk.firstId);
    }
  }

  void setDelivered(long id, boolean delivered) {
    Chunk chunk = writable(id);
    chunk.delivered = delivered ? chunk.delivered | (1L << id) : chunk.delivered & ~(1L << id);
  }

  /** Returns by how much the number of dead letters has changed. */
  int setDeath(long id, @Nullable DeathReason death) {
    Chunk chunk = writable(id);
    int before = Long.bitCount(chunk.dead);
    chunk.dead &= ~(1L << id);
    if (death != null) {
      if (chunk.deaths == null) {
        chunk.deaths = new DeathReason[Long.SIZE];
        countHeap(Long.SIZE * 4);
      }
      chunk.deaths[slot(id)] = death;
      chunk.dead |= 1L << id;
    }
    return Long.bitCount(chunk.dead) - before;
  }

  void setLocation(long id, long location) {
    writable(id).locations[slot(id)] = location;
  }

  void setReturns(long id, int returns) {
    Chunk chunk = writable(id);
    if (returns != 0 && chunk.returns == null) {
      chunk.returns = new int[Long.SIZE];
      countHeap(Long.SIZE * 4);
    }
    if (chunk.returns != null) {
      chunk.returns[slot(id)] = returns;
    }
  }

  /** Returns the lowest id that is at least {@code from}, or {@link #NONE}. */
  long next(long from) {
    for (Chunk chunk : chunks.tailMap(from & -Long.SIZE).values()) {
      long candidates = chunk.firstId < from ? chunk.present & (-1L << from) : chunk.present;
      if (candidates != 0) {
        return chunk.firstId + Long.numberOfTrailingZeros(candidates);
      }
    }
    return NONE;
  }

  /** Returns the lowest ready id that is at least {@code from}, or {@link #NONE}. */
  long nextReady(long from) {
    var found = readyChunks.ceilingEntry(from & -Long.SIZE);
    if (found == null) {
      return NONE;
    }
    Chunk chunk = found.getValue();
    lastUsed = chunk;
    long candidates = chunk.firstId < from ? chunk.ready & (-1L << from) : chunk.ready;
    return candidates == 0
        ? nextReady(chunk.firstId + Long.SIZE)
        : chunk.firstId + Long.numberOfTrailingZeros(candidates);
  }

  /** Visits the ids that a mask of each chunk selects, in order. The visitor may remove them. */
  void forEach(java.util.function.ToLongFunction<Chunk> mask, LongConsumer visitor) {
    for (Chunk chunk : List.copyOf(chunks.values())) {
      for (long bits = mask.applyAsLong(chunk) & chunk.present; bits != 0; bits &= bits - 1) {
        visitor.accept(chunk.firstId + Long.numberOfTrailingZeros(bits));
      }
    }
  }

  boolean anyDelivered() {
    return chunks.values().stream()
        .anyMatch(chunk -> (chunk.delivered & chunk.present & ~chunk.dead) != 0);
  }
}
