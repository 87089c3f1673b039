package io.castellan.server.zk.tree;

import io.castellan.zk.protocol.EventType;
import io.castellan.zk.protocol.data.Acl;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Stores all watches and triggers them when znodes change. Owned by the ensemble lane.
 *
 * <p>Data watches and child watches are in separate tables, each mapping a path to its watchers.
 * Each watcher stores its own watch modes per path in a {@link WatchedPaths}. In the common case of
 * one watcher per path, a watch therefore costs only one entry in the table and one in the watcher,
 * and no set is allocated.
 */
public final class WatchManager {
  private final Map<String, Object> dataWatches = new HashMap<>();
  private final Map<String, Object> childWatches = new HashMap<>();
  private int dataWatchCount;
  private int childWatchCount;

  /** Maps a path length to the number of recursive watches on paths of that length. */
  private final Map<Integer, Integer> recursiveByLength = new HashMap<>();

  private int watcherCount;
  private long heapBytes;
  private TriggerListener triggerListener = (type, count) -> {};

  /** Receives the number of watchers that each event triggered, for metrics. */
  public interface TriggerListener {
    /** Called for an event that triggered at least one watcher. */
    void accept(EventType type, int count);
  }

  public void setTriggerListener(TriggerListener listener) {
    triggerListener = listener;
  }

  /** Adds a one-time data watch. */
  public void addData(String path, ServerSideZnodeWatcher watcher) {
    add(false, path, watcher, WatchMode.STANDARD);
  }

  /** Adds a one-time child watch. */
  public void addChild(String path, ServerSideZnodeWatcher watcher) {
    add(true, path, watcher, WatchMode.STANDARD);
  }

  /** Adds a persistent watch on a znode's data and children. */
  public void addPersistent(String path, ServerSideZnodeWatcher watcher) {
    add(false, path, watcher, WatchMode.PERSISTENT);
    add(true, path, watcher, WatchMode.PERSISTENT);
  }

  /** Adds a persistent recursive watch on a znode and its descendants. */
  public void addRecursive(String path, ServerSideZnodeWatcher watcher) {
    add(false, path, watcher, WatchMode.RECURSIVE);
  }

  /** Fires the watches that the given znode change triggers. */
  public void trigger(ZnodeChange change, long zxid) {
    List<Acl> acl = change.node().acl();
    String path = change.path();
    switch (change.kind()) {
      case CREATED -> {
        fireData(EventType.NODE_CREATED, path, zxid, acl);
        fireChildrenChanged(change, zxid);
      }
      case DELETED -> {
        WatchEvent event = new WatchEvent(EventType.NODE_DELETED, path, zxid);
        Set<ServerSideZnodeWatcher> triggered = collectTriggered(false, path, true);
        Set<ServerSideZnodeWatcher> childWatchers = collectTriggered(true, path, false);
        count(event.type(), triggered);
        count(event.type(), childWatchers);
        triggered.forEach(watcher -> watcher.onEvent(event, acl));
        for (ServerSideZnodeWatcher watcher : childWatchers) {
          if (!triggered.contains(watcher)) {
            watcher.onEvent(event, acl);
          }
        }
        fireChildrenChanged(change, zxid);
      }
      case DATA_SET -> fireData(EventType.NODE_DATA_CHANGED, path, zxid, acl);
      case ACL_SET -> {}
    }
  }

  /**
   * Returns whether the watcher has a watch of this mode on exactly this path.
   *
   * @param childTable true to check child watches, false to check data watches
   */
  public boolean hasWatch(
      String path, ServerSideZnodeWatcher watcher, boolean childTable, WatchMode mode) {
    Integer modes = watcher.watched().of(childTable).get(path);
    return modes != null && (modes & mode.bit()) != 0;
  }

  /**
   * Removes a watch.
   *
   * @return whether it existed
   */
  public boolean remove(
      String path, ServerSideZnodeWatcher watcher, boolean childTable, WatchMode mode) {
    Integer modes = watcher.watched().of(childTable).get(path);
    if (modes == null || (modes & mode.bit()) == 0) {
      return false;
    }
    setModes(childTable, path, watcher, modes, modes & ~mode.bit());
    return true;
  }

  /** Removes all watches of a watcher whose connection has closed. */
  public void removeAll(ServerSideZnodeWatcher watcher) {
    for (boolean childTable : new boolean[] {false, true}) {
      for (Map.Entry<String, Integer> entry :
          List.copyOf(watcher.watched().of(childTable).entrySet())) {
        setModes(childTable, entry.getKey(), watcher, entry.getValue(), 0);
      }
    }
  }

  /** Returns the number of data watches, counting each pair of watcher and path once. */
  public int dataWatchCount() {
    return dataWatchCount;
  }

  /** Returns the total number of data and child watches. */
  public int watchCount() {
    return dataWatchCount + childWatchCount;
  }

  /** Returns the estimated heap of all watches. */
  public long heapBytes() {
    return heapBytes;
  }

  /** Returns the number of watchers that have at least one watch. */
  public int watcherCount() {
    return watcherCount;
  }

  /** Returns the number of paths that have a data watch. */
  public int dataPathCount() {
    return dataWatches.size();
  }

  /** Visits each path that has data watches, with its watchers. */
  public void forEachDataPath(BiConsumer<String, Set<ServerSideZnodeWatcher>> visitor) {
    dataWatches.forEach((path, entryValue) -> visitor.accept(path, watchers(entryValue)));
  }

  private void fireData(EventType type, String path, long zxid, List<Acl> acl) {
    if (dataWatches.isEmpty()) {
      return;
    }
    Set<ServerSideZnodeWatcher> triggered = collectTriggered(false, path, true);
    if (!triggered.isEmpty()) {
      WatchEvent event = new WatchEvent(type, path, zxid);
      count(type, triggered);
      triggered.forEach(watcher -> watcher.onEvent(event, acl));
    }
  }

