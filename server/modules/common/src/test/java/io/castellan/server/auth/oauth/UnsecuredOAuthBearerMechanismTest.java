package io.castellan.server.auth.oauth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.SaslServerExchange;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import javax.security.sasl.SaslException;
import org.junit.jupiter.api.Test;

class UnsecuredOAuthBearerMechanismTest {
  private static final String MODULE =
      "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required";

  private static SaslServerExchange newExchange(String options) {
    return new UnsecuredOAuthBearerMechanism(
            JaasSection.parse("KafkaServer", MODULE + options + ";"),
            InstantSource.fixed(Instant.ofEpochSecond(1000)))
        .newExchange();
  }

  private static byte[] message(String header, String claims, String signature) {
    return ("n,,\u0001auth=Bearer "
            + part(header)
            + "."
            + part(claims)
            + "."
            + signature
            + "\u0001\u0001")
        .getBytes(StandardCharsets.UTF_8);
  }

  private static String part(String json) {
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(json.replace('\'', '"').getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void readsPrincipalAndLifetimeFromToken() throws SaslException {
    SaslServerExchange exchange = newExchange("");
    byte[] response =
        exchange.evaluateResponse(
            message("{'alg':'none'}", "{'sub':'ann','iat':999.5,'exp':1002}", ""));
    assertEquals(0, response == null ? -1 : response.length);
    assertTrue(exchange.isComplete());
    assertEquals("ann", exchange.authorizationId());
    assertEquals(2000, exchange.lifetimeMs());
  }

  @Test
  void invalidTokenGetsErrorChallengeBeforeAuthenticationFails() throws SaslException {
    for (String claims :
        new String[] {
          "{'exp':1002}", "{'sub':'ann'}", "{'sub':'ann','exp':1000}", "{'sub':'a','exp':2,'iat':3}"
        }) {
      assertRejected("invalid_token", newExchange(""), message("{'alg':'none'}", claims, ""));
    }
    String good = "{'sub':'ann','exp':1002,'scope':['read','list']}";
    assertRejected("invalid_token", newExchange(""), message("{'alg':'RS256'}", good, ""));
    assertRejected("invalid_token", newExchange(""), message("{'alg':'none'}", good, "AAAA"));
    assertRejected(
        "insufficient_scope",
        newExchange(" unsecuredValidatorRequiredScope=\"read write\""),
        message("{'alg':'none'}", good, ""));
    SaslServerExchange scoped = newExchange(" unsecuredValidatorRequiredScope=\"list read\"");
    scoped.evaluateResponse(message("{'alg':'none'}", good, ""));
    assertTrue(scoped.isComplete());
  }

  @Test
  void rejectsInitialResponseWithOnlySeparators() {
    for (byte[] message : new byte[][] {{}, {1}, {1, 1, 1}}) {
      assertThrows(SaslException.class, () -> newExchange("").evaluateResponse(message));
    }
  }

  private static void assertRejected(String status, SaslServerExchange exchange, byte[] message)
      throws SaslException {
    byte[] response = exchange.evaluateResponse(message);
    assertEquals(
        "{\"status\":\"" + status + "\"}",
        response == null ? "" : new String(response, StandardCharsets.UTF_8));
    assertFalse(exchange.isComplete());
    assertThrows(SaslException.class, () -> exchange.evaluateResponse(new byte[] {1}));
  }
}
