package io.castellan.server.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The config of a schema registry in a process without a broker, from the keys of Confluent's.
 *
 * @param realm the JAAS section with the users, or null if clients need no password
 * @param roles those of which a user needs one
 * @param leaderEligible false if the topic may be a mirror, which this registry must not write to
 */
public record StandaloneRegistryConfig(
    SchemaRegistryConfig registry,
    KafkaStoreConfig store,
    @Nullable String realm,
    List<String> roles,
    boolean leaderEligible) {

  private static final String METHOD = "authentication.method";
  private static final String SKIP_PATHS = "authentication.skip.paths";

  /**
   * Reads a schema-registry.properties.
   *
   * @throws ConfigException naming the file and the line
   */
  public static StandaloneRegistryConfig load(Path file, Consumer<String> warn) {
    return ConfluentRegistryKeys.read(file, warn, (keys, sourceOf) -> of(keys, sourceOf, warn));
  }

  /**
   * Reads the keys that variables have set, which may refer to config providers.
   *
   * @param sourceOf returns the variable that has set a key
   * @throws ConfigException naming that source
   */
  public static StandaloneRegistryConfig ofVariables(
      Map<String, String> keys,
      Map<String, String> environment,
      UnaryOperator<String> sourceOf,
      Consumer<String> warn) {
    return of(ConfigProviderResolver.resolve(keys, environment), sourceOf, warn);
  }

  private static StandaloneRegistryConfig of(
      Map<String, String> keys, UnaryOperator<String> sourceOf, Consumer<String> warn) {
    KafkaStoreConfig store = readStore(keys, sourceOf, warn);
    Map<String, String> rest = new TreeMap<>(keys);
    rest.remove(KafkaStoreConfig.PREFIX + KafkaStoreConfig.REPLICAS);
    boolean eligible = true;
    for (String key : List.of("leader.eligibility", "master.eligibility")) {
      String value = keys.getOrDefault(key, "").strip();
      if (!value.matches("(?i)|true|false")) {
        throw new ConfigException(sourceOf.apply(key) + ": " + value + " is not true or false");
      }
      eligible &= !value.equalsIgnoreCase("false");
      rest.remove(key);
    }
    String realm = null;
    if (keys.getOrDefault(METHOD, "").strip().equalsIgnoreCase("BASIC")) {
      rest.remove(METHOD);
      realm = keys.getOrDefault("authentication.realm", "").strip();
      if (realm.isEmpty()) {
        throw new ConfigException(
            sourceOf.apply(METHOD)
                + ": BASIC needs authentication.realm. Set it to a section of the JAAS file");
      } else if (keys.containsKey(SKIP_PATHS)) {
        warn.accept(sourceOf.apply(SKIP_PATHS) + ": ignored, so every path needs a login");
      }
    }
    Map<String, String> own = new TreeMap<>();
    ConfluentRegistryKeys.translate(rest, sourceOf, Map.of(), warn)
        .forEach((key, value) -> own.put(key, value.text()));
    SchemaRegistryConfig registry;
    try {
      registry = SchemaRegistryConfig.of(Settings.of(ConfigTable.broker(), own), Map.of());
    } catch (ConfigException e) {
      throw e.withMessage(
          String.valueOf(e.getMessage())
              .replace(SchemaRegistryConfig.LISTENER, sourceOf.apply("listeners"))
              .replace(SchemaRegistryConfig.PREFIX + "topic", sourceOf.apply("kafkastore.topic")));
    }
    if (realm == null && registry.listeners().stream().anyMatch(StandaloneRegistryConfig::isOpen)) {
      warn.accept(
          "The schema registry is open to the network without authentication, so anyone can change or delete schemas. Set authentication.method=BASIC, or use HTTPS with ssl.client.authentication=REQUIRED");
    }
    return new StandaloneRegistryConfig(
        registry,
        store,
        realm,
        SchemaRegistryConfig.urls(keys.getOrDefault("authentication.roles", "*")),
        eligible);
  }

  private static KafkaStoreConfig readStore(
      Map<String, String> keys, UnaryOperator<String> sourceOf, Consumer<String> warn) {
    Map<String, String> client = new TreeMap<>();
    for (var key : keys.entrySet()) {
      if (key.getKey().startsWith(KafkaStoreConfig.PREFIX)) {
        String name = key.getKey().substring(KafkaStoreConfig.PREFIX.length());
        client.put(name, key.getValue());
        if (name.matches("(?!sasl\\.mechanism$)(ssl|sasl|key|keystore|truststore)\\..+")
            && ConfigTable.broker().find(name) == null) {
          warn.accept(sourceOf.apply(key.getKey()) + ": ignored, because there is no such setting");
        }
      }
    }
    return KafkaStoreConfig.of(client, name -> sourceOf.apply(KafkaStoreConfig.PREFIX + name));
  }

  private static boolean isOpen(SchemaRegistryConfig.Listener listener) {
    TlsSettings tls = listener.tls();
    return (listener.address().isUnresolved()
            || !listener.address().getAddress().isLoopbackAddress())
        && (tls == null || tls.clientCertificates() != TlsSettings.ClientCertificates.NEEDED);
  }
}
