package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class GuardsTest {
  /** Without an authorizer, only these rules keep out principals of other realms. */
  @Test
  void rejectsKerberosPrincipalThatMatchesNoRule() {
    UnaryOperator<String> naming = Guards.naming("RULE:[1:$1@$0](.*@LAB)s/@.*///L,DEFAULT", "CORP");

    assertEquals("alice", naming.apply("alice@CORP"));
    assertEquals("kafka", naming.apply("kafka/host@CORP"));
    assertEquals("bob", naming.apply("BOB@LAB"));
    assertEquals(
        "No rule in sasl.kerberos.principal.to.local.rules matches mallory@PARTNER",
        assertThrows(IllegalArgumentException.class, () -> naming.apply("mallory@PARTNER"))
            .getMessage());
  }
}
