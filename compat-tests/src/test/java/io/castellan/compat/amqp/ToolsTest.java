package io.castellan.compat.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the same session with each product's own tools, on a node that it may stop. */
@Tag("slow")
class ToolsTest {
  private static final String COLORS = "\u001b\\[\\d*m";

  @ParameterizedTest
  @EnumSource
  void toolsBehaveAlike(Product product, @TempDir Path directory) throws Exception {
    CompatibilityMatrix.sample(product == Product.CASTELLAN);
    try (AmqpNode node = AmqpNode.start(product, directory, List.of(), List.of())) {
      followsTheTranscript(node);
      closesAConnectionByItsPid(node);
      restoresExportedDefinitions(node, directory.resolve("definitions.json"));
      reportsItsStatus(node);

      assertEquals(
          69, run(node, "rabbitmqctl", "--erlang-cookie", "wrong", "list_users").exitCode());
      succeed(node, "stop_app");
      assertEquals(64, run(node, "rabbitmqctl", "status").exitCode());
      succeed(node, "shutdown");
      assertEquals(0, node.process().awaitExit());
      assertEquals(69, node.tool("rabbitmq-diagnostics", "ping").exitCode());
    }
  }

  private static void followsTheTranscript(AmqpNode node) throws Exception {
    Connection connection = node.factory().newConnection();
    Channel channel = connection.createChannel();
    channel.queueDeclare("jobs", true, false, false, Map.of("x-queue-type", "classic"));
    channel.queueBind("jobs", "amq.topic", "a.#");
    Messages.publish(channel, "jobs", "1", "2", "3");
    channel.basicQos(1);
    channel.basicConsume("jobs", false, "worker", (tag, delivery) -> {}, tag -> {});

    String expected;
    try (InputStream in = requireNonNull(ToolsTest.class.getResourceAsStream("/amqp/tools.txt"))) {
      expected = new String(in.readAllBytes(), UTF_8);
    }
    List<Executable> checks = new ArrayList<>();
    for (String step : expected.substring(2).split("(?m)^\\$ ", -1)) {
      String[] commandAndOutput = step.split("\n", 2);
      String command = commandAndOutput[0];
      CliToolResult result = run(node, command.split(" ", -1));
      String error = result.err().strip().replaceAll("\\s+", " ");
      String actual =
          sortRows(command, result.out()).replaceAll(COLORS, "")
              + (result.exitCode() == 0 ? "" : "exit " + result.exitCode() + ": " + error + "\n");
      checks.add(() -> assertEquals(commandAndOutput[1], actual, command));
    }
    assertAll(checks);
    assertFalse(connection.isOpen());
  }

  /** RabbitMQ lists users and vhosts in no particular order. */
  private static String sortRows(String command, String out) {
    if (out.isEmpty() || !command.matches(".* list_(users|vhosts).*")) {
      return out;
    }
    List<String> lines = new ArrayList<>(out.lines().toList());
    Collections.sort(lines.subList(command.contains(" -s") ? 0 : 2, lines.size()));
    return String.join("\n", lines) + "\n";
  }

  /** Does it as the tests of RabbitMQ's Java client do, through the script. */
  private static void closesAConnectionByItsPid(AmqpNode node) throws Exception {
    try (Connection other = node.factory().newConnection("other")) {
      Connection victim = node.factory().newConnection("victim");
      String pid =
          node.tool(
                  "rabbitmqctl",
                  "-n",
                  "rabbit@localhost",
                  "list_connections",
                  "-q",
                  "pid",
                  "peer_port",
                  "client_properties")
              .out()
              .lines()
              .filter(row -> row.contains("{\"connection_name\",\"victim\"}"))
              .findFirst()
              .orElseThrow()
              .split("\t", 2)[0];

      succeed(node, "close_connection", pid, "Closed via rabbitmqctl");

      Await.until("the connection closes", Duration.ofSeconds(30), () -> !victim.isOpen());
      String reason = String.valueOf(victim.getCloseReason().getReason());
      assertTrue(reason.contains("CONNECTION_FORCED - Closed via rabbitmqctl"), reason);
      assertTrue(other.isOpen());
    }
  }

  private static void restoresExportedDefinitions(AmqpNode node, Path file) throws Exception {
    succeed(node, "export_definitions", file.toString());
    Files.writeString(file, Files.readString(file).replace("\"short\"", "\"renamed\""));

    succeed(node, "import_definitions", file.toString());

    Await.until(
        "the imported policy",
        Duration.ofSeconds(30),
        () -> succeed(node, "list_policies").contains("renamed"));
  }

  private static void reportsItsStatus(AmqpNode node) throws Exception {
    String listener = "port: " + node.amqpPort() + ", protocol: amqp";
    String status = succeed(node, "status");
    for (String text :
        List.of(
            "Node name: rabbit@localhost",
            "watermark setting: 0.",
            "Virtual host count: 1",
            listener)) {
      assertTrue(status.contains(text), status);
    }
    String cluster = succeed(node, "cluster_status", "--formatter", "json");
    assertTrue(cluster.contains("\"running_nodes\":[\"rabbit@localhost\"]"), cluster);
    cluster = succeed(node, "cluster_status").replaceAll(COLORS, "");
    assertTrue(cluster.contains("Running Nodes\n\nrabbit@localhost\n\n"), cluster);
    assertTrue(cluster.contains(listener), cluster);
    assertTrue(cluster.contains("Flag: quorum_queue, state: enabled"), cluster);
    assertEquals(0, run(node, "rabbitmq-diagnostics", "check_port_connectivity").exitCode());
  }

  private static String succeed(AmqpNode node, String... arguments) throws Exception {
    List<String> line = new ArrayList<>(List.of("rabbitmqctl"));
    line.addAll(List.of(arguments));
    CliToolResult result = run(node, line.toArray(String[]::new));
    assertEquals(0, result.exitCode(), result.err());
    return result.out();
  }

  private static CliToolResult run(AmqpNode node, String... line) throws Exception {
    return node.command(line[0], Arrays.copyOfRange(line, 1, line.length));
  }
}
