package io.castellan.server.config.env;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.StandaloneRegistryConfig;
import io.castellan.server.logging.LoggerLevelManager;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The config keys translated from the environment variables, before validation.
 *
 * @param zooKeeper the zoo.cfg keys, or null if the variables configure no ZooKeeper server. Also
 *     null for a KRaft node
 * @param myId the id of the ZooKeeper server
 * @param broker the server.properties keys, or null if no broker runs
 * @param registry null unless the schema registry is the only server
 * @param logLevels the levels to set, by logger
 * @param warnings log lines about the variables
 */
public record ServerConfigFromEnvVars(
    @Nullable OriginTrackedProperties zooKeeper,
    long myId,
    @Nullable OriginTrackedProperties broker,
    @Nullable StandaloneRegistryConfig registry,
    EnvironmentDrivenServerSetup setup,
    Map<String, String> logLevels,
    List<String> warnings) {

  /** The system property that holds the default data directory. The start script sets it. */
  private static final String DEFAULT_DATA_DIR_PROPERTY = "castellan.default.data.dir";

  private static final Pattern BROKER_PASSWORDS =
      Pattern.compile("KAFKA_(CLIENT|BROKER|INTER_BROKER|CONTROLLER|ZOOKEEPER)_PASSWORDS?");

  private static final String REGISTRY_LEVEL = "SCHEMA_REGISTRY_LOG4J_ROOT_LOGLEVEL";
  private static final String CHROOT = "/castellan";

  /**
   * The file that marks a log directory whose broker uses the ZooKeeper chroot {@link #CHROOT}.
   * Apache Kafka ignores the file.
   */
  private static final String CHROOT_MARKER = ".castellan_chroot";

  /**
   * Translates environment variables into broker and ZooKeeper config keys.
   *
   * @param overrides {@code key=value} pairs that take precedence over the broker's variables
   * @param root the file system root under which to look for mounted volumes
   * @throws ConfigException with a one-line message that names the variable
   */
  public static ServerConfigFromEnvVars read(
      Map<String, String> environment,
      List<String> overrides,
      Map<String, String> systemProperties,
      Path root) {
    EnvironmentVariables variables = new EnvironmentVariables(environment);
    String dataDir = environment.getOrDefault("CASTELLAN_DATA_DIR", "");
    DockerVolumePathFinder volumes =
        new DockerVolumePathFinder(
            root,
            dataDir.isBlank() ? null : dataDir,
            systemProperties.getOrDefault(DEFAULT_DATA_DIR_PROPERTY, "data"));
    String hostName = environment.getOrDefault("HOSTNAME", "localhost");
    EnvironmentDrivenServerSetup setup = new EnvironmentDrivenServerSetup(systemProperties);
    Map<String, String> logLevels = logLevels(variables);
    String registryLevel = variables.get(REGISTRY_LEVEL);
    BrokerEnvVarTranslator broker = new BrokerEnvVarTranslator(variables, volumes, overrides);
    ZooKeeperEnvVarTranslator zooKeeper = new ZooKeeperEnvVarTranslator(variables, volumes, setup);

    // Decide whether to run a broker or a ZooKeeper server. Bitnami's ALLOW_* variables count only
    // if no other variable decides, because Compose files often set them on both kinds of
    // container.
    boolean wantsBroker = broker.isSelected();
    boolean wantsZooKeeper = zooKeeper.selectedBy() != null;
    if (!wantsBroker && !wantsZooKeeper) {
      if (!variables.unread(RegistryEnvVarTranslator.PREFIX).isEmpty()) {
        var registry = RegistryEnvVarTranslator.standalone(variables, volumes, environment);
        if (registry != null) {
          if (registryLevel != null) {
            putLevel(
                variables,
                REGISTRY_LEVEL,
                LoggerLevelManager.ROOT,
                EnvironmentVariables.unquoted(registryLevel),
                logLevels);
          }
          variables.ignore(Pattern.compile(".+"), "this process runs only the schema registry");
          return new ServerConfigFromEnvVars(
              null, 0, null, registry, setup, logLevels, variables.finish());
        }
      }
      wantsBroker = variables.isSet("ALLOW_PLAINTEXT_LISTENER");
      wantsZooKeeper =
          variables.isSet("ALLOW_ANONYMOUS_LOGIN") || variables.isSet("ALLOW_EMPTY_PASSWORD");
    }
    boolean kraft = broker.resolveKraft();
    if (kraft && wantsZooKeeper) {
      String reason = "a KRaft node has no ZooKeeper server for clients";
      variables.warn(zooKeeper.selectedBy() + ": ignored, because " + reason);
      variables.ignore(Pattern.compile("ZOO.+"), reason);
      wantsZooKeeper = false;
    }
    boolean runsBroker = wantsBroker || !wantsZooKeeper;
    boolean needsZooKeeper = runsBroker && !kraft && !broker.config().has("zookeeper.connect");
    boolean runsZooKeeper = wantsZooKeeper || needsZooKeeper;

    if (setup.hasJaasFile()) {
      chooseLogins(variables, setup, runsBroker, wantsZooKeeper);
    }
    if (runsBroker) {
      broker.complete(hostName, setup);
    }
    if (runsZooKeeper) {
      if (!wantsZooKeeper && broker.restrictsAccess()) {
        // Bind ZooKeeper to loopback. Otherwise anyone could connect to it and change the broker's
        // users and ACLs.
        zooKeeper.config().setDefault("clientPortAddress", "127.0.0.1");
      }
      zooKeeper.complete(hostName, runsBroker ? broker.logDir() : null);
    }
    if (needsZooKeeper) {
      connectInProcess(broker, zooKeeper, !wantsBroker, setup);
    }
    if (runsBroker) {
      broker.addReplicationDefaults(runsZooKeeper ? zooKeeper.size() : 0);
      // Compose files and charts often give the only broker no volume.
      broker.config().setDefault("castellan.accept.loss", "alone");
    }
    for (String name : variables.unread("CASTELLAN_CONSOLE_")) {
      (runsBroker ? broker.config() : zooKeeper.config())
          .set(EnvironmentVariables.toKey(name), variables.get(name), name);
    }
    for (String prefix :
        List.of(
            "CASTELLAN_AMQP_",
            "CASTELLAN_MQTT_",
            "CASTELLAN_STOMP_",
            "CASTELLAN_SCHEMA_REGISTRY_")) {
      for (String name : runsBroker ? variables.unread(prefix) : List.<String>of()) {
        broker.config().set(EnvironmentVariables.toKey(name), variables.get(name), name);
      }
    }
    if (runsBroker && !variables.unread(RegistryEnvVarTranslator.PREFIX).isEmpty()) {
      RegistryEnvVarTranslator.translate(variables, volumes, broker.config());
    }
    variables.ignore(
        Pattern.compile(
            "(CASTELLAN_(AMQP|MQTT|STOMP)|(CASTELLAN_)?SCHEMA_REGISTRY)_.+|ALLOW_.+|ZOO(KEEPER)?_(SASL_)?CLIENT_(USER|PASSWORD)"),
        "this process does not run the server that it is for");
    return new ServerConfigFromEnvVars(
        runsZooKeeper ? zooKeeper.config() : null,
        zooKeeper.myId(),
        runsBroker ? broker.config() : null,
        null,
        setup,
        logLevels,
        variables.finish());
  }

  /**
   * Decides between the JAAS file and the passwords in Bitnami's variables. That image writes its
   * own JAAS file from them, which compose files and charts name without mounting anything. Its
   * ZooKeeper prefers that file to any other.
   */
  private static void chooseLogins(
      EnvironmentVariables variables,
      EnvironmentDrivenServerSetup setup,
      boolean runsBroker,
      boolean wantsZooKeeper) {
    // A ZooKeeper server must not lose its Server section for the sake of the broker's passwords.
    boolean replaced =
        wantsZooKeeper
            ? variables.flag("ZOO_ENABLE_AUTH", false) && variables.isSet("ZOO_SERVER_PASSWORDS")
            : !variables.matching(BROKER_PASSWORDS).isEmpty();
    if (replaced && (!runsBroker || setup.isJaasFileMissing())) {
      String reason = setup.isJaasFileMissing() ? "it does not exist and " : "";
      variables.warn(
          "The JAAS file %s is ignored, because %sthe variables define the users"
              .formatted(setup.dropJaasFile(), reason));
    }
  }

  /**
   * Sets the broker's zookeeper.connect to the ZooKeeper server in the same process.
   *
   * <p>A container without any config variables may be intended as a ZooKeeper server for external
   * brokers. In that case the local broker uses a chroot, so that it does not join the external
   * brokers' cluster. A marker file in the log directory makes the broker keep that chroot if
   * variables are added later.
   */
  private static void connectInProcess(
      BrokerEnvVarTranslator broker,
      ZooKeeperEnvVarTranslator zooKeeper,
      boolean noVariables,
      EnvironmentDrivenServerSetup setup) {
    Path marker = broker.logDir().resolve(CHROOT_MARKER);
    boolean chroot = Files.exists(marker);
    if (!chroot && noVariables && !DockerVolumePathFinder.holdsKafkaData(broker.logDir())) {
      chroot = true;
      setup.addFile(marker, CHROOT + "\n");
    }
    OriginTrackedProperties config = broker.config();
    config.setDefault("zookeeper.connect", zooKeeper.connectString() + (chroot ? CHROOT : ""));
    if (zooKeeper.size() == 1) {
      config.setDefault("group.initial.rebalance.delay.ms", "0");
      if (broker.hasNoAddress()) {
        // Advertise localhost, because clients on the Docker host cannot resolve the container's
        // host name.
        config.setDefault("advertised.host.name", "localhost");
      }
    }
  }

  private static Map<String, String> logLevels(EnvironmentVariables variables) {
    Map<String, String> levels = new HashMap<>();
    String root =
        variables.firstSet(
            "KAFKA_LOG4J_ROOT_LOGLEVEL",
            "ZOOKEEPER_LOG4J_ROOT_LOGLEVEL",
            "ZOO_LOG_LEVEL",
            "ZOO_LOG4J_PROP");
    // ZOO_LOG4J_PROP has appender names after the level, as in "INFO,CONSOLE".
    for (String level : words(variables, root).stream().limit(1).toList()) {
      putLevel(variables, root, LoggerLevelManager.ROOT, level, levels);
    }
    for (String name : List.of("ZOOKEEPER_LOG4J_LOGGERS", "KAFKA_LOG4J_LOGGERS")) {
      for (String entry : words(variables, name)) {
        String[] pair = entry.split("\\s*=\\s*", 2);
        putLevel(variables, name, pair[0], pair[pair.length - 1], levels);
      }
    }
    variables.ignore(
        Pattern.compile("(KAFKA|ZOOKEEPER)_LOG4J_.+"), "only a logging file can set that");
    return levels;
  }

  private static List<String> words(EnvironmentVariables variables, String name) {
    return EnvironmentVariables.split(EnvironmentVariables.unquoted(variables.get(name, "")), ",");
  }

  private static void putLevel(
      EnvironmentVariables variables,
      String variable,
      String logger,
      String level,
      Map<String, String> levels) {
    if (level.matches("(?i)TRACE|DEBUG|INFO|WARN|ERROR|FATAL|OFF|ALL")) {
      levels.put(logger, level.toUpperCase(Locale.ROOT));
    } else {
      variables.warn(
          "%s: ignored, because %s is not a log level. Use TRACE, DEBUG, INFO, WARN or ERROR"
              .formatted(variable, level));
    }
  }

  /** Calls {@link OriginTrackedProperties#useStoreFallbacks} for both servers. */
  public boolean useStoreFallbacks() {
    boolean changed = broker != null && broker.useStoreFallbacks();
    return (zooKeeper != null && zooKeeper.useStoreFallbacks()) || changed;
  }

  /** Prefixes a message about config keys with the variables that set them, if there are any. */
  public String withSources(String message) {
    Set<String> names = new LinkedHashSet<>();
    if (broker != null) {
      names.addAll(broker.sourcesMentionedIn(message));
    }
    if (zooKeeper != null) {
      names.addAll(zooKeeper.sourcesMentionedIn(message));
    }
    return names.isEmpty() ? message : String.join(", ", names) + ": " + message;
  }

  /**
   * Prefixes a config error message with the environment variables that set the config keys in that
   * message. If no variable set those keys, the prefix names the variable that the operator could
   * set.
   */
  public String withVariableNames(String message) {
    String withSources = withSources(message);
    if (!withSources.equals(message)) {
      return withSources;
    }
    for (String word : EnvironmentVariables.split(message, "\\.?([^\\w.-]+|$)")) {
      if (word.equals("dataDir")
          || word.equals("dataLogDir")
          || (broker != null && word.contains(".") && ConfigTable.broker().find(word) != null)) {
        return variableOf(word) + " is not set: " + message;
      }
    }
    return message;
  }

  /**
   * Returns the variable that sets a broker's key or one of ZooKeeper's directories, or that would.
   * If a file or the command line sets it, returns the key.
   */
  public String settingOf(String key) {
    OriginTrackedProperties keys = key.contains(".") ? broker : zooKeeper;
    Set<String> sources = keys == null ? Set.of() : keys.sourcesMentionedIn(key);
    String source = sources.stream().findFirst().orElse(variableOf(key));
    return source.matches("\\w+") ? source : key;
  }

  private static String variableOf(String key) {
    return switch (key) {
      case "dataDir" -> "ZOO_DATA_DIR";
      case "dataLogDir" -> "ZOO_DATA_LOG_DIR";
      default -> "KAFKA_" + key.toUpperCase(Locale.ROOT).replace('.', '_');
    };
  }
}
