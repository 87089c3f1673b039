package io.castellan.compat.libraries;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.FreePorts;
import io.castellan.testing.ThirdParty;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.jwk.RsaJwkGenerator;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.lang.JoseException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests that Apache Kafka's Java client and librdkafka authenticate with signed OAuth tokens. The
 * test runs its own token endpoint, where the OAuth client id selects the kind of token to issue,
 * such as an expired one.
 */
@ExtendWith(ProcessLeakCheck.class)
class SignedOAuthBearerCompatTest {
  private static final String APACHE = "org.apache.kafka.common.security.oauthbearer.";
  private static final String INVALID_TOKEN = "{\"status\":\"invalid_token\"}";
  private static final List<String> INVALID_CLIENTS =
      List.of("expired", "wrong-signature", "wrong-audience", "wrong-issuer");
  private static final TempServerDirectories WORKSPACE = new TempServerDirectories("oauthbearer");
  private static final Path FILES = WORKSPACE.directory("files");
  private static final ApacheCliToolRunner TOOLS =
      new ApacheCliToolRunner(ApacheRelease.KAFKA_3_9_2);
  private static final String BOOTSTRAP = "127.0.0.1:" + FreePorts.free();

  private static PublicJsonWebKey key;
  private static PublicJsonWebKey otherKey;
  private static HttpServer provider;
  private static TestServer server;

  @BeforeAll
  static void start() throws Exception {
    key = newKey("first");
    otherKey = newKey("other");
    provider = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    provider.createContext("/jwks", exchange -> respond(exchange, new JsonWebKeySet(key).toJson()));
    provider.createContext("/token", SignedOAuthBearerCompatTest::issueToken);
    provider.start();
    int plaintextPort = FreePorts.free();
    String prefix = "listener.name.sasl_plaintext.oauthbearer.";
    String listeners = "SASL_PLAINTEXT://" + BOOTSTRAP + ",PLAINTEXT://127.0.0.1:" + plaintextPort;
    server =
        CastellanLauncher.combined(
            WORKSPACE.directory("castellan"),
            FreePorts.free(),
            plaintextPort,
            List.of(
                "listeners=" + listeners,
                "advertised.listeners=" + listeners,
                "security.inter.broker.protocol=SASL_PLAINTEXT",
                "sasl.enabled.mechanisms=OAUTHBEARER",
                "sasl.mechanism.inter.broker.protocol=OAUTHBEARER",
                "sasl.oauthbearer.jwks.endpoint.url=" + url("/jwks"),
                "sasl.oauthbearer.token.endpoint.url=" + url("/token"),
                "sasl.oauthbearer.expected.issuer=idp",
                "sasl.oauthbearer.expected.audience=kafka",
                prefix
                    + "sasl.server.callback.handler.class="
                    + APACHE
                    + "OAuthBearerValidatorCallbackHandler",
                prefix
                    + "sasl.login.callback.handler.class="
                    + APACHE
                    + "OAuthBearerLoginCallbackHandler",
                prefix + "sasl.jaas.config=" + jaas("broker")),
            JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
  }

  @AfterAll
  static void stop() {
    TOOLS.close();
    provider.stop(0);
    server.close();
    WORKSPACE.close();
  }

  @Test
  void javaClientAuthenticatesOnlyWithValidTokens() throws Exception {
    CliToolResult accepted = listTopics("alice");
    assertEquals(0, accepted.exitCode(), accepted::toString);
    for (String clientId : INVALID_CLIENTS) {
      CliToolResult rejected = listTopics(clientId);
      assertEquals(1, rejected.exitCode(), rejected::toString);
      assertTrue(rejected.out().contains(INVALID_TOKEN), rejected::toString);
    }
  }

  @Test
  void librdkafkaAuthenticatesOnlyWithValidTokens() throws Exception {
    String python =
        ExternalProgramRunner.firstThatRuns(
                "python3", "/usr/bin/python3", "-c", "import confluent_kafka")
            .orElse("");
    ThirdParty.require(
        !python.isEmpty(),
        "librdkafka for Python is not installed (Debian: python3-confluent-kafka)");
    assertEquals("delivered", produce(python, "alice"));
    for (String clientId : INVALID_CLIENTS) {
      String outcome = produce(python, clientId);
      assertTrue(outcome.contains(INVALID_TOKEN), outcome);
    }
  }

  private static String produce(String python, String clientId) throws Exception {
    String script = ExternalProgramRunner.script("confluent_oauthbearer.py");
    return ExternalProgramRunner.run(List.of(python, script, BOOTSTRAP, token(clientId)))
        .lastLine();
  }

  private static CliToolResult listTopics(String clientId) throws IOException {
    Path config =
        Files.write(
            FILES.resolve(clientId + ".properties"),
            List.of(
                "security.protocol=SASL_PLAINTEXT",
                "sasl.mechanism=OAUTHBEARER",
                "sasl.login.callback.handler.class=" + APACHE + "OAuthBearerLoginCallbackHandler",
                "sasl.oauthbearer.token.endpoint.url=" + url("/token"),
                "sasl.jaas.config=" + jaas(clientId)));

    return TOOLS.run(
        ApacheCliTool.TOPICS,
        "--bootstrap-server",
        BOOTSTRAP,
        "--command-config",
        config.toString(),
        "--list");
  }

  private static String jaas(String clientId) {
    return APACHE
        + "OAuthBearerLoginModule required clientId=\""
        + clientId
        + "\" clientSecret=\"secret\";";
  }

  private static String url(String path) {
    return "http://127.0.0.1:" + provider.getAddress().getPort() + path;
  }

  private static PublicJsonWebKey newKey(String id) throws JoseException {
    PublicJsonWebKey generated = RsaJwkGenerator.generateJwk(2048);
    generated.setKeyId(id);
    return generated;
  }

  private static String token(String clientId) throws JoseException {
    JwtClaims claims = new JwtClaims();
    claims.setSubject(clientId);
    claims.setIssuer(clientId.equals("wrong-issuer") ? "other" : "idp");
    claims.setAudience(clientId.equals("wrong-audience") ? "other" : "kafka");
    long nowSeconds = Instant.now().getEpochSecond();
    claims.setClaim("iat", nowSeconds - 1200);
    claims.setClaim("exp", nowSeconds + (clientId.equals("expired") ? -600 : 3600));
    JsonWebSignature signature = new JsonWebSignature();
    signature.setPayload(claims.toJson());
    signature.setAlgorithmHeaderValue("RS256");
    signature.setKeyIdHeaderValue(key.getKeyId());
    signature.setKey((clientId.equals("wrong-signature") ? otherKey : key).getPrivateKey());
    return signature.getCompactSerialization();
  }

  private static void issueToken(HttpExchange exchange) throws IOException {
    String basic = exchange.getRequestHeaders().getFirst("Authorization").replace("Basic ", "");
    String credentials = new String(Base64.getDecoder().decode(basic), StandardCharsets.UTF_8);
    try {
      respond(exchange, "{\"access_token\":\"" + token(credentials.replace(":secret", "")) + "\"}");
    } catch (JoseException e) {
      throw new IOException(e);
    }
  }

  private static void respond(HttpExchange exchange, String json) throws IOException {
    try (exchange) {
      exchange.sendResponseHeaders(200, 0);
      exchange.getResponseBody().write(json.getBytes(StandardCharsets.UTF_8));
    }
  }
}
