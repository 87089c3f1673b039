package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ReadHandler;
import io.castellan.server.zk.request.ResponseBody;
import io.castellan.server.zk.request.ZkClientState;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.GetChildren2;

/**
 * Handles getChildren2 (12), which returns a znode's child names and stat and can set a child
 * watch.
 */
final class GetChildren2Handler implements ReadHandler<GetChildren2.Request> {
  @Override
  public GetChildren2.Request decode(JuteReader reader) {
    return GetChildren2.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "GETC";
  }

  @Override
  public ResponseBody handle(GetChildren2.Request request, ZkClientState client) {
    return ReadHandlers.readZnode(
        client,
        request.path(),
        node -> {
          client.countRead(request.path(), 0);
          ReadHandlers.watchChildren(client, request.path(), request.watch());
          return writer -> {
            writer.writeStrings(node.children().names());
            node.writeStat(writer);
          };
        });
  }
}
