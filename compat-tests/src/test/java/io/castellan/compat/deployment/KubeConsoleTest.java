package io.castellan.compat.deployment;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the chart's console and metrics beside a broker that has every kind of security. */
@OnKubernetes
class KubeConsoleTest {
  private static final String CONSOLE = "http://castellan-console:8048";
  private static final String ALICE = "alice:alice-secret";

  @RegisterExtension final KubeNamespace namespace = new KubeNamespace();
  private final HelmRelease release = namespace.release("castellan");

  @Test
  void everyoneLogsInAndHasOnlyTheirOwnRights() {
    namespace.putSecret(
        "console-keys",
        Map.of(
            "console.properties",
            "castellan.console.allow.anonymous=true\ncastellan.console.cluster.name=from-secret"));
    release.install(
        HelmRelease.TLS,
        HelmRelease.SASL,
        HelmRelease.AMQP,
        """
        replicaCount: 1
        tls: {clientAuth: required}
        schemaRegistry: {enabled: true}
        metrics: {enabled: true}
        networkPolicy: {enabled: true, allowExternal: false}
        console:
          enabled: true
          username: admin
          configSecret: console-keys
          jvmOptions: -XX:TieredStopAtLevel=1
          resources: {requests: {cpu: 10m}}
          ingress: {enabled: true, hostname: kafka.example.org, ingressClassName: none}
        """);
    namespace.kubectl("rollout", "status", "deployment/castellan-console").output();
    release.castellan("topic", "create", "orders").output();
    release.castellan("user", "create", "bob", "--password-stdin").withInput("bob-secret").output();
    release
        .castellan("acl", "create", "--allow-principal=User:bob", "--producer", "--topic=orders")
        .output();

    request(401, CONSOLE + "/api/v1/topics");
    request(401, CONSOLE + "/metrics");
    request(401, CONSOLE + "/api/v1/topics", "--user", "alice:wrong");
    assertFalse(request(200, CONSOLE + "/api/v1/topics", "--user", ALICE).contains("orders"));
    assertContains("orders", request(200, CONSOLE + "/api/v1/topics", "--user", "bob:bob-secret"));
    request(403, CONSOLE + "/api/v1/topics/orders", "--user", "bob:bob-secret", "-XDELETE");
    request(200, CONSOLE + "/api/v1/schemas", "--user", ALICE);
    request(
        200,
        CONSOLE + "/api/v1/amqp/queues",
        "--user",
        ALICE,
        "-HAMQP-Authorization: Basic "
            + Base64.getEncoder()
                .encodeToString(("admin:" + ClientPodMain.AMQP_PASSWORD).getBytes(UTF_8)));
    assertLoginWorksBehindAProxy();

    String metrics = request(200, "http://castellan-metrics:9404/metrics");
    for (String name :
        List.of("kafka_server_kafkaserver_brokerstate", "znode_count", "rabbitmq_identity_info")) {
      assertContains(name, metrics);
    }
    request(404, "http://castellan-metrics:9404/api/v1/topics");
  }

  private void assertLoginWorksBehindAProxy() {
    String host = "-HHost: kafka.example.org";
    request(403, CONSOLE + "/login", "-HHost: other.example.org");
    String form = request(200, CONSOLE + "/login", host);
    assertContains("from-secret", form);
    String token =
        Pattern.compile("name=\"_csrf\" value=\"([^\"]+)")
            .matcher(form)
            .results()
            .findFirst()
            .orElseThrow()
            .group(1);

    String response =
        request(
            303,
            CONSOLE + "/login",
            host,
            "-HOrigin: https://kafka.example.org",
            "-HX-Forwarded-Proto: https",
            "-HX-Forwarded-For: 192.0.2.1",
            "--data",
            "user=alice&secret=alice-secret&next=/topics&_csrf=" + token);

    assertContains("; Secure", response);
    assertTrue(response.lines().anyMatch("Location: /topics"::equalsIgnoreCase), response);
  }

  private String request(int status, String url, String... options) {
    String response = release.exec(0, "curl", "-sS", "--include", url).with(options).output();
    assertTrue(response.startsWith("HTTP/1.1 " + status), url + ": " + response);
    return response;
  }

  private static void assertContains(String expected, String text) {
    assertTrue(text.contains(expected), text);
  }
}
