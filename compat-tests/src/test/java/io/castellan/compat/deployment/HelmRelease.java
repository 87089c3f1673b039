package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ReleasedCastellanBuild;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * A release of the chart in a {@link KubeNamespace}. Each argument called {@code values} is a YAML
 * document, and later ones override earlier ones. The Secrets that {@link #AMQP}, {@link #TLS} and
 * {@link #SASL} name are created when one of those constants is first passed.
 */
final class HelmRelease {
  static final String AMQP = "amqp: {enabled: true, existingSecret: amqp-user}";
  static final String TLS = "tls: {enabled: true, existingSecret: certificate}";

  /**
   * The users are the super user "admin" with {@link #PASSWORD}, and "alice" with "alice-secret".
   */
  static final String SASL =
      """
      sasl: {enabled: true, existingSecret: users}
      acls: {enabled: true, superUsers: [User:admin]}
      """;

  /** Its characters are special to a shell, a JAAS config or variable substitution. */
  static final String PASSWORD = "s3cret \"q\" \\n $(id) ${HOME} é;#'";

  /** Lets five pods and their clients fit a node with two cores. */
  private static final String SMALL =
      """
      minReadySeconds: 0
      jvmOptions: -XX:TieredStopAtLevel=1
      resources: {requests: {cpu: 10m, memory: 256Mi}}
      """;

  private final KubeNamespace namespace;
  private final String name;
  private final Set<String> prepared = new HashSet<>();

  HelmRelease(KubeNamespace namespace, String name) {
    this.namespace = namespace;
    this.name = name;
  }

  /** Returns the values for KRaft mode or ZooKeeper mode. */
  static String mode(boolean kraft) {
    return "kraft: {enabled: " + kraft + "}";
  }

  static String image() {
    return imageProperty("castellan.kube.image");
  }

  static String releasedImage() {
    return imageProperty("castellan.kube.released.image");
  }

  String name() {
    return name;
  }

  /** Installs this checkout's chart, and waits until it has settled. */
  void install(String... values) {
    installCommand(values).output();
    awaitSettled();
  }

  ExternalCommand installCommand(String... values) {
    return helm("install", RenderedHelmChart.DIRECTORY, SMALL + imageValues(image()), values);
  }

  /** Renders what {@link #install} would install, but without lookup, as Argo CD does. */
  ExternalCommand templateCommand(String... values) {
    return helm("template", RenderedHelmChart.DIRECTORY, SMALL + imageValues(image()), values);
  }

  /** Installs the last release's chart and image, and waits until they have settled. */
  void installReleased(String... values) {
    installReleased(ReleasedCastellanBuild.LAST, values);
  }

  /** Installs an earlier chart with the last release's image. */
  void installReleased(ReleasedCastellanBuild chartRelease, String... values) {
    Path chart = RenderedHelmChart.export(chartRelease, namespace.directory());
    helm("install", chart, SMALL + imageValues(releasedImage()), values).output();
    awaitSettled();
  }

  /** Upgrades to this checkout's chart and image with --reuse-values, and waits for the rollout. */
  void upgrade(String... values) {
    upgradeCommand(values).output();
    awaitSettled();
  }

  ExternalCommand upgradeCommand(String... values) {
    return helm("upgrade", RenderedHelmChart.DIRECTORY, imageValues(image()), values)
        .with("--reuse-values");
  }

  /** Goes back to the last release's chart and image with an upgrade, and waits for the rollout. */
  void downgrade(String... values) {
    Path chart = RenderedHelmChart.export(ReleasedCastellanBuild.LAST, namespace.directory());
    helm("upgrade", chart, imageValues(releasedImage()), values).with("--reuse-values").output();
    awaitSettled();
  }

  /** Returns to a revision, of which the installation is 1, and waits for the rollout. */
  void rollback(int revision) {
    rollbackCommand(revision).output();
    awaitSettled();
  }

  ExternalCommand rollbackCommand(int revision) {
    namespace.log("rollback " + revision);
    return namespace.helm("rollback", name, Integer.toString(revision));
  }

  void assertDrainCheckRefuses(ExternalCommand change, String reason) {
    ExternalCommand.Result result = change.run();
    assertNotEquals(0, result.exitCode(), result.out());
    String log = namespace.kubectl("logs", "job/" + name + "-is-drained").run().out();
    assertTrue(log.contains(reason), result.err() + log);
  }

  /** Waits until each StatefulSet has exactly its pods, and those are up to date and ready. */
  void awaitSettled() {
    KubeNamespace.await(
        "the pods of " + name + " to be up to date and ready",
        () -> {
          List<YamlNode> objects = objects("statefulsets,pods");
          List<YamlNode> sets =
              objects.stream()
                  .filter(object -> object.get("kind").text().equals("StatefulSet"))
                  .toList();
          return !sets.isEmpty() && sets.stream().allMatch(set -> isSettled(set, objects));
        });
    namespace.log("settled");
  }

  /** Waits until exactly these brokers' pods are ready. */
  void awaitReady(Integer... ordinals) {
    KubeNamespace.await(
        "only the pods " + List.of(ordinals) + " to be ready",
        () -> ready().equals(Set.of(ordinals)));
  }

  void awaitLog(int ordinal, String text) {
    KubeNamespace.await(pod(ordinal) + " to log: " + text, () -> log(ordinal).contains(text));
  }

  String pod(int ordinal) {
    return name + "-" + ordinal;
  }

  /** Returns the DNS name of a broker's pod. */
  String host(int ordinal) {
    return "%s.%s-headless.%s.svc.cluster.local".formatted(pod(ordinal), name, namespace.name());
  }

  /** Returns the brokers' pods by ordinal. */
  Map<Integer, YamlNode> pods() {
    Map<Integer, YamlNode> pods = new TreeMap<>();
    for (YamlNode pod : podsOf(name, objects("pods"))) {
      pods.put(
          Integer.valueOf(pod.get("metadata", "name").text().substring(name.length() + 1)), pod);
    }
    return pods;
  }

  /** Returns the ordinals of the brokers' pods that are ready and not being deleted. */
  Set<Integer> ready() {
    Map<Integer, YamlNode> pods = pods();
    pods.values().removeIf(pod -> !isReady(pod));
    return pods.keySet();
  }

  /**
   * Returns the brokers' container ids by ordinal. One changes when its pod restarts or is
   * replaced.
   */
  Map<Integer, String> containerIds() {
    Map<Integer, String> ids = new TreeMap<>();
    pods()
        .forEach((ordinal, pod) ->
            pod.get("status", "containerStatuses")
                .items()
                .forEach(
                    status -> ids.put(ordinal, String.valueOf(status.get("containerID").value()))));
    return ids;
  }

  /** Returns a pod's log, which is empty if the pod has not started. */
  String log(int ordinal) {
    return namespace.kubectl("logs", pod(ordinal)).run().out();
  }

  ExternalCommand exec(int ordinal, String... command) {
    return namespace.kubectl("exec", "--stdin", pod(ordinal), "--").with(command);
  }

  /** Returns a "castellan" command in the first pod, with the nodes' login if there is one. */
  ExternalCommand castellan(String... arguments) {
    namespace.log("castellan " + List.of(arguments));
    ExternalCommand command = exec(0, "castellan").with(arguments);
    YamlNode values = values();
    return isEnabled(values, "tls") || isEnabled(values, "sasl")
        ? command.with(
            "--bootstrap-server",
            host(0) + ":9093",
            "--command-config",
            "/run/castellan/client.properties")
        : command;
  }

  /** Returns the request of "kubectl drain", which fails if the disruption budget refuses it. */
  ExternalCommand evict(int ordinal) {
    return namespace
        .kubectl(
            "create",
            "--filename=-",
            "--raw",
            "/api/v1/namespaces/%s/pods/%s/eviction".formatted(namespace.name(), pod(ordinal)))
        .withInput(
            """
            {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "%s"}}
            """
                .formatted(pod(ordinal)));
  }

  /** Stops a server's process until {@link #thaw}, or until its liveness probe restarts it. */
  void freeze(int ordinal) {
    signal(ordinal, "STOP").output();
  }

  void thaw(int ordinal) {
    signal(ordinal, "CONT").output();
  }

  /** Kills a server, and waits until Kubernetes has started another. */
  void kill(int ordinal) {
    String killed = containerIds().get(ordinal);
    signal(ordinal, "KILL").run(); // The command may end with its container.
    KubeNamespace.await(
        pod(ordinal) + " to restart", () -> !Objects.equals(killed, containerIds().get(ordinal)));
  }

  /** Returns a client of the release's Service, with the administrator's credentials. */
  ChartClient client() {
    YamlNode values = values();
    boolean tls = isEnabled(values, "tls");
    boolean sasl = isEnabled(values, "sasl");
    ChartClient client =
        new ChartClient(namespace.clientPod(), Map.of())
            .at(name + ":9092")
            .with("security.protocol", (sasl ? "SASL_" : "") + (tls ? "SSL" : "PLAINTEXT"));
    if (tls) {
      client =
          client
              .with("ssl.truststore.type", "PEM")
              .with("ssl.truststore.certificates", certificates().authority());
    }
    if ("required".equals(values.get("tls", "clientAuth").value())) {
      client =
          client
              .with("ssl.keystore.type", "PEM")
              .with("ssl.keystore.key", certificates().pkcs8Key())
              .with("ssl.keystore.certificate.chain", certificates().certificate());
    }
    if (isEnabled(values, "amqp")) {
      client = client.with(ClientPodMain.AMQP_HOST, name);
    }
    return sasl ? client.as("PLAIN", "admin", PASSWORD) : client;
  }

  /** Starts the namespace's one load, which uses AMQP too if the release has it. */
  ChartLoad startLoad() {
    return new ChartLoad(namespace, client());
  }

  /** Writes or renews the Secret of {@link #TLS}, also for further names such as "IP:192.0.2.1". */
  String issueCertificate(String... furtherNames) {
    List<String> names = new ArrayList<>(List.of(furtherNames));
    String domain = namespace.name() + ".svc.cluster.local";
    names.add("DNS:%1$s,DNS:%1$s.%2$s,DNS:*.%1$s-headless.%2$s".formatted(name, domain));
    namespace.putSecret("certificate", certificates().issue(names));
    prepared.add(TLS);
    return certificates().certificate();
  }

  private ChartCertificates certificates() {
    return new ChartCertificates(namespace.directory());
  }

  private ExternalCommand helm(String verb, Path chart, String defaults, String... values) {
    namespace.log(verb + " " + List.of(values));
    ExternalCommand command =
        namespace.helm(verb, name, chart.toString(), "--values=-").withInput(defaults);
    for (String document : values) {
      if (prepared.add(document)) {
        createSecretOf(document);
      }
      try {
        Path file = Files.createTempFile(namespace.directory(), "values", ".yaml");
        command = command.with("--values=" + Files.writeString(file, document));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return command;
  }

  private void createSecretOf(String values) {
    switch (values) {
      case AMQP ->
          namespace.putSecret(
              "amqp-user", Map.of("username", "admin", "password", ClientPodMain.AMQP_PASSWORD));
      case SASL ->
          namespace.putSecret("users", Map.of("admin", PASSWORD, "alice", "alice-secret\n"));
      case TLS -> issueCertificate();
      default -> {}
    }
  }

  private YamlNode values() {
    return YamlNode.parse(namespace.helm("get", "values", name, "--output=json").output());
  }

  private List<YamlNode> objects(String kinds) {
    return namespace
        .get(kinds, "--selector=app.kubernetes.io/instance=" + name)
        .get("items")
        .items();
  }

  private ExternalCommand signal(int ordinal, String signal) {
    namespace.log("SIG" + signal + " to " + pod(ordinal));
    return exec(ordinal, "bash", "-c", "kill -" + signal + " $(head -1 /tmp/castellan.ready)");
  }

  private static boolean isEnabled(YamlNode values, String feature) {
    return Objects.equals(values.get(feature, "enabled").value(), true);
  }

  private static boolean isSettled(YamlNode set, List<YamlNode> objects) {
    List<YamlNode> pods = podsOf(set.get("metadata", "name").text(), objects);
    YamlNode revision = set.get("status", "updateRevision");
    return set.get("metadata", "generation").equals(set.get("status", "observedGeneration"))
        && pods.size() == Integer.parseInt(set.get("spec", "replicas").text())
        && pods.stream()
            .allMatch(pod ->
                isReady(pod)
                    && pod.get("metadata", "labels", "controller-revision-hash").equals(revision));
  }

  private static List<YamlNode> podsOf(String statefulSet, List<YamlNode> objects) {
    return objects.stream()
        .filter(pod -> pod.get("metadata", "name").text().matches(statefulSet + "-\\d+"))
        .toList();
  }

  private static boolean isReady(YamlNode pod) {
    return !pod.get("metadata", "deletionTimestamp").exists()
        && pod.get("status", "conditions").items().stream()
            .anyMatch(
                c -> c.get("type").text().equals("Ready") && c.get("status").text().equals("True"));
  }

  private static String imageProperty(String property) {
    String image = System.getProperty(property, "");
    assertTrue(image.matches(".+:[^/]+"), "Set -D" + property + "=REPOSITORY:TAG");
    return image;
  }

  private static String imageValues(String image) {
    int colon = image.lastIndexOf(':');
    return "image: {repository: '%s', tag: '%s'}\n"
        .formatted(image.substring(0, colon), image.substring(colon + 1));
  }
}
