package io.castellan.server.zk.peer;

import io.castellan.server.zk.tree.Change;
import java.util.List;

/** Notified on the ensemble lane when a session closes or expires. */
@FunctionalInterface
public interface SessionEnd {
  /**
   * Called after the session is removed.
   *
   * @param changes the deletions of its ephemeral nodes
   */
  void onSessionClosed(long sessionId, List<Change> changes);
}
