package io.castellan.server.startup;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.KeyReport;
import io.castellan.server.config.ServerPropertiesParser;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.env.OriginTrackedProperties;
import io.castellan.server.config.env.ServerConfigFromEnvVars;
import io.castellan.server.logging.LogMessageEscaper;
import io.castellan.server.logging.LoggerLevelManager;
import io.castellan.server.storage.DurableFileOps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStoreException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Loads the config for {@code --from-env}, with errors and warnings that name the variables. */
public final class EnvVarConfigLoader {
  private final ServerConfigFromEnvVars variables;
  private final ServerConfig config;

  /**
   * Translates the environment variables into a server config and validates it, including the files
   * and directories that it names. Installs the JAAS config, but writes no files.
   *
   * @throws ConfigException with a one-line message that names the variable
   */
  EnvVarConfigLoader(
      List<String> overrides,
      Map<String, String> environment,
      Map<String, String> systemProperties,
      Path root) {
    this.variables = ServerConfigFromEnvVars.read(environment, overrides, systemProperties, root);
    variables.setup().installJaas();
    try {
      this.config = validateWithFallbacks(environment);
    } catch (ConfigException e) {
      throw e.withMessage(variables.withVariableNames(String.valueOf(e.getMessage())));
    }
  }

  /**
   * Loads the config from the environment, looking for mounted volumes under the real file system
   * root.
   */
  public static EnvVarConfigLoader load(
      ServerCommandLineOptions commandLine,
      Map<String, String> environment,
      Map<String, String> systemProperties) {
    try {
      return new EnvVarConfigLoader(
          commandLine.overrides(), environment, systemProperties, Path.of("/"));
    } catch (ConfigException e) {
      // Escape the error message, because it may quote a config value that contains line breaks.
      throw e.withMessage(LogMessageEscaper.escape(String.valueOf(e.getMessage())));
    }
  }

  private ServerConfig validateWithFallbacks(Map<String, String> environment) {
    try {
      return validate(environment);
    } catch (ConfigException first) {
      if (!isAboutStore(first) || !variables.useStoreFallbacks()) {
        throw first;
      }
      try {
        return validate(environment);
      } catch (ConfigException second) {
        throw isAboutStore(second) ? first : second;
      }
    }
  }

  private static boolean isAboutStore(ConfigException e) {
    return e.getCause() instanceof KeyStoreException;
  }

  private ServerConfig validate(Map<String, String> environment) {
    if (variables.registry() != null) {
      return ServerConfig.ofRegistry(variables.registry(), variables.warnings());
    }
    List<String> warnings = new ArrayList<>(variables.warnings());
    OriginTrackedProperties zooKeeperKeys = variables.zooKeeper();
    OriginTrackedProperties brokerKeys = variables.broker();
    ZooCfg zooKeeper = null;
    if (zooKeeperKeys != null) {
      zooKeeper =
          ZooCfg.of(zooKeeperKeys.values(), variables.setup().systemProperties(), variables.myId());
      addWarnings(warnings, zooKeeper.report());
    }
    ServerConfig servers = new ServerConfig(zooKeeper, null, null, List.of());
    if (brokerKeys != null) {
      servers = servers.withKafka(ServerPropertiesParser.of(brokerKeys.values()), environment);
      addWarnings(warnings, servers.kafkaReport());
    }
    servers = servers.withBrokersAmqp(environment, true);
    warnings.addAll(servers.warnings());
    warnings.addAll(ConfigChecker.check(servers));
    return servers.withWarnings(warnings);
  }

  private void addWarnings(List<String> warnings, KeyReport report) {
    warnings.addAll(report.warnings());
    report.unknown().forEach(line -> warnings.add(variables.withSources(line)));
    report.withoutEffectLines().forEach(line -> warnings.add(variables.withSources(line)));
  }

  public ServerConfig config() {
    return config;
  }

  /** Returns what the operator must set to change a data directory's key. */
  String settingOf(String key) {
    return variables.settingOf(key);
  }

  /** Returns the effective config without secrets, as one line per key. */
  List<String> describe() {
    List<String> lines = new ArrayList<>();
    describe("ZooKeeper", variables.zooKeeper(), lines);
    describe("Kafka", variables.broker(), lines);
    return lines;
  }

  private static void describe(
      String server, @Nullable OriginTrackedProperties keys, List<String> lines) {
    if (keys != null) {
      keys.describe().forEach(line -> lines.add(server + ": " + line));
    }
  }

  /**
   * Logs the effective config, applies the configured log levels and creates files such as myid.
   * The given logger stays at INFO, because scripts wait for its startup messages.
   */
  public void prepareStart(Logger log) throws IOException {
    describe()
        .forEach(line -> log.info("Effective config from the environment variables, for {}", line));
    writeFiles();
    Map<String, String> levels = new HashMap<>(variables.logLevels());
    if (System.getProperty("castellan.log.level") != null) {
      levels.remove(LoggerLevelManager.ROOT);
    }
    if (!levels.isEmpty()) {
      levels.putIfAbsent(log.getName(), "INFO");
      levels.forEach(LoggerLevelManager::set);
    }
  }

  /** Creates the files that the config needs in the data directories, such as myid. */
  void writeFiles() throws IOException {
    for (Map.Entry<Path, String> entry : variables.setup().files().entrySet()) {
      Path file = entry.getKey().toAbsolutePath();
      DurableFileOps.createDirectory(file.resolveSibling(""));
      Files.writeString(file, entry.getValue(), CREATE, WRITE, TRUNCATE_EXISTING, SYNC);
      DurableFileOps.fsyncParent(file);
    }
  }
}
