package io.castellan.server.copy.core;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.Records;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.function.Consumer;

/** The keys of a log whose last record is no tombstone, as 64-bit hashes in 12 bytes a record. */
public final class LiveKeys {
  private final long[] hashes;
  private final BitSet live = new BitSet();

  /** Takes the most records that will be added. */
  public LiveKeys(int records) {
    hashes = new long[records + records / 2 + 1];
    live.set(
        hashes.length); // Otherwise a BitSet searches for its last word whenever that is cleared.
  }

  /** Applies the records of a copy from an offset on. */
  public void add(ByteBuf batches, long from) throws InvalidRecordException {
    forEachKeyed(
        batches,
        record -> {
          if (record.offset() >= from) {
            long hash = hashOf(record);
            int slot = slotOf(hash);
            hashes[slot] = hash;
            live.set(slot, record.nioValue() != null);
          }
        });
  }

  /** Removes the keys that have any record in these batches. */
  public void removeAll(ByteBuf batches) throws InvalidRecordException {
    forEachKeyed(batches, record -> live.clear(slotOf(hashOf(record))));
  }

  /** A record that has a key. */
  record KeyAt(long offset, long hash, boolean isLive) {}

  static void forEachKey(ByteBuf batches, Consumer<KeyAt> action) throws InvalidRecordException {
    forEachKeyed(
        batches,
        record ->
            action.accept(new KeyAt(record.offset(), hashOf(record), record.nioValue() != null)));
  }

  /** Makes a key live, and returns whether it has taken a further slot. */
  boolean put(KeyAt key) {
    int slot = slotOf(key.hash);
    boolean isNew = hashes[slot] == 0;
    hashes[slot] = key.hash;
    live.set(slot);
    return isNew;
  }

  void remove(KeyAt key) {
    live.clear(slotOf(key.hash));
  }

  public boolean isEmpty() {
    return live.nextSetBit(0) == hashes.length;
  }

  private int slotOf(long hash) {
    int slot = Math.floorMod(hash, hashes.length);
    while (hashes[slot] != 0 && hashes[slot] != hash) {
      slot = (slot + 1) % hashes.length;
    }
    return slot;
  }

  /** Never 0, which marks a free slot. */
  private static long hashOf(Record record) {
    ByteBuffer key = requireNonNull(record.nioKey());
    long hash = 1;
    for (int i = key.position(); i < key.limit(); i++) {
      hash = (hash + (key.get(i) & 0xff) + 1) * 0x9e3779b97f4a7c15L;
      hash ^= hash >>> 32;
    }
    return hash == 0 ? 1 : hash;
  }

  private static void forEachKeyed(ByteBuf batches, Consumer<Record> action)
      throws InvalidRecordException {
    try (EntryReader reader = new EntryReader(ChunkBuilder.MAX_RECORD_BYTES)) {
      for (Records entries = new Records().wrap(batches); entries.next(); ) {
        for (reader.open(entries); !entries.batch().isControl() && reader.next(); ) {
          if (reader.record().nioKey() != null) {
            action.accept(reader.record());
          }
        }
      }
    }
  }
}
