package io.castellan.server.zk.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests ACL validation and permission checks with the built-in authentication schemes. */
class ZkAclCheckerTest {
  private static final int ALL = 31;
  private static final ZkAclChecker CHECKER =
      new ZkAclChecker(
          false,
          new ZkAuthSchemeRegistry(
              List.of(
                  new IpAuthScheme(),
                  DigestAuthScheme.DEFAULT,
                  new SaslAuthScheme("anyone-known"))));

  @Test
  void ipSchemeMatchesByCidrPrefix() {
    assertTrue(ipMatches("10.1.2.3", "10.1.2.3"));
    assertTrue(ipMatches("10.1.2.3", "10.1.0.0/16"));
    assertTrue(ipMatches("10.1.2.3", "0.0.0.0/0"));
    assertTrue(ipMatches("10.1.3.3", "10.1.2.0/23"));
    assertFalse(ipMatches("10.1.4.3", "10.1.2.0/23"));
    assertTrue(ipMatches("fe80::1:2", "fe80:0:0:0::/64"));
    assertTrue(ipMatches("2001:db8::7f", "2001:db8::0/121"));
    assertFalse(ipMatches("2001:db8::80", "2001:db8::0/121"));
    assertFalse(ipMatches("10.1.2.3", "::/0"));
    assertFalse(ipMatches("::1", "0.0.0.0/0"));
  }

  @Test
  void acceptsOnlyIdsValidForTheirScheme() {
    for (String valid : new String[] {"10.0.0.1", "10.0.0.0/8", "::1", "fe80::/10"}) {
      assertTrue(isAccepted(new Id("ip", valid)), valid);
    }
    for (String invalid : new String[] {"10.0.0", "10.0.0.0/33", "::1/129", "host", "10.0.0.0/x"}) {
      assertFalse(isAccepted(new Id("ip", invalid)), invalid);
    }
    assertTrue(isAccepted(new Id("digest", "user:hash")));
    assertFalse(isAccepted(new Id("digest", "user")));
    assertFalse(isAccepted(new Id("digest", "a:b:c")));
    assertTrue(isAccepted(new Id("sasl", "bob")));
    assertTrue(isAccepted(new Id("sasl", "zk/host@REALM")));
    assertFalse(isAccepted(new Id("sasl", "a@b@c")));
    assertFalse(isAccepted(new Id("x509", "CN=bob")));
    assertFalse(isAccepted(new Id("world", "nobody")));
  }

  @Test
  void expandsAuthSchemeToAuthenticatedIds() {
    List<Id> identities =
        List.of(new Id("ip", "::1"), new Id("digest", "u:h"), new Id("sasl", "bob"));
    assertEquals(
        List.of(new Acl(1, new Id("digest", "u:h")), new Acl(1, new Id("sasl", "bob"))),
        resolve(List.of(new Acl(1, new Id("auth", "whatever"))), identities));
    assertNull(resolve(List.of(new Acl(1, new Id("auth", ""))), identities.subList(0, 1)));
  }

  @Test
  void saslUserMatchesOwnOrWildcardAclEntry() {
    assertTrue(saslMatches("bob", "bob"));
    assertFalse(saslMatches("bob", "alice"));
    assertTrue(saslMatches("bob", "anyone-known"));
    assertTrue(saslMatches("super", "alice"));
  }

  @Test
  void superUserAndSkipAclBypassPermissionChecks() {
    List<Acl> restrictedAcl = List.of(new Acl(ALL, new Id("digest", "a:b")));
    assertFalse(CHECKER.allows(restrictedAcl, Permission.READ, List.of(new Id("ip", "::1"))));
    assertTrue(CHECKER.allows(restrictedAcl, Permission.READ, List.of(DigestAuthScheme.SUPER)));
    // An Apache ZooKeeper follower forwards an X.509 super user's identity with the scheme "super"
    // and the certificate subject as the id.
    assertTrue(
        CHECKER.allows(restrictedAcl, Permission.ADMIN, List.of(new Id("super", "CN=admin"))));
    assertTrue(
        new ZkAclChecker(true, ZkAuthSchemeRegistry.DEFAULT)
            .allows(restrictedAcl, Permission.READ, List.of()));
  }

  @Test
  void digestSchemeComputesSameIdsAsApacheZooKeeper() {
    DigestAuthScheme scheme = new DigestAuthScheme("SHA1", "super:xQJmxLMiHGwaqBvst5y6rkB6HQs=");
    assertEquals(
        List.of(new Id("digest", "alice:aYXlLOpEooaV1cRAvUL1fp9Qt7E=")),
        scheme.authenticate(bytes("alice:secret"), "::1"));
    assertEquals(
        List.of(DigestAuthScheme.SUPER, new Id("digest", "super:xQJmxLMiHGwaqBvst5y6rkB6HQs=")),
        scheme.authenticate(bytes("super:admin"), "::1"));
  }

  @Test
  void ensembleSchemeRejectsOtherEnsembleName() {
    EnsembleAuthScheme scheme = new EnsembleAuthScheme(Set.of("blue"));
    assertEquals(List.of(), scheme.authenticate(bytes("blue"), "::1"));
    assertEquals(List.of(), scheme.authenticate(bytes(""), "::1"));
    assertNull(scheme.authenticate(bytes("green"), "::1"));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static boolean ipMatches(String clientId, String aclId) {
    return CHECKER.allows(
        List.of(new Acl(ALL, new Id("ip", aclId))),
        Permission.READ,
        List.of(new Id("ip", clientId)));
  }

  private static boolean saslMatches(String clientId, String aclId) {
    return CHECKER.allows(
        List.of(new Acl(ALL, new Id("sasl", aclId))),
        Permission.READ,
        List.of(new Id("sasl", clientId)));
  }

  private static boolean isAccepted(Id id) {
    return resolve(List.of(new Acl(ALL, id)), List.of()) != null;
  }

  private static @Nullable List<Acl> resolve(List<Acl> requested, List<Id> identities) {
    ZkAclChecker.ResolvedAcl resolved = CHECKER.resolve(requested, identities, Long.MAX_VALUE);
    return resolved.error() == KeeperError.OK ? resolved.acl() : null;
  }
}
