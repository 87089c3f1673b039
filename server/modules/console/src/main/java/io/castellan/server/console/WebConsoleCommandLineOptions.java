package io.castellan.server.console;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.WebConsoleZkConnectionConfig;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Parses the command line of {@code castellan console}. */
public final class WebConsoleCommandLineOptions {
  /** The text of {@code --help}. */
  public static final String USAGE =
      """
      usage: castellan console [--bootstrap-server HOST:PORT,…] [--zookeeper HOST:PORT,…[/CHROOT]] [OPTION]…

      Runs the web console alone, for a Castellan or Apache cluster, until SIGTERM or Ctrl-C.

        --bootstrap-server HOST:PORT  One or more brokers, Castellan or Apache Kafka 2.4 or later
        --zookeeper HOST:PORT         One or more ZooKeeper servers, with the chroot of Kafka's znodes if there is one
        --listener HOST:PORT          The address to serve (default: 127.0.0.1:8048)
        --command-config FILE         Client properties, as for Apache Kafka's tools: security.protocol, ssl.* and sasl.*
        --read-only                   Refuse every change
        --override key=value          Set any castellan.console.* key (repeatable)

      At least one of --bootstrap-server and --zookeeper is required.

      Exit codes: 1 failure, 2 invalid arguments, 143 after SIGTERM.
      """;

  private static final List<String> OPTIONS_WITH_VALUE =
      List.of("--bootstrap-server", "--zookeeper", "--listener", "--command-config", "--override");
  private static final int KAFKA_PORT = 9092;

  private WebConsoleCommandLineOptions() {}

  /**
   * Parses the command-line arguments of {@code castellan console} into a web console config.
   *
   * @throws ConfigException naming the invalid argument
   */
  public static ConsoleConfig parse(List<String> arguments) {
    Map<String, String> entries = new TreeMap<>(Map.of(ConsoleConfig.LISTENER, "127.0.0.1:8048"));
    List<HostPort> brokers = new ArrayList<>();
    WebConsoleZkConnectionConfig zooKeeper = null;
    for (Iterator<String> remaining = arguments.iterator(); remaining.hasNext(); ) {
      String[] option = remaining.next().split("=", 2);
      String name = option[0];
      if (name.equals("--read-only") && option.length == 1) {
        entries.put(ConsoleConfig.PREFIX + "read.only", "true");
        continue;
      }
      if (!OPTIONS_WITH_VALUE.contains(name)) {
        throw new ConfigException("unknown option " + name + ". See castellan console --help");
      }
      if (option.length == 1 && !remaining.hasNext()) {
        throw new ConfigException(name + " requires a value. See castellan console --help");
      }
      String value = option.length == 2 ? option[1] : remaining.next();
      switch (name) {
        case "--bootstrap-server" -> {
          for (String server : value.split(",", -1)) {
            brokers.add(HostPort.parse(name, server.strip(), KAFKA_PORT));
          }
        }
        case "--zookeeper" -> zooKeeper = WebConsoleZkConnectionConfig.parse(value);
        case "--listener" -> entries.put(ConsoleConfig.LISTENER, value);
        case "--command-config" -> entries.put(ConsoleConfig.PREFIX + "command.config", value);
        default -> addOverride(entries, value);
      }
    }
    if (brokers.isEmpty() && zooKeeper == null) {
      throw new ConfigException("no cluster given. Pass --bootstrap-server, --zookeeper, or both");
    }
    return ConsoleConfig.standalone(entries, brokers, zooKeeper);
  }

  private static void addOverride(Map<String, String> entries, String override) {
    String[] pair = override.split("=", 2);
    if (pair.length != 2) {
      throw new ConfigException("--override: " + override + " is not in the format key=value");
    }
    entries.put(pair[0].strip(), pair[1]);
  }
}
