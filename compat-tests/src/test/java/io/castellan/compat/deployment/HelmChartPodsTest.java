package io.castellan.compat.deployment;

import static io.castellan.compat.deployment.SimulatedStatefulSet.POD_DOMAIN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.testing.Await;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the Helm chart by running its pods, each in its own network namespace. */
@FullMatrix
class HelmChartPodsTest {
  private static final String BROKERS =
      "castellan-0.%1$s:9092,castellan-1.%1$s:9092,castellan-2.%1$s:9092".formatted(POD_DOMAIN);

  /**
   * A password with characters that are special to a shell, a JAAS config or variable substitution.
   */
  private static final String PASSWORD = "s3cret \"q\" \\n $(id) ${HOME} é;#'";

  private final Path directory;
  private final SimulatedContainerNetwork network;

  HelmChartPodsTest(@TempDir Path directory) throws IOException {
    MountedCastellanDockerImage unused = MountedCastellanDockerImage.get();
    RenderedHelmChart.assumeHelmIsInstalled();
    this.directory = directory;
    network = new SimulatedContainerNetwork(directory);
  }

  @AfterEach
  void removePods() {
    network.close();
  }

  @Test
  void threePodClusterSurvivesKilledPodAndRollingRestart() throws Exception {
    SimulatedStatefulSet set = install("{}");
    LinuxNamespaceContainer first = set.start(0);
    first.await("the broker to wait for a quorum", () -> first.log().contains("Refusing a Zoo"));
    assertFalse(set.probe(0, "readinessProbe").succeeds());
    assertTrue(set.probe(0, "livenessProbe").succeeds());
    set.start(1);
    set.start(2);
    set.awaitReady(0, 1, 2);
    Kcat client = Kcat.of(network, BROKERS);
    client.produce("a");

    set.pod(1).kill();
    client.produce("b");
    set.start(1);
    set.awaitReady(0, 1, 2);

    for (int ordinal = 2; ordinal >= 0; ordinal--) {
      awaitFullIsr(client);
      set.pod(ordinal).terminate();
      assertEquals(143, set.pod(ordinal).awaitExit());
      client.produce("c" + ordinal);
      set.start(ordinal);
      set.awaitReady(ordinal);
    }
    assertEquals(List.of("a", "b", "c0", "c1", "c2"), client.consume());
  }

  @Test
  void clusterWithTlsAndSaslSurvivesLossOfOnePod() throws Exception {
    createCertificate();
    writeSecret("users", "admin", PASSWORD);
    writeSecret("users", "alice", "alice-secret\n");
    SimulatedStatefulSet set =
        install(
            """
            tls: {enabled: true, existingSecret: certificate}
            sasl: {enabled: true, existingSecret: users}
            acls: {enabled: true, superUsers: [User:admin]}
            external: {enabled: true}
            """);
    set.startAll(0, 2);
    Kcat inside = login(BROKERS, "admin", PASSWORD);
    Kcat outside = login(SimulatedContainerNetwork.HOST_ADDRESS + ":30092", "admin", PASSWORD);
    inside.produce("a");

    assertTrue(outside.metadata().output().contains("at 192.0.2.1:30094"));
    assertTrue(login(BROKERS, "admin", "wrong").metadata().run().err().contains("SASL"));
    assertFalse(login(BROKERS.replace("9092", "9093"), "admin", PASSWORD).metadata().succeeds());
    ExternalCommand.Result denied =
        login(BROKERS, "alice", "alice-secret").command().with("-C", "-t", "events", "-e").run();
    assertTrue(denied.err().contains("Topic authorization failed"), denied.err());
    assertTrue(network.onHost("socat", "-u", "/dev/null", "TCP:castellan-0:9092").succeeds());
    assertFalse(network.onHost("socat", "-u", "/dev/null", "TCP:castellan-0:2181").succeeds());

    set.pod(2).kill();
    outside.produce("b");
    set.start(2);
    set.awaitReady(0, 1, 2);
    awaitFullIsr(inside);
    assertEquals(List.of("a", "b"), outside.consume());
    assertFalse(set.pod(0).log().contains("s3cret"), set.pod(0).log());
  }

  @Test
  void podWithWrongQuorumPasswordCannotJoinEnsemble() throws Exception {
    writeSecret("users", "admin", PASSWORD);
    writeSecret("nodes", "password", "first");
    SimulatedStatefulSet set =
        install("{clusterSecret: nodes, sasl: {enabled: true, existingSecret: users}}");
    set.start(0);
    set.start(1);
    set.awaitReady(0, 1);

    writeSecret("nodes", "password", "second");
    LinuxNamespaceContainer stranger = set.start(2);

    stranger.await(
        "the other pods to reject it",
        () -> set.pod(0).log().contains("Rejected an unauthenticated quorum peer"));
    assertFalse(set.probe(2, "readinessProbe").succeeds());
  }

