package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.Certified;
import io.castellan.compat.harness.Jvm;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockServers;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.ToolRun;
import io.castellan.compat.harness.ToolRunner;
import io.castellan.compat.harness.Waiting;
import io.castellan.compat.harness.Workspace;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests key store passwords that are stored encrypted in ZooKeeper. Apache Kafka and Castellan must
 * each decrypt what the other wrote, and key stores can be replaced on a running broker.
 */
@ExtendWith(LeakCheck.class)
class StoredPasswordsTest {
  private static final Workspace WORKSPACE = new Workspace("passwords");
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final StockRelease RELEASE = StockRelease.KAFKA_3_9_2;
  private static final String KEYS = "listener.name.ssl.ssl.keystore.";

  private final int zooKeeperPort = Ports.free();
  private final int plainPort = Ports.free();
  private final int tlsPort = Ports.free();
  private final Path files = WORKSPACE.directory("files");
  private final Path broker = WORKSPACE.directory("broker");
  private final Certified first = Certified.make(files, "first");
  private final Certified second = Certified.make(files, "second");

  @AfterAll
  static void stop() {
    WORKSPACE.close();
  }

  @Test
  @SuppressWarnings("try") // the server resources only need to stay open
  void apacheKafkaAndCastellanDecryptEachOthersPasswords() {
    String connect = "127.0.0.1:" + zooKeeperPort;
    String listeners = "PLAINTEXT://127.0.0.1:" + plainPort + ",SSL://127.0.0.1:" + tlsPort;
    List<String> lines =
        List.of(
            "listeners=" + listeners,
            "advertised.listeners=" + listeners,
            "password.encoder.secret=of-the-cluster",
            "ssl.keystore.type=PKCS12",
            "ssl.allow.dn.changes=true",
            KEYS + "location=" + first.keys());
    try (ToolRunner tools = new ToolRunner(RELEASE);
        ServerProcess zooKeeper =
            CastellanProcess.zooKeeper(WORKSPACE.directory("zookeeper"), zooKeeperPort)) {
      String password = KEYS + "password=" + Certified.PASSWORD;
      alter(tools, "--zookeeper " + connect, password + ",password.encoder.secret=of-the-cluster");

      try (ServerProcess ours =
          CastellanProcess.kafka(broker, plainPort, connect, lines, Jvm.LIGHT)) {
        awaitKeysOf(first, "Castellan to use the password written by Apache's tool");
        alter(
            tools,
            "--bootstrap-server 127.0.0.1:" + plainPort,
            KEYS + "location=" + second.keys() + "," + password);
        awaitKeysOf(second, "the running broker to use the new key store");
      }
      try (ServerProcess stock =
          StockServers.kafka(RELEASE, broker, plainPort, connect, lines, Jvm.LIGHT)) {
        awaitKeysOf(second, "Apache Kafka to use the password written by Castellan");
      }
    }
  }

  private static void alter(ToolRunner tools, String where, String added) {
    ToolRun run =
        tools.run(
            StockTool.CONFIGS,
            (where + " --entity-type brokers --entity-name 0 --alter --add-config " + added)
                .split(" "));
    assertEquals(0, run.exitCode(), run::toString);
  }

  /**
   * Waits until a TLS handshake with the given certificate succeeds. The broker then closes the
   * connection on the invalid request.
   */
  private void awaitKeysOf(Certified server, String what) {
    Path trust = Certified.trusting(files.resolve("trust.p12"), server);
    Waiting.until(
        what, LIMIT, () -> server.ask(trust, tlsPort, "GET / HTTP/1.1\r\n\r\n").isEmpty());
  }
}
