package io.castellan.server.kafka.security.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class ListenerSecurityFactoryTest {
  /**
   * Without an authorizer, only the principal-to-local rules keep out principals of other Kerberos
   * realms.
   */
  @Test
  void rejectsKerberosPrincipalThatMatchesNoRule() {
    UnaryOperator<String> mapper =
        ListenerSecurityFactory.kerberosNameMapper(
            "RULE:[1:$1@$0](.*@LAB)s/@.*///L,DEFAULT", "CORP");

    assertEquals("alice", mapper.apply("alice@CORP"));
    assertEquals("kafka", mapper.apply("kafka/host@CORP"));
    assertEquals("bob", mapper.apply("BOB@LAB"));
    assertEquals(
        "No rule in sasl.kerberos.principal.to.local.rules matches mallory@PARTNER",
        assertThrows(IllegalArgumentException.class, () -> mapper.apply("mallory@PARTNER"))
            .getMessage());
  }
}
