package io.castellan.server.ops.client;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import java.util.List;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;
import org.junit.jupiter.api.Test;

class ZooKeeperIpAclCheckerTest {
  private static final int READ = Permission.READ.bit();
  private static final Acl CONSOLE_NETWORK = new Acl(Permission.ALL, new Id("ip", "10.0.0.0/23"));

  @Test
  void ipAclEntryGrantsAccessOnlyToAddressesInItsRange() {
    List<Acl> acl = List.of(CONSOLE_NETWORK);
    assertTrue(new ZooKeeperIpAclChecker("10.0.1.255", null).allows(acl, READ));
    assertFalse(new ZooKeeperIpAclChecker("10.0.2.0", null).allows(acl, READ));
    assertFalse(new ZooKeeperIpAclChecker("::1", null).allows(acl, READ));
    assertFalse(new ZooKeeperIpAclChecker(null, null).allows(acl, READ));
  }

  @Test
  void clientOutsideIpAclRangeNeedsCorrectDigestPassword() throws Exception {
    Id ann = new Id("digest", DigestAuthenticationProvider.generateDigest("ann:pw"));
    List<Acl> acl = List.of(CONSOLE_NETWORK, new Acl(READ, ann));
    assertTrue(remote("digest ann:pw").allows(acl, READ));
    assertFalse(remote("digest ann:pw").allows(acl, Permission.WRITE.bit()));
    assertFalse(remote("digest ann:wrong").allows(acl, READ));
  }

  private static ZooKeeperIpAclChecker remote(String credentials) {
    return new ZooKeeperIpAclChecker("192.0.2.1", ZooKeeperCredentials.parse(credentials));
  }
}
