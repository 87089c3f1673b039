package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkReadRequestHandler;
import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.GetData;

/** Handles getData (4), which returns a znode's data and stat and can set a data watch. */
final class GetDataHandler implements ZkReadRequestHandler<GetData.Request> {
  @Override
  public GetData.Request decode(JuteReader reader) {
    return GetData.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "GETD";
  }

  @Override
  public ZkResponseBody handle(GetData.Request request, ZkServerCnxn client) {
    return AclCheckingZnodeReader.readZnode(
        client,
        request.path(),
        node -> {
          client.countRead(request.path(), node.dataBytes());
          if (!AclCheckingZnodeReader.watchData(client, request.path(), request.watch())) {
            return ZkResponseBody.error(KeeperError.SYSTEM_ERROR);
          }
          return writer -> {
            writer.writeBuffer(node.data());
            node.writeStat(writer);
          };
        });
  }
}
