package io.castellan.server.amqp.management;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Renders numbers with their {@code _details}: the rate, and the samples that a query asks for. */
final class Rates {
  private record Range(long ageMs, long stepMs) {
    static @Nullable Range of(ManagementRequest request, String prefix) {
      String age = request.query(prefix + "_age");
      String step = request.query(prefix + "_incr");
      return age.matches("[1-9]\\d{0,8}") && step.matches("[1-9]\\d{0,8}")
          ? new Range(1000 * Long.parseLong(age), 1000 * Long.parseLong(step))
          : null;
    }
  }

  private final StatHistory history;
  private final @Nullable Range lengths;
  private final @Nullable Range messages;
  private final @Nullable Range data;

  /** Whether the request is for one object, which then keeps its history. */
  private final boolean single;

  Rates(StatHistory history, ManagementRequest request, boolean single) {
    this.history = history;
    this.single = single;
    lengths = Range.of(request, "lengths");
    messages = Range.of(request, "msg_rates");
    data = Range.of(request, "data_rates");
  }

  ObjectNode add(ObjectNode object, StatGroup.Key key, long[] values) {
    return add(object, key.stat(), List.of(key), values);
  }

  /** Adds the current values of a sum of objects. */
  ObjectNode add(ObjectNode object, StatGroup stat, List<StatGroup.Key> keys, long[] values) {
    Range range =
        stat == StatGroup.LENGTHS ? lengths : stat == StatGroup.CONNECTION ? data : messages;
    if (range != null && single) {
      keys.forEach(history::keep);
    }
    double[] rates = history.rates(stat, keys);
    List<StatHistory.Sample> samples =
        range == null ? null : history.samples(stat, keys, range.ageMs, range.stepMs);
    for (int i = 0; i < values.length; i++) {
      String name = stat.names().get(i);
      ObjectNode details =
          object.put(name, values[i]).putObject(name + "_details").put("rate", rates[i]);
      if (samples != null) {
        addSamples(details, samples, i);
      }
    }
    return object;
  }

  private static void addSamples(ObjectNode details, List<StatHistory.Sample> samples, int index) {
    ArrayNode array = details.putArray("samples");
    samples.forEach(sample ->
        array.addObject().put("sample", sample.values()[index]).put("timestamp", sample.atMs()));
    if (samples.size() > 1) {
      StatHistory.Sample last = samples.get(0);
      StatHistory.Sample first = samples.get(samples.size() - 1);
      details.put(
          "avg_rate",
          (last.values()[index] - first.values()[index]) * 1000.0 / (last.atMs() - first.atMs()));
      details.put(
          "avg",
          samples.stream().mapToLong(sample -> sample.values()[index]).average().orElseThrow());
    }
  }
}
