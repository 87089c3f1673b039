package io.castellan.server.amqp.management;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/**
 * Past samples of the objects' numbers. Thread-safe.
 *
 * <p>Only changes are stored, and older ones more coarsely, for up to a day. Every object keeps its
 * last two, which give its rates. A fixed number of objects keep more: the first to change, and
 * then those whose history was last asked for.
 */
final class StatHistory {
  /** At about 25 KB each. */
  static final int MAX_KEPT = 256;

  /** An age, and the distance between the samples beyond it, in seconds. */
  private static final long[][] TIERS = {{28_800, 1800}, {3600, 600}, {600, 60}};

  private static final long MAX_AGE_MS = 86_400_000;
  private static final int MAX_SAMPLES = 400;

  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  record Sample(long atMs, long[] values) {}

  private final int maxKept;
  private final Map<StatGroup.Key, List<Sample>> series = new HashMap<>();

  /** In the order in which they give way. */
  private final Set<StatGroup.Key> kept = new LinkedHashSet<>();

  private Set<StatGroup.Key> lastSampled = Set.of();
  private long firstMs;
  private long previousMs;
  private long lastMs;

  StatHistory(int maxKept) {
    this.maxKept = maxKept;
  }

  /**
   * Adds a sample, in which objects that have not changed may be missing.
   *
   * @param exists tells which of the objects without a sample keep their numbers until {@link
   *     #forget}
   */
  synchronized void record(
      long atMs, Map<StatGroup.Key, long[]> all, Predicate<StatGroup.Key> exists) {
    if (atMs < lastMs) {
      clear(); // The clock was set back.
    } else if (atMs == lastMs) {
      return;
    }
    firstMs = lastMs == 0 ? atMs : firstMs;
    previousMs = lastMs;
    lastMs = atMs;
    Predicate<StatGroup.Key> gone = key -> !all.containsKey(key) && !exists.test(key);
    lastSampled.stream().filter(gone).forEach(series::remove);
    lastSampled = all.keySet();
    kept.removeIf(gone);
    all.forEach(this::record);
  }

  private void record(StatGroup.Key key, long[] values) {
    List<Sample> samples = series.get(key);
    if (samples != null && Arrays.equals(samples.get(samples.size() - 1).values, values)) {
      return;
    } else if (samples == null) {
      if (LongStream.of(values).allMatch(value -> value == 0)) {
        return;
      }
      samples = new ArrayList<>(3);
      series.put(key, samples);
    } else if (kept.size() < maxKept
        && key.stat() != StatGroup.CONNECTION
        && key.stat() != StatGroup.CHANNEL) {
      kept.add(key);
    }
    samples.add(new Sample(lastMs, values));
    if (kept.contains(key) || key.vhost().isEmpty()) {
      thin(samples);
    } else if (samples.size() > 2) {
      series.put(key, lastTwo(samples));
    }
  }

  private static List<Sample> lastTwo(List<Sample> samples) {
    return new ArrayList<>(samples.subList(Math.max(0, samples.size() - 2), samples.size()));
  }

  /** Drops each sample that its successor replaces within one step of its age. */
  private void thin(List<Sample> samples) {
    for (int i = samples.size() - 3; i >= 0; i--) {
      long atMs = samples.get(i).atMs;
      long nextMs = samples.get(i + 1).atMs;
      long stepMs = stepMs(lastMs - nextMs);
      if (nextMs < lastMs - MAX_AGE_MS || (atMs - 1) / stepMs == (nextMs - 1) / stepMs) {
        samples.remove(i);
      }
    }
  }

  /** Returns the resolution of an age, which also bounds the samples of a short interval. */
  private long stepMs(long ageMs) {
    for (long[] tier : TIERS) {
      if (ageMs > tier[0] * 1000) {
        return tier[1] * 1000;
      }
    }
    return ageMs > 60_000 ? 5000 : 1000;
  }

  synchronized long lastMs() {
    return lastMs;
  }

  synchronized void forget(StatGroup.Key key) {
    series.remove(key);
  }

  synchronized void clear() {
    series.clear();
    kept.clear();
    previousMs = 0;
    lastMs = 0;
  }

  /** Returns by how much each number has changed per second, between the last two samples. */
  synchronized double[] rates(StatGroup stat, List<StatGroup.Key> keys) {
    double[] rates = new double[stat.names().size()];
    if (previousMs != 0) {
      long[] before = at(stat, keys, previousMs);
      long[] now = at(stat, keys, lastMs);
      // A counter falls only when it starts again, on a new node or with a new owner.
      Arrays.setAll(
          rates,
          i ->
              Math.max(stat == StatGroup.LENGTHS ? Long.MIN_VALUE : 0, now[i] - before[i])
                  * 1000.0
                  / (lastMs - previousMs));
    }
    return rates;
  }

  /** Returns the known samples of a period at multiples of a step, latest first. */
  synchronized List<Sample> samples(
      StatGroup stat, List<StatGroup.Key> keys, long ageMs, long stepMs) {
    long endMs = lastMs / stepMs * stepMs;
    long startMs = Math.max(firstMs, endMs - Math.min(ageMs, MAX_SAMPLES * stepMs));
    for (StatGroup.Key key : keys) {
      List<Sample> samples = series.getOrDefault(key, List.of());
      if (samples.size() > 1) {
        // What came before the first sample may have been dropped.
        startMs = Math.max(startMs, samples.get(0).atMs);
      }
    }
    List<Sample> result = new ArrayList<>();
    for (long atMs = endMs; lastMs != 0 && atMs >= startMs; atMs -= stepMs) {
      result.add(new Sample(atMs, at(stat, keys, atMs)));
    }
    return result;
  }

  /**
   * Keeps an object's history from now on, at the expense of the one that was asked for longest
   * ago.
   */
  synchronized void keep(StatGroup.Key key) {
    kept.remove(key);
    kept.add(key);
    if (kept.size() > maxKept) {
      StatGroup.Key oldest = kept.iterator().next();
      kept.remove(oldest);
      if (!oldest.vhost().isEmpty()) {
        series.computeIfPresent(oldest, (_, samples) -> lastTwo(samples));
      }
    }
  }

  private long[] at(StatGroup stat, List<StatGroup.Key> keys, long atMs) {
    long[] sum = new long[stat.names().size()];
    for (StatGroup.Key key : keys) {
      List<Sample> samples = series.getOrDefault(key, List.of());
      for (int i = samples.size() - 1; i >= 0; i--) {
        long[] values = samples.get(i).values;
        if (samples.get(i).atMs <= atMs) {
          Arrays.setAll(sum, j -> sum[j] + values[j]);
          break;
        }
      }
    }
    return sum;
  }
}
