package io.castellan.server.ops.client;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Prevents a console user from gaining access through an {@code ip} ACL entry that matches only the
 * console's address.
 *
 * <p>ZooKeeper sees the console's address instead of the user's, possibly after NAT, so any {@code
 * ip} entry might match. If an {@code ip} entry grants the permission, this guard therefore
 * requires an entry that matches the user. ZooKeeper still makes its own check afterwards.
 *
 * @param clientAddress the address of the browser or API client; null if it is not known
 */
record ZooKeeperIpAclChecker(
    @Nullable String clientAddress, @Nullable ZooKeeperCredentials credentials) {
  private static final String IP_SCHEME = "ip";

  /**
   * Returns whether the browser or API client connects over loopback, which means that it runs on
   * the console's machine.
   */
  boolean isClientLocal() {
    return IpAddresses.isLoopback(clientAddress);
  }

  /**
   * Returns whether the web console may forward a user's request for a znode with this ACL.
   * ZooKeeper sees the console's IP address instead of the user's, so an {@code ip} entry could
   * grant access by mistake. If such an entry exists, some entry must match the user.
   *
   * @param permissions a bit mask of permissions, any one of which allows the request
   */
  boolean allows(List<Acl> acl, int permissions) {
    List<Id> granted =
        acl.stream().filter(entry -> (entry.perms() & permissions) != 0).map(Acl::id).toList();
    return granted.stream().noneMatch(id -> id.scheme().equals(IP_SCHEME))
        || granted.stream().anyMatch(this::matchesUser);
  }

  private boolean matchesUser(Id id) {
    if (id.scheme().equals(IP_SCHEME)) {
      return clientAddress != null && IpAddresses.isInRange(clientAddress, id.id());
    }
    return id.equals(Id.ANYONE) || (credentials != null && credentials.matches(id));
  }
}
