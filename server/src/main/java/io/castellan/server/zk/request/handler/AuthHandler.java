package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ReadHandler;
import io.castellan.server.zk.request.ResponseBody;
import io.castellan.server.zk.request.ZkClientState;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.Auth;

/**
 * Handles auth (100), which adds authenticated ids to the connection. A failure closes the
 * connection.
 */
final class AuthHandler implements ReadHandler<Auth.Request> {
  @Override
  public Auth.Request decode(JuteReader reader) {
    return Auth.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "NA";
  }

  @Override
  public ResponseBody handle(Auth.Request request, ZkClientState client) {
    return client.authenticate(request.scheme(), request.auth())
        ? ResponseBody.EMPTY
        : ResponseBody.error(KeeperError.AUTH_FAILED);
  }
}
