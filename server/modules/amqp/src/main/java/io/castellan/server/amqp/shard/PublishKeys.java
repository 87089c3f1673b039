package io.castellan.server.amqp.shard;

import io.castellan.server.amqp.message.Origin;
import io.netty.util.collection.LongObjectHashMap;
import java.util.Arrays;
import java.util.List;

/**
 * The latest publishes with an {@link Origin#publishId} that a shard has stored, so that it can
 * skip their repeats. A key is a hash of the id and of the queues that have the message.
 *
 * <p>Invariant: a key is in the same block as its message, and only if all its queues have accepted
 * that. A missing key therefore costs a duplicate, and no key loses a message.
 */
final class PublishKeys {
  /** Together they stay well below a region, or carrying them over would never end. */
  static final int CAPACITY = 1 << 15;

  /** More queues than this share one key, so that a fan-out does not displace all other keys. */
  static final int MAX_PER_PUBLISH = 16;

  /** The log has all the keys from this block on. */
  final long offset;

  private final long[] ring = new long[CAPACITY];
  private final LongObjectHashMap<Boolean> present = new LongObjectHashMap<>();
  private int next;

  PublishKeys(long offset, long... keys) {
    this.offset = offset;
    for (long key : keys) {
      add(key);
    }
  }

  /** Returns the key for each queue of a publish. None is 0. */
  static long[] of(long publishId, List<Long> queues) {
    long[] keys = new long[queues.size()];
    Arrays.setAll(keys, i -> Origin.hash(publishId, queues.get(i)) | Long.MIN_VALUE);
    if (keys.length > MAX_PER_PUBLISH) {
      Arrays.fill(keys, Arrays.stream(keys).sum() | Long.MIN_VALUE);
    }
    return keys;
  }

  boolean contains(long key) {
    return present.containsKey(key);
  }

  /** Adds a key, and returns the oldest if that had to go, or else 0. */
  long add(long key) {
    long dropped = replace(key);
    next = (next + 1) % CAPACITY;
    return dropped;
  }

  /** Takes back the last addition, given its result. */
  void undoAdd(long dropped) {
    next = Math.floorMod(next - 1, CAPACITY);
    replace(dropped);
  }

  private long replace(long key) {
    long old = ring[next];
    ring[next] = key;
    present.remove(old);
    if (key != 0) {
      present.put(key, Boolean.TRUE);
    }
    return old;
  }

  /** Returns the keys, the oldest first. */
  long[] toArray() {
    if (ring[next] == 0) {
      return Arrays.copyOf(ring, next);
    }
    long[] keys = new long[CAPACITY];
    Arrays.setAll(keys, i -> ring[(next + i) % CAPACITY]);
    return keys;
  }

  long heapBytes() {
    return (long) Long.BYTES * CAPACITY + 24L * present.size();
  }
}
