package io.castellan.server.console;

import io.castellan.server.cli.ClusterOptions;
import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.cli.CommandLineParser;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Profiles;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConsoleClusters;
import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.config.WebConsoleZkConnectionConfig;
import io.castellan.server.ops.schemas.RegistryConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The command line of {@code castellan console}. The options are methods so that they apply in the
 * order given: {@code --override} can set the same keys as the others.
 */
@Command(
    name = "console",
    customSynopsis =
        "castellan console [--bootstrap-server HOST:PORT,…] [--zookeeper HOST:PORT,…[/CHROOT]] [--rabbitmq URL] [--cluster NAME=FILE]… [OPTION]…",
    description =
        "Runs the web console alone, for a Castellan, Apache or RabbitMQ cluster, until SIGTERM or Ctrl-C.",
    footer = {
      "Without --bootstrap-server, --zookeeper, --rabbitmq and --cluster, it shows the cluster of the profile or file.%n",
      "Exit codes: 1 failure, 2 invalid arguments, 143 after SIGTERM."
    })
public final class ConsoleOptions {
  private static final String COMMAND_CONFIG = ConsoleConfig.PREFIX + "command.config";

  private final Map<String, String> entries =
      new TreeMap<>(Map.of(ConsoleConfig.LISTENER, "127.0.0.1:8048"));
  private final List<HostPort> brokers = new ArrayList<>();
  private final Map<String, Path> clusters = new LinkedHashMap<>();
  private @Nullable WebConsoleZkConnectionConfig zooKeeper;

  @Option(
      names = "--profile",
      order = 5,
      paramLabel = "PROFILE",
      description = "A profile, in place of --bootstrap-server and --command-config")
  @Nullable String profile;

  /** Returns the text of {@code --help}. */
  public static String usage() {
    return CommandLineParser.usage(new ConsoleOptions());
  }

  /** Parses the arguments as for a user without profiles. */
  public static ConsoleConfig parse(List<String> arguments) {
    return parse(arguments, new Invocation(Terminal.silent(), Map.of()));
  }

  /**
   * Parses the arguments into a console config.
   *
   * @throws ConfigException naming the invalid argument
   */
  public static ConsoleConfig parse(List<String> arguments, Invocation call) {
    var options = new ConsoleOptions();
    CommandLineParser.parse(options, arguments);
    if (options.profile != null || !options.hasCluster()) {
      options.findBrokers(call);
    }
    if (!options.clusters.isEmpty()) {
      return ConsoleClusters.read(
          options.entries, options.brokers, options.zooKeeper, options.clusters);
    }
    if (!options.hasCluster()) {
      throw new ConfigException(
          "no cluster given. Pass --bootstrap-server, --profile, --zookeeper, --rabbitmq or --cluster");
    }
    return ConsoleConfig.standalone(options.entries, options.brokers, options.zooKeeper);
  }

  private boolean hasCluster() {
    return !brokers.isEmpty()
        || zooKeeper != null
        || !clusters.isEmpty()
        || !entries.getOrDefault(ConsoleConfig.AMQP_URL, "").isBlank();
  }

  private void findBrokers(Invocation call) {
    String file = entries.get(COMMAND_CONFIG);
    String servers =
        brokers.isEmpty()
            ? null
            : String.join(",", brokers.stream().map(HostPort::toString).toList());
    ClusterTarget target = ClusterOptions.choice(servers, file, profile).resolve(call);
    if (target.source() == ClusterTarget.Source.DEFAULT) {
      return;
    } else if (target.source() == ClusterTarget.Source.AMBIENT
        && entries.containsKey(
            ConsoleConfig.AMQP_URL)) { // An empty --rabbitmq does not ask for the current profile.
      return;
    }
    if (file == null) {
      Profiles profiles = new Profiles(call.environment());
      entries.put(
          COMMAND_CONFIG,
          profiles
              .file(profile != null ? profile : Objects.requireNonNull(profiles.ambient()))
              .toString());
    } else if (!Files.isRegularFile(Path.of(file))) { // The console's config reads it again.
      throw new ConfigException("--command-config is a pipe, so add --bootstrap-server");
    }
    call.announce(target);
    brokers.clear();
    brokers.addAll(target.servers());
    findRegistry(target, call.terminal());
  }

