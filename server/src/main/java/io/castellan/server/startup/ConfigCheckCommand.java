package io.castellan.server.startup;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.StandaloneRegistryConfig;
import io.castellan.server.config.TieredStorageSettings;
import io.castellan.server.kafka.tier.RemoteLogManager;
import io.castellan.server.logging.config.LogConfigException;
import io.castellan.server.logging.config.LogSetup;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** {@code castellan check}: validates the config of {@code castellan run} without starting. */
public final class ConfigCheckCommand {
  private ConfigCheckCommand() {}

  /**
   * Returns the lines to print for a valid config.
   *
   * @throws ConfigException with a one-line message that names the file, key or variable
   */
  public static List<String> run(
      ServerCommandLineOptions commandLine,
      Map<String, String> environment,
      Map<String, String> systemProperties) {
    List<String> lines = new ArrayList<>();
    List<String> warnings = new ArrayList<>();
    try {
      boolean kafka = commandLine.serverProperties() != null;
      warnings.addAll(LogSetup.check(systemProperties, environment, kafka));
    } catch (LogConfigException e) {
      throw new ConfigException(String.valueOf(e.getMessage()));
    }
    ServerConfig config;
    if (commandLine.fromEnv()) {
      EnvVarConfigLoader loader =
          EnvVarConfigLoader.load(commandLine, environment, systemProperties);
      config = loader.config();
      lines.addAll(loader.describe());
      warnings.addAll(config.warnings());
    } else {
      config = ServerConfig.load(commandLine, environment, systemProperties);
      warnings.addAll(config.warnings());
      warnings.addAll(ConfigChecker.check(config));
    }
    StandaloneRegistryConfig registry = config.standaloneRegistry();
    if (registry != null) {
      lines.add(
          "The schema registry would use topic %s of %s"
              .formatted(registry.registry().topic(), registry.store()));
    }
    if (config.broker() != null) {
      ConfigChecker.checkBrokerId(config.broker());
      if (config.broker().settings().getBoolean(TieredStorageSettings.SYSTEM_KEY)) {
        warnings.addAll(RemoteLogManager.check(config.broker().settings()));
      }
    }
    if (config.kraft() != null) {
      ConfigChecker.checkMetadataLog(config.kraft());
    }
    warnings.addAll(SideDoors.warnings(config, withJmxOptions(systemProperties, environment)));
    warnings.forEach(warning -> lines.add("Warning: " + warning));
    lines.add(
        "The configuration is valid"
            + (warnings.isEmpty()
                ? ""
                : ", with " + warnings.size() + (warnings.size() == 1 ? " warning" : " warnings")));
    return lines;
  }

  /**
   * The script keeps these options from this JVM, which would otherwise open the server's JMX port.
   * It gathers those of all variables in CASTELLAN_OPTS.
   */
  private static Map<String, String> withJmxOptions(
      Map<String, String> systemProperties, Map<String, String> environment) {
    Map<String, String> all = new HashMap<>(systemProperties);
    Pattern option = Pattern.compile("-D(com\\.sun\\.management\\.[\\w.]+)=(\\S*)");
    option
        .matcher(environment.getOrDefault("CASTELLAN_OPTS", ""))
        .results()
        .forEach(found -> all.put(found.group(1), found.group(2)));
    return all;
  }
}
