package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkReadRequestHandler;
import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.RemoveWatches;

/** Handles removeWatches (18), which removes watches of the connection. */
final class RemoveWatchesHandler implements ZkReadRequestHandler<RemoveWatches.Request> {
  @Override
  public RemoveWatches.Request decode(JuteReader reader) {
    RemoveWatches.Request request = RemoveWatches.Request.read(reader);
    // Validate the watcher type. fromCode() throws for an unknown type, so the request fails as a
    // decoding error.
    ZkWatcherType.fromCode(request.type());
    return request;
  }

  @Override
  public String shortName() {
    return "REMW";
  }

  @Override
  public ZkResponseBody handle(RemoveWatches.Request request, ZkServerCnxn client) {
    return ZkWatcherType.fromCode(request.type()).remove(request.path(), client)
        ? ZkResponseBody.EMPTY
        : ZkResponseBody.error(KeeperError.NO_WATCHER);
  }
}
