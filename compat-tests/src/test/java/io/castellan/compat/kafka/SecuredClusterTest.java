package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import java.io.IOException;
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
 * Tests a Castellan broker and an Apache Kafka broker that replicate over SASL_SSL and connect to
 * Castellan's ZooKeeper over TLS.
 */
@ExtendWith(LeakCheck.class)
@EnabledIf("io.castellan.compat.harness.Matrix#isFull")
class SecuredClusterTest {
  private static final List<String> THREE = List.of("one", "two", "three");

  private static List<String> stores(String prefix, Certified own, Path trust) {
    return List.of(
        prefix + "keystore.location=" + own.keys(),
        prefix + "keystore.password=" + Certified.PASSWORD,
        prefix + "keystore.type=PKCS12",
        prefix + "truststore.location=" + trust,
        prefix + "truststore.password=" + Certified.PASSWORD,
        prefix + "truststore.type=PKCS12");
  }

  private static List<String> broker(int id, int port, Certified own, Path trust) {
    String listeners = "PLAINTEXT://127.0.0.1:" + port + ",SASL_SSL://127.0.0.1:" + Ports.free();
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
    // KIP-368: many SASL sessions expire during the test, and no inter-broker request may fail
    // because of that.
    lines.add("listener.name.sasl_ssl.plain.connections.max.reauth.ms=3000");
    lines.add("authorizer.class.name=kafka.security.authorizer.AclAuthorizer");
    lines.add("super.users=User:broker;User:ANONYMOUS");
    lines.addAll(stores("ssl.", own, trust));
    lines.addAll(stores("zookeeper.ssl.", own, trust));
    lines.add("zookeeper.ssl.client.enable=true");
    lines.add("zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty");
    return lines;
  }

  @Test
  void castellanAndApacheBrokersReplicateOverSaslSsl(@TempDir Path directory) throws IOException {
    Certified own = Certified.make(directory, "member");
    Path trust = Certified.trusting(directory.resolve("trust.p12"), own);
    int tls = Ports.free();
    int first = Ports.free();
    int second = Ports.free();
    String connect = "localhost:" + tls;
    try (ServerProcess zooKeeper =
            CastellanProcess.zooKeeper(
                Files.createDirectory(directory.resolve("zk")),
                Ports.free(),
                "secureClientPort=" + tls,
                "ssl.keyStore.location=" + own.keys(),
                "ssl.keyStore.password=" + Certified.PASSWORD,
                "ssl.trustStore.location=" + trust,
                "ssl.trustStore.password=" + Certified.PASSWORD);
        ServerProcess ours =
            CastellanProcess.kafka(
                Files.createDirectory(directory.resolve("ours")),
                first,
                connect,
                broker(0, first, own, trust).toArray(String[]::new));
        ServerProcess stock =
            StockServers.kafka(
                StockRelease.KAFKA_3_4_1,
                Files.createDirectory(directory.resolve("stock")),
                second,
                connect,
                broker(1, second, own, trust),
                Jvm.LIGHT);
        ToolRunner tools = new ToolRunner(StockRelease.KAFKA_3_9_2)) {
      String bootstrap = "--bootstrap-server 127.0.0.1:" + first;
      run(tools, StockTool.TOPICS, bootstrap + " --create --topic t --replica-assignment 0:1,1:0");
      Waiting.until(
          "both replicas to be in sync",
          Duration.ofSeconds(60),
          () ->
              // The tool may contact either broker, and one may not know the topic yet.
              tools
                  .run(StockTool.TOPICS, (bootstrap + " --describe --topic t").split(" "))
                  .out()
                  .matches("(?s).*Isr: 0,1.*Isr: 1,0.*"));
      ToolRun produced =
          tools.runWithInput(
              StockTool.CONSOLE_PRODUCER, THREE, (bootstrap + " --topic t").split(" "));
      assertEquals(0, produced.exitCode(), produced::toString);
      String consumed =
          run(
                  tools,
                  StockTool.CONSOLE_CONSUMER,
                  "--bootstrap-server 127.0.0.1:"
                      + second
                      + " --topic t --from-beginning --max-messages 3 --timeout-ms 20000")
              .out();
      assertEquals(THREE.stream().sorted().toList(), consumed.lines().sorted().toList(), consumed);
      assertFalse(ours.output().contains("closed the connection"), ours::output);
      assertTrue(zooKeeper.isAlive() && ours.isAlive() && stock.isAlive());
    }
  }

  private static ToolRun run(ToolRunner tools, StockTool tool, String arguments) {
    ToolRun run = tools.run(tool, arguments.split(" "));
    assertEquals(0, run.exitCode(), run::toString);
    return run;
  }
}
