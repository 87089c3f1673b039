package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkReadRequestHandler;
import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.server.zk.tree.Znode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.Exists;

/**
 * Handles exists (3), which returns a znode's stat and can set a data watch, even on a znode that
 * does not exist. Since ZooKeeper 3.9.2 it requires READ permission on an existing znode
 * (ZOOKEEPER-4799).
 */
final class ExistsHandler implements ZkReadRequestHandler<Exists.Request> {
  @Override
  public Exists.Request decode(JuteReader reader) {
    return Exists.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "EXIS";
  }

  @Override
  public ZkResponseBody handle(Exists.Request request, ZkServerCnxn client) {
    String path = request.path();
    if (path.indexOf('\0') >= 0) {
      return ZkResponseBody.error(KeeperError.BAD_ARGUMENTS);
    }
    Znode node = client.image().find(path);
    if (node != null && !client.canRead(node)) {
      return ZkResponseBody.error(KeeperError.NO_AUTH);
    }
    if (!AclCheckingZnodeReader.watchData(client, path, request.watch())) {
      return ZkResponseBody.error(KeeperError.SYSTEM_ERROR);
    }
    if (node == null) {
      return ZkResponseBody.error(KeeperError.NO_NODE);
    }
    client.countRead(path, 0);
    return node::writeStat;
  }
}
