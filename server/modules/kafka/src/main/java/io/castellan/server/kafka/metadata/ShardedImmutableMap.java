package io.castellan.server.kafka.metadata;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An immutable hash map that is cheap to copy with a few changes. The keys are spread over 1,024
 * shards, and a changed copy shares all shards that it does not change. Changing one of 100,000
 * entries therefore copies about a hundred.
 */
public final class ShardedImmutableMap<K, V> extends AbstractMap<K, V> {
  private static final int SHARD_BITS = 10;
  private static final int SHARDS = 1 << SHARD_BITS;

  /** The multiplier of Fibonacci hashing, which spreads the hash codes of similar names. */
  private static final int HASH_MULTIPLIER = 0x9E3779B9;

  private final List<Map<K, V>> shards;
  private final int size;

  private ShardedImmutableMap(List<Map<K, V>> shards, int size) {
    this.shards = shards;
    this.size = size;
  }

  public static <K, V> ShardedImmutableMap<K, V> empty() {
    return new ShardedImmutableMap<>(Collections.nCopies(SHARDS, Collections.emptyMap()), 0);
  }

  private static int shardOf(@Nullable Object key) {
    return key == null ? 0 : (key.hashCode() * HASH_MULTIPLIER) >>> (Integer.SIZE - SHARD_BITS);
  }

  @Override
  public @Nullable V get(@Nullable Object key) {
    return shards.get(shardOf(key)).get(key);
  }

  @Override
  public boolean containsKey(@Nullable Object key) {
    return get(key) != null;
  }

  @Override
  public int size() {
    return size;
  }

  @Override
  public Set<Entry<K, V>> entrySet() {
    return new AbstractSet<>() {
      @Override
      public Iterator<Entry<K, V>> iterator() {
        return new EntryIterator();
      }

      @Override
      public int size() {
        return size;
      }
    };
  }

  /**
   * Passes to the action each value that a later version of this map has removed or replaced. The
   * shards that both versions share are skipped.
   */
  @SuppressWarnings("ReferenceEquality") // Maps share what has not changed.
  void forEachValueReplacedIn(ShardedImmutableMap<K, V> later, Consumer<V> action) {
    for (int index = 0; index < SHARDS; index++) {
      Map<K, V> laterShard = later.shards.get(index);
      if (laterShard != shards.get(index)) {
        for (Entry<K, V> entry : shards.get(index).entrySet()) {
          if (laterShard.get(entry.getKey()) != entry.getValue()) {
            action.accept(entry.getValue());
          }
        }
      }
    }
  }

  /**
   * Passes to the action each key that differs in an earlier version, with its value here or null.
   */
  @SuppressWarnings("ReferenceEquality") // Maps share what has not changed.
  void forEachChangeSince(ShardedImmutableMap<K, V> earlier, BiConsumer<K, @Nullable V> action) {
    for (int index = 0; earlier.shards != shards && index < SHARDS; index++) {
      Map<K, V> before = earlier.shards.get(index);
      Map<K, V> after = shards.get(index);
      if (before != after) {
        before.keySet().stream()
            .filter(key -> !after.containsKey(key))
            .forEach(key -> action.accept(key, null));
        after.forEach((key, value) -> {
          if (before.get(key) != value) {
            action.accept(key, value);
          }
        });
      }
    }
  }

  public Editor<K, V> edit() {
    return new Editor<>(this);
  }

  /**
   * Collects the changes for one new version of a map. It must not be used after {@link #build}.
   */
  public static final class Editor<K, V> {
    private final ShardedImmutableMap<K, V> base;
    private final BitSet copiedShards = new BitSet();
    private List<Map<K, V>> shards;
    private int size;

    private Editor(ShardedImmutableMap<K, V> base) {
      this.base = base;
      this.shards = base.shards;
      this.size = base.size;
    }

    public @Nullable V get(K key) {
      return shards.get(shardOf(key)).get(key);
    }

    public void put(K key, V value) {
      if (writableShard(key).put(key, value) == null) {
        size++;
      }
    }

    public void remove(K key) {
      if (get(key) != null) {
        writableShard(key).remove(key);
        size--;
      }
    }

    /** Returns the new version, or the original instance if nothing was put or removed. */
    public ShardedImmutableMap<K, V> build() {
      return copiedShards.isEmpty() ? base : new ShardedImmutableMap<>(shards, size);
    }

    private Map<K, V> writableShard(K key) {
      if (copiedShards.isEmpty()) {
        shards = new ArrayList<>(shards);
      }
      int index = shardOf(key);
      if (!copiedShards.get(index)) {
        copiedShards.set(index);
        shards.set(index, new HashMap<>(shards.get(index)));
      }
      return shards.get(index);
    }
  }

  private final class EntryIterator implements Iterator<Entry<K, V>> {
    private final Iterator<Map<K, V>> remainingShards = shards.iterator();
    private Iterator<Entry<K, V>> entries = Collections.emptyIterator();
    private int remaining = size;

    @Override
    public boolean hasNext() {
      return remaining > 0;
    }

    @Override
    public Entry<K, V> next() {
      if (remaining == 0) {
        throw new NoSuchElementException();
      }
      while (!entries.hasNext()) {
        entries = remainingShards.next().entrySet().iterator();
      }
      remaining--;
      return new SimpleImmutableEntry<>(entries.next());
    }
  }
}
