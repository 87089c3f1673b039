package io.castellan.server.kafka.broker;

import static io.castellan.server.auth.oauth.TestIdentityProvider.APACHE;
import static io.castellan.server.auth.oauth.TestIdentityProvider.SECRET;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.auth.oauth.TestIdentityProvider;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.CruiseControlSettings;
import io.castellan.server.kafka.handler.security.SaslAuthenticateHandler;
import io.castellan.server.logging.LoggerCapture;
import io.castellan.server.tool.commandtree.CommandTree;
import io.castellan.testing.Await;
import io.castellan.testing.RealTimers;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.apache.kafka.common.security.oauthbearer.internals.secured.BasicOAuthBearerToken;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests brokers and Apache Kafka's Java client against a local identity provider. */
class SignedOAuthBearerIntegrationTest {
  private static final String PREFIX = "listener.name.plaintext.oauthbearer.";

  @TempDir Path dir;
  private final TestIdentityProvider provider = new TestIdentityProvider();

  SignedOAuthBearerIntegrationTest() throws Exception {}

  @AfterEach
  void close() {
    provider.close();
  }

  private static String jaas(String clientId, String secret) {
    return APACHE
        + "OAuthBearerLoginModule required clientId=\"%s\" clientSecret=\"%s\";"
            .formatted(clientId, secret);
  }

  /**
   * Returns a broker config that enables SASL/OAUTHBEARER on the test cluster's only listener. The
   * listener keeps the name PLAINTEXT.
   */
  private Map<String, String> brokerConfig() {
    Map<String, String> config = new HashMap<>();
    config.put("listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT");
    config.put("inter.broker.listener.name", "PLAINTEXT");
    config.put("sasl.enabled.mechanisms", "OAUTHBEARER");
    config.put("sasl.mechanism.inter.broker.protocol", "OAUTHBEARER");
    config.put("sasl.oauthbearer.jwks.endpoint.url", provider.url("/jwks"));
    config.put("sasl.oauthbearer.token.endpoint.url", provider.url("/token"));
    config.put(
        "listener.name.plaintext.sasl.oauthbearer.expected.issuer", TestIdentityProvider.ISSUER);
    config.put(PREFIX + "sasl.oauthbearer.expected.audience", TestIdentityProvider.AUDIENCE);
    config.put(
        PREFIX + "sasl.server.callback.handler.class",
        APACHE + "OAuthBearerValidatorCallbackHandler");
    config.put(
        PREFIX + "sasl.login.callback.handler.class",
        APACHE + "secured.OAuthBearerLoginCallbackHandler");
    config.put(PREFIX + "sasl.jaas.config", jaas("broker", SECRET));
    return config;
  }

  /**
   * A login callback handler that sends the token given in the JAAS option {@code token}. It
   * replaces Apache Kafka's own handler, which would need the Jackson databind library.
   */
  public static final class FixedTokenHandler implements AuthenticateCallbackHandler {
    private String token = "";

    @Override
    public void configure(
        Map<String, ?> config, String mechanism, List<AppConfigurationEntry> jaas) {
      token = String.valueOf(jaas.get(0).getOptions().get("token"));
    }

    @Override
    public void handle(Callback[] callbacks) {
      if (callbacks[0] instanceof OAuthBearerTokenCallback callback) {
        long nowMs = System.currentTimeMillis();
        callback.token(
            new BasicOAuthBearerToken(token, Set.of(), nowMs + 3_600_000, "client", nowMs));
      }
    }

    @Override
    public void close() {}
  }

  private Map<String, Object> clientConfig(String bootstrap, String subject) {
    return Map.of(
        "bootstrap.servers",
        bootstrap,
        "security.protocol",
        "SASL_PLAINTEXT",
        "sasl.mechanism",
        "OAUTHBEARER",
        "sasl.login.callback.handler.class",
        FixedTokenHandler.class,
        "sasl.jaas.config",
        APACHE + "OAuthBearerLoginModule required token=\"" + provider.token(subject) + "\";");
  }

  private int countBrokers(String bootstrap, String clientId) throws Exception {
    try (Admin admin = Admin.create(clientConfig(bootstrap, clientId))) {
      return admin.describeCluster().nodes().get().size();
    }
  }

