package io.castellan.compat.amqp;

import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ServerLogErrorScanner;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.FreePorts;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One node of each product for all the tests in a JVM, because RabbitMQ is slow to start. */
public final class SharedNodes {
  public static final int MAX_MESSAGE_BYTES = 4 << 20;

  private static final List<String> PLUGINS =
      List.of(
          "rabbitmq_auth_mechanism_ssl",
          "rabbitmq_consistent_hash_exchange",
          "rabbitmq_prometheus",
          "rabbitmq_shovel_management");
  private static final TempServerDirectories WORKSPACE = new TempServerDirectories("amqp");
  private static final Map<Product, AmqpNode> NODES = new EnumMap<>(Product.class);
  private static final Map<Product, Exception> FAILURES = new EnumMap<>(Product.class);
  private static @Nullable TestCertificates certificates;
  private static int checkedLogLength;

  static {
    Runtime.getRuntime().addShutdownHook(new Thread(SharedNodes::end, "end-amqp-nodes"));
  }

  private SharedNodes() {}

  static synchronized AmqpNode get(Product product) {
    if (!NODES.containsKey(product) && !FAILURES.containsKey(product)) {
      try {
        NODES.put(product, start(product));
      } catch (Exception e) {
        FAILURES.put(product, e); // Or each further test would wait for another failed start.
      }
    }
    AmqpNode node = NODES.get(product);
    if (node == null) {
      throw new IllegalStateException(product + " did not start", FAILURES.get(product));
    }
    return node;
  }

  public static synchronized TestCertificates certificates() throws Exception {
    if (certificates == null) {
      certificates = TestCertificates.generate(WORKSPACE.directory("tls"));
    }
    return certificates;
  }

  /** Fails if the shared Castellan has logged an error or a buffer leak since the last call. */
  static synchronized void checkLog() {
    AmqpNode node = NODES.get(Product.CASTELLAN);
    if (node != null && !node.processes().isEmpty()) {
      String output = node.process().output();
      int start = checkedLogLength;
      checkedLogLength = output.lastIndexOf('\n') + 1;
      ServerLogErrorScanner.of().check("castellan", output.substring(start, checkedLogLength));
    }
  }

  private static AmqpNode start(Product product) throws Exception {
    if (!product.runningPorts().isEmpty()) {
      String[] ports = product.runningPorts().split(",", 2);
      return AmqpNode.running(product, Integer.parseInt(ports[0]), Integer.parseInt(ports[1]));
    }
    int tlsPort = FreePorts.free();
    int prometheusPort = FreePorts.free();
    TestCertificates tls = certificates();
    List<String> config =
        new ArrayList<>(
            List.of(
                "listeners.ssl.default = 127.0.0.1:" + tlsPort,
                "auth_mechanisms.1 = PLAIN",
                "auth_mechanisms.2 = AMQPLAIN",
                "auth_mechanisms.3 = ANONYMOUS",
                "auth_mechanisms.4 = EXTERNAL",
                "auth_mechanisms.5 = RABBIT-CR-DEMO",
                "max_message_size = " + MAX_MESSAGE_BYTES,
                "mqtt.max_packet_size_authenticated = " + MAX_MESSAGE_BYTES,
                "prometheus.tcp.ip = 127.0.0.1",
                "prometheus.tcp.port = " + prometheusPort));
    config.addAll(tls.sslOptions());
    List<String> plugins = new ArrayList<>(PLUGINS);
    Map<String, Integer> ports =
        new HashMap<>(Map.of("tls", tlsPort, "prometheus", prometheusPort));
    for (ProtocolPlugin plugin : ProtocolPlugin.values()) {
      int port = FreePorts.free();
      plugins.add(plugin.pluginName());
      ports.put(plugin + "/tls", port);
      config.addAll(plugin.tlsListener(port, tls));
    }
    AmqpNode node =
        AmqpNode.start(product, WORKSPACE.directory(product.toString()), plugins, config, ports);
    node.processes().forEach(process -> ProcessLeakCheck.exempt(process.pid()));
    return node;
  }

  private static void end() {
    NODES.values().forEach(node -> node.processes().forEach(TestServer::kill));
    WORKSPACE.close();
  }
}
