package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.metrics.prometheus.PrometheusSample;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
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

  @Test
  void countsSuccessfulAndFailedAuthenticationsPerListener(@TempDir Path dir) throws Exception {
    Map<String, String> config =
        Map.of(
            "listeners", "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:" + saslPort,
            "sasl.enabled.mechanisms", "PLAIN",
            "listener.name.sasl_plaintext.plain.sasl.jaas.config",
                LOGIN_MODULE + "user_alice=\"right\";");
    try (SingleBrokerTestCluster cluster = new SingleBrokerTestCluster(dir, config)) {
      describeCluster("right");
      assertTrue(count(cluster, "successful") >= 1);
      assertEquals(0, count(cluster, "failed"));

      assertThrows(ExecutionException.class, () -> describeCluster("wrong"));
      Await.strictly(() -> count(cluster, "failed") >= 1);
    }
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

  private static double count(SingleBrokerTestCluster cluster, String outcome) {
    String name = "kafka_server_socket_server_metrics_" + outcome + "_authentication_total";
    return PrometheusSample.scrape(List.of(cluster.brokerMetrics())).stream()
        .filter(
            sample ->
                sample.name().equals(name)
                    && "SASL_PLAINTEXT".equals(sample.labels().get("listener")))
        .mapToDouble(PrometheusSample::value)
        .sum();
  }
}