  @Test
  void singlePodRequiresZooKeeperLoginAndReloadsRenewedCertificate() throws Exception {
    createCertificate();
    writeSecret("zookeeper-users", "app", "app-secret");
    SimulatedStatefulSet set =
        install(
            """
            replicaCount: 1
            tls: {enabled: true, existingSecret: certificate, clientAuth: required}
            zookeeper: {existingSecret: zookeeper-users}
            """);
    LinuxNamespaceContainer pod = set.start(0);
    set.awaitReady(0);
    Kcat anonymous =
        Kcat.of(network, "castellan-0." + POD_DOMAIN + ":9092")
            .with("security.protocol=SSL", "ssl.ca.location=" + certificateFile("ca.crt"));
    anonymous
        .with("ssl.key.location=" + certificateFile("tls.key"))
        .with("ssl.certificate.location=" + certificateFile("tls.crt"))
        .produce("a");
    assertFalse(anonymous.metadata().succeeds());

    Files.writeString(
        pod.root().resolve("tmp/jaas.conf"),
        "Client { org.apache.zookeeper.server.auth.DigestLoginModule required"
            + " username=app password=\"app-secret\"; };");
    String login = " -Djava.security.auth.login.config=/tmp/jaas.conf -Dzookeeper.fips-mode=false";
    assertTrue(listTopicsInZooKeeper(pod, login).out().contains("[events]"));
    ExternalCommand.Result withoutLogin = listTopicsInZooKeeper(pod, "");
    assertNotEquals(0, withoutLogin.exitCode(), withoutLogin.toString());

    issueCertificate();
    String renewed = Files.readString(Path.of(certificateFile("tls.crt")));
    for (String address : List.of("castellan-0:9092", "castellan-0:2281")) {
      pod.await(
          "the renewed certificate on " + address,
          () -> network.onHost("openssl", "s_client", address).run().out().contains(renewed));
    }
  }

  @Test
  void scramUserCreatedAtRunTimeCanLogIn() throws Exception {
    writeSecret("users", "admin", "admin-secret");
    SimulatedStatefulSet set =
        install("{replicaCount: 1, sasl: {enabled: true, existingSecret: users}}");
    LinuxNamespaceContainer pod = set.start(0);
    set.awaitReady(0);
    Files.writeString(
        pod.root().resolve("tmp/admin.properties"),
        """
        security.protocol=SASL_PLAINTEXT
        sasl.mechanism=PLAIN
        sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
        username="admin" password="admin-secret";
        """);

    pod.exec("kafka-configs.sh", "--bootstrap-server", "localhost:9092", "--alter")
        .with("--command-config", "/tmp/admin.properties", "--user", "bob")
        .with("--add-config", "SCRAM-SHA-512=[password=bob-secret]")
        .output();

    Kcat.of(network, "castellan-0:9092")
        .with("security.protocol=SASL_PLAINTEXT", "sasl.mechanism=SCRAM-SHA-512")
        .with("sasl.username=bob", "sasl.password=bob-secret")
        .produce("a");
  }

  @Test
  void podsFormOneAmqpCluster() throws Exception {
    SimulatedStatefulSet set = install("amqp: {enabled: true, existingSecret: user}");
    set.startAll(0, 2);

    set.pod(0).exec("rabbitmqctl", "add_vhost", "shop").output();

    String api = "http://castellan-2:15672/api/vhosts/shop";
    set.pod(2)
        .await(
            "the vhost", () -> network.onHost("curl", "-fsu", "username:password", api).succeeds());
  }

