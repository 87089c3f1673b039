package io.castellan.server.zk.tree;

import io.castellan.zk.protocol.data.Acl;
import java.util.List;

/**
 * A client connection in its role as the owner of watches on the server. Owned by the ensemble
 * lane.
 */
public interface ServerSideZnodeWatcher {
  /**
   * Delivers a triggered watch event.
   *
   * @param acl the ACL of the event's znode; a client without READ permission is not notified,
   *     although its one-time watch is still consumed (ZOOKEEPER-4799)
   */
  void onEvent(WatchEvent event, List<Acl> acl);

  /** Returns this watcher's watched paths, which the {@link WatchManager} maintains. */
  WatchedPaths watched();
}
