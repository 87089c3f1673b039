package io.castellan.server.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A file of Kafka client properties. It is read once, so it may be a pipe.
 *
 * @param written the entries as they are in the file
 * @param values the entries with their config providers applied
 */
public record ClientProperties(
    Map<String, String> written, Map<String, String> values, KafkaClientSecurityConfig security) {
  public static final String SERVERS = "bootstrap.servers";
  public static final String PROTOCOL = "security.protocol";

  /** The keys of a target or login that a broker's config does not have. */
  private static final List<String> CLIENT_KEYS =
      List.of(
          SERVERS,
          PROTOCOL,
          "sasl.mechanism",
          "schema.registry.url",
          "basic.auth.user.info",
          "castellan.console.url",
          "castellan.console.user.info",
          "amqp.url",
          "amqp.user",
          "amqp.password",
          "zookeeper.digest");

  /** librdkafka's keys, and those of Java's clients for the same purpose. */
  private static final Map<String, String> LIBRDKAFKA_KEYS =
      Map.of(
          "sasl.password",
          "sasl.jaas.config",
          "ssl.ca.location",
          "ssl.truststore.location",
          "ssl.key.location",
          "ssl.keystore.location");

  /**
   * Reads a file, and warns of its syntax and of keys that seem misspelled.
   *
   * @throws ConfigException with a one-line message that names the file
   */
  public static ClientProperties read(
      Path file, Map<String, String> environment, Consumer<String> warnings) {
    ConfigFile source = ConfigFile.ofKafka(file);
    ConfigFileDiagnostics diagnostics = source.diagnostics(BrokerConfig.PRODUCT, null);
    diagnostics.warnings().forEach(warnings);
    for (String key : diagnostics.lines().keySet()) {
      String meant = intendedKey(key);
      if (LIBRDKAFKA_KEYS.containsKey(key)) {
        if (!source.values().containsKey(LIBRDKAFKA_KEYS.get(key))) {
          warnings.accept(
              "%s: %s is a key of librdkafka and kcat, and is ignored. Use Java's %s"
                  .formatted(file, key, LIBRDKAFKA_KEYS.get(key)));
        }
      } else if (meant != null && !source.values().containsKey(meant)) {
        warnings.accept(file + ": " + diagnostics.unknownKey(key, meant));
      }
    }
    try {
      return of(source.values(), environment);
    } catch (ConfigException e) {
      throw new ConfigException(file + ": " + e.getMessage());
    }
  }

  public static ClientProperties of(Map<String, String> written, Map<String, String> environment) {
    Map<String, String> values = ConfigProviderResolver.resolve(written, environment);
    ConnectionTimeouts.check(values);
    return new ClientProperties(written, values, KafkaClientSecurityConfig.of(values));
  }

  /** Returns the key of a target or login that an unknown key resembles, or null. */
  public static @Nullable String intendedKey(String key) {
    if (CLIENT_KEYS.contains(key)
        || ConfigTable.broker().find(key) != null
        || (key.startsWith(ConsoleConfig.PREFIX) && ConfigTable.console().find(key) != null)) {
      return null;
    }
    List<String> known = new ArrayList<>(CLIENT_KEYS);
    ConfigTable.broker().names().stream()
        .filter(name -> name.startsWith("ssl.") || name.startsWith("sasl."))
        .forEach(known::add);
    // A prefix makes another key, as in producer.ssl.truststore.location.
    known.removeIf(name -> Math.abs(name.length() - key.length()) > 2);
    return ConfigNameTypoSuggester.nearest(key, known);
  }

  /** Returns a description that contains no secrets. */
  @Override
  public String toString() {
    return "ClientProperties[" + security + "]";
  }
}