  @Test
  void podExitsIfTlsKeyDoesNotMatchCertificate() throws Exception {
    createCertificate();
    writeSecret("certificate", "tls.key", ExternalCommand.of("openssl", "genrsa").output());

    LinuxNamespaceContainer pod =
        install("tls: {enabled: true, existingSecret: certificate}").start(0);

    assertEquals(2, pod.awaitExit());
    assertTrue(pod.log().contains("is not the unencrypted PEM key of tls.crt"), pod.log());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void growsToFiveBrokersAndShrinksOnlyAfterADrain(boolean kraft) throws Exception {
    createCertificate();
    writeSecret("users", "admin", PASSWORD);
    writeSecret("nodes", "password", "secret");
    String values =
        """
        kraft: {enabled: %s}
        clusterSecret: nodes
        tls: {enabled: true, existingSecret: certificate}
        sasl: {enabled: true, existingSecret: users}
        acls: {enabled: true, superUsers: [User:admin]}
        amqp: {enabled: true, existingSecret: user}
        schemaRegistry: {enabled: true}
        external: {enabled: true}
        zones: {enabled: true}
        config: {num.partitions: 10}
        """
            .formatted(kraft);
    RenderedHelmChart three = RenderedHelmChart.of(values);
    SimulatedStatefulSet set = install(values);
    set.startAll(0, 2);
    Kcat client = login(SimulatedContainerNetwork.HOST_ADDRESS + ":30092", "admin", PASSWORD);
    client.produce("a");
    set.pod(0).exec("rabbitmqctl", "add_vhost", "shop").output();

    upgrade(set, RenderedHelmChart.of(values + "brokerCount: 5"));
    set.startAll(3, 4);
    ExternalCommand castellan = set.pod(0).exec("castellan");
    List<String> execute =
        List.of(
            "--execute",
            "--bootstrap-server=castellan-0." + POD_DOMAIN + ":9093",
            "--command-config=/run/castellan/client.properties");
    castellan.with("rebalance").with(execute).output();
    client.produce("b");
    String grown = client.metadata().output();
    assertTrue(grown.contains("broker 4 at 192.0.2.1:30096"), grown);
    assertTrue(grown.matches("(?s).*isrs: [\\d,]*4.*"), grown);
    assertTrue(set.pod(4).log().contains("broker.rack=zone-1"), set.pod(4).log());
    assertTrue(set.pod(4).exec("rabbitmqctl", "list_vhosts").output().contains("shop"));

    assertRefuses(set.startHook(three), "Broker 3 still has");
    castellan.with("drain", "3", "4").with(execute).output();
    upgrade(set, three);
    set.stop(4);
    set.stop(3);

    client.produce("c");
    assertEquals(List.of("a", "b", "c"), client.consume());
    set.awaitReady(0, 1, 2);
  }

  @ParameterizedTest
  @CsvSource({"false, 1", "false, 3", "true, 1"})
  void releasedChartUpgradesGrowsAndRollsBack(boolean kraft, int voters) throws Exception {
    String values = "kraft: {enabled: %s}\nreplicaCount: %d\n".formatted(kraft, voters);
    RenderedHelmChart released = released(values);
    SimulatedStatefulSet set = new SimulatedStatefulSet(released, network, directory);
    set.useServer(ReleasedCastellanBuild.THIRD);
    set.startAll(0, voters - 1);
    Kcat client = Kcat.of(network, "castellan-0:9092");
    client.produce("a");

    RenderedHelmChart current = RenderedHelmChart.of(values);
    upgrade(set, current);
    set.useCurrentServer();
    roll(set, voters);
    upgrade(set, RenderedHelmChart.of(values + "brokerCount: " + (voters + 1)));
    set.startAll(voters, voters);
    roll(set, voters + 1);
    set.awaitReady(voters);
    Kcat.of(network, "castellan-" + voters + ":9092").produce("b");

    upgrade(set, current);
    set.stop(voters);
    set.apply(released);
    set.useServer(ReleasedCastellanBuild.THIRD);
    roll(set, voters);
    client.produce("c");
    assertEquals(List.of("a", "b", "c"), client.consume());

    upgrade(set, current);
    set.useCurrentServer();
    roll(set, voters);
    assertEquals(List.of("a", "b", "c"), client.consume());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fiveVotersSurviveTheLossOfTwo(boolean kraft) throws Exception {
    SimulatedStatefulSet set = install("{replicaCount: 5, kraft: {enabled: %s}}".formatted(kraft));
    set.startAll(0, 4);

    set.stop(0);
    set.stop(1);

    Kcat client = Kcat.of(network, "castellan-4:9092");
    client.produce("a");
    assertEquals(List.of("a"), client.consume());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void emptyPodsCannotOutvoteTheOnlyVoter(boolean kraft) throws Exception {
    String mode = "kraft: {enabled: %s}\n".formatted(kraft);
    RenderedHelmChart one = RenderedHelmChart.of(mode + "replicaCount: 1");
    SimulatedStatefulSet set = new SimulatedStatefulSet(one, network, directory);
    set.startAll(0, 0);
    Kcat.of(network, "castellan-0:9092").produce("a");
    set.stop(0);

    assertRefuses(set.start(1), "Scale the StatefulSet back");
    set.apply(RenderedHelmChart.of(mode + "replicaCount: 3"));
    assertRefuses(set.start(0), "Set replicaCount=1");

    upgrade(set, RenderedHelmChart.of(mode + "replicaCount: 1\nbrokerCount: 3"));
    set.start(1);
    set.start(2);
    assertRefuses(set.startHook(one), "castellan drain 1 2 --execute");
    assertFalse(set.probe(1, "readinessProbe").succeeds());
    set.start(0);
    set.awaitReady(0, 1, 2);
    assertEquals(List.of("a"), Kcat.of(network, "castellan-2:9092").consume());
  }

  @Test
  void volumeOfAReleasedSinglePodRefusesALargerEnsemble() throws Exception {
    SimulatedStatefulSet set =
        new SimulatedStatefulSet(released("replicaCount: 1"), network, directory);
    set.startAll(0, 0);
    set.stop(0);

    set.apply(RenderedHelmChart.of("{}"));

    assertRefuses(set.start(0), "Set replicaCount=1");
  }

  private RenderedHelmChart released(String values) {
    return RenderedHelmChart.of(
        RenderedHelmChart.export(ReleasedCastellanBuild.THIRD, directory), values);
  }

  private static void upgrade(SimulatedStatefulSet set, RenderedHelmChart next) throws Exception {
    LinuxNamespaceContainer hook = set.startHook(next);
    assertEquals(0, hook.awaitExit(), hook::log);
    set.apply(next);
  }

  private static void roll(SimulatedStatefulSet set, int pods) throws Exception {
    for (int ordinal = pods - 1; ordinal >= 0; ordinal--) {
      set.stop(ordinal);
      set.startAll(ordinal, ordinal);
    }
  }

  private static void assertRefuses(LinuxNamespaceContainer container, String reason)
      throws InterruptedException {
    assertEquals(2, container.awaitExit(), container::log);
    assertTrue(container.log().contains(reason), container::log);
  }

  private static ExternalCommand.Result listTopicsInZooKeeper(
      LinuxNamespaceContainer pod, String options) {
    String tls =
        "-Dzookeeper.client.secure=true"
            + " -Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty"
            + " -Dzookeeper.ssl.trustStore.location=/etc/castellan/tls/ca.crt"
            + " -Dzookeeper.ssl.trustStore.type=PEM";
    return pod.exec("env", "CLIENT_JVMFLAGS=" + tls + options, "zkCli.sh")
        .with("-server", "castellan-0." + POD_DOMAIN + ":2281", "ls", "/brokers/topics")
        .run();
  }

  private SimulatedStatefulSet install(String values) throws IOException {
    return new SimulatedStatefulSet(RenderedHelmChart.of(values), network, directory);
  }

  private Kcat login(String brokers, String user, String password) throws IOException {
    // Pass the password in a file, because the JVM cannot pass non-ASCII arguments in the C locale.
    Path file = Files.createTempFile(directory, user, ".properties");
    Files.writeString(file, "sasl.password=" + password + "\n");
    return new Kcat(network.onHost("kcat", "-b", brokers, "-F", file.toString()))
        .with("security.protocol=SASL_SSL", "ssl.ca.location=" + certificateFile("ca.crt"))
        .with("sasl.mechanism=PLAIN", "sasl.username=" + user);
  }

  private static void awaitFullIsr(Kcat client) {
    Await.until(
        "three in-sync replicas",
        LinuxNamespaceContainer.TIMEOUT,
        () -> client.metadata().output().matches("(?s).*isrs: \\d+,\\d+,\\d+.*"));
  }

  private void writeSecret(String secret, String key, String value) throws IOException {
    Files.writeString(Files.createDirectories(directory.resolve(secret)).resolve(key), value);
  }

  private String certificateFile(String name) {
    return directory.resolve("certificate").resolve(name).toString();
  }

  private void createCertificate() throws IOException {
    Files.createDirectory(directory.resolve("certificate"));
    ExternalCommand.of(
            "openssl", "req", "-x509", "-newkey", "rsa:2048", "-noenc", "-subj", "/CN=CA")
        .with("-keyout", directory.resolve("ca.key").toString(), "-out", certificateFile("ca.crt"))
        .output();
    issueCertificate();
  }

  /**
   * Writes a new TLS certificate and its private key. The key is in PKCS#1 format, like the keys
   * that cert-manager issues.
   */
  private void issueCertificate() throws IOException {
    writeSecret(
        "certificate", "tls.key", ExternalCommand.of("openssl", "genrsa", "-traditional").output());
    ExternalCommand.of("openssl", "req", "-x509", "-subj", "/CN=castellan")
        .with("-key", certificateFile("tls.key"), "-out", certificateFile("tls.crt"))
        .with("-CA", certificateFile("ca.crt"), "-CAkey", directory.resolve("ca.key").toString())
        .with("-addext", "basicConstraints=CA:FALSE")
        .with("-addext", "subjectAltName=DNS:*." + POD_DOMAIN + ",IP:192.0.2.1")
        .output();
  }
}
