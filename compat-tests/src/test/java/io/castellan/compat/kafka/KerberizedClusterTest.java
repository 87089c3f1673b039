package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.Jvm;
import io.castellan.compat.harness.Kdc;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockServers;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.ToolRun;
import io.castellan.compat.harness.ToolRunner;
import io.castellan.compat.harness.Waiting;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests Kerberos authentication between a Castellan broker and an Apache Kafka broker, from both to
 * Apache ZooKeeper, and from clients to the brokers.
 */
@ExtendWith(LeakCheck.class)
@EnabledIf("io.castellan.compat.harness.Matrix#isFull")
class KerberizedClusterTest {
  private static final List<String> THREE = List.of("one", "two", "three");

  private static List<String> broker(int id, int port) {
    String listeners =
        "PLAINTEXT://127.0.0.1:%d,SASL_PLAINTEXT://localhost:%d".formatted(port, port(id));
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

  private static final int[] SECURED = {Ports.free(), Ports.free()};

  private static int port(int id) {
    return SECURED[id];
  }

  @Test
  void brokersZooKeeperAndClientsAuthenticateWithKerberos(@TempDir Path directory)
      throws Exception {
    try (Kdc kdc = new Kdc(Files.createDirectory(directory.resolve("kdc")))) {
      String broker = kdc.login("kafka/localhost");
      Path jaas =
          Files.writeString(
              directory.resolve("jaas.conf"),
              "Server { %s };%nKafkaServer { %s };%nClient { %s };%nKafkaClient { %s };%n"
                  .formatted(kdc.login("zookeeper/localhost"), broker, broker, kdc.login("alice")));
      List<String> options = List.of(kdc.option(), "-Djava.security.auth.login.config=" + jaas);
      List<String> jvm = new ArrayList<>(Jvm.LIGHT);
      jvm.addAll(options);
      int client = Ports.free();
      String connect = "localhost:" + client;
      int first = Ports.free();
      int second = Ports.free();
      try (ServerProcess zooKeeper =
              StockServers.zooKeeper(
                  StockRelease.ZOOKEEPER_3_9_6,
                  Files.createDirectory(directory.resolve("zk")),
                  client,
                  List.of(
                      "authProvider.sasl="
                          + "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
                      "kerberos.removeHostFromPrincipal=true",
                      "kerberos.removeRealmFromPrincipal=true"),
                  jvm);
          ServerProcess ours =
              CastellanProcess.kafka(
                  Files.createDirectory(directory.resolve("ours")),
                  first,
                  connect,
                  broker(0, first),
                  jvm);
          ServerProcess stock =
              StockServers.kafka(
                  StockRelease.KAFKA_3_4_1,
                  Files.createDirectory(directory.resolve("stock")),
                  second,
                  connect,
                  broker(1, second),
                  jvm)) {
        for (StockRelease release :
            List.of(
                StockRelease.KAFKA_3_9_2,
                StockRelease.KAFKA_0_10_2_2,
                StockRelease.KAFKA_0_9_0_1)) {
          try (ToolRunner tools = new ToolRunner(StockRelease.KAFKA_3_9_2);
              ToolRunner clients = new ToolRunner(release).with(options)) {
            exchange(directory, tools, clients, "127.0.0.1:" + first);
          }
        }
        assertTrue(zooKeeper.isAlive() && ours.isAlive() && stock.isAlive());
      }
    }
  }

  private static void exchange(Path directory, ToolRunner tools, ToolRunner clients, String plain)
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
        StockTool.TOPICS,
        "--bootstrap-server",
        plain,
        "--create",
        "--topic",
        topic,
        "--replica-assignment",
        "0:1,1:0");
    Waiting.until(
        "both replicas to be in sync",
        Duration.ofSeconds(60),
        () ->
            run(
                    tools,
                    StockTool.TOPICS,
                    "--bootstrap-server",
                    plain,
                    "--describe",
                    "--topic",
                    topic)
                .out()
                .matches("(?s).*Isr: 0,1.*Isr: 1,0.*"));
    ToolRun produced =
        clients.runWithInput(
            StockTool.CONSOLE_PRODUCER,
            THREE,
            "--broker-list",
            "localhost:" + port(0),
            "--topic",
            topic,
            "--producer.config",
            config.toString());
    assertEquals(0, produced.exitCode(), produced::toString);
    List<String> consuming =
        new ArrayList<>(
            List.of(
                "--bootstrap-server",
                "localhost:" + port(0),
                "--topic",
                topic,
                "--consumer.config",
                config.toString(),
                "--from-beginning",
                "--max-messages",
                "3",
                "--timeout-ms",
                "20000"));
    if (clients.release() == StockRelease.KAFKA_0_9_0_1) {
      consuming.add("--new-consumer");
    }
    String consumed =
        run(clients, StockTool.CONSOLE_CONSUMER, consuming.toArray(String[]::new)).out();
    assertEquals(THREE.stream().sorted().toList(), consumed.lines().sorted().toList(), consumed);
  }

  private static ToolRun run(ToolRunner tools, StockTool tool, String... arguments) {
    ToolRun run = tools.run(tool, arguments);
    assertEquals(0, run.exitCode(), run::toString);
    return run;
  }
}
