package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the container image, started the way that {@code docker run} and the Docker Compose files
 * would start it.
 */
@FullMatrix
class MountedCastellanDockerImageTest {
  private final MountedCastellanDockerImage image = MountedCastellanDockerImage.get();
  private final Path directory;
  private final SimulatedContainerNetwork network;

  MountedCastellanDockerImageTest(@TempDir Path directory) throws IOException {
    this.directory = directory;
    network = new SimulatedContainerNetwork(directory);
  }

  @AfterEach
  void removeContainers() {
    network.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"1000:1000", "54321:54321"})
  void containerWithReadOnlyRootFileSystemKeepsDataAcrossRestart(String user) throws Exception {
    DockerRunOptions spec = new DockerRunOptions(image, directory, "castellan");
    spec.user = user;
    spec.readOnlyRoot = true;
    spec.reportMemoryLimit(512 << 20);
    LinuxNamespaceContainer container = new LinuxNamespaceContainer(spec, network);
    container.awaitHealthy();
    network.publish(9092, "castellan", 9092);
    Kcat client = Kcat.of(network, "localhost:9092");
    client.with("compression.codec=zstd").produce("first");

    assertFalse(container.exec("touch", "/tmp/file").succeeds());
    String server = "/proc/$(head -n 1 /dev/shm/castellan.ready)";
    assertTrue(shell(container, "cat " + server + "/cmdline").contains("-Xmx204m"));
    assertTrue(
        shell(container, "cat " + server + "/maps").matches("(?s).*/opt/castellan/\\S+\\.aot.*"),
        "The JVM has mapped the ahead-of-time cache");
    for (String topics :
        List.of(
            "kafka-topics --bootstrap-server localhost:9092",
            "/opt/kafka/bin/kafka-topics.sh --zookeeper localhost:2181/castellan")) {
      assertEquals("events", shell(container, topics + " --list").strip());
    }
    assertTrue(shell(container, "zkCli.sh ls /castellan/brokers/topics").contains("[events]"));
    assertTrue(shell(container, "zkServer.sh status").contains("Mode: standalone"));

    container.terminate();
    assertEquals(143, container.awaitExit());
    assertTrue(container.log().contains("Castellan has shut down"), container.log());
    new LinuxNamespaceContainer(spec, network).awaitHealthy();
    network.publish(9092, "castellan", 9092);
    assertEquals(List.of("first"), client.consume());
  }

  @Test
  void slimImageServesAndIsSmaller() throws Exception {
    MountedCastellanDockerImage slim = MountedCastellanDockerImage.slim();
    new LinuxNamespaceContainer(new DockerRunOptions(slim, directory, "castellan"), network)
        .awaitHealthy();
    network.publish(9092, "castellan", 9092);
    Kcat client = Kcat.of(network, "localhost:9092");
    client.produce("first");

    assertEquals(List.of("first"), client.consume());
    long slimMib = sizeMib(slim);
    long defaultMib = sizeMib(image);
    assertTrue(slimMib < defaultMib * 2 / 3, slimMib + " against " + defaultMib + " MiB");
  }

  private static long sizeMib(MountedCastellanDockerImage of) {
    String line = ExternalCommand.of("du", "-sm", of.root().toString()).output();
    return Long.parseLong(line.substring(0, line.indexOf('\t')));
  }

  @Test
  void zooKeeperAndBrokerContainersStoreDataAtConfluentVolumePaths() throws Exception {
    DockerRunOptions zooKeeper = new DockerRunOptions(image, directory, "zookeeper");
    zooKeeper.setVariables("ZOOKEEPER_CLIENT_PORT=2181");
    Path snapshots = zooKeeper.addVolume("/var/lib/zookeeper/data");
    DockerRunOptions broker = new DockerRunOptions(image, directory, "kafka");
    broker.setVariables(
        """
        KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181
        KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:9092
        """);
    Path logs = broker.addVolume("/var/lib/kafka/data");

    new LinuxNamespaceContainer(zooKeeper, network).awaitHealthy();
    new LinuxNamespaceContainer(broker, network).awaitHealthy();
    Kcat.of(network, "kafka:9092").produce("first");

    assertTrue(Files.isDirectory(snapshots.resolve("version-2")));
    try (Stream<Path> files = Files.walk(logs)) {
      assertTrue(files.anyMatch(file -> file.endsWith("events-0")));
    }
  }

  @Test
  void singleNodeDockerComposeBrokerIsReachableFromHostAndContainers() throws Exception {
    composeUp("compose.yaml");

    Kcat.of(network, "localhost:9092").produce("first");

    assertEquals(List.of("first"), Kcat.of(network, "castellan:19092").consume());
  }

  @Test
  void threeNodeDockerComposeClusterSurvivesLossOfOneNode() throws Exception {
    List<LinuxNamespaceContainer> nodes = composeUp("compose-cluster.yaml");
    Kcat client = Kcat.of(network, "localhost:9092,localhost:9093,localhost:9094");
    client.produce("first");

    nodes.get(0).kill();
    client.produce("second");

    assertEquals(List.of("first", "second"), client.consume());
  }

  /** Starts the services of a compose file and waits until they are healthy. */
  private List<LinuxNamespaceContainer> composeUp(String name) throws IOException {
    Path file = CastellanLauncher.home().resolve("config/docker").resolve(name);
    List<LinuxNamespaceContainer> containers = new ArrayList<>();
    for (Map.Entry<String, YamlNode> entry :
        YamlNode.parse(Files.readString(file)).get("services").entries().entrySet()) {
      YamlNode service = entry.getValue();
      DockerRunOptions spec = new DockerRunOptions(image, directory, entry.getKey());
      service.get("environment").entries().forEach((k, v) -> spec.environment.put(k, v.text()));
      spec.readOnlyRoot = Boolean.parseBoolean(service.get("read_only").text());
      service.get("volumes").texts().forEach(volume -> spec.addVolume(volume.split(":", -1)[1]));
      for (String path : service.get("tmpfs").texts()) {
        spec.addEmptyDirectory(path);
      }
      containers.add(new LinuxNamespaceContainer(spec, network));
      for (String mapping : service.get("ports").texts()) {
        String[] parts = mapping.split(":", -1);
        network.publish(Integer.parseInt(parts[1]), entry.getKey(), Integer.parseInt(parts[2]));
      }
    }
    containers.forEach(LinuxNamespaceContainer::awaitHealthy);
    return containers;
  }

  private static String shell(LinuxNamespaceContainer container, String script) {
    return container.exec("sh", "-c", script).output();
  }
}
