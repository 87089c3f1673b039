package io.castellan.server.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;
import org.junit.jupiter.api.Test;

/** Tests the SCRAM server against Apache Kafka's SCRAM client and Castellan's own. */
class ScramSaslMechanismTest {
  private static final byte[] SALT = {1, 2, 3, 4};

  private static SaslServerExchange exchange(ScramHash hash) {
    byte[] salted = hash.saltedPassword("secret", SALT, 4096);
    String stored = hash.credential(SALT, salted, 4096).text();
    return new ScramSaslMechanism(
            hash, user -> user.equals("al,i=ce") ? ScramCredential.parse(stored) : null)
        .newExchange();
  }

  private static void authenticate(ScramHash hash, String user, String password) throws Exception {
    SaslClient client =
        new ScramSaslClient(
            ScramMechanism.forMechanismName(hash.mechanism()),
            callbacks -> {
              for (var callback : callbacks) {
                if (callback instanceof NameCallback request) {
                  request.setName(user);
                } else if (callback instanceof PasswordCallback request) {
                  request.setPassword(password.toCharArray());
                }
              }
            });
    SaslServerExchange server = exchange(hash);
    byte[] challenge = server.evaluateResponse(client.evaluateChallenge(new byte[0]));
    challenge = server.evaluateResponse(client.evaluateChallenge(challenge));
    client.evaluateChallenge(challenge);
    assertTrue(client.isComplete() && server.isComplete());
    assertEquals(user, server.authorizationId());
  }

  @Test
  void authenticatesApacheKafkaClient() throws Exception {
    for (ScramHash hash : ScramHash.values()) {
      authenticate(hash, "al,i=ce", "secret");
      assertThrows(SaslException.class, () -> authenticate(hash, "al,i=ce", "guess"));
      assertThrows(SaslException.class, () -> authenticate(hash, "bob", "secret"));
    }
  }

  private static byte[] evaluate(SaslServerExchange server, byte[] token) throws SaslException {
    return Objects.requireNonNull(server.evaluateResponse(token));
  }

  @Test
  void authenticatesCastellanScramClient() throws SaslException {
    for (ScramHash hash : ScramHash.values()) {
      SaslClientLogin.ClientExchange client =
          new ScramClientLogin(hash, "al,i=ce", "secret").newExchange("host");
      SaslServerExchange server = exchange(hash);
      byte[] challenge = evaluate(server, client.evaluateChallenge(new byte[0]));
      challenge = evaluate(server, client.evaluateChallenge(challenge));
      assertEquals(0, client.evaluateChallenge(challenge).length);
      assertTrue(client.isComplete() && server.isComplete());

      SaslClientLogin.ClientExchange wrongPasswordClient =
          new ScramClientLogin(hash, "al,i=ce", "guess").newExchange("host");
      SaslServerExchange rejectingServer = exchange(hash);
      byte[] proof =
          wrongPasswordClient.evaluateChallenge(
              evaluate(rejectingServer, wrongPasswordClient.evaluateChallenge(new byte[0])));
      assertThrows(SaslException.class, () -> rejectingServer.evaluateResponse(proof));
    }
  }

  @Test
  void rejectsMalformedMessages() {
    for (String malformed :
        new String[] {"", "n,,", "n,,n=x", "p=y,,n=al,r=1", "n,a=bob,n=x,r=1"}) {
      assertThrows(
          SaslException.class,
          () ->
              exchange(ScramHash.SHA_256)
                  .evaluateResponse(malformed.getBytes(StandardCharsets.UTF_8)),
          malformed);
    }
  }

  @Test
  void parsesInlineJaasConfig() {
    JaasSection section =
        JaasSection.parse(
            "KafkaServer",
            "a.PlainLoginModule required username=\"x\" user_a=\"q\\\"=;\"\n user_b=b;");

    assertEquals(Map.of("a", "q\"=;", "b", "b"), section.users());
    assertTrue(section.hasModule("a.PlainLoginModule"));
    assertThrows(IllegalArgumentException.class, () -> JaasSection.parse("s", "a required x=1"));
  }

  @Test
  void mapsCertificateSubjectWithFirstMatchingRule() {
    SslPrincipalMapper mapper = SslPrincipalMapper.parse("RULE:^CN=(.*?),OU=it.*$/$1/U, DEFAULT");

    assertEquals("BOB", mapper.principalName("CN=bob,OU=it,O=x"));
    assertEquals("CN=bob,OU=hr", mapper.principalName("CN=bob,OU=hr"));
    assertEquals(null, SslPrincipalMapper.parse("RULE:^a$/b/").principalName("c"));
    assertThrows(IllegalArgumentException.class, () -> SslPrincipalMapper.parse("RULE:x"));
  }
}
