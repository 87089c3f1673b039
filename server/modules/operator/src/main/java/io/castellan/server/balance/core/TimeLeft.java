package io.castellan.server.balance.core;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Estimates when a copy ends, from how its backlog has shrunk in the last minute. */
public final class TimeLeft {
  private static final long WINDOW_MS = 60_000;

  private record Sample(long backlogBytes, long atMs) {}

  private final List<Sample> samples = new ArrayList<>();

  public void record(long backlogBytes, long nowMs) {
    samples.add(new Sample(backlogBytes, nowMs));
    while (samples.size() > 1 && nowMs - samples.get(1).atMs >= WINDOW_MS) {
      samples.remove(0);
    }
  }

  /** Returns null unless the backlog has shrunk. */
  public @Nullable Long estimateMs() {
    long gained = samples.get(0).backlogBytes - last().backlogBytes;
    return gained <= 0 ? null : (long) ((double) last().backlogBytes * spanMs() / gained);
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
