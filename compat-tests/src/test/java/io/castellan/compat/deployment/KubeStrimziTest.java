package io.castellan.compat.deployment;

import static io.castellan.compat.deployment.StrimziCluster.castellan;
import static io.castellan.compat.deployment.StrimziCluster.container;
import static io.castellan.compat.deployment.StrimziCluster.isReady;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs the image under the Strimzi operator that the cluster has, which must watch all namespaces.
 * Each test has a Kafka cluster of its own, and writes to it with acks=all.
 */
@OnKubernetes
@EnabledIfSystemProperty(named = "castellan.kube.strimzi", matches = "true")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class KubeStrimziTest {
  private static final String FIRST = "orders-main-0";

  @RegisterExtension final KubeNamespace namespace = new KubeNamespace();
  private final StrimziCluster cluster = new StrimziCluster(namespace);

  @Test
  void newClusterWithSeparateControllersHasTopicsUsersAndTheExporter() {
    namespace.create(
        """
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: metrics}
        data:
          rules.yaml: |
            lowercaseOutputName: true
            rules: [{pattern: 'kafka.(\\w+)<type=(\\w+), name=(\\w+)><>Value', name: 'own_$1_$2_$3'}]
        """);
    cluster.addPool("brokers", "broker", 3);
    cluster.addPool("controllers", "controller", 3);
    cluster.create(
        List.of(
            castellan(),
            "jmxOptions: {authentication: {type: password}}",
            "metricsConfig: {type: jmxPrometheusExporter, valueFrom: {configMapKeyRef: {name: metrics, key: rules.yaml}}}"),
        StrimziCluster.ENTITY_OPERATOR);
    String acl =
        "authorization: {type: simple, acls: [{resource: {type: topic, name: %s}, operations: [%s]}]}";
    cluster.add(
        "KafkaTopic", "sales", "partitions: 2, replicas: 3, config: {retention.ms: 86400000}");
    cluster.add(
        "KafkaUser",
        "writer",
        "authentication: {type: scram-sha-512}, " + acl.formatted("'*'", "All"));
    cluster.add(
        "KafkaUser", "reader", "authentication: {type: tls}, " + acl.formatted("sales", "Read"));
    Stream.of("kafkatopic/sales", "kafkauser/writer", "kafkauser/reader")
        .forEach(cluster::awaitReady);
    ChartClient writer =
        cluster
            .client(9093)
            .with("security.protocol", "SASL_PLAINTEXT")
            .as("SCRAM-SHA-512", "writer", cluster.secret("writer", "password"));
    ChartClient reader =
        cluster
            .client(9094)
            .with("security.protocol", "SSL")
            .with("ssl.truststore.type", "PEM")
            .with("ssl.truststore.certificates", cluster.secret("orders-cluster-ca-cert", "ca.crt"))
            .with("ssl.keystore.type", "PEM")
            .with("ssl.keystore.certificate.chain", cluster.secret("reader", "user.crt"))
            .with("ssl.keystore.key", cluster.secret("reader", "user.key"));
    ChartLoad load = new ChartLoad(namespace, writer);

    writer.produce("sales", "first");
    assertEquals(List.of("first"), reader.consume("sales"));
    reader.assertCannotRead(ChartLoad.TOPIC, "TopicAuthorizationException");
    cluster.patch("kafkatopic/sales", "partitions: 4");
    cluster.await("four partitions", () -> writer.isrs("sales").size() == 4);
    cluster
        .pods()
        .forEach((name, pod) -> {
          String metric =
              name.contains("brokers")
                  ? "own_server_replicamanager_leadercount"
                  : "own_controller_kafkacontroller_activecontrollercount";
          assertTrue(scrape(name).contains(metric), name);
          assertEquals(0, container(pod, "restartCount").value(), name);
        });
    load.assertNoOutage();
    load.verify();
  }

  @Test
  void imageAloneSwapsFromApacheKafkaAndBack() {
    ChartLoad load = startThreeNodes();
    assertEquals(List.of(), castellanPods());

    cluster.change(castellan());
    assertEquals(3, castellanPods().size());
    load.assertNoOutage();
    load.verify();

    cluster.change("image: null");
    assertEquals(List.of(), castellanPods());
    load.assertNoOutage();
    load.verify();
  }

  @Test
  void rollingUpdateMovesTheMetadataAndDynamicChangesRestartNothing() {
    ChartLoad load = startThreeNodes(castellan(), "metricsConfig: {type: strimziMetricsReporter}");
    Map<String, String> before = cluster.incarnations();
    assertTrue(
        scrape(FIRST)
            .contains("kafka_server_brokertopicmetrics_bytesinpersec_total{topic=\"load\""));

    cluster.change("config: {log.retention.ms: 86400000}");
    assertEquals(before, cluster.incarnations());

    // From Strimzi 1.4 on, a new allow list restarts the pods too.
    cluster.change(
        "config: {auto.create.topics.enable: false}, metricsConfig: {values: {allowList: [kafka_log_log_size]}}");
    cluster.awaitReplaced(before);
    assertFalse(scrape(FIRST).contains("kafka_server_"));

    before = cluster.incarnations();
    cluster.patch("kafkanodepool/main", StrimziCluster.storage(1));
    cluster.awaitReplaced(before);
    assertEquals(
        "/var/lib/kafka/data-1/kafka-log0/__cluster_metadata-0/quorum-state\n",
        cluster.shell(FIRST, "ls /var/lib/kafka/*/*/__cluster_metadata-0/quorum-state").output());
    load.assertNoOutage();
    load.verify();
  }

  @Test
  void keyOfTheClusterCaIsReplaced() {
    ChartLoad load = startThreeNodes(castellan());
    String oldCa = cluster.secret("orders-cluster-ca-cert", "ca.crt").strip();
    assertTrue(cluster.secret("orders-trustbundle", "cluster-ca.crt").contains(oldCa));
    Map<String, String> before = cluster.incarnations();

    namespace
        .kubectl("annotate", "secret/orders-cluster-ca", "strimzi.io/force-replace=true")
        .output();
    cluster.await(
        "the old CA is no longer trusted",
        () -> !cluster.secret("orders-trustbundle", "cluster-ca.crt").contains(oldCa));
    cluster.change("config: {log.retention.ms: 86400000}"); // It follows the last restart.
    cluster.awaitReplaced(before);

    assertNotEquals(oldCa, cluster.secret("orders-cluster-ca-cert", "ca.crt").strip());
    load.assertNoOutage();
    load.verify();
  }

  @Test
  void brokerIsAddedAndRemoved() {
    ChartLoad load = startThreeNodes(castellan());
    ChartClient client = cluster.client(9092);

    cluster.addPool("extra", "broker", 1);
    cluster.await("four brokers", () -> client.brokers().size() == 4);
    cluster.patch("kafkanodepool/extra", "replicas: 0");
    cluster.await(
        "the operator has unregistered the broker",
        () -> cluster.pods().size() == 3 && !registeredBrokers().contains("orders-extra-3"));

    assertTrue(registeredBrokers().contains(FIRST));
    load.assertNoOutage();
    load.verify();
  }

  @Test
  void clusterReturnsAfterAllPodsHaveStoppedAtOnce() {
    ChartLoad load = startThreeNodes(castellan());
    Map<String, String> before = cluster.incarnations();

    namespace
        .kubectl("delete", "pods", "--selector=strimzi.io/name=orders-kafka", "--wait=false")
        .output();
    cluster.awaitReplaced(before);

    load.verify();
    cluster
        .pods()
        .forEach((name, pod) -> assertEquals(0, container(pod, "restartCount").value(), name));
  }

  /** A pipe in the place of a checkpoint file makes the recovery last as long as the test likes. */
  @Test
  void operatorLeavesABrokerAloneWhileItRecoversItsLogs() {
    ChartLoad load = startThreeNodes(castellan());
    String file = "file=$(ls -d /var/lib/kafka/*/*/load-0)/leader-epoch-checkpoint; ";
    cluster
        .shell(
            FIRST,
            file
                + "mkfifo $file.pipe; read -r pid </tmp/castellan.ready; kill -STOP $pid; mv $file.pipe $file; kill -9 $pid")
        .run();
    cluster.await(
        "a restart",
        () -> Integer.valueOf(1).equals(container(pod(FIRST), "restartCount").value()));
    Map<String, String> before = cluster.incarnations();

    cluster.await(
        "the operator knows of the recovery",
        () ->
            operatorLog().anyMatch(line -> line.contains(FIRST) && line.contains("log recovery")));
    assertEquals(before, cluster.incarnations());
    assertFalse(isReady(pod(FIRST)));
    load.awaitProgress();

    cluster.shell(FIRST, file + "exec 3<>$file; rm $file; sleep 1").output();
    cluster.await("the end of the recovery", () -> isReady(pod(FIRST)));
    cluster.await(
        "full ISRs",
        () -> cluster.client(9092).isrs(ChartLoad.TOPIC).stream().allMatch("[0, 1, 2]"::equals));
    assertEquals(before, cluster.incarnations());
    load.verify();
  }

  @Test
  void foreignPluginStopsOnePodUntilItsFieldIsRemoved() {
    ChartLoad load = startThreeNodes(castellan());
    Map<String, String> before = cluster.incarnations();

    cluster.patch("kafka/orders", "kafka: {quotas: {type: strimzi, producerByteRate: 1000000}}");
    cluster.await("the operator gives up", () -> !isReady(namespace.get("kafka/orders")));

    Map<String, String> after = cluster.incarnations();
    after.entrySet().removeAll(before.entrySet());
    assertEquals(1, after.size(), after::toString);
    String message =
        container(pod(after.keySet().iterator().next()), "lastState", "terminated", "message")
            .text();
    assertTrue(message.startsWith("spec.kafka.quotas of the Kafka resource"), message);
    load.assertNoOutage();

    cluster.change("quotas: null");
    load.assertNoOutage();
    load.verify();
  }

  private ChartLoad startThreeNodes(String... kafka) {
    cluster.addPool("main", "controller, broker", 3);
    cluster.create(List.of(kafka));
    return new ChartLoad(namespace, cluster.client(9092));
  }

  private YamlNode pod(String name) {
    return namespace.get("pod/" + name);
  }

  private List<String> castellanPods() {
    return cluster.pods().keySet().stream()
        .filter(pod ->
            cluster
                .shell(pod, "test -s /tmp/castellan.ready && echo yes || true")
                .output()
                .contains("yes"))
        .toList();
  }

  private String scrape(String pod) {
    return namespace
        .clientPod()
        .exec("curl", "-sSf", "http://" + pod + ".orders-kafka-brokers:9404/metrics")
        .output();
  }

  private String registeredBrokers() {
    return namespace
        .clientPod()
        .exec(
            "kafka-cluster.sh",
            "list-endpoints",
            "--include-fenced-brokers",
            "--bootstrap-server",
            "orders-kafka-bootstrap:9092")
        .output();
  }

  /** Returns the operator's lines about this test's namespace. */
  private Stream<String> operatorLog() {
    YamlNode operator =
        namespace
            .get(
                "deployments",
                "--all-namespaces",
                "--field-selector=metadata.name=strimzi-cluster-operator")
            .get("items")
            .items()
            .get(0);
    return namespace
        .kubectl("logs", "deployment/strimzi-cluster-operator", "--since=2m", "--namespace")
        .with(operator.get("metadata", "namespace").text())
        .output()
        .lines()
        .filter(line -> line.contains(namespace.name()));
  }
}
