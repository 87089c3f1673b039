package io.castellan.server.startup;

import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.KeyReport;
import io.castellan.server.config.PortOffset;
import io.castellan.server.config.SchemaRegistryConfig;
import io.castellan.server.config.ServerPropertiesParser;
import io.castellan.server.config.Settings;
import io.castellan.server.config.StandaloneRegistryConfig;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.config.kraft.KraftDataDirectoryContents;
import io.castellan.server.config.kraft.KraftProperties;
import io.castellan.server.config.kraft.StandaloneController;
import io.castellan.server.kafka.metrics.PrometheusAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The validated config of one Castellan process. Loading it reads files but writes nothing.
 *
 * @param zooKeeper the ZooKeeper config, or null to run without a ZooKeeper for clients
 * @param broker the broker config, or null to run without a broker
 * @param kraft the KRaft-style config, or null in ZooKeeper mode. It contains the embedded
 *     ZooKeeper server's config, so {@code zooKeeper} is then null
 * @param amqp the AMQP config, or null to run without AMQP
 * @param standaloneRegistry null unless the schema registry is the only server
 * @param warnings the lines to log at startup, each starting with the source that it is about
 */
public record ServerConfig(
    @Nullable ZooCfg zooKeeper,
    @Nullable BrokerConfig broker,
    @Nullable KraftConfig kraft,
    @Nullable AmqpConfig amqp,
    @Nullable StandaloneRegistryConfig standaloneRegistry,
    List<String> warnings) {

  static final String AMQP_ENABLE = "castellan.amqp.enable";
  static final String AMQP_FILE = "castellan.amqp.config.file";

  /** Creates a config without AMQP. */
  public ServerConfig(
      @Nullable ZooCfg zooKeeper,
      @Nullable BrokerConfig broker,
      @Nullable KraftConfig kraft,
      List<String> warnings) {
    this(zooKeeper, broker, kraft, null, warnings);
  }

  /** Creates the config of any process but a standalone registry. */
  public ServerConfig(
      @Nullable ZooCfg zooKeeper,
      @Nullable BrokerConfig broker,
      @Nullable KraftConfig kraft,
      @Nullable AmqpConfig amqp,
      List<String> warnings) {
    this(zooKeeper, broker, kraft, amqp, null, warnings);
  }

  /**
   * Returns the config of a process that has only the schema registry.
   *
   * @throws ConfigException if a file that it names is unusable
   */
  public static ServerConfig ofRegistry(StandaloneRegistryConfig registry, List<String> warnings) {
    StandaloneRegistryCheck.run(registry);
    return new ServerConfig(null, null, null, null, registry, List.copyOf(warnings));
  }

  /**
   * Reads and validates the config that the command line names.
   *
   * @throws ConfigException with a one-line message that names the file or key
   */
  public static ServerConfig load(
      ServerCommandLineOptions commandLine,
      Map<String, String> environment,
      Map<String, String> systemProperties) {
    Path zooFile = commandLine.zooCfg();
    Path brokerFile = commandLine.serverProperties();
    List<String> warnings = new ArrayList<>();
    Path registryFile = commandLine.standaloneRegistry();
    if (registryFile != null) {
      return ofRegistry(StandaloneRegistryConfig.load(registryFile, warnings::add), warnings);
    }
    ZooCfg zooKeeper = null;
    if (zooFile != null) {
      zooKeeper = ZooCfg.load(zooFile, commandLine.portOffset(), systemProperties);
      addWarnings(warnings, zooFile.toString(), zooKeeper.report());
      if (zooKeeper.ensemble() == null && !zooKeeper.servers().isEmpty()) {
        warnings.add(zooFile + ": only one server is listed, so ZooKeeper runs in standalone mode");
      }
    }
    ServerConfig withoutKafka = new ServerConfig(zooKeeper, null, null, List.of());
    if (brokerFile == null) {
      return withoutKafka.withWarnings(warnings);
    }
    // Reject an invalid metrics address now, before ZooKeeper starts and writes its files.
    var _ = PrometheusAddress.parse(systemProperties::get);
    ServerConfig config =
        ServerPropertiesParser.load(
            brokerFile,
            commandLine.portOffset(),
            commandLine.overrides(),
            settings -> withoutKafka.withKafka(settings, environment));
    addWarnings(warnings, brokerFile.toString(), config.kafkaReport());
    return SideDoors.closeSampleZooKeeper(config)
        .withWarnings(warnings)
        .withBrokersAmqp(environment, commandLine.portOffset(), false);
  }

  /** Returns a copy with the config that preparing a KRaft node's directories has produced. */
  public ServerConfig withKraft(KraftConfig prepared) {
    return new ServerConfig(null, prepared.broker(), prepared, amqp, warnings);
  }

  /** Returns a copy with this AMQP config, and with its warnings. */
  public ServerConfig withAmqp(AmqpConfig config) {
    List<String> lines = new ArrayList<>(warnings);
    lines.addAll(config.warnings());
    return new ServerConfig(zooKeeper, broker, kraft, config, List.copyOf(lines));
  }

  /**
   * Adds the AMQP config if the broker has AMQP, MQTT or STOMP turned on.
   *
   * @param readsEtc whether to look in /etc/rabbitmq. Outside a container, the files there may
   *     belong to a RabbitMQ on the same machine
   * @throws ConfigException naming the file, line and key
   */
  public ServerConfig withBrokersAmqp(Map<String, String> environment, boolean readsEtc) {
    return withBrokersAmqp(environment, PortOffset.NONE, readsEtc);
  }

  private ServerConfig withBrokersAmqp(
      Map<String, String> environment, PortOffset offset, boolean readsEtc) {
    if (broker == null) {
      return this;
    }
    List<String> plugins = new ArrayList<>();
    for (String protocol : List.of("mqtt", "stomp")) {
      if (broker.settings().getBoolean(enableKey(protocol))) {
        plugins.add("rabbitmq_web_" + protocol); // It implies the plug-in for TCP.
      }
    }
    if (plugins.isEmpty() && !broker.settings().getBoolean(AMQP_ENABLE)) {
      return this;
    }
    // Not a directory of its own, which Apache Kafka would take for a damaged partition.
    Path dataDir = broker.logs().dirs().get(0).toAbsolutePath();
    Map<String, String> variables = new HashMap<>(AmqpConfig.withOffset(environment, offset));
    if (!plugins.isEmpty()) {
      variables.put(Plugins.FIXED_VARIABLE, String.join(",", plugins));
    }
    if (!readsEtc) {
      variables.put("SYS_PREFIX", dataDir.toString());
    }
    String name = broker.settings().getString("castellan.amqp.node.name");
    if (name != null) {
      variables.put("RABBITMQ_NODENAME", name);
    }
    String file = broker.settings().getString(AMQP_FILE);
    if (file != null) {
      variables.put(
          "CASTELLAN_CONF_DIR", String.valueOf(Path.of(file).toAbsolutePath().getParent()));
    }
    return withAmqp(
        AmqpConfig.besideBroker(file == null ? null : Path.of(file), dataDir, variables));
  }

  /**
   * Returns a copy of this server config with the Kafka config from server.properties added, in
   * either ZooKeeper mode or KRaft style.
   *
   * @throws ConfigException with a one-line message that names the key or directory
   */
  ServerConfig withKafka(Settings settings, Map<String, String> environment) {
    if (zooKeeper == null) {
      StandaloneController.requireKnownMode(settings);
    }
    if (StandaloneController.isFormatted(settings)) {
      if (zooKeeper != null) {
        throw new ConfigException(
            "kafka-storage.sh has formatted %s for KRaft, so the broker has no use for ZooKeeper. Name only this file with --server-properties, or set log.dirs to an empty directory"
                .formatted(KraftProperties.directories(settings).get(0)));
      }
      return withKafka(StandaloneController.addTo(settings), environment);
    }
    if (!ServerPropertiesParser.isKraftStyle(settings)) {
      BrokerConfig config = BrokerConfig.of(settings);
      KraftDataDirectoryContents.rejectInZooKeeperMode(config.logs().dirs());
      return new ServerConfig(zooKeeper, config, null, warnings);
    }
    if (zooKeeper != null) {
      throw new ConfigException(
          "process.roles is set, so the controllers hold the metadata and there is no use for a"
              + " ZooKeeper config. Remove that config, or remove process.roles");
    }
    KraftConfig config = KraftConfig.of(settings, environment);
    return new ServerConfig(null, config.broker(), config, warnings);
  }

  /** Returns the config of this node's ZooKeeper server, also if it is a controller's. */
  public @Nullable ZooCfg localZooKeeper() {
    return kraft == null ? zooKeeper : kraft.zooKeeper();
  }

  /**
   * Returns the web console's config, or null if the console is not enabled.
   *
   * @throws ConfigException naming the key that is invalid
   */
  public @Nullable ConsoleConfig console(@Nullable String defaultListener) {
    return kraft == null
        ? ConsoleConfig.ofServer(zooKeeper, broker, defaultListener)
        : ConsoleConfig.ofKraftNode(kraft.settings(), broker, defaultListener);
  }

  /**
   * Returns the schema registry's config, or null if it is not enabled.
   *
   * @throws ConfigException naming the key that is invalid
   */
  public @Nullable SchemaRegistryConfig schemaRegistry() {
    String listener =
        broker == null ? null : broker.settings().getString(SchemaRegistryConfig.LISTENER);
    return broker == null || listener == null || listener.isBlank()
        ? null
        : SchemaRegistryConfig.of(broker);
  }

  /** Returns whether the console refuses changes. This also applies on the management port. */
  public boolean isConsoleReadOnly() {
    return ConsoleConfig.isReadOnly(
        zooKeeper, kraft != null ? kraft.settings() : broker == null ? null : broker.settings());
  }

  /**
   * Returns the warnings about the Kafka config keys, such as unknown keys and keys without effect.
   */
  public KeyReport kafkaReport() {
    return kraft != null ? kraft.report() : Objects.requireNonNull(broker).report();
  }

  static String enableKey(String protocol) {
    return "castellan." + protocol + ".enable";
  }

  ServerConfig withWarnings(List<String> lines) {
    return new ServerConfig(zooKeeper, broker, kraft, amqp, standaloneRegistry, List.copyOf(lines));
  }

  private static void addWarnings(List<String> warnings, String source, KeyReport report) {
    warnings.addAll(report.warnings());
    for (String line : report.unknown()) {
      warnings.add(source + ": " + line);
    }
    for (String line : report.withoutEffectLines()) {
      warnings.add(source + ": " + line);
    }
  }
}
