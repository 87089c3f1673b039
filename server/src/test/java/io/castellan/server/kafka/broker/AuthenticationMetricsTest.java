package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.message.SaslAuthenticate;
import io.castellan.kafka.protocol.message.SaslHandshake;
import io.castellan.server.auth.PlainSaslMechanism;
import io.castellan.server.metrics.prometheus.PrometheusSample;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the counts of successful and failed authentications on a SASL listener. */
class AuthenticationMetricsTest {
  private static final String LOGIN_MODULE =
      "org.apache.kafka.common.security.plain.PlainLoginModule required ";

  private final int saslPort = FreePorts.free();

  private SingleBrokerTestCluster start(Path dir, int sessionMs) throws Exception {
    return new SingleBrokerTestCluster(
        dir,
        Map.of(
            "listeners",
            "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:" + saslPort,
            "sasl.enabled.mechanisms",
            "PLAIN",
            "connections.max.reauth.ms",
            String.valueOf(sessionMs),
            "listener.name.sasl_plaintext.plain.sasl.jaas.config",
            LOGIN_MODULE + "user_alice=\"right\";"));
  }

  @Test
  void countsSuccessfulAndFailedAuthenticationsPerListener(@TempDir Path dir) throws Exception {
    try (SingleBrokerTestCluster cluster = start(dir, 0)) {
      describeCluster("right");
      assertTrue(count(cluster, "successful_authentication_total") >= 1);
      assertEquals(0, count(cluster, "failed_authentication_total"));

      assertThrows(ExecutionException.class, () -> describeCluster("wrong"));
      Await.strictly(() -> count(cluster, "failed_authentication_total") >= 1);
    }
  }

  @Test
  void countsRenewedAndExpiredSessions(@TempDir Path dir) throws Exception {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), saslPort);
    try (SingleBrokerTestCluster cluster = start(dir, 1);
        RawKafkaClient expiring = new RawKafkaClient(address);
        RawKafkaClient renewing = new RawKafkaClient(address)) {
      logIn(expiring, "right");
      for (String password : List.of("right", "right", "wrong")) {
        logIn(renewing, password);
      }
      Await.strictly(() -> count(cluster, "failed_reauthentication_total") == 1);
      assertEquals(1, count(cluster, "successful_reauthentication_total"));
      assertEquals(2, count(cluster, "successful_authentication_total"));

      // The delay of the failed login has outlasted the other session.
      Throwable closed = assertThrows(AssertionError.class, () -> sendPassword(expiring, "right"));
      assertInstanceOf(IOException.class, closed.getCause());
      assertEquals(1, count(cluster, "expired_connections_killed_count"));
    }
  }

  private static void logIn(RawKafkaClient client, String password) throws IOException {
    client.sendAndReceive(
        SaslHandshake.Response.class, ApiKey.SASL_HANDSHAKE, 1, new SaslHandshake.Request("PLAIN"));
    sendPassword(client, password);
  }

  private static void sendPassword(RawKafkaClient client, String password) throws IOException {
    client.sendAndReceive(
        SaslAuthenticate.Response.class,
        ApiKey.SASL_AUTHENTICATE,
        1,
        new SaslAuthenticate.Request(Bytes.wrap(PlainSaslMechanism.token("alice", password))));
  }

  private void describeCluster(String password) throws Exception {
    try (Admin admin =
        Admin.create(
            Map.of(
                "bootstrap.servers",
                "127.0.0.1:" + saslPort,
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "PLAIN",
                "sasl.jaas.config",
                LOGIN_MODULE + "username=\"alice\" password=\"" + password + "\";"))) {
      admin.describeCluster().clusterId().get();
    }
  }

  private static double count(SingleBrokerTestCluster cluster, String metric) {
    String name = "kafka_server_socket_server_metrics_" + metric;
    return PrometheusSample.scrape(List.of(cluster.brokerMetrics())).stream()
        .filter(sample ->
            sample.name().equals(name) && "SASL_PLAINTEXT".equals(sample.labels().get("listener")))
        .mapToDouble(PrometheusSample::value)
        .sum();
  }
}
