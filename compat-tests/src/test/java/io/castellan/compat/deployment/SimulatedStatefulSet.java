package io.castellan.compat.deployment;

import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.ReleasedCastellanBuild;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.jar.JarFile;
import java.util.stream.IntStream;

/**
 * Simulates Kubernetes (the kubelet, DNS and kube-proxy) for the Helm chart's StatefulSet. It runs
 * each pod's command with the pod's environment, user and volumes, gives the pod a DNS name, and
 * forwards its node ports.
 */
final class SimulatedStatefulSet {
  static final String POD_DOMAIN = "castellan-headless.streams.svc.cluster.local";
  private static final String SERVER_JAR = "/opt/castellan/lib/castellan-server.jar";

  private final SimulatedContainerNetwork network;
  private final Path directory;
  private final Map<Integer, LinuxNamespaceContainer> pods = new HashMap<>();

  /** A release's files, by the paths in the image that they replace. */
  private final Map<String, Path> releasedFiles = new HashMap<>();

  private RenderedHelmChart chart;

  /**
   * Creates a simulated StatefulSet. Each pre-existing Kubernetes Secret that the Helm chart refers
   * to must be supplied as a subdirectory of {@code directory}, with one file per key.
   */
  SimulatedStatefulSet(RenderedHelmChart chart, SimulatedContainerNetwork network, Path directory)
      throws IOException {
    this.chart = chart;
    this.network = network;
    this.directory = directory;
    apply(chart);
  }

  /**
   * Replaces the manifests, without hooks. Running pods see the new ConfigMaps and keep running.
   */
  void apply(RenderedHelmChart next) throws IOException {
    chart = next;
    for (String kind : List.of("ConfigMap", "Secret")) {
      for (YamlNode manifest : chart.all(kind)) {
        Path files = directory.resolve(manifest.get("metadata", "name").text());
        Files.createDirectories(files);
        for (Map.Entry<String, YamlNode> entry : manifest.get("data").entries().entrySet()) {
          Path file = files.resolve(entry.getKey());
          if (kind.equals("Secret")) {
            Files.write(file, Base64.getDecoder().decode(entry.getValue().text()));
          } else {
            Files.writeString(file, entry.getValue().text());
          }
        }
      }
    }
  }

  /**
   * Makes the pods that start from now on run a released server, with the scripts that read its
   * status. The other scripts and the libraries are those of the current image.
   */
  void useServer(ReleasedCastellanBuild release) throws IOException {
    Path manifest = directory.resolve("MANIFEST.MF");
    try (JarFile current = new JarFile(MountedCastellanDockerImage.get().root() + SERVER_JAR);
        OutputStream out = Files.newOutputStream(manifest)) {
      current.getManifest().write(out);
    }
    Path jar = directory.resolve(release.commit() + ".jar");
    ExternalCommand.of(Path.of(System.getProperty("java.home"), "bin", "jar").toString())
        .with("cfm0", jar.toString(), manifest.toString(), "-C", release.classes().toString(), ".")
        .output();
    releasedFiles.put(SERVER_JAR, jar);
    for (String name : List.of("castellan-entrypoint", "castellan-health")) {
      String text =
          ExternalCommand.of("git", "-C", CastellanProcessLauncher.home().toString(), "show")
              .with(release.commit() + ":config/docker/bin/" + name)
              .output();
      Path script = Files.writeString(directory.resolve(name), text);
      ExternalCommand.of("chmod", "755", script.toString()).output();
      releasedFiles.put("/opt/castellan/docker/" + name, script);
    }
  }

  void useCurrentServer() {
    releasedFiles.clear();
  }

  /**
   * Starts the pod with the given ordinal. As in a StatefulSet, a restarted pod gets a new IP
   * address but keeps its persistent volumes.
   */
  LinuxNamespaceContainer start(int ordinal) throws IOException {
    String name = "castellan-" + ordinal;
    DockerRunOptions spec =
        new DockerRunOptions(MountedCastellanDockerImage.get(), directory, name);
    spec.names.add(name + "." + POD_DOMAIN);
    spec.environment.putAll(chart.environment(name, SimulatedContainerNetwork.HOST_ADDRESS));
    releasedFiles.forEach((path, file) -> spec.mount(file, path, true));
    LinuxNamespaceContainer pod = run(chart.podSpec(), spec);
    pods.put(ordinal, pod);
    publishNodePorts(name);
    return pod;
  }

