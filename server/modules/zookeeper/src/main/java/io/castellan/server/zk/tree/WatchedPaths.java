package io.castellan.server.zk.tree;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * The paths that one watcher watches, with the watch modes of each. It is the reverse index of the
 * {@link WatchManager}, which maps paths to watchers. Owned by the ensemble lane.
 */
public final class WatchedPaths {
  private final Map<String, Integer> data = new HashMap<>(2);
  private final Map<String, Integer> child = new HashMap<>(2);
  long heapBytes;

  /** Returns the estimated heap of these watches. */
  public long heapBytes() {
    return heapBytes;
  }

  /** Returns whether the path has a child watch, or else a data watch, of any mode. */
  public boolean contains(boolean childTable, String path) {
    return of(childTable).containsKey(path);
  }

  /** Returns the paths that have a data watch. */
  public Set<String> dataPaths() {
    return data.keySet();
  }

  boolean isEmpty() {
    return data.isEmpty() && child.isEmpty();
  }

  Map<String, Integer> of(boolean childTable) {
    return childTable ? child : data;
  }
}
