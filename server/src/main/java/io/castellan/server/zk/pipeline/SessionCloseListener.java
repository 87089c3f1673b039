package io.castellan.server.zk.pipeline;

import io.castellan.server.zk.tree.ZnodeChange;
import java.util.List;

/** Notified on the ensemble lane when a session closes or expires. */
@FunctionalInterface
public interface SessionCloseListener {
  /**
   * Called after the session is removed.
   *
   * @param changes the deletions of its ephemeral nodes
   */
  void onSessionClosed(long sessionId, List<ZnodeChange> changes);
}
