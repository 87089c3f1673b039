package io.castellan.compat.deployment;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.testing.Await;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * A pod of the image in which one JVM, {@link ClientPodMain}, runs all of a test's Java clients.
 */
final class ClientPod implements AutoCloseable {
  private static final String JARS =
      "(kafka-clients|amqp-client|slf4j-api|netty-(buffer|codec-base|common|handler|transport))-[\\d.]+(Final\\.)?jar";
  private static final String MANIFEST =
      """
      apiVersion: v1
      kind: Pod
      metadata: {name: client, labels: {app.kubernetes.io/name: client}}
      spec:
        automountServiceAccountToken: false
        enableServiceLinks: false
        securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
        containers:
          - name: client
            image: '%s'
            imagePullPolicy: IfNotPresent
            command: [tini, --, sleep, infinity]
            resources: {requests: {cpu: 10m, memory: 256Mi}}
            securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      """;

  private final KubeNamespace namespace;
  private final Process jvm;

  ClientPod(KubeNamespace namespace) {
    this.namespace = namespace;
    namespace.create(MANIFEST.formatted(HelmRelease.image()));
    namespace.kubectl("wait", "--for=condition=Ready", "--timeout=5m", "pod/client").output();
    try {
      copyClasses();
      ExternalCommand java =
          exec("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx192m")
              .with("-Dsun.net.inetaddr.ttl=1", "-Dsun.net.inetaddr.negative.ttl=1")
              .with("-cp", "/tmp:/tmp/*", ClientPodMain.class.getName());
      jvm =
          new ProcessBuilder(java.words())
              .redirectError(namespace.directory().resolve("clients.log").toFile())
              .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns a command in the pod, which has curl, nc, openssl and the image's tools. */
  ExternalCommand exec(String... command) {
    return namespace.kubectl("exec", "--stdin", "client", "--").with(command);
  }

  /** Returns the response to a request, or throws {@link IllegalStateException} with its error. */
  String call(String operation, String argument, Map<String, String> settings) {
    List<String> words = new ArrayList<>(List.of(operation, argument));
    settings.forEach((key, value) -> words.addAll(List.of(key, value)));
    try {
      jvm.outputWriter(UTF_8).append(ClientPodMain.encode(words)).append('\n').flush();
      BufferedReader output = jvm.inputReader(UTF_8);
      Await.strictly(operation, KubeNamespace.TIMEOUT, () -> output.ready() || !jvm.isAlive());
      List<String> response =
          ClientPodMain.decode(
              Objects.requireNonNull(output.readLine(), "The clients have ended; see clients.log"));
      if (!response.get(0).equals("ok")) {
        throw new IllegalStateException(operation + ": " + response.get(1));
      }
      return response.get(1);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    jvm.destroyForcibly().onExit().join();
  }

  private void copyClasses() throws IOException {
    Path archive = namespace.directory().resolve("clients.tar");
    String classes = ClientPod.class.getPackageName().replace('.', '/');
    ExternalCommand tar = ExternalCommand.of("tar", "-chf", archive.toString());
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      File file = new File(entry).getAbsoluteFile();
      if (file.getName().matches(JARS)) {
        tar = tar.with("-C", String.valueOf(file.getParent()), file.getName());
      } else if (new File(file, classes).isDirectory()) {
        tar = tar.with("-C", file.toString(), classes);
      }
    }
    tar.output();
    ExternalCommand.of("sh", "-c", "exec \"$@\" <\"$0\"", archive.toString())
        .with(exec("tar", "-xf", "-", "-C", "/tmp").words())
        .output();
    Files.delete(archive);
  }
}
