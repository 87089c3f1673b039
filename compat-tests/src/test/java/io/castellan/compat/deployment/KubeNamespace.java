package io.castellan.compat.deployment;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.testing.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A namespace for one test, at the Pod Security level "restricted". After a failure, its events and
 * its pods' logs remain in {@code target/kube/NAMESPACE}.
 */
final class KubeNamespace implements BeforeEachCallback, AfterEachCallback {
  static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final String name =
      System.getProperty("castellan.kube.prefix", "castellan-test")
          + "-"
          + UUID.randomUUID().toString().substring(0, 8);
  private final Thread deleteOnExit = new Thread(this::delete);
  private final Map<String, Process> logFollowers = new ConcurrentHashMap<>();

  /** Read once, so that a "kubectl config use-context" does not move a running test. */
  private @Nullable String context;

  private boolean created;
  private @Nullable ClientPod clientPod;

  @Override
  public void beforeEach(ExtensionContext test) throws IOException {
    assertTrue(Boolean.getBoolean(OnKubernetes.PROPERTY), "Mark the test @OnKubernetes");
    checkKubeconfig(System.getenv("KUBECONFIG"), Path.of(System.getProperty("user.home")));
    context = ExternalCommand.of("kubectl", "config", "current-context").output().strip();
    Files.createDirectories(directory());
    log(test.getRequiredTestMethod().getName() + " " + test.getDisplayName());
    create(
        """
        apiVersion: v1
        kind: Namespace
        metadata: {name: %s, labels: {pod-security.kubernetes.io/enforce: restricted}}
        """
            .formatted(name));
    created = true;
    Runtime.getRuntime().addShutdownHook(deleteOnExit);
  }

  @Override
  public void afterEach(ExtensionContext test) throws IOException {
    if (!created) {
      return;
    }
    boolean failed = test.getExecutionException().isPresent();
    try {
      if (failed) {
        saveState();
      }
    } finally {
      delete();
      Runtime.getRuntime().removeShutdownHook(deleteOnExit);
    }
    if (!failed) {
      ExternalCommand.of("rm", "-r", directory().toString()).output();
    }
  }

  /** Keeps kubectl from its defaults, which may well be a production cluster. */
  static void checkKubeconfig(@Nullable String variable, Path home) throws IOException {
    Path file = Path.of(Objects.toString(variable, ""));
    assertTrue(
        file.isAbsolute() && Files.isRegularFile(file),
        "Set KUBECONFIG to the absolute path of one file");
    Path usual = home.resolve(".kube/config");
    assertFalse(
        Files.exists(usual) && Files.isSameFile(file, usual),
        "Set KUBECONFIG to another file than " + usual);
  }

  /**
   * Polls slowly, because each attempt starts a program. An {@link AssertionError} ends the wait.
   */
  static void await(String what, Await.Condition condition) {
    Await.until(
        what,
        TIMEOUT,
        () -> {
          boolean holds = false;
          try {
            holds = condition.holds();
            return holds;
          } finally {
            TimeUnit.SECONDS.sleep(holds ? 0 : 3);
          }
        });
  }

  String name() {
    return name;
  }

  /** Returns a directory for the test's files. */
  Path directory() {
    return CastellanLauncher.home().resolve("compat-tests/target/kube/" + name);
  }

  /** Returns a release that is not installed yet. Its name must contain "castellan". */
  HelmRelease release(String release) {
    return new HelmRelease(this, release);
  }

  ExternalCommand kubectl(String... arguments) {
    return tool("kubectl", "--context").with(arguments);
  }

  ExternalCommand helm(String... arguments) {
    return tool("helm", "--kube-context").with(arguments);
  }

  /** Runs "kubectl get", as in {@code get("pvc/data-castellan-0")}. */
  YamlNode get(String... arguments) {
    YamlNode result = YamlNode.parse(kubectl("get", "--output=json").with(arguments).output());
    followLog(result);
    result.get("items").items().forEach(this::followLog);
    return result;
  }

  /**
   * Asserts that a pod, which {@link #get} returned while it ran, was not killed when it stopped.
   */
  void assertShutDown(YamlNode pod) {
    Path log = directory().resolve(logFile(pod));
    Await.until(
        "a clean shutdown in " + log,
        () -> Files.readString(log).contains("Castellan has shut down"));
  }

  void create(String manifests) {
    kubectl("create", "--validate=false", "--filename=-").withInput(manifests).output();
  }

  /** Creates or replaces a Secret. */
  void putSecret(String secret, Map<String, String> data) {
    StringBuilder manifest =
        new StringBuilder(
            "apiVersion: v1\nkind: Secret\nmetadata: {name: " + secret + "}\ndata:\n");
    data.forEach((key, value) ->
        manifest.append(
            "  %s: '%s'\n"
                .formatted(key, Base64.getEncoder().encodeToString(value.getBytes(UTF_8)))));
    kubectl("apply", "--server-side", "--validate=false", "--filename=-")
        .withInput(manifest.toString())
        .output();
  }

  /** Returns the pod for clients, which starts on first use. */
  ClientPod clientPod() {
    if (clientPod == null) {
      clientPod = new ClientPod(this);
    }
    return clientPod;
  }

  void log(String step) {
    System.out.println(Instant.now() + " " + name + ": " + step);
  }

  private ExternalCommand tool(String program, String contextOption) {
    return ExternalCommand.of(
            program,
            contextOption,
            Objects.requireNonNull(context, "The test has not started"),
            "--namespace",
            name)
        .withTimeout(Await.scaledTimeout(330));
  }

  /** Copies a pod's log while it runs, because the log is deleted with the pod. */
  private void followLog(YamlNode object) {
    if ("Running".equals(object.get("status", "phase").value())) {
      String pod = object.get("metadata", "name").text();
      logFollowers.computeIfAbsent(
          logFile(object),
          file -> {
            try {
              return new ProcessBuilder(kubectl("logs", "--follow", "--timestamps", pod).words())
                  .redirectErrorStream(true)
                  .redirectOutput(directory().resolve(file).toFile())
                  .start();
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
    }
  }

  private static String logFile(YamlNode pod) {
    String since = pod.get("metadata", "creationTimestamp").text().replace(":", "");
    return pod.get("metadata", "name").text() + "." + since + ".log";
  }

  private void saveState() throws IOException {
    log("failed; see " + directory());
    save("events.txt", "get", "events", "--sort-by=.lastTimestamp");
    save("objects.txt", "describe", "statefulsets,jobs,pods,pvc,pdb", "--show-events=false");
    for (String resource : kubectl("get", "pods", "--output=name").run().out().lines().toList()) {
      String pod = resource.replace("pod/", "");
      save(pod + ".log", "logs", "--all-containers", pod);
      save(pod + ".previous.log", "logs", "--previous", pod);
    }
  }

  private void save(String file, String... arguments) throws IOException {
    String text = kubectl(arguments).with("--request-timeout=20s").run().out();
    if (!text.isEmpty()) {
      Files.writeString(directory().resolve(file), text);
    }
  }

  private void delete() {
    logFollowers.values().forEach(process -> process.destroyForcibly().onExit().join());
    if (clientPod != null) {
      clientPod.close();
    }
    // Deleted with their StatefulSet, the pods would get their whole grace period.
    kubectl("delete", "statefulsets", "--all", "--cascade=orphan", "--timeout=30s").run();
    kubectl("delete", "pods", "--all", "--grace-period=1", "--wait=false").run();
    kubectl("delete", "namespace", name, "--wait=false", "--ignore-not-found").output();
    log("deleted");
  }
}
