package io.castellan.server.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.auth.Principal;
import io.castellan.server.auth.SaslExchange;
import io.castellan.server.auth.SaslMechanism;
import io.castellan.server.lane.Clock;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class AuthenticationTest {
  private static final int MAX_REQUEST = 100 << 20;
  private static final int MAX_TOKEN = 1 << 19;

  private final AtomicLong nowMs = new AtomicLong(50_000);

  /** Accepts any token and grants a session with the given lifetime. */
  private record Credulous(String name, long lifetimeMs) implements SaslMechanism {
    @Override
    public SaslExchange begin() {
      return new SaslExchange() {
        @Override
        public byte[] answer(byte[] token) {
          return new byte[0];
        }

        @Override
        public boolean isComplete() {
          return true;
        }

        @Override
        public String authorizationId() {
          return "anybody";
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

  private Authentication of(long lifetimeMs, Map<String, Long> maxSessionMs) {
    List<SaslMechanism> mechanisms =
        List.of(new Credulous("CREDULOUS", lifetimeMs), new Credulous("OTHER", lifetimeMs));
    return new Authentication(
        new ConnectionIdentity("L", new InetSocketAddress(0), Principal.ANONYMOUS),
        new SaslOffer(mechanisms, maxSessionMs, 0, MAX_TOKEN),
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

  private static void prove(Authentication client) throws Exception {
    assertTrue(client.canBegin());
    assertTrue(client.choose("CREDULOUS", false));
    client.answer(new byte[1]);
    assertTrue(client.isComplete());
  }

  @Test
  void limitsFrameSizeBeforeAuthentication() throws Exception {
    Authentication client = of(Long.MAX_VALUE, Map.of());
    assertEquals(MAX_TOKEN, client.maxFrameBytes(MAX_REQUEST));
    client.choose("CREDULOUS", false);
    assertEquals(MAX_TOKEN, client.maxFrameBytes(MAX_REQUEST));
    client.answer(new byte[1]);
    assertEquals(MAX_REQUEST, client.maxFrameBytes(MAX_REQUEST));
  }

  /** KAFKA-13848: a session must not outlive its token just because the client stays connected. */
  @Test
  void sessionExpiresWithItsToken() throws Exception {
    Authentication client = of(1000, Map.of());
    prove(client);
    assertEquals(1000, client.lifetimeMs());
    nowMs.addAndGet(1000);
    assertNull(client.objection(ApiKey.METADATA));
    nowMs.addAndGet(1);
    assertEquals("SASL session expired", client.objection(ApiKey.METADATA));
    assertNull(client.objection(ApiKey.SASL_HANDSHAKE));
    prove(client);
    assertNull(client.objection(ApiKey.METADATA));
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
    Authentication client = of(lifetimeMs, maxSessionMs);
    prove(client);
    assertEquals(expectedMs, client.lifetimeMs());
  }

  @Test
  void sessionWithoutLifetimeNeverExpires() throws Exception {
    Authentication client = of(Long.MAX_VALUE, Map.of("CREDULOUS", 0L));
    prove(client);
    assertEquals(0, client.lifetimeMs());
    assertFalse(client.canBegin());
    nowMs.addAndGet(Duration.ofDays(1000).toMillis());
    assertNull(client.objection(ApiKey.METADATA));
  }
}