  @Test
  void brokerLogsRejectedTokenAndSupportsSigningKeyRotation() throws Exception {
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir, brokerConfig());
        LoggerCapture log = new LoggerCapture(SaslAuthenticateHandler.class)) {
      assertEquals(1, countBrokers(broker.bootstrap(), "ann"));
      Throwable cause =
          assertThrows(
                  ExecutionException.class,
                  () -> countBrokers(broker.bootstrap(), "wrong-audience"))
              .getCause();
      assertTrue(cause instanceof SaslAuthenticationException, String.valueOf(cause));
      assertTrue(
          log.lines().get(0).contains(" mechanism=OAUTHBEARER user=\"wrong-audience\" "),
          log.lines()::toString);
      provider.rotateKey("second");
      assertEquals(1, countBrokers(broker.bootstrap(), "bob"));
    }
  }

  @Test
  void lagToolAuthenticatesWithClientCredentials() throws Exception {
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir, brokerConfig())) {
      assertEquals("0", runLagTool(broker.bootstrap(), "ann").substring(0, 1));
      String rejected = runLagTool(broker.bootstrap(), "wrong-audience");
      assertTrue(rejected.startsWith("1") && rejected.contains("invalid_token"), rejected);
    }
  }

  @Test
  @Tag("slow")
  @SuppressWarnings("try")
  void loginWhoseTokenIsRejectedRequestsAnother() throws Exception {
    Map<String, String> config = brokerConfig();
    config.put("metric.reporters", CruiseControlSettings.REPORTER);
    Map.of(
            "metrics.reporting.interval.ms", "100",
            "security.protocol", "SASL_PLAINTEXT",
            "sasl.mechanism", "OAUTHBEARER",
            "sasl.login.callback.handler.class", APACHE + "OAuthBearerLoginCallbackHandler",
            "sasl.login.retry.backoff.max.ms", "100",
            "sasl.oauthbearer.token.endpoint.url", provider.url("/token"),
            "sasl.jaas.config", jaas("wrong-audience", SECRET))
        .forEach((key, value) -> config.put(CruiseControlSettings.CLIENT_PREFIX + key, value));
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir, config)) {
      Await.strictly(() -> provider.tokenRequests("wrong-audience") > 1);
    }
  }

  /** Runs the consumer lag tool and returns its exit code followed by its output. */
  private String runLagTool(String bootstrap, String clientId) throws Exception {
    Path file =
        Files.write(
            dir.resolve("client.properties"),
            List.of(
                "security.protocol=SASL_PLAINTEXT",
                "sasl.mechanism=OAUTHBEARER",
                "sasl.login.callback.handler.class=" + APACHE + "OAuthBearerLoginCallbackHandler",
                "sasl.oauthbearer.token.endpoint.url=" + provider.url("/token"),
                "sasl.jaas.config=" + jaas(clientId, SECRET)));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
    List<String> arguments =
        List.of("lag", "--bootstrap-server", bootstrap, "--command-config", file.toString());
    return CommandTree.run(
            arguments,
            new Terminal(InputStream.nullInputStream(), out, out, false, false),
            Map.of())
        + " "
        + bytes.toString(StandardCharsets.UTF_8);
  }

  @Test
  @Tag("slow")
  @RealTimers
  void replicationContinuesAcrossTokenExpiryAndKeyRotation() throws Exception {
    provider.setTokenLifetimeSeconds("broker", 3);
    try (ThreeBrokerTestCluster cluster = new ThreeBrokerTestCluster(dir, brokerConfig())) {
      Map<String, Object> config = clientConfig(cluster.bootstrap(), "ann");
      try (Admin admin = Admin.create(config);
          KafkaProducer<Integer, Integer> producer =
              new KafkaProducer<>(config, new IntegerSerializer(), new IntegerSerializer())) {
        ThreeBrokerTestCluster.createTopic(admin, "t", 0, 1, 2);
        Set<Integer> acked = new HashSet<>();
        ThreeBrokerTestCluster.produce(producer, 0, acked);
        provider.addKey("second");
        int requests = provider.tokenRequests("broker");
        Await.strictly(() -> {
          ThreeBrokerTestCluster.produce(producer, acked.size(), acked);
          return provider.tokenRequests("broker") >= requests + 6;
        });
        Await.strictly(
            "full ISRs",
            () ->
                cluster.broker(0).logCluster().partitions("t").stream()
                        .filter(partition -> partition.isr().size() == 3)
                        .count()
                    == ThreeBrokerTestCluster.PARTITIONS);
      }
    }
  }
}
