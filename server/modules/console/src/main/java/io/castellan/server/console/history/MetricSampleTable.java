package io.castellan.server.console.history;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * A table of metric samples, with one column per time series and one row per timestamp. A value
 * takes four bytes, and is NaN if it was not sampled. Not thread-safe.
 *
 * <p>Columns are only ever appended. A row has values only for the columns that existed when the
 * row was added. A serialized row therefore starts with the names of the columns that it
 * introduces.
 */
final class MetricSampleTable {
  private final List<TimeSeriesKey> keys = new ArrayList<>();
  private final Map<TimeSeriesKey, Integer> columns = new HashMap<>();
  private final List<Row> rows = new ArrayList<>();
  private long valueCount;

  /**
   * The values of all metric time series at one timestamp. A row does not change after it has been
   * added to a table.
   */
  private static final class Row {
    final long timeMs;
    final float[] values;

    Row(long timeMs, float[] values) {
      this.timeMs = timeMs;
      this.values = values;
    }

    float get(int column) {
      return column < values.length ? values[column] : Float.NaN;
    }
  }

  List<TimeSeriesKey> keys() {
    return Collections.unmodifiableList(keys);
  }

  int rowCount() {
    return rows.size();
  }

  long valueCount() {
    return valueCount;
  }

  long timeMs(int row) {
    return rows.get(row).timeMs;
  }

  /**
   * Returns the value of a metric time series in the given row, or NaN if the row has no sample for
   * that series.
   */
  float get(int row, TimeSeriesKey key) {
    Integer column = columns.get(key);
    return column == null ? Float.NaN : rows.get(row).get(column);
  }

  /**
   * Appends a row of samples. Each new time series gets a column, in the iteration order of {@code
   * values}, until the table has {@code maxColumns} columns.
   *
   * @return the number of values that were dropped because their series got no column
   */
  int append(long timeMs, Map<TimeSeriesKey, Float> values, int maxColumns) {
    for (TimeSeriesKey key : values.keySet()) {
      if (keys.size() < maxColumns) {
        columnOf(key);
      }
    }
    float[] row = appendEmptyRow(timeMs);
    int dropped = 0;
    for (Map.Entry<TimeSeriesKey, Float> value : values.entrySet()) {
      Integer column = columns.get(value.getKey());
      if (column == null) {
        dropped++;
      } else {
        row[column] = value.getValue();
      }
    }
    return dropped;
  }

  /**
   * Appends the rows of another table whose timestamps are at least {@code fromMs} and less than
   * {@code toMs}.
   */
  MetricSampleTable appendRows(MetricSampleTable other, long fromMs, long toMs) {
    int[] targets = other.keys.stream().mapToInt(this::columnOf).toArray();
    for (Row row : other.rows) {
      if (row.timeMs >= fromMs && row.timeMs < toMs) {
        float[] copy = appendEmptyRow(row.timeMs);
        for (int column = 0; column < row.values.length; column++) {
          copy[targets[column]] = row.values[column];
        }
      }
    }
    return this;
  }

  /** Returns a table with only those time series whose keys match the filter. */
  MetricSampleTable select(Predicate<TimeSeriesKey> filter) {
    List<TimeSeriesKey> selected = keys.stream().filter(filter).toList();
    return project(selected, selected.stream().map(key -> new int[] {columnOf(key)}).toList());
  }

  /**
   * Returns a table with one column per chart line. Each column holds the sum of the time series
   * that its line selects.
   */
  MetricSampleTable sum(List<ChartLineDefinition> selections) {
    List<int[]> sources = new ArrayList<>();
    for (ChartLineDefinition selection : selections) {
      sources.add(keys.stream().filter(selection.sources()).mapToInt(this::columnOf).toArray());
    }
    return project(selections.stream().map(ChartLineDefinition::key).toList(), sources);
  }

  private MetricSampleTable project(List<TimeSeriesKey> targets, List<int[]> sources) {
    MetricSampleTable result = new MetricSampleTable();
    targets.forEach(result::columnOf);
    for (Row row : rows) {
      float[] sums = result.appendEmptyRow(row.timeMs);
      for (int target = 0; target < sums.length; target++) {
        for (int source : sources.get(target)) {
          float value = row.get(source);
          if (!Float.isNaN(value)) {
            sums[target] = Float.isNaN(sums[target]) ? value : sums[target] + value;
          }
        }
      }
    }
    return result;
  }

  /**
   * Merges the samples of each {@code stepMs} interval into one row, timestamped at the interval's
   * start. The result is sorted by time and omits intervals without samples.
   */
  MetricSampleTable downsample(long stepMs) {
    Map<Long, List<Row>> steps = new TreeMap<>();
    for (Row row : rows) {
      steps.computeIfAbsent(row.timeMs / stepMs * stepMs, start -> new ArrayList<>()).add(row);
    }
    MetricSampleTable result = new MetricSampleTable();
    keys.forEach(result::columnOf);
    steps.forEach((startMs, samples) -> {
      float[] combined = result.appendEmptyRow(startMs);
      for (int column = 0; column < combined.length; column++) {
        combined[column] = combine(samples, column);
      }
    });
    return result;
  }

  private float combine(List<Row> samples, int column) {
    float min = Float.POSITIVE_INFINITY;
    float max = Float.NEGATIVE_INFINITY;
    double sum = 0;
    int count = 0;
    for (Row sample : samples) {
      float value = sample.get(column);
      if (!Float.isNaN(value)) {
        min = Math.min(min, value);
        max = Math.max(max, value);
        sum += value;
        count++;
      }
    }
    return count == 0 ? Float.NaN : keys.get(column).downsample(min, (float) (sum / count), max);
  }

  /**
   * Serializes one row of metric samples. Each column name is written only with the first row that
   * uses it, so rows must be read back in order.
   */
  void writeRow(int index, DataOutputStream out) throws IOException {
    Row row = rows.get(index);
    out.writeLong(row.timeMs);
    out.writeInt(row.values.length);
    int knownColumns = index == 0 ? 0 : rows.get(index - 1).values.length;
    for (TimeSeriesKey key : keys.subList(knownColumns, row.values.length)) {
      key.write(out);
    }
    ByteBuffer values = ByteBuffer.allocate(row.values.length * Float.BYTES);
    values.asFloatBuffer().put(row.values);
    out.write(values.array());
  }

  /**
   * Reads a row that {@link #writeRow} serialized, and appends it to this table. The caller must
   * already have verified the row's checksum.
   */
  void readRow(DataInputStream in) throws IOException {
    long timeMs = in.readLong();
    int width = in.readInt();
    while (keys.size() < width) {
      columnOf(TimeSeriesKey.read(in));
    }
    ByteBuffer.wrap(in.readNBytes(width * Float.BYTES)).asFloatBuffer().get(appendEmptyRow(timeMs));
  }

  private int columnOf(TimeSeriesKey key) {
    Integer column = columns.get(key);
    if (column == null) {
      column = keys.size();
      columns.put(key, column);
      keys.add(key);
    }
    return column;
  }

  private float[] appendEmptyRow(long timeMs) {
    float[] values = new float[keys.size()];
    Arrays.fill(values, Float.NaN);
    rows.add(new Row(timeMs, values));
    valueCount += values.length;
    return values;
  }
}
