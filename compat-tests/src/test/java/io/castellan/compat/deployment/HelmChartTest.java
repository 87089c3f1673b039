package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.BinScriptsFixture;
import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.config.Plugins;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the Helm chart with {@code helm lint} and {@code helm template}. The tests {@link
 * OnKubernetes} run the resulting pods.
 */
class HelmChartTest {
  private static final String SECURED =
      """
      tls: {enabled: true, existingSecret: certificate}
      sasl: {enabled: true, existingSecret: users}
      """;

  private static final String AMQP =
      "amqp: {enabled: true, existingSecret: user, config: {consumer_timeout: 7200000}}\n";

  private static final String KRAFT = "kraft: {enabled: true}\n";

  @BeforeAll
  static void requireHelm() {
    RenderedHelmChart.assumeHelmIsInstalled();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{}",
        "replicaCount: 1",
        SECURED + AMQP + "external: {enabled: true}",
        "{replicaCount: 5, brokerCount: 12, zones: {enabled: true}}",
        SECURED + KRAFT
      })
  void passesStrictLint(String values) {
    ExternalCommand.of(
            "helm", "lint", "--strict", RenderedHelmChart.DIRECTORY.toString(), "--values", "-")
        .withInput(values)
        .output();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          replicaCount: 2                                     | replicaCount
          brokerCount: 0                                      | brokerCount
          zookeeper: {config: {reconfigEnabled: true}}        | which the chart manages
          brokerCount: 2                                      | includes the 3 voters
          {zones: {enabled: true}, config: {broker.rack: a}}  | which the chart manages
          replicas: 3                                         | replicas
          tls: {enable: true}                                 | enable
          persistence: {size: lots}                           | size
          external: {enabled: true, type: Ingress}            | type
          tls: {enabled: true}                                | tls.existingSecret is empty
          tls: {existingSecret: certificate}                  | tls.enabled is false
          sasl: {enabled: true}                               | sasl.existingSecret is empty
          sasl: {existingSecret: users}                       | sasl.enabled is false
          acls: {enabled: true}                               | clients are not authenticated
          zookeeper: {existingSecret: users}                  | the Kafka side is open
          external: {enabled: true, type: LoadBalancer}       | external.hosts needs 3 different
          external: {enabled: true, hosts: [a, b]}            | external.hosts has 2 entries
          config: {listeners: PLAINTEXT://:1}                 | which the chart manages
          config: {ssl.key.password: x}                       | with a secretKeyRef
          amqp: {enabled: true}                               | amqp.existingSecret is empty
          mqtt: {enabled: true}                               | mqtt.enabled is true, but amqp.existingSecret is empty
          amqp: {config: {heartbeat: 5}}                      | amqp.enabled is false
          zookeeper: {config: {clientPort: 1}}                | which the chart manages
          """)
  void rejectsInvalidValuesAndNamesTheCause(String values, String expectedError) {
    ExternalCommand.Result result = RenderedHelmChart.template(values).run();

    assertNotEquals(0, result.exitCode());
    assertTrue(result.err().contains(expectedError), result.err());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3, 5})
  void serverRecognizesEveryEnvironmentVariableThatChartSets(int replicas, @TempDir Path home) {
    Map<String, String> environment =
        RenderedHelmChart.of("replicaCount: " + replicas).environment("castellan-0", "192.0.2.1");

    ExternalCommand.Result result =
        ExternalCommand.of("env")
            .with(environment.entrySet().stream().map(Object::toString).toList())
            .with("ZOO_DATA_DIR=" + home.resolve("zk"), "ZOO_DATA_LOG_DIR=" + home.resolve("zk"))
            .with("KAFKA_LOG_DIRS=" + home.resolve("kafka"))
            .with(BinScriptsFixture.create(home).command("castellan", "check", "--from-env"))
            .run();

    assertEquals(0, result.exitCode(), result.toString());
    assertFalse(result.toString().contains("unknown"), result.toString());
  }

  @Test
  void kraftPodIsAVoterWithItsOwnMetadataVolumeAndNoZooKeeper(@TempDir Path home) {
    RenderedHelmChart chart = RenderedHelmChart.of(KRAFT);

    String output =
        ExternalCommand.of("env")
            .with(
                chart.environment("castellan-2", "192.0.2.1").entrySet().stream()
                    .map(Object::toString)
                    .toList())
            .with(
                "KAFKA_LOG_DIRS=" + home.resolve("kafka"),
                "KAFKA_METADATA_LOG_DIR=" + home.resolve("metadata"))
            .with(BinScriptsFixture.create(home).command("castellan", "check", "--from-env"))
            .output();

    assertTrue(output.contains("node.id=2"), output);
    assertFalse(output.contains("unknown") || output.contains("no effect"), output);
    String manifests =
        RenderedHelmChart.template(KRAFT)
            .with("-s", "templates/statefulset.yaml", "-s", "templates/services.yaml")
            .output();
    assertTrue(manifests.contains("{name: metadata, mountPath: /var/lib/metadata}"), manifests);
    assertFalse(manifests.toLowerCase(Locale.ROOT).contains("zoo"), manifests);
  }

  @Test
  void serverAcceptsTheChartsAmqpAndRegistryConfig(@TempDir Path home) throws IOException {
    RenderedHelmChart chart = RenderedHelmChart.of(AMQP + "schemaRegistry: {enabled: true}");
    String conf = chart.named("ConfigMap", "castellan-amqp").get("data", "rabbitmq.conf").text();

    String output =
        ExternalCommand.of("env")
            .with(
                chart.environment("castellan-0", "192.0.2.1").entrySet().stream()
                    .map(Object::toString)
                    .toList())
            .with("ZOO_DATA_DIR=" + home.resolve("zk"), "ZOO_DATA_LOG_DIR=" + home.resolve("zk"))
            .with("KAFKA_LOG_DIRS=" + home.resolve("kafka"), "SYS_PREFIX=" + home)
            .with("RABBITMQ_CONFIG_FILE=" + Files.writeString(home.resolve("rabbitmq.conf"), conf))
            .with(BinScriptsFixture.create(home).command("castellan", "check", "--from-env"))
            .output();

    assertTrue(conf.contains("consumer_timeout = '7200000'"), conf);
    assertTrue(output.contains("castellan.amqp.enable=true"), output);
    assertTrue(output.contains("castellan.schema.registry.listener=http://:8081"), output);
    assertFalse(output.contains("rabbitmq.conf"), output);
  }

  @Test
  void schemaRegistryIsAsSecureAsTheClientListener() {
    String registry = "schemaRegistry: {enabled: true}\n";
    String prefix = "KAFKA_CASTELLAN_SCHEMA_REGISTRY_";
    RenderedHelmChart chart = RenderedHelmChart.of(SECURED + registry);
    var secured = chart.environment("castellan-0", "192.0.2.1");
    var open = RenderedHelmChart.of(registry).environment("castellan-0", "192.0.2.1");

    assertEquals(
        "8081",
        chart.named("Service", "castellan").get("spec", "ports").items().get(1).get("port").text());
    assertEquals("https://:8081", secured.get(prefix + "LISTENER"));
    assertEquals("CLIENT", secured.get(prefix + "KAFKA_LISTENER_NAME"));
    assertEquals("false", secured.get(prefix + "ALLOW_ANONYMOUS"));
    assertEquals("http://:8081", open.get(prefix + "LISTENER"));
    assertEquals("true", open.get(prefix + "ALLOW_ANONYMOUS"));
  }

  @Test
  void withTlsAmqpHasNoPlainPort() {
    RenderedHelmChart chart = RenderedHelmChart.of(SECURED + AMQP);

    assertEquals(
        List.of("9092", "5671", "15671"),
        chart.named("Service", "castellan").get("spec", "ports").items().stream()
            .map(port -> port.get("port").text())
            .toList());
    assertTrue(
        chart
            .named("ConfigMap", "castellan-amqp")
            .get("data", "rabbitmq.conf")
            .text()
            .contains("listeners.tcp = 'none'"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void mqttAndStompImplyAmqpAndListenOnTheServicesPorts(boolean tls, @TempDir Path etc)
      throws Exception {
    RenderedHelmChart chart =
        RenderedHelmChart.of(
            (tls ? SECURED : "")
                + """
                amqp: {existingSecret: user}
                mqtt: {enabled: true}
                stomp: {enabled: true}
                networkPolicy: {enabled: true}
                tests: {skip: [stomp]}
                """);
    Path pem = Files.createFile(etc.resolve("any.pem"));
    for (var file : chart.named("ConfigMap", "castellan-amqp").get("data").entries().entrySet()) {
      Files.writeString(
          etc.resolve(file.getKey()),
          file.getValue().text().replaceAll("/.*\\.(pem|crt)", pem.toString()));
    }

    AmqpConfig config =
        AmqpConfig.load(etc.resolve("rabbitmq.conf"), Map.of("HOME", etc.toString()));

    assertEquals(List.of(), config.warnings());
    assertTrue(config.plugins().containsAll(Plugins.PROTOCOLS));
    assertEquals(
        "true", chart.environment("castellan-0", "192.0.2.1").get("CASTELLAN_AMQP_ENABLE"));
    for (String plugin : Plugins.PROTOCOLS) {
      var listeners = config.pluginKeys().port(plugin).listeners();
      assertEquals(List.of(tls), listeners.stream().map(each -> each.tls() != null).toList());
      String port = "=" + listeners.get(0).address().getPort();
      for (Object part :
          List.of(
              chart.named("Service", "castellan"), chart.all("NetworkPolicy"), chart.container())) {
        assertTrue(part.toString().contains(port), plugin + " in " + part);
      }
    }
    String test = chart.named("Pod", "castellan-test").toString();
    assertTrue(test.contains("MQTT_PORT") && !test.contains("STOMP_PORT"), test);
  }

  @Test
  void valuesWithoutMqttAndStompRenderNeither() {
    RenderedHelmChart chart = RenderedHelmChart.of(AMQP + "mqtt: null\nstomp: null");

    for (Object part :
        List.of(
            chart.statefulSetSpec(),
            chart.all("Service"),
            chart.all("Pod"),
            chart.named("ConfigMap", "castellan-amqp"))) {
      assertFalse(part.toString().matches("(?is).*(mqtt|stomp).*"), part::toString);
    }
  }

  @Test
  void chartStartsPodsInParallelAndPublishesNotReadyAddresses() {
    RenderedHelmChart chart = RenderedHelmChart.of("{}");
    YamlNode headless = chart.named("Service", chart.statefulSetSpec().get("serviceName").text());

    assertEquals("Parallel", chart.statefulSetSpec().get("podManagementPolicy").text());
    assertEquals("true", headless.get("spec", "publishNotReadyAddresses").text());
    assertEquals(
        "1", chart.named("PodDisruptionBudget", "castellan").get("spec", "maxUnavailable").text());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "replicaCount: 1\n", SECURED + AMQP, SECURED + KRAFT})
  void addingBrokersRestartsNoPod(String base) {
    String values = base + "external: {enabled: true}\nzones: {enabled: true}\n";
    RenderedHelmChart grown = RenderedHelmChart.of(values + "brokerCount: 12");

    assertEquals("12", grown.statefulSetSpec().get("replicas").text());
    assertEquals(
        specWithout(RenderedHelmChart.of(values), "replicas"), specWithout(grown, "replicas"));
    assertEquals(
        "30103",
        grown
            .named("Service", "castellan-11-external")
            .get("spec", "ports")
            .items()
            .get(0)
            .get("nodePort")
            .text());
    assertEquals(1, grown.all("PodDisruptionBudget").size());
  }

  @Test
  void fiveVotersKeepThreeReplicas() {
    var environment =
        RenderedHelmChart.of(KRAFT + "replicaCount: 5\nbrokerCount: 7")
            .environment("castellan-0", "192.0.2.1");

    assertEquals("3", environment.get("KAFKA_DEFAULT_REPLICATION_FACTOR"));
    assertEquals(
        5, environment.getOrDefault("KAFKA_CONTROLLER_QUORUM_VOTERS", "").split(",", -1).length);
  }

  @Test
  void anotherQuorumSizeChangesTheImmutableSelector() {
    assertNotEquals(
        RenderedHelmChart.of("brokerCount: 5").statefulSetSpec().get("selector"),
        RenderedHelmChart.of("replicaCount: 5").statefulSetSpec().get("selector"));
  }

  @Test
  void zonesAreRacksAndSpreadTheVoters() {
    RenderedHelmChart chart = RenderedHelmChart.of("{zones: {enabled: true}, brokerCount: 6}");
    YamlNode voters = chart.podSpec().get("topologySpreadConstraints").items().get(0);

    assertEquals("zone-2", chart.environment("castellan-5", "192.0.2.1").get("KAFKA_BROKER_RACK"));
    assertEquals(
        List.of("castellan-0", "castellan-1", "castellan-2"),
        voters.get("labelSelector", "matchExpressions").items().get(0).get("values").texts());
  }

  @Test
  void drainCheckRunsWithoutLookupAndGetsNoClients() {
    RenderedHelmChart chart = RenderedHelmChart.of("{}");
    var labels = chart.drainCheck().get("spec", "template", "metadata", "labels").entries();
    var selector = chart.named("Service", "castellan").get("spec", "selector").entries();

    assertEquals(
        "pre-upgrade,pre-rollback",
        chart.drainCheck().get("metadata", "annotations", "helm.sh/hook").text());
    assertFalse(labels.entrySet().containsAll(selector.entrySet()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"{}", "replicaCount: 1", SECURED + "external: {enabled: true}"})
  void secondReleaseUpgradesInPlace(String values, @TempDir Path directory) {
    assertUpgradesInPlace(
        RenderedHelmChart.export(ReleasedCastellanBuild.SECOND, directory), values);
  }

  @ParameterizedTest
  @ValueSource(strings = {"{}", KRAFT + "replicaCount: 1", SECURED + AMQP + KRAFT})
  void thirdReleaseUpgradesInPlace(String values, @TempDir Path directory) {
    assertUpgradesInPlace(
        RenderedHelmChart.export(ReleasedCastellanBuild.THIRD, directory), values);
  }

  @ParameterizedTest
  @ValueSource(strings = {"{}", KRAFT + "replicaCount: 1", SECURED + AMQP + KRAFT})
  void fourthReleaseUpgradesInPlace(String values, @TempDir Path directory) {
    assertUpgradesInPlace(
        RenderedHelmChart.export(ReleasedCastellanBuild.FOURTH, directory), values);
  }

  @ParameterizedTest
  @ValueSource(strings = {"{}", KRAFT + "replicaCount: 1", SECURED + AMQP + KRAFT})
  void fifthReleaseUpgradesInPlace(String values, @TempDir Path directory) {
    assertUpgradesInPlace(
        RenderedHelmChart.export(ReleasedCastellanBuild.FIFTH, directory), values);
  }

  private static void assertUpgradesInPlace(Path released, String values) {
    // With --reuse-values, the installed chart's defaults replace those of the new one.
    Path reusing = released.resolveSibling("reusing");
    ExternalCommand.of("cp", "-r", RenderedHelmChart.DIRECTORY.toString(), reusing.toString())
        .output();
    ExternalCommand.of("cp", released.resolve("values.yaml").toString(), reusing.toString())
        .output();

    String[] mutable = {"template", "updateStrategy"};
    var installed = specWithout(RenderedHelmChart.of(released, values), mutable);
    assertEquals(installed, specWithout(RenderedHelmChart.of(values), mutable));
    assertEquals(installed, specWithout(RenderedHelmChart.of(reusing, values), mutable));
  }

  private static Map<String, YamlNode> specWithout(RenderedHelmChart chart, String... fields) {
    Map<String, YamlNode> spec = chart.statefulSetSpec().entries();
    List.of(fields).forEach(spec::remove);
    return spec;
  }

  /** Karpenter bypasses the disruption budget if a node has less time left than a pod needs. */
  @Test
  void podsWaitForMinutesAndTheNotesWarnOfADay(@TempDir Path directory) throws IOException {
    ExternalCommand.of("cp", "-r", RenderedHelmChart.DIRECTORY + "/.", directory.toString())
        .output();
    Files.writeString(
        directory.resolve("templates/notes.yaml"),
        """
        kind: Notes
        metadata: {name: notes}
        text: {{ include "castellan/templates/NOTES.txt" . | quote }}
        """);
    String warning = "--set rollout.waitSeconds=600";

    for (String values : List.of("{}", "rollout: null")) {
      RenderedHelmChart chart = RenderedHelmChart.of(directory, values);
      assertEquals("720", chart.podSpec().get("terminationGracePeriodSeconds").text());
      assertFalse(chart.named("Notes", "notes").text().contains(warning));
    }
    RenderedHelmChart day = RenderedHelmChart.of(directory, "rollout: {waitSeconds: 86400}");
    assertEquals("86520", day.podSpec().get("terminationGracePeriodSeconds").text());
    assertTrue(day.named("Notes", "notes").text().contains(warning));
  }

  /** With --reuse-values, the way back meets this chart's defaults. */
  @Test
  void lastReleaseAcceptsTheDefaults(@TempDir Path directory) throws IOException {
    RenderedHelmChart.of(
        RenderedHelmChart.export(ReleasedCastellanBuild.LAST, directory),
        Files.readString(RenderedHelmChart.DIRECTORY.resolve("values.yaml")));
  }

  @Test
  void readinessProbeWaitsForTheIsrs() {
    assertEquals(
        List.of("castellan-health", "in-sync"),
        RenderedHelmChart.of("{}").container().get("readinessProbe", "exec", "command").texts());
  }

  @Test
  void helmConfigValuesArePassedUnchangedAsEnvironmentVariables() {
    Map<String, String> environment =
        RenderedHelmChart.of(
                """
                config:
                  log.retention.bytes: 107374182400
                  auto.create.topics.enable: false
                  min.insync.replicas: 1
                  broker.rack: $(POD_NAME)
                """)
            .environment("castellan-0", "192.0.2.1");

    assertEquals("107374182400", environment.get("KAFKA_LOG_RETENTION_BYTES"));
    assertEquals("false", environment.get("KAFKA_AUTO_CREATE_TOPICS_ENABLE"));
    assertEquals("1", environment.get("KAFKA_MIN_INSYNC_REPLICAS"));
    assertEquals("$(POD_NAME)", environment.get("KAFKA_BROKER_RACK"));
  }

  @Test
  void chartCreatesOneLoadBalancerPerPodWithHostnameAnnotation() {
    RenderedHelmChart chart =
        RenderedHelmChart.of(
            """
            external:
              enabled: true
              type: LoadBalancer
              hosts: [a.example.org, b.example.org, c.example.org]
              annotations: {dns: "{host}"}
            """);
    YamlNode service = chart.named("Service", "castellan-1-external");

    assertEquals("b.example.org", service.get("metadata", "annotations", "dns").text());
    assertEquals(
        "castellan-1",
        service.get("spec", "selector", "statefulset.kubernetes.io/pod-name").text());
    assertEquals(
        "a.example.org:9094 b.example.org:9094 c.example.org:9094",
        chart.environment("castellan-1", "192.0.2.1").get("EXTERNAL_ADDRESSES"));
  }

  @Test
  void chartDoesNotExposeZooKeeperClientPortWhenSecurityIsEnabled() {
    List<String> ports =
        RenderedHelmChart.of(SECURED).all("Service").stream()
            .flatMap(service -> service.get("spec", "ports").items().stream())
            .map(port -> port.get("targetPort").text())
            .toList();

    assertEquals(List.of("kafka", "kafka", "kafka-internal", "quorum", "election"), ports);
  }
}
