package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkReadRequestHandler;
import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.Auth;

/**
 * Handles auth (100), which adds authenticated ids to the connection. A failure closes the
 * connection.
 */
final class ZkAddAuthHandler implements ZkReadRequestHandler<Auth.Request> {
  @Override
  public Auth.Request decode(JuteReader reader) {
    return Auth.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "NA";
  }

  @Override
  public ZkResponseBody handle(Auth.Request request, ZkServerCnxn client) {
    return client.authenticate(request.scheme(), request.auth())
        ? ZkResponseBody.EMPTY
        : ZkResponseBody.error(KeeperError.AUTH_FAILED);
  }
}
