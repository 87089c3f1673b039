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
class ScramTest {
  private static final byte[] SALT = {1, 2, 3, 4};

  private static SaslExchange exchange(ScramHash hash) {
    byte[] salted = hash.salted("secret", SALT, 4096);
    String kept = hash.credential(SALT, salted, 4096).text();
    return new Scram(hash, user -> user.equals("al,i=ce") ? ScramCredential.parse(kept) : null)
        .begin();
  }

  private static void talk(ScramHash hash, String user, String password) throws Exception {
    SaslClient client =
        new ScramSaslClient(
            ScramMechanism.forMechanismName(hash.mechanism()),
            callbacks -> {
              for (var callback : callbacks) {
                if (callback instanceof NameCallback asked) {
                  asked.setName(user);
                } else if (callback instanceof PasswordCallback asked) {
                  asked.setPassword(password.toCharArray());
                }
              }
            });
    SaslExchange server = exchange(hash);
    byte[] answer = server.answer(client.evaluateChallenge(new byte[0]));
    answer = server.answer(client.evaluateChallenge(answer));
    client.evaluateChallenge(answer);
    assertTrue(client.isComplete() && server.isComplete());
    assertEquals(user, server.authorizationId());
  }

  @Test
  void authenticatesApacheKafkaClient() throws Exception {
    for (ScramHash hash : ScramHash.values()) {
      talk(hash, "al,i=ce", "secret");
      assertThrows(SaslException.class, () -> talk(hash, "al,i=ce", "guess"));
      assertThrows(SaslException.class, () -> talk(hash, "bob", "secret"));
    }
  }

  private static byte[] answer(SaslExchange server, byte[] token) throws SaslException {
    return Objects.requireNonNull(server.answer(token));
  }

  @Test
  void authenticatesCastellanScramLogin() throws SaslException {
    for (ScramHash hash : ScramHash.values()) {
      SaslLogin.Attempt attempt = new ScramLogin(hash, "al,i=ce", "secret").begin("host");
      SaslExchange server = exchange(hash);
      byte[] answer = answer(server, attempt.answer(new byte[0]));
      answer = answer(server, attempt.answer(answer));
      assertEquals(0, attempt.answer(answer).length);
      assertTrue(attempt.isComplete() && server.isComplete());

      SaslLogin.Attempt wrong = new ScramLogin(hash, "al,i=ce", "guess").begin("host");
      SaslExchange asked = exchange(hash);
      byte[] proof = wrong.answer(answer(asked, wrong.answer(new byte[0])));
      assertThrows(SaslException.class, () -> asked.answer(proof));
    }
  }

  @Test
  void rejectsMalformedMessages() {
    for (String odd : new String[] {"", "n,,", "n,,n=x", "p=y,,n=al,r=1", "n,a=bob,n=x,r=1"}) {
      assertThrows(
          SaslException.class,
          () -> exchange(ScramHash.SHA_256).answer(odd.getBytes(StandardCharsets.UTF_8)),
          odd);
    }
  }

  @Test
  void parsesInlineJaasConfig() {
    JaasSection section =
        JaasSection.parse(
            "KafkaServer",
            "a.PlainLoginModule required username=\"x\" user_a=\"q\\\"=;\"\n user_b=b;");

    assertEquals(Map.of("a", "q\"=;", "b", "b"), section.users());
    assertTrue(section.has("a.PlainLoginModule"));
    assertThrows(IllegalArgumentException.class, () -> JaasSection.parse("s", "a required x=1"));
  }

  @Test
  void mapsCertificateSubjectWithFirstMatchingRule() {
    SubjectNames names = SubjectNames.parse("RULE:^CN=(.*?),OU=it.*$/$1/U, DEFAULT");

    assertEquals("BOB", names.of("CN=bob,OU=it,O=x"));
    assertEquals("CN=bob,OU=hr", names.of("CN=bob,OU=hr"));
    assertEquals(null, SubjectNames.parse("RULE:^a$/b/").of("c"));
    assertThrows(IllegalArgumentException.class, () -> SubjectNames.parse("RULE:x"));
  }
}
