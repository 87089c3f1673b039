package io.castellan.server.tool.localcluster;

import io.castellan.server.config.ConfigException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The servers of a local cluster, with their ports and directories. Ids start at 1.
 *
 * @param brokers false for a ZooKeeper ensemble alone
 * @param node the only server to run, or 0 for all
 */
public record LocalLayout(
    boolean brokers,
    int count,
    int offset,
    int node,
    boolean kraft,
    boolean registry,
    boolean amqp,
    boolean mqtt,
    boolean stomp,
    @Nullable Path rabbitmqConf) {

  /** The ports of the first server. Each further server has the next ones. */
  enum Port {
    MQTT(1883),
    ZOOKEEPER(2181),
    QUORUM(2888),
    ELECTION(3888),
    AMQP(5672),
    CONSOLE(8048),
    REGISTRY(8081),
    BROKER(9092),
    CONTROLLER(9192),
    MANAGEMENT(15672),
    PROMETHEUS(15692),
    // RabbitMQ's ports for WebSocket are the management ports of the third and fourth server.
    WEB_MQTT(15711),
    WEB_STOMP(15721),
    STOMP(61613);

    private final int first;

    Port(int first) {
      this.first = first;
    }
  }

  /**
   * Parses the options as bin/castellan passes them: {@code --cluster N} or {@code --ensemble N}
   * first, and each value as a word of its own.
   *
   * @throws ConfigException naming the option
   */
  public static LocalLayout parse(List<String> arguments) {
    Iterator<String> words = arguments.iterator();
    String kind = words.next();
    boolean brokers = kind.equals("--cluster");
    int count = number(kind, words.next(), 1, 9);
    boolean mqtt = arguments.contains("--mqtt");
    boolean stomp = arguments.contains("--stomp");
    boolean amqp =
        mqtt || stomp || arguments.contains("--amqp") || arguments.contains("--rabbitmq-conf");
    int offset = 0;
    int node = 0;
    Path conf = null;
    while (words.hasNext()) {
      String option = words.next();
      switch (option) {
        case "--port-offset" ->
            offset = number(option, words.next(), 0, stomp ? 3900 : amqp ? 49_000 : 50_000);
        case "--node" -> node = number(option, words.next(), 1, count);
        case "--kraft", "--amqp", "--mqtt", "--stomp", "--schema-registry", "--rabbitmq-conf" -> {
          if (!brokers) {
            throw new ConfigException(
                option + " needs brokers. Use --cluster in place of --ensemble");
          }
          if (option.equals("--rabbitmq-conf")) {
            conf = Path.of(words.next());
          }
        }
        default ->
            throw new ConfigException(
                "%s cannot be used with %s. The only other options are --port-offset, --node, --kraft, --amqp, --mqtt, --stomp, --rabbitmq-conf and --schema-registry"
                    .formatted(option, kind));
      }
    }
    if (conf != null && !Files.isRegularFile(conf)) {
      throw new ConfigException(conf + ": no such file");
    }
    return new LocalLayout(
        brokers,
        count,
        offset,
        node,
        arguments.contains("--kraft"),
        arguments.contains("--schema-registry"),
        amqp,
        mqtt,
        stomp,
        conf);
  }

  private static int number(String option, String text, int min, int max) {
    int value = text.matches("\\d{1,5}") ? Integer.parseInt(text) : -1;
    if (value < min || value > max) {
      throw new ConfigException(
          option + " requires a number from " + min + " to " + max + ", not " + text);
    }
    return value;
  }

  List<Integer> ids() {
    return IntStream.rangeClosed(1, count).boxed().toList();
  }

  int port(Port port, int id) {
    return port.first + offset + id - 1;
  }

  String address(Port port, int id) {
    return "127.0.0.1:" + port(port, id);
  }

  /** Returns the ports without which a server does not start. */
  List<Port> requiredPorts() {
    List<Port> ports =
        new ArrayList<>(
            kraft ? List.of(Port.CONTROLLER) : List.of(Port.ZOOKEEPER, Port.QUORUM, Port.ELECTION));
    if (brokers) {
      ports.add(Port.BROKER);
    }
    if (amqp) {
      ports.add(Port.AMQP);
    }
    if (mqtt) {
      ports.addAll(List.of(Port.MQTT, Port.WEB_MQTT));
    }
    if (stomp) {
      ports.addAll(List.of(Port.STOMP, Port.WEB_STOMP));
    }
    if (registry) {
      ports.add(Port.REGISTRY);
    }
    return ports;
  }

  /** Returns the value of {@code zookeeper.connect} or {@code controller.quorum.voters}. */
  String quorum() {
    return String.join(
        ",",
        ids().stream()
            .map(
                id -> kraft ? id + "@" + address(Port.CONTROLLER, id) : address(Port.ZOOKEEPER, id))
            .toList());
  }

  /** Returns a relative path that differs between layouts, so that they can run side by side. */
  Path directory() {
    return Path.of("data", (kraft ? "kraft-" : "") + kind() + "-" + count + suffix());
  }

  Path file(int id, String name) {
    return directory().resolve(Integer.toString(id)).resolve(name);
  }

  String amqpNode(int id) {
    return "rabbit" + id + suffix() + "@localhost";
  }

  /** Returns the options that select the same directory. */
  String options() {
    return "--"
        + kind()
        + " "
        + count
        + (kraft ? " --kraft" : "")
        + (offset == 0 ? "" : " --port-offset " + offset);
  }

  private String kind() {
    return brokers ? "cluster" : "ensemble";
  }

  private String suffix() {
    return offset == 0 ? "" : "-" + offset;
  }
}
