package io.castellan.server.kafka.controller;

import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import java.util.List;

/**
 * Chooses the ZooKeeper ACLs of the znodes that the broker creates.
 *
 * @param secured the value of {@code zookeeper.set.acl}; if true, only the brokers' identity may
 *     write, and only it may read znodes with credentials
 */
record ZnodeAccess(boolean secured) {
  private static final List<String> SENSITIVE =
      List.of("/config/users", "/config/brokers", "/delegation_token/tokens");

  /** Stays open because Kafka 0.8 consumers write their offsets here. */
  private static final String OPEN = "/consumers";

  private static final List<Acl> READABLE =
      List.of(new Acl(Permission.ALL, Id.AUTH), new Acl(Permission.READ.bit(), Id.ANYONE));

  List<Acl> of(String path) {
    if (!secured || path.equals(OPEN)) {
      return Acl.OPEN;
    }
    return SENSITIVE.stream().anyMatch(path::startsWith) ? Acl.CREATOR_ALL : READABLE;
  }
}
