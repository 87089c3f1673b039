package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkReadRequestHandler;
import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.CheckWatches;

/** Handles checkWatches (17), which tests whether the connection has a given watch. */
final class CheckWatchesHandler implements ZkReadRequestHandler<CheckWatches.Request> {
  @Override
  public CheckWatches.Request decode(JuteReader reader) {
    CheckWatches.Request request = CheckWatches.Request.read(reader);
    // Validate the watcher type. fromCode() throws for an unknown type, so the request fails as a
    // decoding error.
    ZkWatcherType.fromCode(request.type());
    return request;
  }

  @Override
  public String shortName() {
    return "CHKW";
  }

  @Override
  public ZkResponseBody handle(CheckWatches.Request request, ZkServerCnxn client) {
    return ZkWatcherType.fromCode(request.type()).isHeld(request.path(), client)
        ? ZkResponseBody.EMPTY
        : ZkResponseBody.error(KeeperError.NO_WATCHER);
  }
}
