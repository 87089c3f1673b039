package io.castellan.server.auth.oauth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.SaslClientLogin;
import io.castellan.server.auth.SaslServerExchange;
import io.castellan.server.config.OAuthLoginSettings;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.http.SilentAddress;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OAuthBearerClientLoginTest {
  private final AtomicLong nowMs = new AtomicLong(1_000_000_000);
  private final InstantSource clock = () -> Instant.ofEpochMilli(nowMs.get());

  private static OAuthLoginSettings settings(String url) {
    return settings(url, 60_000, new RetryBackoff(100, 10_000));
  }

  private static OAuthLoginSettings settings(String url, long connectMs, RetryBackoff backoff) {
    return new OAuthLoginSettings(
        URI.create(url),
        new OAuthLoginSettings.Client("", "", "", false),
        connectMs,
        60_000,
        backoff,
        new OAuthLoginSettings.Refresh(0.8, 0, 60_000, 300_000));
  }

  private static JaasSection jaas(String options) {
    return JaasSection.parse("KafkaServer", "Module required " + options + ";");
  }

  @Test
  void clientUsesUnexpiredTokenWhileTokenRefreshFails() throws Exception {
    try (TestIdentityProvider provider = new TestIdentityProvider()) {
      provider.clock = clock;
      AccessToken.Source tokens =
          new AccessTokenCache(
              settings(provider.url("/token")),
              jaas("clientId=\"broker\" clientSecret=\"client-secret\" scope=\"a b\""),
              clock);
      AccessToken first = tokens.get();
      assertEquals("grant_type=client_credentials&scope=a+b", provider.lastForm);
      nowMs.addAndGet(2_879_000);
      assertEquals(first, tokens.get());
      assertEquals(1, provider.tokenRequests("broker"));

      provider.status = 503;
      nowMs.addAndGet(1_000);
      assertEquals(first, tokens.get());
      assertEquals(first, tokens.get());
      assertEquals(2, provider.tokenRequests("broker"), "no request during the backoff");
      nowMs.set(first.expiresMs());
      assertThrows(IOException.class, tokens::get);

      provider.status = 200;
      nowMs.addAndGet(1_000);
      assertEquals(nowMs.get() + 3_600_000, tokens.get().expiresMs());
    }
  }

  @Test
  void rejectedTokenIsReplacedAfterTheLongestBackoff() throws Exception {
    try (TestIdentityProvider provider = new TestIdentityProvider()) {
      provider.clock = clock;
      AccessToken.Source tokens =
          new AccessTokenCache(
              settings(provider.url("/token")),
              jaas("clientId=\"broker\" clientSecret=\"client-secret\""),
              clock);
      AccessToken first = tokens.get();
      tokens.onRejected(first);
      nowMs.addAndGet(9_999);
      assertEquals(first, tokens.get());
      nowMs.addAndGet(1);
      AccessToken second = tokens.get();
      assertTrue(second.expiresMs() > first.expiresMs());
      tokens.onRejected(first);
      nowMs.addAndGet(10_000);
      assertEquals(second, tokens.get());
    }
  }

  @Test
  void rejectedTokenRequestIsNotRetriedAndErrorOmitsClientSecret() throws Exception {
    try (TestIdentityProvider provider = new TestIdentityProvider()) {
      AccessToken.Source tokens =
          new AccessTokenCache(
              settings(provider.url("/token")),
              jaas("clientId=\"broker\" clientSecret=\"hunter2\""),
              clock);
      String message = assertThrows(IOException.class, tokens::get).toString();
      assertTrue(message.contains("(HTTP status 401, invalid_client)"), message);
      assertFalse(message.contains("hunter2"), message);
      assertEquals(1, provider.tokenRequests("broker"));
    }
  }

  @Test
  void readsTokenFromFile(@TempDir Path dir) throws Exception {
    String token = new UnsecuredOAuthTokenGenerator(Map.of(), clock).get().value();
    Path file = Files.writeString(dir.resolve("token"), token + "\n");
    assertEquals(
        token,
        new AccessTokenCache(settings(file.toUri().toString()), jaas(""), clock).get().value());
  }

  @Test
  void unsecuredLoginAuthenticatesToUnsecuredListener() throws Exception {
    assertNull(OAuthBearerClientLogin.create(null, jaas(""), clock));
    JaasSection section =
        jaas(
            "unsecuredLoginStringClaim_sub=\"broker\" unsecuredLoginListClaim_scope=\"|a|b\""
                + " unsecuredValidatorRequiredScope=\"b\"");
    SaslClientLogin.ClientExchange client =
        Objects.requireNonNull(OAuthBearerClientLogin.create(null, section, clock))
            .newExchange("host");
    SaslServerExchange server = new UnsecuredOAuthBearerMechanism(section, clock).newExchange();
    client.evaluateChallenge(
        Objects.requireNonNull(server.evaluateResponse(client.evaluateChallenge(new byte[0]))));
    assertTrue(client.isComplete());
    assertEquals("broker", server.authorizationId());
    assertEquals(3_600_000, server.lifetimeMs());
  }

  @Test
  void connectTimeoutAppliesAlone() throws Exception {
    try (SilentAddress silent = new SilentAddress()) {
      var settings = settings(silent.url(), 50, new RetryBackoff(1, 1));
      var tokens = new AccessTokenCache(settings, jaas("clientId=a clientSecret=b"), clock);
      String failure = assertThrows(IOException.class, tokens::get).toString();
      assertTrue(failure.contains("no connection within 50 ms"), failure);
    }
  }
}
