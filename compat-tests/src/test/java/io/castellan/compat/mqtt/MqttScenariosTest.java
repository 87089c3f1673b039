package io.castellan.compat.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.castellan.compat.amqp.AmqpNode;
import io.castellan.compat.amqp.Product;
import io.castellan.compat.amqp.ProtocolPlugin;
import io.castellan.compat.amqp.SharedNodes;
import io.castellan.compat.amqp.Vhost;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Plays the scripts in {@code resources/mqtt}; see {@link MqttScript}. A heading names the protocol
 * levels of a scenario, and the originals on which the full matrix confirms it. {@code
 * -Dcastellan.mqtt.scenarios=REGEX} chooses among the tests' names.
 */
class MqttScenariosTest {
  private static final Pattern CHOSEN =
      Pattern.compile(System.getProperty("castellan.mqtt.scenarios", ""));
  private static final List<String> KEYS =
      List.of(
          "mqtt.allow_anonymous = false",
          "mqtt.vhost = devices",
          "mqtt.exchange = telemetry",
          "mqtt.prefetch = 2",
          "mqtt.max_session_expiry_interval_seconds = infinity",
          "mqtt.durable_queue_type = quorum",
          "mqtt.topic_alias_maximum = 1",
          "mqtt.max_packet_size_unauthenticated = 200",
          "mqtt.max_packet_size_authenticated = 1000",
          "mqtt.disconnect_on_unauthorized = false",
          "mqtt.ssl_cert_client_id_from = distinguished_name",
          "mqtt.sparkplug = true");

  private final Map<Product, AmqpNode> ownNodes = new EnumMap<>(Product.class);

  @TempDir Path directory;

  private interface Nodes {
    AmqpNode of(Product product) throws Exception;
  }

  @AfterEach
  void stopOwnNodes() {
    ownNodes.values().forEach(AmqpNode::close);
  }

  @TestFactory
  List<DynamicTest> withDefaults() throws IOException {
    return scenarios(
        Product::shared,
        "topics",
        "sessions",
        "delivery",
        "retained",
        "wills",
        "properties",
        "shared",
        "violations",
        "access",
        "queues");
  }

  @TestFactory
  List<DynamicTest> withOtherKeys() throws IOException {
    return scenarios(this::ownNode, "keys");
  }

  private AmqpNode ownNode(Product product) throws Exception {
    if (!ownNodes.containsKey(product)) {
      Path home = Files.createDirectory(directory.resolve(product.toString()));
      int tlsPort = FreePorts.free();
      List<String> config = new ArrayList<>(KEYS);
      config.add("mqtt.listeners.ssl.default = 127.0.0.1:" + tlsPort);
      config.addAll(SharedNodes.certificates().sslOptions());
      ownNodes.put(
          product,
          AmqpNode.start(
              product,
              home,
              List.of(ProtocolPlugin.MQTT.pluginName()),
              config,
              Map.of("mqtt/tls", tlsPort)));
    }
    return requireNonNull(ownNodes.get(product));
  }

  private List<DynamicTest> scenarios(Nodes nodes, String... files) throws IOException {
    List<DynamicTest> tests = new ArrayList<>();
    for (String file : files) {
      for (List<String> lines : read(file)) {
        String[] heading = lines.get(0).split(" \\| ", 3);
        String originals =
            CompatibilityMatrix.isFull() && heading.length > 2 ? heading[2] + " " : "";
        for (String server : (originals + Product.CASTELLAN).split(" ", -1)) {
          for (String level : levels(heading[1], lines.subList(1, lines.size()))) {
            String name = "%s, %s, level %s: %s".formatted(server, file, level, heading[0]);
            if (CHOSEN.matcher(name).find()) {
              tests.add(
                  DynamicTest.dynamicTest(
                      name,
                      () ->
                          play(
                              nodes,
                              server,
                              Integer.parseInt(level),
                              lines.subList(1, lines.size()))));
            }
          }
        }
      }
    }
    return tests;
  }

  /** CI plays only the highest level of a scenario whose steps are the same at all of them. */
  private static List<String> levels(String listed, List<String> steps) {
    List<String> all = List.of(listed.split(" ", -1));
    boolean differ = steps.stream().anyMatch(step -> step.matches("\\d:.*|.*\\|\\d.*"));
    return differ || CompatibilityMatrix.isFull() ? all : all.subList(all.size() - 1, all.size());
  }

  private void play(Nodes nodes, String server, int level, List<String> steps) throws Exception {
    if (server.equals("mosquitto")) {
      try (MqttTarget target = MqttTarget.mosquitto(directory)) {
        new MqttScript(target, level).play(steps);
      }
    } else {
      try (Vhost vhost = Vhost.create(nodes.of(Product.valueOf(server.toUpperCase(Locale.ROOT))));
          MqttTarget target = MqttTarget.of(vhost)) {
        new MqttScript(target, level).play(steps);
      }
    }
  }

  /** Returns each scenario's heading and steps. An indented line continues the one before it. */
  private static List<List<String>> read(String file) throws IOException {
    try (InputStream in =
        requireNonNull(MqttScenariosTest.class.getResourceAsStream("/mqtt/" + file + ".txt"))) {
      return Stream.of(
              new String(in.readAllBytes(), UTF_8).replaceAll("\n +", " ").split("(?m)^== ", -1))
          .skip(1)
          .map(text ->
              text.lines().filter(line -> !line.isEmpty() && !line.startsWith("#")).toList())
          .toList();
    }
  }
}
