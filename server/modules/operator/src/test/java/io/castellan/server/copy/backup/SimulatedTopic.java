package io.castellan.server.copy.backup;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.castellan.kafka.protocol.message.Fetch.Response.AbortedTransaction;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.ChunkBuilder;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.lane.Clock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** A topic of one partition with Kafka's cleaner and retention. It remembers all that it had. */
final class SimulatedTopic {
  private static final int VALUE_BYTES = 1000;
  private static final int RECORDS_PER_FETCH = 5;

  /** A value of 0 is a tombstone. */
  record Entry(long offset, long timeMs, int key, long value) {
    int size() {
      return value == 0 ? 72 : 74 + VALUE_BYTES;
    }

    /** Each aborted record has a producer of its own. */
    void writeTo(ByteBuf out, boolean isAborted) {
      var builder = new RecordBatchBuilder(out).baseOffset(offset);
      (isAborted ? builder.producer(offset, (short) 0, 0, true) : builder)
          .append(
              timeMs,
              ByteBuffer.allocate(4).putInt(key).array(),
              value == 0 ? null : ByteBuffer.allocate(VALUE_BYTES).putLong(value).array())
          .finish();
    }
  }

  final Map<String, String> config = new TreeMap<>(Map.of("delete.retention.ms", "86400000"));
  final List<Entry> history = new ArrayList<>();
  final NavigableMap<Long, Entry> present = new TreeMap<>();
  final int id;
  long start;
  private final Map<Long, Long> deleteHorizons = new HashMap<>();
  private final String name;
  private final Clock clock;

  /** The offsets of the records in open transactions. */
  private final NavigableSet<Long> open = new TreeSet<>();

  private final Set<Long> aborted = new HashSet<>();

  SimulatedTopic(String name, int id, String policy, Clock clock) {
    this.name = name;
    this.id = id;
    this.clock = clock;
    config.put("cleanup.policy", policy);
  }

  TopicSpec spec() {
    return new TopicSpec("c/" + name + "/" + id, 1, 1, Map.copyOf(config));
  }

  long end() {
    return history.size();
  }

  /** Takes another topic's records in a range, as a restore does. */
  void fill(SimulatedTopic old, long from, long end) {
    config.putAll(old.config);
    history.addAll(old.history.subList(0, (int) end));
    present.putAll(old.present.headMap(end));
    old.aborted.stream().filter(offset -> offset < end).forEach(aborted::add);
    start = from;
    // The cleaner and the purges of the old topic may have gone on since the backup.
    history.subList((int) from, (int) end).stream()
        .filter(each -> !spec().compacts() || each.offset == end - 1)
        .forEach(each -> present.put(each.offset, each));
    present.headMap(from).clear();
  }

  long stable() {
    return open.isEmpty() ? end() : open.first();
  }

  /** Writes in a transaction, and returns the offset. */
  long appendOpen(int key, long value) {
    open.add(end());
    append(key, value);
    return end() - 1;
  }

  void settle(long offset, boolean commits) {
    open.remove(offset);
    if (!commits) {
      aborted.add(offset);
    }
  }

  boolean isAborted(Entry entry) {
    return aborted.contains(entry.offset);
  }

  /** Returns what a {@code read_committed} consumer sees, or has seen, in a range. */
  List<Entry> committed(OffsetRange range) {
    return history.subList((int) range.from(), (int) range.to()).stream()
        .filter(each -> !aborted.contains(each.offset))
        .toList();
  }

  /** Writes the keys from one up to another. */
  void put(int from, int to) {
    IntStream.range(from, to).forEach(key -> append(key, 1_000_000L * id + end() + 1));
  }

  void append(int key, long value) {
    append(key, value, clock.wallClockMs());
  }

  void append(int key, long value, long timeMs) {
    Entry entry = new Entry(end(), timeMs, key, value);
    history.add(entry);
    present.put(entry.offset, entry);
  }

  void deleteBefore(long offset) {
    start = Math.max(start, offset);
    present.headMap(start).clear();
  }

  /** Compacts all but the last record, which is the active segment. */
  void clean() {
    Map<Long, Entry> closed = present.headMap(stable() - 1);
    closed.keySet().removeIf(aborted::contains);
    Map<Integer, Entry> last = new HashMap<>();
    closed.values().forEach(each -> last.put(each.key, each));
    long now = clock.monotonicMs();
    long horizon = now + Long.parseLong(requireNonNull(config.get("delete.retention.ms")));
    closed
        .values()
        .removeIf(each ->
            !each.equals(last.get(each.key))
                || (each.value == 0
                    && deleteHorizons.computeIfAbsent(each.offset, any -> horizon) < now));
  }

  Chunk fetch(OffsetRange range) {
    ByteBuf out = Unpooled.buffer(RECORDS_PER_FETCH * 1100);
    List<AbortedTransaction> aborts = new ArrayList<>();
    present.subMap(range.from(), Math.max(range.from(), stable())).values().stream()
        .limit(RECORDS_PER_FETCH)
        .forEach(each -> {
          boolean isAborted = aborted.contains(each.offset);
          if (isAborted) {
            aborts.add(new AbortedTransaction(each.offset, each.offset));
          }
          each.writeTo(out, isAborted);
        });
    return assertDoesNotThrow(() -> ChunkBuilder.build(out, aborts, range));
  }

  /** Returns each key's last value in a range of the history. */
  Map<Integer, Long> table(OffsetRange range) {
    return table(committed(range));
  }

  static Map<Integer, Long> table(Collection<Entry> entries) {
    Map<Integer, Long> table = new TreeMap<>();
    entries.forEach(each -> table.put(each.key, each.value));
    table.values().removeIf(value -> value == 0);
    return table;
  }
}
