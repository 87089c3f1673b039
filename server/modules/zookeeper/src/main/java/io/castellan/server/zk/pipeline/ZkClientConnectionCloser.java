package io.castellan.server.zk.pipeline;

import io.castellan.server.zk.tree.ZnodeChange;
import java.util.List;

/**
 * The operations that the write pipeline performs on the server's client connections. Called on the
 * ensemble lane.
 */
public interface ZkClientConnectionCloser {
  /**
   * Called after a closed or expired session is removed.
   *
   * @param changes the deletions of its ephemeral nodes
   */
  void onSessionClosed(long sessionId, List<ZnodeChange> changes);

  /** Closes every connection and drops all requests that have not started. */
  void abortAll();
}
