package io.castellan.server.zk.tree;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Indexes the ephemeral znodes of the committed data tree by owning session. Owned by the ensemble
 * lane.
 */
public final class EphemeralIndex {
  private final Map<Long, Set<String>> pathsBySession = new HashMap<>();
  private int count;

  void add(long sessionId, String path) {
    if (pathsBySession.computeIfAbsent(sessionId, id -> new HashSet<>(2)).add(path)) {
      count++;
    }
  }

  void remove(long sessionId, String path) {
    Set<String> paths = pathsBySession.get(sessionId);
    if (paths != null && paths.remove(path)) {
      count--;
      if (paths.isEmpty()) {
        pathsBySession.remove(sessionId);
      }
    }
  }

  void clear() {
    pathsBySession.clear();
    count = 0;
  }

  /** Returns the paths of a session's ephemeral znodes, in no particular order. */
  public List<String> of(long sessionId) {
    Set<String> paths = pathsBySession.get(sessionId);
    return paths == null ? List.of() : new ArrayList<>(paths);
  }

  /** Returns the ephemeral paths of every session that has any. */
  public Map<Long, Set<String>> bySession() {
    return Collections.unmodifiableMap(pathsBySession);
  }

  /** Returns the number of ephemeral znodes. */
  public int count() {
    return count;
  }
}
