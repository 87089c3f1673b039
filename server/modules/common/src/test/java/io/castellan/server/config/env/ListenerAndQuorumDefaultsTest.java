package io.castellan.server.config.env;

import static io.castellan.server.config.env.FakeContainer.assertHas;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the default listeners and quorum voters that are derived from other environment variables.
 */
class ListenerAndQuorumDefaultsTest {
  private final FakeContainer container;

  ListenerAndQuorumDefaultsTest(@TempDir Path root) {
    container = new FakeContainer(root);
  }

  @ParameterizedTest
  @CsvSource({"broker, PLAINTEXT://:9092", "controller, CONTROLLER://:9093"})
  void bitnamiDefaultListenersDependOnProcessRoles(String role, String listeners) {
    assertHas(
        "listeners=" + listeners,
        container.broker(
            "KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@a:9093\nKAFKA_CFG_PROCESS_ROLES=" + role));
  }

  @Test
  void initialControllersFormatArgumentSetsQuorumVoters() {
    String start = "KAFKA_PROCESS_ROLES=controller\nSTORAGE_FORMAT_ARGS=";

    assertHas(
        "controller.quorum.voters=1@a:9093\ncastellan.initial.controllers=1@a:9093:bcdefghijklmnopqrstuvw",
        container.broker(start + "--initial-controllers 1@a:9093:bcdefghijklmnopqrstuvw"));
    String error = container.error(start + "--add-scram SCRAM-SHA-256=[name=a,password=hunter2]");
    assertFalse(error.contains("hunter2"), error);
  }

  @Test
  void embeddedZooKeeperBindsToLoopbackIfBrokerBindsToLoopback() {
    assertHas(
        "clientPortAddress=127.0.0.1",
        container.zooKeeper("KAFKA_LISTENERS=PLAINTEXT://localhost:9092"));
    assertNull(
        container
            .zooKeeper("KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092")
            .get("clientPortAddress"));
  }
}
