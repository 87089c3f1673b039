package io.castellan.compat.deployment;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.testing.Await;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** The Kafka resource "orders" and its node pools, which an installed Strimzi operator runs. */
final class StrimziCluster {
  /** Each of the operator's steps restarts up to six pods, one at a time. */
  private static final Duration TIMEOUT = Duration.ofMinutes(12);

  private static final String POD =
      "pod: {securityContext: {runAsNonRoot: true, fsGroup: 0, seccompProfile: {type: RuntimeDefault}}}";
  private static final String CONTAINER =
      "securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}";

  /** A topic's finalizer would keep the namespace from being deleted. */
  private static final String NO_FINALIZERS =
      "env: [{name: STRIMZI_USE_FINALIZERS, value: 'false'}]";

  /** Adds the topic and user operators, in a Kafka resource's spec. */
  static final String ENTITY_OPERATOR =
      "entityOperator: {topicOperator: {}, userOperator: {}, template: {%s, topicOperatorContainer: {%s, %s}, userOperatorContainer: {%s}}}"
          .formatted(POD, CONTAINER, NO_FINALIZERS, CONTAINER);

  private final KubeNamespace namespace;

  StrimziCluster(KubeNamespace namespace) {
    this.namespace = namespace;
  }

  /** Returns the line of spec.kafka that selects Castellan. */
  static String castellan() {
    return "image: '" + HelmRelease.image() + "'";
  }

  /** Returns a pool's storage: two volumes, one of which has the metadata log. */
  static String storage(int metadataVolume) {
    String volume = "{id: %d, type: persistent-claim, size: 1Gi, deleteClaim: true%s}";
    return "storage: {type: jbod, volumes: [%s, %s]}"
        .formatted(
            volume.formatted(0, metadataVolume == 0 ? ", kraftMetadata: shared" : ""),
            volume.formatted(1, metadataVolume == 1 ? ", kraftMetadata: shared" : ""));
  }

  /** Creates a resource that belongs to the cluster. The spec is YAML in flow style. */
  void add(String kind, String name, String spec) {
    namespace.create(
        "---\n{apiVersion: kafka.strimzi.io/v1, kind: %s, metadata: {name: %s, labels: {strimzi.io/cluster: orders}}, spec: {%s}}"
            .formatted(kind, name, spec));
  }

  void addPool(String name, String roles, int replicas) {
    add(
        "KafkaNodePool",
        name,
        "replicas: %d, roles: [%s], %s, resources: {requests: {cpu: 10m, memory: 256Mi}, limits: {memory: 1Gi}}, jvmOptions: {-XX: {TieredStopAtLevel: '1'}}, template: {%s, kafkaContainer: {%s}}"
            .formatted(replicas, roles, storage(0), POD, CONTAINER));
  }

  /**
   * Creates the Kafka resource, and waits until it is ready. It has an open listener, one with
   * SCRAM and one with mutual TLS, and ACLs for all but the first.
   *
   * @param kafka further fields of spec.kafka
   * @param spec further fields of spec
   */
  void create(List<String> kafka, String... spec) {
    add(
        "Kafka",
        "orders",
        """
        kafka: {
          listeners: [
            {name: open, port: 9092, type: internal, tls: false},
            {name: scram, port: 9093, type: internal, tls: false, authentication: {type: scram-sha-512}},
            {name: mutual, port: 9094, type: internal, tls: true, authentication: {type: tls}}],
          authorization: {type: simple, superUsers: [ANONYMOUS]},
          config: {default.replication.factor: 3, min.insync.replicas: 2},
          readinessProbe: {initialDelaySeconds: 2, periodSeconds: 3},
          %s},
        %s
        """
            .formatted(String.join(", ", kafka), String.join(", ", spec)));
    awaitReady("kafka/orders");
  }

  /** Merges fields into a resource's spec. A field that is null is removed. */
  void patch(String resource, String spec) {
    namespace.log("patch " + resource + " " + spec);
    namespace.kubectl("patch", resource, "--type=merge", "--patch=spec: {" + spec + "}").output();
  }

  /** Merges fields into spec.kafka, and waits until the operator has applied them. */
  void change(String kafka) {
    patch("kafka/orders", "kafka: {" + kafka + "}");
    awaitReady("kafka/orders");
  }

  void awaitReady(String resource) {
    await(
        resource + " is ready",
        () -> {
          YamlNode object = namespace.get(resource);
          return object
                  .get("metadata", "generation")
                  .equals(object.get("status", "observedGeneration"))
              && isReady(object);
        });
  }

  /** Returns the nodes' pods by name. */
  Map<String, YamlNode> pods() {
    Map<String, YamlNode> pods = new TreeMap<>();
    for (YamlNode pod :
        namespace.get("pods", "--selector=strimzi.io/name=orders-kafka").get("items").items()) {
      pods.put(pod.get("metadata", "name").text(), pod);
    }
    return pods;
  }

  /**
   * Returns a text for each pod, which changes when the pod is replaced or its container restarts.
   */
  Map<String, String> incarnations() {
    Map<String, String> incarnations = new TreeMap<>();
    pods().forEach((name, pod) -> incarnations.put(name, incarnation(pod)));
    return incarnations;
  }

  /** Waits until each of these pods has been replaced by one that is ready. */
  void awaitReplaced(Map<String, String> before) {
    await(
        "the replacement of " + before.keySet(),
        () -> {
          Map<String, YamlNode> now = pods();
          return before.entrySet().stream()
              .allMatch(old -> {
                YamlNode pod = now.get(old.getKey());
                return pod != null && isReady(pod) && !incarnation(pod).equals(old.getValue());
              });
        });
  }

  /** Returns a command that runs a shell script in a node's container. */
  ExternalCommand shell(String pod, String script) {
    return namespace.kubectl("exec", pod, "--container=kafka", "--", "bash", "-ec", script);
  }

  /** Returns a client of the listener on this port. */
  ChartClient client(int port) {
    return new ChartClient(
        namespace.clientPod(), Map.of("bootstrap.servers", "orders-kafka-bootstrap:" + port));
  }

  String secret(String name, String key) {
    String encoded = namespace.get("secret/" + name).get("data", key).text();
    return new String(Base64.getDecoder().decode(encoded), UTF_8);
  }

  /** Polls slowly, because each attempt starts a program. */
  void await(String what, Await.Condition condition) {
    Await.strictly(
        what,
        TIMEOUT,
        () -> {
          boolean holds = condition.holds();
          TimeUnit.SECONDS.sleep(holds ? 0 : 4);
          return holds;
        });
    namespace.log(what);
  }

  static boolean isReady(YamlNode object) {
    return object.get("status", "conditions").items().stream()
        .anyMatch(each ->
            "Ready".equals(each.get("type").value()) && "True".equals(each.get("status").value()));
  }

  /** Returns a field of the status of a pod's only container. */
  static YamlNode container(YamlNode pod, String... path) {
    List<YamlNode> statuses = pod.get("status", "containerStatuses").items();
    return statuses.isEmpty() ? new YamlNode(null) : statuses.get(0).get(path);
  }

  private static String incarnation(YamlNode pod) {
    return pod.get("metadata", "uid").text()
        + " restarts="
        + container(pod, "restartCount").value();
  }
}
