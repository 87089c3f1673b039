package io.castellan.server.kafka.zk.store;

import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import java.util.List;

/**
 * Chooses the ZooKeeper ACLs of the znodes that the broker creates.
 *
 * @param secured the value of {@code zookeeper.set.acl}; if true, only the brokers may write the
 *     znodes, and only they may read those that hold credentials
 */
public record BrokerZnodeAclPolicy(boolean secured) {
  private static final List<String> SENSITIVE_PATHS =
      List.of("/config/users", "/config/brokers", "/delegation_token/tokens");

  /** The znode that keeps an open ACL, because Kafka 0.8 consumers write their offsets under it. */
  private static final String CONSUMERS_PATH = "/consumers";

  private static final List<Acl> WORLD_READABLE =
      List.of(new Acl(Permission.ALL, Id.AUTH), new Acl(Permission.READ.bit(), Id.ANYONE));

  /** Returns the ACL for a new znode. */
  public List<Acl> aclFor(String path) {
    if (!secured || path.equals(CONSUMERS_PATH)) {
      return Acl.OPEN;
    }
    return SENSITIVE_PATHS.stream().anyMatch(path::startsWith) ? Acl.CREATOR_ALL : WORLD_READABLE;
  }
}
