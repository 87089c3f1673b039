package io.castellan.server.balance.core;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Estimates when a copy ends, from how its backlog has shrunk in the last minute. */
public final class TimeLeft {
  private static final long WINDOW_MS = 60_000;

  private record Sample(long backlogBytes, Map<?, Long> parts, long atMs) {}

  private final List<Sample> samples = new ArrayList<>();

  /** Takes the backlog, and its {@link MoveScheduler#backlogs parts} that have a throttle each. */
  public void record(long backlogBytes, Map<?, Long> parts, long nowMs) {
    samples.add(new Sample(backlogBytes, parts, nowMs));
    while (samples.size() > 1 && nowMs - samples.get(1).atMs >= WINDOW_MS) {
      samples.remove(0);
    }
  }

  /** Returns null unless the backlog has shrunk. */
  public @Nullable Long estimateMs() {
    long gained = samples.get(0).backlogBytes - last().backlogBytes;
    if (gained <= 0) {
      return null;
    }
    // The busiest broker ends last, and goes no faster than any has gone.
    long largest = last().parts.values().stream().reduce(0L, Math::max);
    long fastest =
        samples.get(0).parts.entrySet().stream()
            .mapToLong(part -> part.getValue() - last().parts.getOrDefault(part.getKey(), 0L))
            .max()
            .orElse(0);
    double spans = fastest <= 0 ? 0 : (double) largest / fastest;
    return (long) (spanMs() * Math.max(spans, (double) last().backlogBytes / gained));
  }

  /** Returns whether a backlog has not shrunk for a whole minute. */
  public boolean isStalled() {
    return !samples.isEmpty()
        && last().backlogBytes > 0
        && spanMs() >= WINDOW_MS
        && estimateMs() == null;
  }

  private long spanMs() {
    return last().atMs - samples.get(0).atMs;
  }

  private Sample last() {
    return samples.get(samples.size() - 1);
  }
}