  /** The profile's own login is left out, because every user of the console would act with it. */
  private void findRegistry(ClusterTarget target, Terminal terminal) {
    String urls = target.properties().getOrDefault(RegistryConnection.URL_KEY, "");
    if (urls.isBlank() || entries.containsKey(ConsoleConfig.REGISTRY_URL)) {
      return;
    }
    HttpUrl url = RegistryConnection.parseUrls(RegistryConnection.URL_KEY, urls).get(0);
    entries.put(ConsoleConfig.REGISTRY_URL, url + url.target());
    String login = target.properties().getOrDefault("basic.auth.user.info", url.userInfo());
    if (login != null && login.equals(RegistryConnection.kafkaLogin(target.security().jaas()))) {
      entries.putIfAbsent(ConsoleConfig.PREFIX + "schema.registry.forward.login", "true");
    } else if (login != null) {
      terminal.notice(
          "warning: the console does not use your login for "
              + url
              + ". To share one with all its users, put it into the URL of --schema-registry");
    }
  }

  @Option(
      names = "--bootstrap-server",
      order = 1,
      paramLabel = "HOST:PORT",
      description = "One or more brokers, Castellan or Apache Kafka 2.4 or later")
  void addBrokers(String list) {
    brokers.addAll(CommandLineParser.brokers(list));
  }

  @Option(
      names = "--zookeeper",
      order = 2,
      paramLabel = "HOST:PORT",
      description =
          "One or more ZooKeeper servers, with the chroot of Kafka's znodes if there is one")
  void setZooKeeper(String connect) {
    zooKeeper = WebConsoleZkConnectionConfig.parse(connect);
  }

  @Option(
      names = "--rabbitmq",
      order = 3,
      paramLabel = "URL",
      description = "The management API of RabbitMQ or Castellan, such as http://rabbit:15672")
  void setRabbitMq(String url) {
    entries.put(ConsoleConfig.AMQP_URL, url);
  }

  @Option(
      names = "--schema-registry",
      order = 3,
      paramLabel = "URL",
      description = "The schema registry that decodes records, such as http://registry:8081")
  void setSchemaRegistry(String url) {
    entries.put(ConsoleConfig.REGISTRY_URL, url);
  }

  @Option(
      names = "--listener",
      order = 4,
      paramLabel = "HOST:PORT",
      description = "The address to serve (default: 127.0.0.1:8048)")
  void setListener(String address) {
    entries.put(ConsoleConfig.LISTENER, address);
  }

  @Option(
      names = "--command-config",
      order = 5,
      paramLabel = "FILE",
      description =
          "Client properties, as for Apache Kafka's tools: security.protocol, ssl.* and sasl.*")
  void setCommandConfig(String file) {
    entries.put(COMMAND_CONFIG, file);
  }

  @Option(names = "--read-only", order = 6, arity = "0", description = "Refuse every change")
  void setReadOnly(boolean readOnly) {
    entries.put(ConsoleConfig.PREFIX + "read.only", String.valueOf(readOnly));
  }

  @Option(
      names = "--connect",
      order = 8,
      paramLabel = "URL",
      description = "A Kafka Connect worker, such as http://connect:8083")
  void setConnect(String url) {
    entries.put(ConsoleConfig.CONNECT_URL, url);
  }

  @Option(
      names = "--cluster",
      order = 9,
      paramLabel = "NAME=FILE",
      description =
          "A further cluster: client properties with bootstrap.servers, and any castellan.console.* keys (repeatable)")
  void addCluster(String cluster) {
    String[] pair = cluster.split("=", 2);
    if (pair.length != 2 || pair[0].isEmpty() || pair[1].isEmpty()) {
      throw new ConfigException("--cluster: " + cluster + " is not in the format NAME=FILE");
    }
    if (clusters.put(pair[0], Path.of(pair[1])) != null) {
      throw new ConfigException("--cluster: two clusters are named " + pair[0]);
    }
  }

  @Option(
      names = "--config",
      order = 10,
      paramLabel = "FILE",
      description = "Read castellan.console.* keys from a file, such as those that are secret")
  void readConfig(String file) {
    entries.putAll(KafkaClientSecurityConfig.entries(Path.of(file)));
  }

  @Option(
      names = "--override",
      order = 10,
      paramLabel = "key=value",
      description = "Set any castellan.console.* key (repeatable)")
  void addOverride(String override) {
    String[] pair = override.split("=", 2);
    if (pair.length != 2) {
      throw new ConfigException("--override: " + override + " is not in the format key=value");
    }
    entries.put(pair[0].strip(), pair[1]);
  }
}
