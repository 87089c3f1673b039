package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.server.zk.tree.WatchEvent;
import io.castellan.server.zk.tree.Znode;
import io.castellan.zk.protocol.EventType;
import io.castellan.zk.protocol.data.Acl;
import java.util.List;

/**
 * Restores the watches of a reconnected client. If a watched znode changed after the last zxid that
 * the client saw ({@code relativeZxid}), the watch is not restored and its event is sent
 * immediately.
 */
record WatchRestorer(ZkServerCnxn client, long relativeZxid) {
  /**
   * The placeholder zxid for a watch event that the client missed while it was disconnected. The
   * transaction that caused such an event is not reported.
   */
  private static final long NO_ZXID = -1;

  void watchData(List<String> paths) {
    for (String path : paths) {
      Znode node = client.image().find(path);
      if (node == null) {
        sendEvent(EventType.NODE_DELETED, path, List.of());
      } else if (node.mzxid() > relativeZxid) {
        sendEvent(EventType.NODE_DATA_CHANGED, path, node.acl());
      } else if (admits(false, path)) {
        client.watches().addData(path, client);
      }
    }
  }

  void watchExists(List<String> paths) {
    for (String path : paths) {
      Znode node = client.image().find(path);
      if (node != null) {
        sendEvent(EventType.NODE_CREATED, path, node.acl());
      } else if (admits(false, path)) {
        client.watches().addData(path, client);
      }
    }
  }

  void watchChildren(List<String> paths) {
    for (String path : paths) {
      Znode node = client.image().find(path);
      if (node == null) {
        sendEvent(EventType.NODE_DELETED, path, List.of());
      } else if (node.pzxid() > relativeZxid) {
        sendEvent(EventType.NODE_CHILDREN_CHANGED, path, node.acl());
      } else if (admits(true, path)) {
        client.watches().addChild(path, client);
      }
    }
  }

  void watchPersistent(List<String> paths) {
    for (String path : paths) {
      if (admits(false, path)) {
        client.watches().addPersistent(path, client);
      }
    }
  }

  void watchRecursive(List<String> paths) {
    for (String path : paths) {
      if (admits(false, path)) {
        client.watches().addRecursive(path, client);
      }
    }
  }

  /**
   * Closes the connection if the heap has no room, so that the client tries again. Clients ignore
   * an error from setWatches, and would wait for events that never come.
   */
  private boolean admits(boolean childWatch, String path) {
    boolean admitted = client.admitsWatch(childWatch, path, true);
    if (!admitted && !client.isDisconnected()) {
      client.disconnect();
    }
    return admitted;
  }

  private void sendEvent(EventType type, String path, List<Acl> acl) {
    client.onEvent(new WatchEvent(type, path, NO_ZXID), acl);
  }
}
