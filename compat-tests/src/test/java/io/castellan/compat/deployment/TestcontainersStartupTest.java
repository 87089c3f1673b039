package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Starts the image the way the Kafka container classes of Testcontainers 1.20 to 2.0 do. The
 * container first waits for a start script. Testcontainers copies that script in once the mapped
 * port is known, and then waits for a log line that signals readiness.
 */
@FullMatrix
class TestcontainersStartupTest {
  private static final int MAPPED_PORT = 32768;
  private static final String START_SCRIPT = "/tmp/testcontainers_start.sh";
  private static final String KRAFT_READY = ".*Transitioning from RECOVERY to RUNNING.*";
  private static final String COMMON_VARIABLES =
      """
      KAFKA_INTER_BROKER_LISTENER_NAME=BROKER
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1
      KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS=1
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR=1
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR=1
      KAFKA_LOG_FLUSH_INTERVAL_MESSAGES=9223372036854775807
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS=0
      """;
  private static final String KRAFT_VARIABLES =
      """
      CLUSTER_ID=4L6g3nShT-eMCtK--X86sw
      KAFKA_NODE_ID=1
      KAFKA_PROCESS_ROLES=broker,controller
      KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9094
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
      """;

  private final DockerRunOptions spec;
  private final SimulatedContainerNetwork network;

  TestcontainersStartupTest(@TempDir Path directory) throws IOException {
    spec = new DockerRunOptions(MountedCastellanDockerImage.get(), directory, "3f2a9c1b7d4e");
    network = new SimulatedContainerNetwork(directory);
    spec.setVariables(COMMON_VARIABLES);
    String waitAndRun = "while [ ! -f %1$s ]; do sleep 0.1; done; %1$s".formatted(START_SCRIPT);
    spec.command = List.of("sh", "-c", waitAndRun);
  }

  @AfterEach
  void removeContainers() {
    network.close();
  }

  /**
   * KafkaContainer and ConfluentKafkaContainer in org.testcontainers.kafka differ only in the start
   * script that they call.
   */
  @ParameterizedTest
  @ValueSource(strings = {"/etc/kafka/docker/run", "/etc/confluent/docker/run"})
  void imageWorksWithTestcontainersKafkaAndConfluentKafkaClasses(String runScript)
      throws IOException {
    spec.setVariables(KRAFT_VARIABLES);
    spec.setVariables(
        "KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:9092,BROKER://0.0.0.0:9093,CONTROLLER://0.0.0.0:9094");

    assertServesAfterReadyLine(9092, 9093, runScript + " \n", KRAFT_READY);
  }

  @Test
  void imageWorksWithDeprecatedKafkaContainerClassInZooKeeperMode() throws IOException {
    useDeprecatedClass();
    spec.setVariables(
        """
        KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT
        KAFKA_ZOOKEEPER_CONNECT=localhost:2181
        """);

    assertServesAfterReadyLine(
        9093,
        9092,
        """
        echo '' > /etc/confluent/docker/ensure
        echo 'clientPort=2181' > /tmp/zookeeper.properties
        echo 'dataDir=/var/lib/zookeeper/data' >> /tmp/zookeeper.properties
        echo 'dataLogDir=/var/lib/zookeeper/log' >> /tmp/zookeeper.properties
        zookeeper-server-start /tmp/zookeeper.properties &
        /etc/confluent/docker/run
        """,
        ".*\\[KafkaServer id=\\d+\\] started.*");
  }

  @Test
  void imageWorksWithDeprecatedKafkaContainerClassInKraftMode() throws IOException {
    useDeprecatedClass();
    spec.setVariables(KRAFT_VARIABLES);
    spec.setVariables(
        "KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092,CONTROLLER://0.0.0.0:9094");

    assertServesAfterReadyLine(
        9093,
        9092,
        """
        echo '' > /etc/confluent/docker/ensure
        sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' /etc/confluent/docker/configure
        echo 'kafka-storage format --ignore-formatted' >> /etc/confluent/docker/configure
        /etc/confluent/docker/run
        """,
        KRAFT_READY);
  }

  /**
   * Configures the container as the deprecated org.testcontainers.containers.KafkaContainer does in
   * both ZooKeeper and KRaft mode.
   */
  private void useDeprecatedClass() {
    spec.entryPoint = List.of();
    spec.setVariables("KAFKA_BROKER_ID=1");
  }

  private void assertServesAfterReadyLine(
      int clientPort, int brokerPort, String commands, String readyLine) throws IOException {
    String host = spec.names.get(0);
    LinuxNamespaceContainer container = new LinuxNamespaceContainer(spec, network);
    network.publish(MAPPED_PORT, host, clientPort);
    Path script = container.root().resolve("tmp/script");
    Files.writeString(
        script,
        "#!/bin/bash\nexport KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:%d,BROKER://%s:%d\n%s"
            .formatted(MAPPED_PORT, host, brokerPort, commands));
    Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxrwxrwx"));
    Files.move(script, container.root().resolve(START_SCRIPT.substring(1)));

    container.await(
        "the ready line",
        () -> container.log().lines().anyMatch(Pattern.compile(readyLine).asMatchPredicate()));

    Kcat client = Kcat.of(network, "localhost:" + MAPPED_PORT);
    String metadata = client.metadata().output();
    assertTrue(metadata.contains("broker 1 at localhost:32768 (controller)"), metadata);
    client.produce("first");
    assertEquals(List.of("first"), client.consume());
    assertFalse(container.log().contains("Permission denied"), container.log());
  }
}
