package io.castellan.server.kafka.network;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.auth.Principal;
import io.castellan.server.auth.SaslAuthenticationException;
import io.castellan.server.auth.SaslServerExchange;
import io.castellan.server.auth.SaslServerMechanism;
import io.castellan.server.lane.Clock;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class KafkaConnectionAuthenticatorTest {
  private static final int MAX_REQUEST = 100 << 20;
  private static final int MAX_TOKEN = 1 << 19;

  private final AtomicLong nowMs = new AtomicLong(50_000);

  /** A SASL mechanism that accepts any token and grants a session with the given lifetime. */
  private record AcceptAllMechanism(String name, long lifetimeMs) implements SaslServerMechanism {
    @Override
    public SaslServerExchange newExchange() {
      return new SaslServerExchange() {
        private String user = "";

        @Override
        public byte[] evaluateResponse(byte[] token) {
          user = "u" + token.length;
          return new byte[0];
        }

        @Override
        public boolean isComplete() {
          return true;
        }

        @Override
        public String authorizationId() {
          return user;
        }

        @Override
        public long lifetimeMs() {
          return lifetimeMs;
        }

        @Override
        public void close() {}
      };
    }
  }

  private KafkaConnectionAuthenticator newAuthenticator(
      long lifetimeMs, Map<String, Long> maxSessionMs) {
    List<SaslServerMechanism> mechanisms =
        List.of(
            new AcceptAllMechanism("CREDULOUS", lifetimeMs),
            new AcceptAllMechanism("OTHER", lifetimeMs));
    return new KafkaConnectionAuthenticator(
        new KafkaConnectionIdentity("L", new InetSocketAddress(0), Principal.ANONYMOUS),
        new ListenerSaslConfig(mechanisms, maxSessionMs, 0, MAX_TOKEN),
        new Clock() {
          @Override
          public long nanoTime() {
            return nowMs.get() * 1_000_000;
          }

          @Override
          public long wallClockMs() {
            return nowMs.get();
          }
        });
  }

  private static void authenticate(KafkaConnectionAuthenticator authenticator) throws Exception {
    assertTrue(authenticator.canHandshake());
    assertTrue(authenticator.selectMechanism("CREDULOUS", false));
    authenticator.evaluateToken(new byte[1]);
    assertTrue(authenticator.isComplete());
  }

  @Test
  void limitsFrameSizeBeforeAuthentication() throws Exception {
    KafkaConnectionAuthenticator authenticator = newAuthenticator(Long.MAX_VALUE, Map.of());
    assertEquals(MAX_TOKEN, authenticator.maxFrameBytes(MAX_REQUEST));
    authenticator.selectMechanism("CREDULOUS", false);
    assertEquals(MAX_TOKEN, authenticator.maxFrameBytes(MAX_REQUEST));
    authenticator.evaluateToken(new byte[1]);
    assertEquals(MAX_REQUEST, authenticator.maxFrameBytes(MAX_REQUEST));
  }

  /** KAFKA-13848: a session must not outlive its token just because the client stays connected. */
  @Test
  void saslSessionExpiresWhenItsCredentialExpires() throws Exception {
    KafkaConnectionAuthenticator authenticator = newAuthenticator(1000, Map.of());
    authenticate(authenticator);
    assertEquals(1000, authenticator.sessionLifetimeMs());
    nowMs.addAndGet(1000);
    assertNull(authenticator.rejectionReason(ApiKey.METADATA));
    nowMs.addAndGet(1);
    assertEquals("SASL session expired", authenticator.rejectionReason(ApiKey.METADATA));
    assertNull(authenticator.rejectionReason(ApiKey.SASL_HANDSHAKE));
    authenticate(authenticator);
    assertNull(authenticator.rejectionReason(ApiKey.METADATA));
  }

  @Test
  void sessionLifetimeIsMinimumOfConfiguredLimitAndCredentialLifetime() throws Exception {
    assertSession(700, 1000, Map.of("CREDULOUS", 700L, "OTHER", 1L));
    assertSession(1000, 1000, Map.of("CREDULOUS", 7000L));
    assertSession(1000, 1000, Map.of("CREDULOUS", 0L));
    assertSession(700, Long.MAX_VALUE, Map.of("CREDULOUS", 700L));
  }

  private void assertSession(long expectedMs, long lifetimeMs, Map<String, Long> maxSessionMs)
      throws Exception {
    KafkaConnectionAuthenticator authenticator = newAuthenticator(lifetimeMs, maxSessionMs);
    authenticate(authenticator);
    assertEquals(expectedMs, authenticator.sessionLifetimeMs());
  }

  @Test
  void saslSessionWithoutTimeLimitNeverExpires() throws Exception {
    KafkaConnectionAuthenticator authenticator =
        newAuthenticator(Long.MAX_VALUE, Map.of("CREDULOUS", 0L));
    authenticate(authenticator);
    assertEquals(0, authenticator.sessionLifetimeMs());
    assertFalse(authenticator.canHandshake());
    nowMs.addAndGet(Duration.ofDays(1000).toMillis());
    assertNull(authenticator.rejectionReason(ApiKey.METADATA));
  }

  @Test
  void clientIsToldThatReauthenticationCannotChangeItsPrincipal() throws Exception {
    KafkaConnectionAuthenticator authenticator = newAuthenticator(1000, Map.of());
    authenticate(authenticator);
    authenticator.selectMechanism("CREDULOUS", false);
    assertEquals(
        "Cannot change principals during re-authentication from User.u1: User.u2",
        assertThrows(
                SaslAuthenticationException.class, () -> authenticator.evaluateToken(new byte[2]))
            .clientMessage());
  }
}
