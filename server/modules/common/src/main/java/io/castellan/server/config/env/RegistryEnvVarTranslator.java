package io.castellan.server.config.env;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfluentRegistryKeys;
import io.castellan.server.config.SchemaRegistryConfig;
import io.castellan.server.config.StandaloneRegistryConfig;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads the variables of Confluent's and Bitnami's registry images. */
final class RegistryEnvVarTranslator {
  static final String PREFIX = "SCHEMA_REGISTRY_";

  /** Every registry's container has one of these, and no client's. */
  private static final Pattern STORE =
      Pattern.compile(PREFIX + "(KAFKASTORE_(BOOTSTRAP_SERVERS|CONNECTION_URL)|KAFKA_BROKERS)");

  private static final String LISTENERS = PREFIX + "LISTENERS";

  /** Bitnami's names, one of which is misspelled, and the keys that they set. */
  private static final Map<String, String> BITNAMI =
      Map.of(
          "avro.compatibily.level",
          "avro.compatibility.level",
          "client.authentication",
          "ssl.client.authentication",
          "kafkastore.brokers",
          "kafkastore.bootstrap.servers",
          "advertised.hostname",
          "host.name");

  private final Map<String, String> keys = new HashMap<>();
  private final Map<String, String> sources = new HashMap<>();

  private RegistryEnvVarTranslator(EnvironmentVariables variables, DockerVolumePathFinder volumes) {
    for (String name : variables.unread(PREFIX)) {
      String key =
          EnvironmentVariables.toKey(name.substring(PREFIX.length()))
              .replaceFirst("^kafka\\.", "kafkastore.");
      key = BITNAMI.getOrDefault(key, key);
      String value = variables.raw(name);
      if (value != null) {
        keys.put(
            key,
            key.endsWith(".password")
                ? value
                : PropertiesEscapes.resolve(key, EnvironmentVariables.unquoted(value.strip())));
        sources.put(key, name);
      } else if (key.endsWith("endpoint.identification.algorithm")) {
        keys.put(key, ""); // An empty value turns host name verification off.
      }
    }
    for (String store : List.of("keystore", "truststore")) {
      Path mounted =
          volumes.firstExisting("/opt/bitnami/schema-registry/certs/ssl." + store + ".jks");
      if (mounted != null) {
        keys.putIfAbsent("ssl." + store + ".location", mounted.toString());
      }
    }
  }

  /**
   * Returns the config for a container without a broker, or null unless a variable names brokers.
   */
  static @Nullable StandaloneRegistryConfig standalone(
      EnvironmentVariables variables,
      DockerVolumePathFinder volumes,
      Map<String, String> environment) {
    if (variables.matching(STORE).isEmpty()) {
      return null;
    }
    var read = new RegistryEnvVarTranslator(variables, volumes);
    return StandaloneRegistryConfig.ofVariables(
        read.keys,
        environment,
        key ->
            read.sources.getOrDefault(key, PREFIX + key.toUpperCase(Locale.ROOT).replace('.', '_')),
        variables::warn);
  }

  /** Adds the variables to a broker's keys. */
  static void translate(
      EnvironmentVariables variables,
      DockerVolumePathFinder volumes,
      OriginTrackedProperties broker) {
    boolean hasFile = broker.has(SchemaRegistryConfig.FILE);
    if (!hasFile
        && !broker.has(SchemaRegistryConfig.LISTENER)
        && !variables.isSet(LISTENERS)
        && variables.matching(STORE).isEmpty()) {
      return;
    }
    new RegistryEnvVarTranslator(variables, volumes).addTo(broker, hasFile, variables);
  }

  private void addTo(
      OriginTrackedProperties broker, boolean hasFile, EnvironmentVariables variables) {
    boolean namesListener = keys.containsKey("listeners") || keys.containsKey("port");
    if (namesListener
        && broker
            .get(SchemaRegistryConfig.LISTENER)
            .equals(SchemaRegistryConfig.CONTAINER_LISTENER)) {
      broker.remove(SchemaRegistryConfig.LISTENER);
    }
    if (hasFile && !sources.isEmpty()) {
      throw new ConfigException(
          SchemaRegistryConfig.FILE
              + " cannot be used with "
              + PREFIX
              + "* variables. Use either the file or the variables");
    } else if (!hasFile) {
      ConfluentRegistryKeys.translate(
              keys, key -> sources.getOrDefault(key, "default"), broker.values(), variables::warn)
          .forEach((key, value) -> broker.set(key, value.text(), value.source()));
    }
  }
}
