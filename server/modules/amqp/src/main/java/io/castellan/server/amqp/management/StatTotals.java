package io.castellan.server.amqp.management;

import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.queue.QueueStats;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Sums of numbers by their objects. Not thread-safe. */
final class StatTotals {
  /** The form in which nodes exchange a tally. */
  record Rows(List<Row> rows) {}

  record Row(StatGroup.Key key, List<Long> values) {}

  private final Map<StatGroup.Key, long[]> sums = new HashMap<>();

  void add(StatGroup.Key key, long... values) {
    long[] sum = sums.computeIfAbsent(key, _ -> new long[values.length]);
    Arrays.setAll(sum, i -> sum[i] + values[i]);
  }

  void add(Rows other) {
    for (Row row : other.rows) {
      long[] values = new long[row.values.size()];
      Arrays.setAll(values, row.values::get);
      add(row.key, values);
    }
  }

  /** Adds to a vhost's numbers, and to the cluster's. */
  void addToVhost(StatGroup stat, String vhost, long... values) {
    add(stat.ofCluster(), values);
    if (!vhost.isEmpty()) {
      add(stat.ofVhost(vhost), values);
    }
  }

  void add(Queue queue, QueueStats stats) {
    add(StatGroup.LENGTHS.of(queue.vhost(), queue.name()), StatGroup.lengths(stats));
    add(StatGroup.QUEUE.of(queue.vhost(), queue.name()), StatGroup.totals(stats));
  }

  /** Returns the sum over objects with the same kind of numbers. */
  long[] get(StatGroup stat, List<StatGroup.Key> keys) {
    long[] sum = new long[stat.names().size()];
    keys.stream()
        .flatMap(key -> Stream.ofNullable(sums.get(key)))
        .forEach(values -> Arrays.setAll(sum, i -> sum[i] + values[i]));
    return sum;
  }

  long[] get(StatGroup.Key key) {
    return get(key.stat(), List.of(key));
  }

  Map<StatGroup.Key, long[]> all() {
    return sums;
  }

  Rows rows() {
    return new Rows(
        sums.entrySet().stream().map(sum -> new Row(sum.getKey(), boxed(sum.getValue()))).toList());
  }

  private static List<Long> boxed(long[] values) {
    Long[] boxes = new Long[values.length];
    Arrays.setAll(boxes, i -> values[i]);
    return List.of(boxes);
  }
}
