package io.castellan.server.zk.tree;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;

/**
 * Keeps the recent tree digests, sampled at every 128th zxid, so that an operator can find where
 * two servers diverged. Owned by the ensemble lane, and by the starting thread during startup.
 */
public final class DataTreeDigestHistory {
  private static final int SAMPLE_INTERVAL = 128;
  private static final int MAX_ENTRIES = 1024;

  private final Deque<Entry> entries = new ArrayDeque<>();

  /** The tree digest after the transaction with the given zxid. */
  public record Entry(long zxid, long digest) {}

  void onApplied(long zxid, long digest) {
    if (zxid % SAMPLE_INTERVAL == 0) {
      if (entries.size() == MAX_ENTRIES) {
        entries.remove();
      }
      entries.add(new Entry(zxid, digest));
    }
  }

  void clear() {
    entries.clear();
  }

  /** Returns the recorded tree digests with their zxids, oldest first. */
  public Collection<Entry> entries() {
    return Collections.unmodifiableCollection(entries);
  }
}