  /** Starts the pods from {@code first} to {@code last}, and waits until they are ready. */
  void startAll(int first, int last) throws IOException {
    for (int ordinal = first; ordinal <= last; ordinal++) {
      start(ordinal);
    }
    awaitReady(IntStream.rangeClosed(first, last).toArray());
  }

  void stop(int ordinal) throws InterruptedException {
    pod(ordinal).terminate();
    pod(ordinal).awaitExit();
  }

  /** Starts the hook that precedes an upgrade or a rollback to {@code next}. */
  LinuxNamespaceContainer startHook(RenderedHelmChart next) throws IOException {
    return run(
        next.drainCheck().get("spec", "template", "spec"),
        new DockerRunOptions(MountedCastellanDockerImage.get(), directory, "hook"));
  }

  LinuxNamespaceContainer pod(int ordinal) {
    return Objects.requireNonNull(pods.get(ordinal));
  }

  /** Returns the command of a pod's "readinessProbe" or "livenessProbe". */
  ExternalCommand probe(int ordinal, String probe) {
    return pod(ordinal).exec().with(chart.container().get(probe, "exec", "command").texts());
  }

  void awaitReady(int... ordinals) {
    for (int ordinal : ordinals) {
      pod(ordinal).awaitProbe(probe(ordinal, "readinessProbe"));
    }
  }

  private LinuxNamespaceContainer run(YamlNode podSpec, DockerRunOptions spec) throws IOException {
    YamlNode container = podSpec.get("containers").items().get(0);
    spec.command = container.get("args").texts();
    YamlNode security = podSpec.get("securityContext");
    spec.user = security.get("runAsUser").text() + ":" + security.get("runAsGroup").text();
    spec.readOnlyRoot =
        Boolean.parseBoolean(container.get("securityContext", "readOnlyRootFilesystem").text());
    for (YamlNode mount : container.get("volumeMounts").items()) {
      mountVolume(podSpec, spec, mount.get("name").text(), mount.get("mountPath").text());
    }
    return new LinuxNamespaceContainer(spec, network);
  }

  private void mountVolume(YamlNode podSpec, DockerRunOptions spec, String name, String path)
      throws IOException {
    YamlNode volume = withName(podSpec.get("volumes"), name);
    if (volume.get("emptyDir").exists()) {
      spec.addEmptyDirectory(path);
    } else if (volume.get("secret").exists()) {
      spec.mount(directory.resolve(volume.get("secret", "secretName").text()), path, true);
    } else if (volume.get("configMap").exists()) {
      Path files = directory.resolve(volume.get("configMap", "name").text());
      boolean optional = volume.get("configMap", "optional").exists();
      spec.mount(optional ? Files.createDirectories(files) : files, path, true);
    } else {
      // Simulate a persistent volume claim with a new directory that is owned by root and by the
      // pod's fsGroup.
      Path claim = spec.directory.resolve("claim-" + name);
      String group = podSpec.get("securityContext", "fsGroup").text();
      ExternalCommand.of("install", "-d", "-g", group, "-m", "2775")
          .with(claim.toString(), claim.resolve("lost+found").toString())
          .output();
      spec.mount(claim, path, false);
    }
  }

  private void publishNodePorts(String podName) throws IOException {
    for (YamlNode service : chart.all("Service")) {
      YamlNode selected = service.get("spec", "selector", "statefulset.kubernetes.io/pod-name");
      if ("NodePort".equals(service.get("spec", "type").value())
          && podName.equals(selected.value())) {
        for (YamlNode port : service.get("spec", "ports").items()) {
          YamlNode target = withName(chart.container().get("ports"), port.get("targetPort").text());
          network.publish(
              Integer.parseInt(port.get("nodePort").text()),
              podName,
              Integer.parseInt(target.get("containerPort").text()));
        }
      }
    }
  }

  private static YamlNode withName(YamlNode list, String name) {
    return list.items().stream()
        .filter(item -> item.get("name").text().equals(name))
        .findFirst()
        .orElse(new YamlNode(null));
  }
}
