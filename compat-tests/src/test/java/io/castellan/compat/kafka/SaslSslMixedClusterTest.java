package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SelfSignedKeyStore;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a Castellan broker and an Apache Kafka broker that replicate over SASL_SSL and connect to
 * Castellan's ZooKeeper over TLS.
 */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
@ZooKeeperOnly
class SaslSslMixedClusterTest {
  private static final List<String> MESSAGES = List.of("one", "two", "three");

  private static List<String> storeConfig(
      String prefix, SelfSignedKeyStore certificate, Path trust) {
    return List.of(
        prefix + "keystore.location=" + certificate.keys(),
        prefix + "keystore.password=" + SelfSignedKeyStore.PASSWORD,
        prefix + "keystore.type=PKCS12",
        prefix + "truststore.location=" + trust,
        prefix + "truststore.password=" + SelfSignedKeyStore.PASSWORD,
        prefix + "truststore.type=PKCS12");
  }

  private static List<String> brokerConfig(
      int id, int port, SelfSignedKeyStore certificate, Path trust) {
    String listeners =
        "PLAINTEXT://127.0.0.1:" + port + ",SASL_SSL://127.0.0.1:" + FreePorts.free();
    List<String> lines = new ArrayList<>();
    lines.add("broker.id=" + id);
    lines.add("listeners=" + listeners);
    lines.add("advertised.listeners=" + listeners);
    lines.add("inter.broker.protocol.version=3.4");
    lines.add("security.inter.broker.protocol=SASL_SSL");
    lines.add("sasl.mechanism.inter.broker.protocol=PLAIN");
    lines.add("sasl.enabled.mechanisms=PLAIN");
    lines.add(
        "listener.name.sasl_ssl.plain.sasl.jaas.config="
            + "org.apache.kafka.common.security.plain.PlainLoginModule required"
            + " username=\"broker\" password=\"secret\" user_broker=\"secret\";");
    // Make SASL sessions short, so that brokers must re-authenticate many times during the test
    // (KIP-368). No inter-broker request may fail because of that.
    lines.add("listener.name.sasl_ssl.plain.connections.max.reauth.ms=3000");
    lines.add("authorizer.class.name=kafka.security.authorizer.AclAuthorizer");
    lines.add("super.users=User:broker;User:ANONYMOUS");
    lines.addAll(storeConfig("ssl.", certificate, trust));
    lines.addAll(storeConfig("zookeeper.ssl.", certificate, trust));
    lines.add("zookeeper.ssl.client.enable=true");
    lines.add("zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty");
    return lines;
  }

  @Test
  void castellanAndApacheBrokersReplicateOverSaslSsl(@TempDir Path directory) throws IOException {
    SelfSignedKeyStore certificate = SelfSignedKeyStore.generate(directory, "member");
    Path trust = SelfSignedKeyStore.writeTrustStore(directory.resolve("trust.p12"), certificate);
    int zooKeeperTlsPort = FreePorts.free();
    int castellanPort = FreePorts.free();
    int apachePort = FreePorts.free();
    String connect = "localhost:" + zooKeeperTlsPort;
    try (TestServer zooKeeper =
            CastellanLauncher.zooKeeper(
                Files.createDirectory(directory.resolve("zk")),
                FreePorts.free(),
                "secureClientPort=" + zooKeeperTlsPort,
                "ssl.keyStore.location=" + certificate.keys(),
                "ssl.keyStore.password=" + SelfSignedKeyStore.PASSWORD,
                "ssl.trustStore.location=" + trust,
                "ssl.trustStore.password=" + SelfSignedKeyStore.PASSWORD);
        TestServer castellan =
            CastellanLauncher.kafka(
                Files.createDirectory(directory.resolve("castellan")),
                castellanPort,
                connect,
                brokerConfig(0, castellanPort, certificate, trust).toArray(String[]::new));
        TestServer apache =
            ApacheServerLauncher.kafka(
                ApacheRelease.KAFKA_3_4_1,
                Files.createDirectory(directory.resolve("apache")),
                apachePort,
                connect,
                brokerConfig(1, apachePort, certificate, trust),
                JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
        ApacheCliToolRunner tools = new ApacheCliToolRunner(ApacheRelease.KAFKA_3_9_2)) {
      String bootstrap = "--bootstrap-server 127.0.0.1:" + castellanPort;
      run(
          tools,
          ApacheCliTool.TOPICS,
          bootstrap + " --create --topic t --replica-assignment 0:1,1:0");
      Await.until(
          "both replicas to be in sync",
          Duration.ofSeconds(60),
          () ->
              // Retry, because the tool may contact either broker, and that broker may not know the
              // topic yet.
              tools
                  .run(ApacheCliTool.TOPICS, (bootstrap + " --describe --topic t").split(" "))
                  .out()
                  .matches("(?s).*Isr: 0,1.*Isr: 1,0.*"));
      CliToolResult produced =
          tools.runWithInput(
              ApacheCliTool.CONSOLE_PRODUCER, MESSAGES, (bootstrap + " --topic t").split(" "));
      assertEquals(0, produced.exitCode(), produced::toString);
      String consumed =
          run(
                  tools,
                  ApacheCliTool.CONSOLE_CONSUMER,
                  "--bootstrap-server 127.0.0.1:"
                      + apachePort
                      + " --topic t --from-beginning --max-messages 3 --timeout-ms 20000")
              .out();
      assertEquals(
          MESSAGES.stream().sorted().toList(), consumed.lines().sorted().toList(), consumed);
      assertFalse(castellan.output().contains("closed the connection"), castellan::output);
      assertTrue(zooKeeper.isAlive() && castellan.isAlive() && apache.isAlive());
    }
  }

  private static CliToolResult run(
      ApacheCliToolRunner tools, ApacheCliTool tool, String arguments) {
    CliToolResult run = tools.run(tool, arguments.split(" "));
    assertEquals(0, run.exitCode(), run::toString);
    return run;
  }
}
