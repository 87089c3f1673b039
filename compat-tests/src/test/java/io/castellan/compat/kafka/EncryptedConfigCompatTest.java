package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SelfSignedKeyStore;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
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
@ExtendWith(ProcessLeakCheck.class)
@ZooKeeperOnly
class EncryptedConfigCompatTest {
  private static final TempServerDirectories WORKSPACE = new TempServerDirectories("passwords");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final ApacheRelease RELEASE = ApacheRelease.KAFKA_3_9_2;
  private static final String KEYSTORE_PREFIX = "listener.name.ssl.ssl.keystore.";

  private final int zooKeeperPort = FreePorts.free();
  private final int plainPort = FreePorts.free();
  private final int tlsPort = FreePorts.free();
  private final Path files = WORKSPACE.directory("files");
  private final Path brokerDirectory = WORKSPACE.directory("broker");
  private final SelfSignedKeyStore first = SelfSignedKeyStore.generate(files, "first");
  private final SelfSignedKeyStore second = SelfSignedKeyStore.generate(files, "second");

  @AfterAll
  static void stop() {
    WORKSPACE.close();
  }

  @Test
  // the servers in the try-with-resources are never referenced; they only need to keep running
  @SuppressWarnings("try")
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
            KEYSTORE_PREFIX + "location=" + first.keys());
    try (ApacheCliToolRunner tools = new ApacheCliToolRunner(RELEASE);
        TestServer zooKeeper =
            CastellanLauncher.zooKeeper(WORKSPACE.directory("zookeeper"), zooKeeperPort)) {
      String password = KEYSTORE_PREFIX + "password=" + SelfSignedKeyStore.PASSWORD;
      alter(tools, "--zookeeper " + connect, password + ",password.encoder.secret=of-the-cluster");

      try (TestServer castellan =
          CastellanLauncher.kafka(
              brokerDirectory, plainPort, connect, lines, JavaCommandBuilder.LIGHTWEIGHT_OPTIONS)) {
        awaitCertificate(first, "Castellan to use the password written by Apache's tool");
        alter(
            tools,
            "--bootstrap-server 127.0.0.1:" + plainPort,
            KEYSTORE_PREFIX + "location=" + second.keys() + "," + password);
        awaitCertificate(second, "the running broker to use the new key store");
      }
      try (TestServer apache =
          ApacheServerLauncher.kafka(
              RELEASE,
              brokerDirectory,
              plainPort,
              connect,
              lines,
              JavaCommandBuilder.LIGHTWEIGHT_OPTIONS)) {
        awaitCertificate(second, "Apache Kafka to use the password written by Castellan");
        apache.kill();
      }
    }
  }

  private static void alter(ApacheCliToolRunner tools, String connectionOptions, String configs) {
    CliToolResult run =
        tools.run(
            ApacheCliTool.CONFIGS,
            (connectionOptions
                    + " --entity-type brokers --entity-name 0 --alter --add-config "
                    + configs)
                .split(" "));
    assertEquals(0, run.exitCode(), run::toString);
  }

  /**
   * Waits until the broker presents the given certificate in a TLS handshake. The probe sends an
   * invalid request after the handshake, and expects the broker to close the connection without a
   * response.
   */
  private void awaitCertificate(SelfSignedKeyStore server, String description) {
    Path trust = SelfSignedKeyStore.writeTrustStore(files.resolve("trust.p12"), server);
    Await.until(
        description,
        TIMEOUT,
        () -> server.sendOverTls(trust, tlsPort, "GET / HTTP/1.1\r\n\r\n").isEmpty());
  }
}
