package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ReadHandler;
import io.castellan.server.zk.request.ResponseBody;
import io.castellan.server.zk.request.ZkClientState;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.RemoveWatches;

/** Handles removeWatches (18), which removes watches of the connection. */
final class RemoveWatchesHandler implements ReadHandler<RemoveWatches.Request> {
  @Override
  public RemoveWatches.Request decode(JuteReader reader) {
    RemoveWatches.Request request = RemoveWatches.Request.read(reader);
    RequestedWatcherType.fromCode(request.type()); // an unknown watcher type is a decoding error
    return request;
  }

  @Override
  public String shortName() {
    return "REMW";
  }

  @Override
  public ResponseBody handle(RemoveWatches.Request request, ZkClientState client) {
    return RequestedWatcherType.fromCode(request.type()).remove(request.path(), client)
        ? ResponseBody.EMPTY
        : ResponseBody.error(KeeperError.NO_WATCHER);
  }
}
