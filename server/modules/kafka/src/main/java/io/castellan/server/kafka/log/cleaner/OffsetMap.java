package io.castellan.server.kafka.log.cleaner;

import io.netty.buffer.ByteBuf;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.security.DigestException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * Maps each key to the offset of its latest record, for compaction.
 *
 * <p>As in Apache Kafka, only the MD5 hash of a key is stored, for 24 bytes per entry. Two keys
 * with the same hash would count as one, which does not happen by chance at 128 bits. The table
 * uses open addressing and grows on demand. When it reaches its load factor at full size, the
 * compaction stops at that offset and the next pass continues from there.
 *
 * <p>Not thread-safe.
 */
final class OffsetMap {
  /** The size of an entry: a 16-byte hash and an 8-byte offset. */
  static final int ENTRY_BYTES = 24;

  private static final int LONGS_PER_ENTRY = ENTRY_BYTES / Long.BYTES;
  private static final int HASH_BYTES = 16;
  private static final int INITIAL_SLOTS = 1 << 12;
  private static final double GROW_LOAD_FACTOR = 0.75;
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private final MessageDigest digest;
  private final byte[] hash = new byte[HASH_BYTES];
  private final int maxSlots;
  private final int maxEntries;
  private long[] table;
  private int slots;
  private int count;
  private long latestOffset = -1;

  /**
   * Creates an empty map.
   *
   * @param maxBytes the maximum size of the table
   * @param loadFactor the fraction of the table that may be used, up to 1
   */
  OffsetMap(long maxBytes, double loadFactor) {
    // The hash table is a single long[] array, which limits its size to about 16 GiB.
    this.maxSlots =
        (int)
            Math.max(2, Math.min(maxBytes / ENTRY_BYTES, Integer.MAX_VALUE / LONGS_PER_ENTRY - 8));
    // Keep one slot free, so that a probe for a missing key terminates.
    this.maxEntries = (int) Math.min(maxSlots * loadFactor, maxSlots - 1);
    this.slots = Math.min(INITIAL_SLOTS, maxSlots);
    this.table = new long[slots * LONGS_PER_ENTRY];
    try {
      this.digest = MessageDigest.getInstance("MD5");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("The JVM does not provide the MD5 digest", e);
    }
  }

  /** Removes all entries and shrinks the table to its initial size. */
  void clear() {
    slots = Math.min(INITIAL_SLOTS, maxSlots);
    table = new long[slots * LONGS_PER_ENTRY];
    count = 0;
    latestOffset = -1;
  }

  /** Returns the number of record keys in the offset map. */
  int count() {
    return count;
  }

  /** Returns true if no more keys can be added. */
  boolean isFull() {
    return count >= maxEntries;
  }

  /** Returns the last offset that the map covers, or -1 if it covers none. */
  long latestOffset() {
    return latestOffset;
  }

  /**
   * Records that the offset map now holds the keys of all scanned records up to and including this
   * offset.
   */
  void advanceTo(long offset) {
    latestOffset = Math.max(latestOffset, offset);
  }

  /** Records a key's latest offset. Offsets must ascend, and the map must not be full. */
  void put(ByteBuf key, long offset) {
    if (isFull()) {
      throw new IllegalStateException("Cannot add a key to a full offset map, size: " + count);
    }
    if (slots < maxSlots && count >= slots * GROW_LOAD_FACTOR) {
      grow();
    }
    hash(key);
    int index = find(table, slots, (long) LONG.get(hash, 0), (long) LONG.get(hash, Long.BYTES));
    if (table[index + 2] == 0) {
      table[index] = (long) LONG.get(hash, 0);
      table[index + 1] = (long) LONG.get(hash, Long.BYTES);
      count++;
    }
    // Store offset + 1, so that 0 marks a free slot.
    table[index + 2] = offset + 1;
    latestOffset = offset;
  }

  /** Returns the offset of a key's latest record, or -1 if the key is absent. */
  long get(ByteBuf key) {
    hash(key);
    return table[
            find(table, slots, (long) LONG.get(hash, 0), (long) LONG.get(hash, Long.BYTES)) + 2]
        - 1;
  }

  /**
   * Returns the array index of the entry with this hash, or of the free slot where that entry
   * belongs. The table always has a free slot.
   */
  private static int find(long[] entries, int slots, long high, long low) {
    int slot = (int) Long.remainderUnsigned(low, slots);
    while (true) {
      int index = slot * LONGS_PER_ENTRY;
      if (entries[index + 2] == 0 || (entries[index] == high && entries[index + 1] == low)) {
        return index;
      }
      slot = slot + 1 == slots ? 0 : slot + 1;
    }
  }

  private void grow() {
    int newSlots = (int) Math.min(maxSlots, 2L * slots);
    long[] newTable = new long[newSlots * LONGS_PER_ENTRY];
    for (int from = 0; from < table.length; from += LONGS_PER_ENTRY) {
      if (table[from + 2] != 0) {
        System.arraycopy(
            table,
            from,
            newTable,
            find(newTable, newSlots, table[from], table[from + 1]),
            LONGS_PER_ENTRY);
      }
    }
    table = newTable;
    slots = newSlots;
  }

  private void hash(ByteBuf key) {
    digest.update(key.nioBuffer());
    try {
      digest.digest(hash, 0, HASH_BYTES);
    } catch (DigestException e) {
      throw new IllegalStateException("MD5 digest does not fit in 16 bytes", e);
    }
  }
}
