package io.castellan.server.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import javax.security.sasl.SaslException;
import org.junit.jupiter.api.Test;

class SaslFailureDescriptionTest {
  @Test
  void quotesEscapesAndShortensUserName() {
    assertEquals("Failed mechanism=PLAIN", SaslFailureDescription.of("Failed", "PLAIN", ""));
    assertEquals(
        "Failed mechanism=PLAIN user=\"a\\\" peer=x\\n\"",
        SaslFailureDescription.of("Failed", "PLAIN", "a\" peer=x\n"));
    assertTrue(SaslFailureDescription.of("Failed", "PLAIN", "a".repeat(10_000)).length() < 200);
  }

  @Test
  void failedPlainAndScramExchangesReportUserNameSentByClient() throws SaslException {
    assertClaimsAnn(new PlainSaslMechanism(Map.of()), "\0ann\0password");
    ScramHash hash = Objects.requireNonNull(ScramHash.forMechanismName("SCRAM-SHA-256"));
    assertClaimsAnn(new ScramSaslMechanism(hash, user -> null), "n,,n=ann,r=nonce");
  }

  private static void assertClaimsAnn(SaslServerMechanism mechanism, String message)
      throws SaslException {
    SaslServerExchange exchange = mechanism.newExchange();
    assertThrows(
        SaslException.class,
        () -> exchange.evaluateResponse(message.getBytes(StandardCharsets.UTF_8)));
    assertEquals("ann", exchange.claimedUser());
  }
}
