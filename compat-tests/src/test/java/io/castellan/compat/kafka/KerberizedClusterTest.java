package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.EmbeddedKdc;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests Kerberos authentication between a Castellan broker and an Apache Kafka broker, from both to
 * Apache ZooKeeper, and from clients to the brokers.
 */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
@ZooKeeperOnly
class KerberizedClusterTest {
  private static final List<String> MESSAGES = List.of("one", "two", "three");

  private static List<String> brokerConfig(int id, int port) {
    String listeners =
        "PLAINTEXT://127.0.0.1:%d,SASL_PLAINTEXT://localhost:%d".formatted(port, saslPort(id));
    return List.of(
        "broker.id=" + id,
        "listeners=" + listeners,
        "advertised.listeners=" + listeners,
        "inter.broker.protocol.version=3.4",
        "security.inter.broker.protocol=SASL_PLAINTEXT",
        "sasl.mechanism.inter.broker.protocol=GSSAPI",
        "sasl.enabled.mechanisms=GSSAPI",
        "sasl.kerberos.service.name=kafka",
        "zookeeper.set.acl=true",
        "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
        "super.users=User:kafka;User:ANONYMOUS;User:alice");
  }

  private static final int[] SASL_PORTS = {FreePorts.free(), FreePorts.free()};

  private static int saslPort(int id) {
    return SASL_PORTS[id];
  }

  @Test
  void brokersZooKeeperAndClientsAuthenticateWithKerberos(@TempDir Path directory)
      throws Exception {
    try (EmbeddedKdc kdc = new EmbeddedKdc(Files.createDirectory(directory.resolve("kdc")))) {
      String brokerLogin = kdc.createJaasLogin("kafka/localhost");
      Path jaas =
          Files.writeString(
              directory.resolve("jaas.conf"),
              "Server { %s };%nKafkaServer { %s };%nClient { %s };%nKafkaClient { %s };%n"
                  .formatted(
                      kdc.createJaasLogin("zookeeper/localhost"),
                      brokerLogin,
                      brokerLogin,
                      kdc.createJaasLogin("alice")));
      List<String> options = List.of(kdc.jvmOption(), "-Djava.security.auth.login.config=" + jaas);
      List<String> jvm = new ArrayList<>(JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
      jvm.addAll(options);
      int zooKeeperPort = FreePorts.free();
      String connect = "localhost:" + zooKeeperPort;
      int castellanPort = FreePorts.free();
      int apachePort = FreePorts.free();
      try (TestServer zooKeeper =
              ApacheServerLauncher.zooKeeper(
                  ApacheRelease.ZOOKEEPER_3_9_6,
                  Files.createDirectory(directory.resolve("zk")),
                  zooKeeperPort,
                  List.of(
                      "authProvider.sasl="
                          + "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
                      "kerberos.removeHostFromPrincipal=true",
                      "kerberos.removeRealmFromPrincipal=true"),
                  jvm);
          TestServer castellan =
              CastellanLauncher.kafka(
                  Files.createDirectory(directory.resolve("castellan")),
                  castellanPort,
                  connect,
                  brokerConfig(0, castellanPort),
                  jvm);
          TestServer apache =
              ApacheServerLauncher.kafka(
                  ApacheRelease.KAFKA_3_4_1,
                  Files.createDirectory(directory.resolve("apache")),
                  apachePort,
                  connect,
                  brokerConfig(1, apachePort),
                  jvm)) {
        for (ApacheRelease release :
            List.of(
                ApacheRelease.KAFKA_3_9_2,
                ApacheRelease.KAFKA_0_10_2_2,
                ApacheRelease.KAFKA_0_9_0_1)) {
          try (ApacheCliToolRunner tools = new ApacheCliToolRunner(ApacheRelease.KAFKA_3_9_2);
              ApacheCliToolRunner clients =
                  new ApacheCliToolRunner(release).withJvmOptions(options)) {
            produceAndConsume(directory, tools, clients, "127.0.0.1:" + castellanPort);
          }
        }
        assertTrue(zooKeeper.isAlive() && castellan.isAlive() && apache.isAlive());
      }
    }
  }

  private static void produceAndConsume(
      Path directory,
      ApacheCliToolRunner tools,
      ApacheCliToolRunner clients,
      String plaintextBootstrap)
      throws Exception {
    String topic = clients.release().id();
    Path config =
        Files.writeString(
            directory.resolve(topic + ".properties"),
            """
            security.protocol=SASL_PLAINTEXT
            sasl.mechanism=GSSAPI
            sasl.kerberos.service.name=kafka
            """);
    run(
        tools,
        ApacheCliTool.TOPICS,
        "--bootstrap-server",
        plaintextBootstrap,
        "--create",
        "--topic",
        topic,
        "--replica-assignment",
        "0:1,1:0");
    Await.until(
        "both replicas to be in sync",
        Duration.ofSeconds(60),
        () ->
            tools
                .run(
                    ApacheCliTool.TOPICS,
                    "--bootstrap-server",
                    plaintextBootstrap,
                    "--describe",
                    "--topic",
                    topic)
                .out()
                .matches("(?s).*Isr: 0,1.*Isr: 1,0.*"));
    CliToolResult produced =
        clients.runWithInput(
            ApacheCliTool.CONSOLE_PRODUCER,
            MESSAGES,
            "--broker-list",
            "localhost:" + saslPort(0),
            "--topic",
            topic,
            "--producer.config",
            config.toString());
    assertEquals(0, produced.exitCode(), produced::toString);
    List<String> consumerArguments =
        new ArrayList<>(
            List.of(
                "--bootstrap-server",
                "localhost:" + saslPort(0),
                "--topic",
                topic,
                "--consumer.config",
                config.toString(),
                "--from-beginning",
                "--max-messages",
                "3",
                "--timeout-ms",
                "20000"));
    if (clients.release() == ApacheRelease.KAFKA_0_9_0_1) {
      consumerArguments.add("--new-consumer");
    }
    String consumed =
        run(clients, ApacheCliTool.CONSOLE_CONSUMER, consumerArguments.toArray(String[]::new))
            .out();
    assertEquals(MESSAGES.stream().sorted().toList(), consumed.lines().sorted().toList(), consumed);
  }

  private static CliToolResult run(
      ApacheCliToolRunner tools, ApacheCliTool tool, String... arguments) {
    CliToolResult run = tools.run(tool, arguments);
    assertEquals(0, run.exitCode(), run::toString);
    return run;
  }
}
