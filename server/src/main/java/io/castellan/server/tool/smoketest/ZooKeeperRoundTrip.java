package io.castellan.server.tool.smoketest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.failure.OperationException;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.zkclient.BlockingZkCalls;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkToolConfig;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.GetData;
import java.io.IOException;
import java.util.List;

/** Uses an ephemeral znode, which goes with the session. */
record ZooKeeperRoundTrip(NettyTransport transport, ZkToolConfig config) implements RoundTrip {
  @Override
  public String run(String name) throws IOException {
    String znode = "/" + name;
    var calls =
        new BlockingZkCalls(config.connect().connectionTimeoutMs(), ZooKeeperRoundTrip::failure);
    try (ZkClient zk = config.start(transport)) {
      if (calls
          .<Create.Response>call(
              List.of(znode),
              (path, done) ->
                  zk.create(path, name.getBytes(UTF_8), Acl.OPEN, CreateMode.EPHEMERAL, done))
          .isEmpty()) {
        throw failure(znode, KeeperError.NO_NODE);
      }
      GetData.Response read =
          calls
              .<GetData.Response>call(List.of(znode), (path, done) -> zk.getData(path, false, done))
              .get(znode);
      RoundTrip.requireMessage(name, read == null ? null : read.data());
    }
    return "created and read a znode";
  }

  private static OperationException failure(String path, KeeperError error) {
    return OperationException.unavailable(
        "Cannot use znode " + path + " (" + error + "). Check the address, TLS and the login.");
  }
}
