package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.auth.DigestAuthScheme;
import io.castellan.server.zk.request.ZkReadRequestHandler;
import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.server.zk.tree.Znode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.GetAcl;

/**
 * Handles getACL (6), which returns a znode's ACL and stat. For a client without ADMIN permission,
 * the hashes in digest entries are masked (ZOOKEEPER-1392).
 */
final class GetAclHandler implements ZkReadRequestHandler<GetAcl.Request> {
  @Override
  public GetAcl.Request decode(JuteReader reader) {
    return GetAcl.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "GETA";
  }

  @Override
  public ZkResponseBody handle(GetAcl.Request request, ZkServerCnxn client) {
    Znode node = client.image().find(request.path());
    if (node == null) {
      return ZkResponseBody.error(KeeperError.NO_NODE);
    }
    boolean admin = client.hasPermission(Permission.ADMIN, node);
    if (!admin && !client.canRead(node)) {
      return ZkResponseBody.error(KeeperError.NO_AUTH);
    }
    return writer -> {
      Acl.writeList(
          admin ? node.acl() : node.acl().stream().map(GetAclHandler::masked).toList(), writer);
      node.writeStat(writer);
    };
  }

  private static Acl masked(Acl entry) {
    Id id = entry.id();
    if (!id.scheme().equals(DigestAuthScheme.NAME)) {
      return entry;
    }
    String user = id.id().substring(0, Math.max(0, id.id().indexOf(':')));
    return new Acl(entry.perms(), new Id(id.scheme(), user + ":x"));
  }
}
