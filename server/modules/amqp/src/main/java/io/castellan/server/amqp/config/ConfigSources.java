package io.castellan.server.amqp.config;

import io.castellan.server.config.ConfigException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Collects the settings from the files and then from the variables, which win. */
final class ConfigSources {
  /**
   * Variables that old versions of RabbitMQ's image read, and that today's refuses, with their
   * keys.
   */
  private static final Map<String, String> REMOVED_VARIABLES =
      new TreeMap<>(
          Map.of(
              "RABBITMQ_SSL_", "ssl_options.*",
              "RABBITMQ_MANAGEMENT_SSL_", "management.ssl.*",
              "RABBITMQ_DEFAULT_USER_FILE", "default_user = $(<FILE)",
              "RABBITMQ_DEFAULT_PASS_FILE", "default_pass = $(<FILE)",
              "RABBITMQ_VM_MEMORY_HIGH_WATERMARK", "vm_memory_high_watermark.*"));

  private ConfigSources() {}

  /**
   * Reads the files that the variables lead to. RabbitMQ skips a rabbitmq.conf that is beside a
   * rabbitmq.config, but a node of release 0.3 has its addresses and TLS from that file.
   */
  static AmqpSettings read(NodeEnvironment environment) {
    Path file = environment.configFile();
    Path keys = Path.of(environment.configBase() + ".conf");
    boolean both =
        file.equals(Path.of(environment.configBase() + ".config"))
            && Files.isRegularFile(keys)
            && !ConfParser.hasErlangTerms(keys);
    return read(file, both ? keys : null, environment.configDir(), environment);
  }

  /**
   * Reads the main file, if it exists, and the other files of the directory. Erlang terms win over
   * keys, and a main file of them takes the place of advanced.config.
   */
  static AmqpSettings read(Path file, Path directory, NodeEnvironment environment) {
    return read(file, null, directory, environment);
  }

  private static AmqpSettings read(
      Path file, @Nullable Path keys, Path directory, NodeEnvironment environment) {
    AmqpSettings settings = new AmqpSettings();
    List<Path> files = new ArrayList<>();
    if (keys != null) {
      files.add(keys);
      settings.warn(
          keys
              + " is read for what "
              + file
              + " does not set, although RabbitMQ would ignore it. Keep only one of them");
    }
    Path advanced = environment.path("ADVANCED_CONFIG_FILE", directory.resolve("advanced.config"));
    Path terms = advanced;
    if (!ConfParser.mayExist(file)) {
      if (environment.get("CONFIG_FILE").isPresent()) {
        throw new ConfigException("RABBITMQ_CONFIG_FILE names " + file + ", which does not exist");
      }
    } else if (file.toString().endsWith(".config") || ConfParser.hasErlangTerms(file)) {
      terms = file;
    } else {
      files.add(file);
    }
    files.addAll(environment.extraConfigFiles(directory));
    ErlangArguments.configFiles(environment).forEach(path -> ErlangConfig.read(path, settings));
    ConfParser.parse(files, environment.variables(), settings);
    if (ConfParser.mayExist(terms)) {
      ErlangConfig.read(terms, settings);
    }
    String base = file.toString().replaceFirst("\\.conf(ig)?$", "");
    Stream.of(
            advanced,
            file.resolveSibling("advanced.config"),
            Path.of(base + ".conf"),
            Path.of(base + ".config"))
        .map(Path::toAbsolutePath)
        .distinct()
        .filter(other -> Files.exists(other) && !settings.files().contains(other))
        .forEach(other ->
            settings.warn(
                other + " is ignored, as it is by RabbitMQ. Move its settings to " + file));
    addVariables(environment, settings);
    return settings;
  }

  static void addVariables(NodeEnvironment environment, AmqpSettings settings) {
    environment
        .variables()
        .forEach((name, value) ->
            REMOVED_VARIABLES.forEach((prefix, key) -> {
              if (name.startsWith(prefix) && !value.isEmpty()) {
                throw new ConfigException(
                    name
                        + " is not supported, as in RabbitMQ's image since 3.9. Set "
                        + key
                        + " in rabbitmq.conf");
              }
            }));
    ErlangArguments.translate(environment, settings);
    for (String name : List.of("DEFAULT_USER", "DEFAULT_PASS", "DEFAULT_VHOST")) {
      environment
          .get(name)
          .ifPresent(variable ->
              settings.put(
                  new Setting(name.toLowerCase(Locale.ROOT), variable.value(), variable.key())));
    }
  }
}
