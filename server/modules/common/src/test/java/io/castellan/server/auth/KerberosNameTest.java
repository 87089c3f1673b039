package io.castellan.server.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class KerberosNameTest {
  @Test
  void parsesServiceHostAndRealm() {
    assertEquals(
        new KerberosName("zk", "node1.example.org", "EXAMPLE.ORG"),
        KerberosName.parse("zk/node1.example.org@EXAMPLE.ORG"));
    assertEquals(new KerberosName("bob", "", "R"), KerberosName.parse("bob@R"));
    assertEquals(new KerberosName("bob", "", ""), KerberosName.parse("bob"));
    assertEquals("zk/h@R", KerberosName.parse("zk/h@R").toString());
  }

  @Test
  void rejectsMalformedPrincipals() {
    for (String malformed : new String[] {"a@b@c", "a/b/c@R", "a@R/b"}) {
      assertThrows(IllegalArgumentException.class, () -> KerberosName.parse(malformed), malformed);
    }
  }

  @Test
  void shortNameComesFromFirstMatchingRule() {
    assertEquals("bob", shorten("DEFAULT", "bob@OWN"));
    assertNull(shorten("DEFAULT", "bob@OTHER"));
    assertEquals("simple", shorten("DEFAULT", "simple"));
    assertEquals("bob", shorten("RULE:[1:$1@$0](.*@OTHER)s/@.*// DEFAULT", "bob@OTHER"));
    assertEquals("zk-h", shorten("RULE:[2:$1-$2]", "zk/h@OTHER"));
    assertEquals("b.b", shorten("RULE:[1:$1](.*)s/o/./g", "bob@X"));
    assertEquals("b.bo", shorten("RULE:[1:$1](.*)s/o/./", "bobo@X"));
    assertNull(shorten("RULE:[1:$1](a.*)", "bob@X"));
  }

  /**
   * Principals from Active Directory often need to be converted to lower or upper case (KIP-203).
   */
  @Test
  void ruleConvertsToLowerOrUpperCase() {
    assertEquals("bob", shorten("RULE:[1:$1]/L", "BOB@X"));
    assertEquals("BOB", shorten("RULE:[1:$1]/U", "bob@X"));
    assertEquals("b.b", shorten("RULE:[1:$1@$0](.*@X)s/@.*///L DEFAULT", "B.B@X"));
    assertEquals("bxb", shorten("RULE:[1:$1]s/O/X/g/L", "BOB@X"));
    assertEquals("bob", shorten("RULE:[1:$1](a.*)/L DEFAULT", "bob@OWN"));
  }

  /**
   * As in Apache Kafka, if a rule produces a name that still contains a host or realm, the
   * principal is rejected without trying later rules.
   */
  @Test
  void rejectsShortNameContainingRealmOrHost() {
    assertNull(shorten("RULE:[1:$1@$0] DEFAULT", "bob@OWN"));
    assertNull(shorten("RULE:[2:$1/$2]/L", "zk/h@OWN"));
  }

  @Test
  void rejectsMalformedRules() {
    assertThrows(
        IllegalArgumentException.class, () -> KerberosShortNamer.parse("RULE:[1:$1", "OWN"));
    assertThrows(
        IllegalArgumentException.class, () -> KerberosShortNamer.parse("RULE:[1:$1](*)", "OWN"));
  }

  private static @Nullable String shorten(String rules, String principal) {
    return KerberosShortNamer.parse(rules, "OWN").shortName(KerberosName.parse(principal));
  }
}
