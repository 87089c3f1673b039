package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.server.zk.tree.Znode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.JuteNullStringMarker;
import java.util.function.Function;

/**
 * Helpers for read handlers, which must check that the znode exists and that the client may read
 * it.
 */
final class AclCheckingZnodeReader {
  private AclCheckingZnodeReader() {}

  /**
   * Builds the response by calling {@code onFound} with the znode. Returns an error response
   * instead if the path is null, the znode does not exist or the client may not read it.
   */
  static ZkResponseBody readZnode(
      ZkServerCnxn client, String path, Function<Znode, ZkResponseBody> onFound) {
    if (JuteNullStringMarker.is(path)) {
      return ZkResponseBody.error(KeeperError.MARSHALLING_ERROR);
    }
    Znode node = client.image().find(path);
    if (node == null) {
      return ZkResponseBody.error(KeeperError.NO_NODE);
    }
    if (!client.canRead(node)) {
      return ZkResponseBody.error(KeeperError.NO_AUTH);
    }
    return onFound.apply(node);
  }

  /** Sets a data watch if the client requested one. Returns false if the heap has no room. */
  static boolean watchData(ZkServerCnxn client, String path, boolean watch) {
    if (watch && client.admitsWatch(false, path, false)) {
      client.watches().addData(path, client);
      return true;
    }
    return !watch;
  }

  /** Sets a child watch if the client requested one. Returns false if the heap has no room. */
  static boolean watchChildren(ZkServerCnxn client, String path, boolean watch) {
    if (watch && client.admitsWatch(true, path, false)) {
      client.watches().addChild(path, client);
      return true;
    }
    return !watch;
  }
}
