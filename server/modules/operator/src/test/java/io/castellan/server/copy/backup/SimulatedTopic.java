package io.castellan.server.copy.backup;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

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
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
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

    void writeTo(ByteBuf out) {
      new RecordBatchBuilder(out)
          .baseOffset(offset)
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
  private final Clock clock;

  SimulatedTopic(int id, String policy, Clock clock) {
    this.id = id;
    this.clock = clock;
    config.put("cleanup.policy", policy);
  }

  TopicSpec spec() {
    return new TopicSpec("c/" + id, 1, 1, Map.copyOf(config));
  }

  long end() {
    return history.size();
  }

  /** Writes the keys from one up to another. */
  void put(int from, int to) {
    IntStream.range(from, to).forEach(key -> append(key, 1_000_000L * id + end() + 1));
  }

  void append(int key, long value) {
    Entry entry = new Entry(end(), clock.wallClockMs(), key, value);
    history.add(entry);
    present.put(entry.offset, entry);
  }

  void deleteBefore(long offset) {
    start = Math.max(start, offset);
    present.headMap(start).clear();
  }

  /** Compacts all but the last record, which is the active segment. */
  void clean() {
    Map<Long, Entry> closed = present.headMap(end() - 1);
    Map<Integer, Entry> last = new HashMap<>();
    closed.values().forEach(each -> last.put(each.key, each));
    long now = clock.monotonicMs();
    long horizon = now + Long.parseLong(requireNonNull(config.get("delete.retention.ms")));
    closed
        .values()
        .removeIf(
            each ->
                !each.equals(last.get(each.key))
                    || (each.value == 0
                        && deleteHorizons.computeIfAbsent(each.offset, any -> horizon) < now));
  }

  Chunk fetch(OffsetRange range) {
    ByteBuf out = Unpooled.buffer(RECORDS_PER_FETCH * 1100);
    present.tailMap(range.from()).values().stream()
        .limit(RECORDS_PER_FETCH)
        .forEach(each -> each.writeTo(out));
    return assertDoesNotThrow(() -> ChunkBuilder.build(out, List.of(), range));
  }

  /** Returns each key's last value in a range of the history. */
  Map<Integer, Long> table(OffsetRange range) {
    return table(history.subList((int) range.from(), (int) range.to()));
  }

  static Map<Integer, Long> table(Collection<Entry> entries) {
    Map<Integer, Long> table = new TreeMap<>();
    entries.forEach(each -> table.put(each.key, each.value));
    table.values().removeIf(value -> value == 0);
    return table;
  }
}
