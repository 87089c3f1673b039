package io.castellan.server.tool.init;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.amqp.AmqpServer;
import io.castellan.server.tool.commandtree.CommandRun;
import io.castellan.server.tool.init.PlannedNode.Port;
import io.castellan.testing.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One node of {@code castellan init}, with and without MQTT and STOMP. */
@Tag("slow")
class MqttStompNodeTest {
  private final int offset =
      FreePorts.offset(
          Port.used(true, true, false).stream()
              .filter(port -> port != Port.AMQP_TOOLS)
              .mapToInt(port -> port.standard)
              .toArray());

  @TempDir Path root;

  @Test
  void amqpAloneLoadsNoClassOfThem() throws Exception {
    Path log = root.resolve("classes");
    try (var node =
        new NodeProcess(root, List.of("-Xlog:class+load:file=" + log + ":none"), init("--amqp"))) {
      node.awaitReady();

      List<String> classes =
          Files.readAllLines(log).stream().map(line -> line.split(" ", 2)[0]).toList();
      assertTrue(classes.contains(AmqpServer.class.getName()));
      assertEquals(
          List.of(),
          classes.stream()
              .filter(name ->
                  name.matches(".*([Mm]qtt|\\.stomp\\.|Stomp|(?i:websocket)|\\.listener\\.Web).*"))
              .toList());
    }
  }

  @Test
  void theSmokeTestUsesThemOverTls() throws Exception {
    String properties = init("--mqtt");
    // The offset would move STOMP's usual port beyond 65535.
    int stomp = FreePorts.free();
    append(
        "rabbitmq.conf",
        "stomp.listeners.tcp = none\nweb_stomp.tcp.port = 0\nstomp.listeners.ssl.1 = " + stomp);
    try (var node = new NodeProcess(root, List.of(), properties, "--stomp")) {
      assertEquals(List.of(), node.awaitReady());
      assertTrue(node.ports().contains(Port.WEB_MQTT.standard + offset));

      for (String option : List.of("--wait=60", "--vhost=/")) {
        assertLinesMatch(
            Stream.of("Kafka: ok.*", "MQTT: ok.*", "STOMP: ok.*"),
            smokeTest(stomp, option).out().lines());
      }
      CommandRun refused = smokeTest(stomp, "--vhost=missing\\c");
      assertEquals(1, refused.exitCode());
      assertLinesMatch(
          Stream.of(
              "Kafka: ok.*", "MQTT: FAILED.*REFUSED.*--vhost.*", "STOMP: FAILED.*missing\\\\+c.*"),
          refused.out().lines());
    }
  }

  private CommandRun smokeTest(int stomp, String option) throws InterruptedException {
    return CommandRun.of(
        "smoke-test",
        "--command-config=" + root.resolve("prod/admin.properties"),
        "--mqtt-uri=mqtts://127.0.0.1:" + (Port.MQTT.standard + offset),
        "--stomp-uri=stomps://127.0.0.1:" + stomp,
        option);
  }

  /** Returns the option that names the node's file. */
  private String init(String option) throws Exception {
    CommandRun run =
        CommandRun.of(
            "init",
            "--dir=" + root.resolve("prod"),
            "--no-profile",
            "--hosts=127.0.0.1",
            "--port-offset=" + offset,
            option);
    assertEquals(0, run.exitCode(), run.err());
    append("rabbitmq-env.conf", "DIST_PORT=0");
    return "--server-properties=" + root.resolve("prod/node-1/server.properties");
  }

  private void append(String file, String text) throws Exception {
    Files.writeString(root.resolve("prod/node-1/" + file), text, StandardOpenOption.APPEND);
  }
}
