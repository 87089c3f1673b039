package io.castellan.compat.deployment;

import static io.castellan.compat.deployment.HelmRelease.SASL;
import static io.castellan.compat.deployment.HelmRelease.TLS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Logs in to a single pod, and changes credentials while it runs. */
@OnKubernetes
class KubeCredentialsTest {
  @RegisterExtension final KubeNamespace namespace = new KubeNamespace();
  private final HelmRelease release = namespace.release("castellan");

  @Test
  void requiresClientCertificateAndZooKeeperLoginAndReloadsRenewedCertificate() {
    namespace.putSecret("zookeeper-users", Map.of("app", "app-secret"));
    release.install(
        TLS,
        "{replicaCount: 1, tls: {clientAuth: required}, zookeeper: {existingSecret: zookeeper-users}}");
    Map<Integer, String> containers = release.containerIds();
    String renewed = release.issueCertificate();
    // A change to the pod makes the kubelet update its Secrets now.
    namespace.kubectl("annotate", "pod", release.pod(0), "renewed=true").output();

    ChartClient client = release.client();
    client.produce("events", "a");
    client.without("ssl.keystore.").assertCannotRead("events", "SslAuthenticationException");

    release
        .exec(0, "tee", "/tmp/jaas.conf")
        .withInput(
            "Client { org.apache.zookeeper.server.auth.DigestLoginModule required username=app password=\"app-secret\"; };")
        .output();
    String login = " -Djava.security.auth.login.config=/tmp/jaas.conf -Dzookeeper.fips-mode=false";
    assertTrue(listTopicsInZooKeeper(login).output().contains("[events]"));
    assertFalse(listTopicsInZooKeeper("").succeeds());

    for (String address : List.of("castellan:9092", "castellan:2281")) {
      KubeNamespace.await(
          "the renewed certificate on " + address,
          () -> client.pod().exec("openssl", "s_client", address).run().out().contains(renewed));
    }
    assertEquals(containers, release.containerIds());
  }

  @Test
  void scramUserCreatedAtRunTimeCanLogIn() {
    release.install(SASL, "{replicaCount: 1, acls: {enabled: false, superUsers: []}}");
    ChartClient bob = release.client().as("SCRAM-SHA-512", "bob", "bob-secret");
    bob.assertCannotRead("events", "SaslAuthenticationException");

    release
        .exec(0, "kafka-configs.sh", "--bootstrap-server", "localhost:9093", "--alter")
        .with("--command-config", "/run/castellan/client.properties", "--user", "bob")
        .with("--add-config", "SCRAM-SHA-512=[password=bob-secret]")
        .output();

    KubeNamespace.await("bob's login", () -> !bob.brokers().isEmpty());
    bob.produce("events", "a");
  }

  @Test
  void notesAskForARestartOfAllPodsOnlyWhenTheirSecurityChanges() {
    String restart = "delete pod -l app.kubernetes.io/instance=castellan --grace-period=";
    release.install("replicaCount: 1");

    assertFalse(release.upgradeCommand("podLabels: {a: b}").output().contains(restart));
    assertTrue(release.upgradeCommand(SASL).output().contains(restart));
  }

  private ExternalCommand listTopicsInZooKeeper(String options) {
    String tls =
        "-Dzookeeper.client.secure=true"
            + " -Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty"
            + " -Dzookeeper.ssl.trustStore.location=/etc/castellan/tls/ca.crt"
            + " -Dzookeeper.ssl.trustStore.type=PEM";
    return release
        .exec(0, "env", "CLIENT_JVMFLAGS=" + tls + options, "zkCli.sh")
        .with("-server", release.host(0) + ":2281", "ls", "/brokers/topics");
  }
}
