package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ResponseBody;
import io.castellan.server.zk.request.ZkClientState;
import io.castellan.server.zk.tree.Znode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.NullString;
import java.util.function.Function;

/**
 * Helpers for read handlers, which must check that the znode exists and that the client may read
 * it.
 */
final class ReadHandlers {
  private ReadHandlers() {}

  /**
   * Applies the function to the znode if it exists and is readable, and otherwise returns the
   * error.
   */
  static ResponseBody readZnode(
      ZkClientState client, String path, Function<Znode, ResponseBody> onFound) {
    if (NullString.is(path)) {
      return ResponseBody.error(KeeperError.MARSHALLING_ERROR);
    }
    Znode node = client.image().find(path);
    if (node == null) {
      return ResponseBody.error(KeeperError.NO_NODE);
    }
    if (!client.canRead(node)) {
      return ResponseBody.error(KeeperError.NO_AUTH);
    }
    return onFound.apply(node);
  }

  /** Sets a data watch if the client requested one. */
  static void watchData(ZkClientState client, String path, boolean watch) {
    if (watch) {
      client.watches().addData(path, client);
    }
  }

  /** Sets a child watch if the client requested one. */
  static void watchChildren(ZkClientState client, String path, boolean watch) {
    if (watch) {
      client.watches().addChild(path, client);
    }
  }
}