  private void fireChildrenChanged(ZnodeChange change, long zxid) {
    if (childWatches.isEmpty()) {
      return;
    }
    String parentPath = ImmutableDataTree.parentOf(change.path());
    Set<ServerSideZnodeWatcher> triggered = collectTriggered(true, parentPath, false);
    if (!triggered.isEmpty()) {
      WatchEvent event = new WatchEvent(EventType.NODE_CHILDREN_CHANGED, parentPath, zxid);
      count(event.type(), triggered);
      triggered.forEach(watcher -> watcher.onEvent(event, change.parentAcl()));
    }
  }

  private void count(EventType type, Set<ServerSideZnodeWatcher> triggered) {
    if (!triggered.isEmpty()) {
      triggerListener.accept(type, triggered.size());
    }
  }

  /** Returns the watchers to notify of an event on the path, and removes their one-time watches. */
  private Set<ServerSideZnodeWatcher> collectTriggered(
      boolean childTable, String path, boolean withRecursive) {
    Set<ServerSideZnodeWatcher> triggered = Set.of();
    Object entryValue = table(childTable).get(path);
    if (entryValue != null) {
      Set<ServerSideZnodeWatcher> pathWatchers = watchers(entryValue);
      triggered = pathWatchers.size() == 1 ? pathWatchers : new HashSet<>(pathWatchers);
      for (ServerSideZnodeWatcher watcher : triggered) {
        remove(path, watcher, childTable, WatchMode.STANDARD);
      }
    }
    if (withRecursive && !recursiveByLength.isEmpty() && path.length() > 1) {
      triggered = new HashSet<>(triggered);
      for (int slash = path.indexOf('/'); slash >= 0; slash = path.indexOf('/', slash + 1)) {
        int length = Math.max(slash, 1);
        if (!recursiveByLength.containsKey(length)) {
          // Skip this ancestor, because no recursive watch is set on a path of the same length.
          // Looking up every ancestor would take time quadratic in the path's depth.
          continue;
        }
        String ancestorPath = path.substring(0, length);
        Object ancestorWatchers = dataWatches.get(ancestorPath);
        if (ancestorWatchers != null) {
          for (ServerSideZnodeWatcher watcher : watchers(ancestorWatchers)) {
            if (hasWatch(ancestorPath, watcher, false, WatchMode.RECURSIVE)) {
              triggered.add(watcher);
            }
          }
        }
      }
    }
    return triggered;
  }

  private void add(
      boolean childTable, String path, ServerSideZnodeWatcher watcher, WatchMode mode) {
    int modes = watcher.watched().of(childTable).getOrDefault(path, 0);
    setModes(childTable, path, watcher, modes, modes | mode.bit());
  }

  private void setModes(
      boolean childTable, String path, ServerSideZnodeWatcher watcher, int before, int after) {
    if (before == after) {
      return;
    }
    WatchedPaths watched = watcher.watched();
    boolean watchedBefore = !watched.isEmpty();
    if (recursive(after) != recursive(before)) {
      recursiveByLength.merge(
          path.length(),
          recursive(after) - recursive(before),
          (count, delta) -> count + delta == 0 ? null : count + delta);
    }
    if (after != 0) {
      watched.of(childTable).put(path, after);
    } else {
      watched.of(childTable).remove(path);
    }
    if (before == 0) {
      table(childTable)
          .merge(path, watcher, (entryValue, added) -> addWatcher(entryValue, watcher));
      count(childTable, path, watched, 1);
    } else if (after == 0) {
      table(childTable)
          .computeIfPresent(path, (watchedPath, entryValue) -> removeWatcher(entryValue, watcher));
      count(childTable, path, watched, -1);
    }
    watcherCount += (watched.isEmpty() ? 0 : 1) - (watchedBefore ? 1 : 0);
  }

  private static int recursive(int modes) {
    return (modes & WatchMode.RECURSIVE.bit()) == 0 ? 0 : 1;
  }

  private void count(boolean childTable, String path, WatchedPaths watched, int delta) {
    long bytes = delta * HeapSizes.watch(path);
    heapBytes += bytes;
    watched.heapBytes += bytes;
    if (childTable) {
      childWatchCount += delta;
    } else {
      dataWatchCount += delta;
    }
  }

  private Map<String, Object> table(boolean childTable) {
    return childTable ? childWatches : dataWatches;
  }

  // Each value in the watch tables is either a single watcher or a set of watchers.
  @SuppressWarnings("unchecked")
  private static Set<ServerSideZnodeWatcher> watchers(Object entryValue) {
    return entryValue instanceof ServerSideZnodeWatcher single
        ? Collections.singleton(single)
        : (Set<ServerSideZnodeWatcher>) entryValue;
  }

  private static Object addWatcher(Object entryValue, ServerSideZnodeWatcher watcher) {
    Set<ServerSideZnodeWatcher> watchers =
        entryValue instanceof ServerSideZnodeWatcher single
            ? new HashSet<>(List.of(single))
            : watchers(entryValue);
    watchers.add(watcher);
    return watchers;
  }

  /**
   * Removes a watcher from the watchers of one path, which are stored as either a single watcher or
   * a set. Returns the remaining watchers, or null if none is left, so that the path is removed
   * from the map.
   */
  private static @Nullable Object removeWatcher(Object entryValue, ServerSideZnodeWatcher watcher) {
    if (entryValue instanceof ServerSideZnodeWatcher) {
      return null;
    }
    Set<ServerSideZnodeWatcher> watchers = watchers(entryValue);
    watchers.remove(watcher);
    return watchers.size() == 1 ? new ArrayList<>(watchers).get(0) : watchers;
  }
}
