package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkReadRequestHandler;
import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.AddWatch;

/** Handles addWatch (106), which adds a persistent or persistent recursive watch. */
final class AddWatchHandler implements ZkReadRequestHandler<AddWatch.Request> {
  private static final int PERSISTENT = 0;
  private static final int PERSISTENT_RECURSIVE = 1;

  @Override
  public AddWatch.Request decode(JuteReader reader) {
    return AddWatch.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "ADDW";
  }

  @Override
  public ZkResponseBody handle(AddWatch.Request request, ZkServerCnxn client) {
    if (!client.admitsWatch(false, request.path(), false)) {
      return ZkResponseBody.error(KeeperError.SYSTEM_ERROR);
    }
    switch (request.mode()) {
      case PERSISTENT -> client.watches().addPersistent(request.path(), client);
      case PERSISTENT_RECURSIVE -> client.watches().addRecursive(request.path(), client);
      default -> {
        // For an unknown watch mode Apache ZooKeeper fails while decoding, so it returns
        // MARSHALLINGERROR rather than BADARGUMENTS.
        return ZkResponseBody.error(KeeperError.MARSHALLING_ERROR);
      }
    }
    return new AddWatch.Response(KeeperError.OK.code())::write;
  }
}
