package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ReadHandler;
import io.castellan.server.zk.request.ResponseBody;
import io.castellan.server.zk.request.ZkClientState;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.GetData;

/** Handles getData (4), which returns a znode's data and stat and can set a data watch. */
final class GetDataHandler implements ReadHandler<GetData.Request> {
  @Override
  public GetData.Request decode(JuteReader reader) {
    return GetData.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "GETD";
  }

  @Override
  public ResponseBody handle(GetData.Request request, ZkClientState client) {
    return ReadHandlers.readZnode(
        client,
        request.path(),
        node -> {
          client.countRead(request.path(), node.dataBytes());
          ReadHandlers.watchData(client, request.path(), request.watch());
          return writer -> {
            writer.writeBuffer(node.data());
            node.writeStat(writer);
          };
        });
  }
}
