package io.castellan.server.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import javax.security.sasl.SaslException;
import org.junit.jupiter.api.Test;

class UnsignedTokensTest {
  private static final String MODULE =
      "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required";

  private static SaslExchange begin(String options) {
    return new UnsignedTokens(
            JaasSection.parse("KafkaServer", MODULE + options + ";"),
            InstantSource.fixed(Instant.ofEpochSecond(1000)))
        .begin();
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
    SaslExchange exchange = begin("");
    byte[] answer =
        exchange.answer(message("{'alg':'none'}", "{'sub':'ann','iat':999.5,'exp':1002}", ""));
    assertEquals(0, answer == null ? -1 : answer.length);
    assertTrue(exchange.isComplete());
    assertEquals("ann", exchange.authorizationId());
    assertEquals(2000, exchange.lifetimeMs());
  }

  @Test
  void sendsErrorStatusThenRejectsInvalidToken() throws SaslException {
    for (String claims :
        new String[] {
          "{'exp':1002}", "{'sub':'ann'}", "{'sub':'ann','exp':1000}", "{'sub':'a','exp':2,'iat':3}"
        }) {
      refused("invalid_token", begin(""), message("{'alg':'none'}", claims, ""));
    }
    String good = "{'sub':'ann','exp':1002,'scope':['read','list']}";
    refused("invalid_token", begin(""), message("{'alg':'RS256'}", good, ""));
    refused("invalid_token", begin(""), message("{'alg':'none'}", good, "AAAA"));
    refused(
        "insufficient_scope",
        begin(" unsecuredValidatorRequiredScope=\"read write\""),
        message("{'alg':'none'}", good, ""));
    SaslExchange scoped = begin(" unsecuredValidatorRequiredScope=\"list read\"");
    scoped.answer(message("{'alg':'none'}", good, ""));
    assertTrue(scoped.isComplete());
  }

  private static void refused(String status, SaslExchange exchange, byte[] message)
      throws SaslException {
    byte[] answer = exchange.answer(message);
    assertEquals(
        "{\"status\":\"" + status + "\"}",
        answer == null ? "" : new String(answer, StandardCharsets.UTF_8));
    assertFalse(exchange.isComplete());
    assertThrows(SaslException.class, () -> exchange.answer(new byte[] {1}));
  }
}
