package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.auth.DigestAuthScheme;
import io.castellan.server.zk.request.ZkReadRequestHandler;
import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.server.zk.txn.ZkWriteRequest.NoBody;
import io.castellan.zk.protocol.data.ClientIdentity;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.WhoAmI;
import java.util.List;

/** Handles whoAmI (107), which returns the connection's ids without their password hashes. */
final class WhoAmIHandler implements ZkReadRequestHandler<NoBody> {
  @Override
  public NoBody decode(JuteReader reader) {
    return NoBody.INSTANCE;
  }

  @Override
  public String shortName() {
    return "HOMI";
  }

  @Override
  public ZkResponseBody handle(NoBody request, ZkServerCnxn client) {
    List<ClientIdentity> identities =
        client.identities().stream().map(id -> new ClientIdentity(id.scheme(), user(id))).toList();
    return new WhoAmI.Response(identities)::write;
  }

  private static String user(Id id) {
    return id.scheme().equals(DigestAuthScheme.NAME) ? id.id().split(":", 2)[0] : id.id();
  }
}
