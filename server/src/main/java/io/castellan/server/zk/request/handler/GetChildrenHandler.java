package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ReadHandler;
import io.castellan.server.zk.request.ResponseBody;
import io.castellan.server.zk.request.ZkClientState;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.GetChildren;

/** Handles getChildren (8), which returns a znode's child names and can set a child watch. */
final class GetChildrenHandler implements ReadHandler<GetChildren.Request> {
  @Override
  public GetChildren.Request decode(JuteReader reader) {
    return GetChildren.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "GETC";
  }

  @Override
  public ResponseBody handle(GetChildren.Request request, ZkClientState client) {
    return ReadHandlers.readZnode(
        client,
        request.path(),
        node -> {
          client.countRead(request.path(), 0);
          ReadHandlers.watchChildren(client, request.path(), request.watch());
          return writer -> writer.writeStrings(node.children().names());
        });
  }
}
