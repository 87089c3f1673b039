package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkReadRequestHandler;
import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.GetChildren;

/** Handles getChildren (8), which returns a znode's child names and can set a child watch. */
final class GetChildrenHandler implements ZkReadRequestHandler<GetChildren.Request> {
  @Override
  public GetChildren.Request decode(JuteReader reader) {
    return GetChildren.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "GETC";
  }

  @Override
  public ZkResponseBody handle(GetChildren.Request request, ZkServerCnxn client) {
    return AclCheckingZnodeReader.readZnode(
        client,
        request.path(),
        node -> {
          client.countRead(request.path(), 0);
          if (!AclCheckingZnodeReader.watchChildren(client, request.path(), request.watch())) {
            return ZkResponseBody.error(KeeperError.SYSTEM_ERROR);
          }
          return writer -> writer.writeStrings(node.children().names());
        });
  }
}
