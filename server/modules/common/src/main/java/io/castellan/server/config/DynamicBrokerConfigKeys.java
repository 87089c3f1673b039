package io.castellan.server.config;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Defines which broker keys take effect when they are updated dynamically (KIP-226): topic and
 * group defaults, log cleaner config, connection limits, listeners and their security config, and a
 * few more. Every other key that is dynamic in Apache Kafka is accepted too, but has no effect.
 */
public final class DynamicBrokerConfigKeys {
  private static final List<String> CONNECTION_KEYS =
      List.of(
          "max.connections",
          "max.connections.per.ip",
          "max.connections.per.ip.overrides",
          "max.connection.creation.rate");

  private static final List<String> LOG_KEYS =
      List.of(
          "log.cleaner.threads",
          "log.cleaner.dedupe.buffer.size",
          "log.cleaner.io.buffer.load.factor",
          "log.cleaner.io.buffer.size",
          "log.cleaner.io.max.bytes.per.second",
          "log.cleaner.backoff.ms",
          CordonSettings.KEY,
          "producer.id.expiration.ms");

  private static final Set<String> LISTENER_LIMIT_KEYS =
      Set.of("max.connections", "max.connection.creation.rate");

  /** The config key for the number of network threads, which Apache Kafka accepts per listener. */
  private static final String NETWORK_THREADS = "num.network.threads";

  /**
   * Config keys that became dynamic in Apache Kafka 4.0. Castellan's config definitions follow
   * Kafka 3.9, so they list these keys as read-only.
   */
  private static final Set<String> DYNAMIC_SINCE_4 =
      Set.of(
          "remote.log.manager.copier.thread.pool.size",
          "remote.log.manager.expiration.thread.pool.size",
          "remote.log.reader.threads");

  /** Key store and trust store keys, which can be updated only with a listener prefix. */
  private static final Set<String> STORE_KEYS =
      Set.of(
          "ssl.key.password",
          "ssl.keystore.certificate.chain",
          "ssl.keystore.key",
          "ssl.keystore.location",
          "ssl.keystore.password",
          "ssl.keystore.type",
          "ssl.truststore.certificates",
          "ssl.truststore.location",
          "ssl.truststore.password",
          "ssl.truststore.type");

  /** The keys with which a node gets its own tokens. No request may redirect its secret. */
  private static final List<String> LOGIN_PREFIXES =
      List.of("sasl.login.", "sasl.oauthbearer.token.", "sasl.oauthbearer.client.");

  private static final Set<String> EFFECTIVE_KEYS = effectiveKeys();

  private DynamicBrokerConfigKeys() {}

  private static Set<String> effectiveKeys() {
    Set<String> effective = new HashSet<>(CONNECTION_KEYS);
    effective.addAll(LOG_KEYS);
    List<ConfigKey> inheritingKeys = new ArrayList<>(ConfigTable.topic().keys());
    inheritingKeys.addAll(ConfigTable.group().keys());
    for (ConfigKey inheritingKey : inheritingKeys) {
      for (String name : inheritingKey.inherits()) {
        ConfigKey key = ConfigTable.broker().get(name);
        if (!key.isReadOnly() && key.effect() == KeyEffect.OBEYED) {
          effective.add(name);
        }
      }
    }
    for (ConfigKey key : ConfigTable.broker().keys()) {
      if (key.effect() == KeyEffect.TIERED_STORAGE && !isReadOnly(key.name())) {
        effective.add(key.name());
      }
    }
    effective.add("config.providers");
    effective.add("errors.deadletterqueue.auto.create.topics.enable");
    effective.add("errors.deadletterqueue.topic.name.prefix");
    effective.add("metric.reporters");
    effective.add(StrimziReporterSettings.ALLOW_LIST);
    effective.add("num.replica.fetchers");
    effective.add(NETWORK_THREADS);
    // A dynamic update of these thread counts is accepted, and takes effect at the next startup.
    effective.add("num.io.threads");
    effective.add("num.recovery.threads.per.data.dir");
    effective.add("transaction.partition.verification.enable");
    return Set.copyOf(effective);
  }

  /**
   * Returns whether a config key can only be set in server.properties. As in Apache Kafka, unknown
   * keys and keys with a listener prefix are not read-only. The authorizer's keys are read-only,
   * because a dynamic value would be stored but never enforced.
   */
  public static boolean isReadOnly(String name) {
    ConfigKey key = ConfigTable.broker().find(name);
    return key == null
        ? AuthorizerSettings.AUTHORIZER_KEYS.contains(name)
        : key.isReadOnly() && !DYNAMIC_SINCE_4.contains(name);
  }

  /**
   * Returns why a dynamic value for this key has no effect, or null if it takes effect or the key
   * is unknown.
   */
  public static @Nullable String noEffectReason(String name) {
    if (isReadOnly(name)) {
      return "it can only be set in server.properties";
    }
    ConfigKey key = ConfigTable.broker().find(Settings.withoutListener(name));
    if (key != null
        && key.effect() == KeyEffect.OBEYED
        && LOGIN_PREFIXES.stream().anyMatch(key.name()::startsWith)) {
      return "the node's own OAUTHBEARER login follows only server.properties";
    }
    if (key == null || takesEffect(name)) {
      return null;
    }
    if (PerListenerConfigResolver.isJaasWithoutMechanism(name)) {
      return KeyEffect.OF_NO_MECHANISM.reason();
    }
    if (key.effect() != KeyEffect.OBEYED) {
      return key.effect().reason();
    }
    return name.equals(key.name()) ? null : KeyEffect.NOT_BY_LISTENER.reason();
  }

  /**
   * Returns whether a known key, with or without a listener prefix, takes effect without a restart.
   */
  public static boolean takesEffect(String name) {
    if (PerListenerConfigResolver.isJaasWithoutMechanism(name)) {
      return false;
    }
    String key = Settings.withoutListener(name);
    return name.equals(key)
        ? EFFECTIVE_KEYS.contains(key)
            || (isSupportedPerBrokerKey(key) && !STORE_KEYS.contains(key))
        : LISTENER_LIMIT_KEYS.contains(key) || isListenerSecurityKey(key);
  }

  /**
   * Returns whether Castellan supports a config key that can only be updated per broker. These keys
   * set the listener addresses and the security config of newly opened listeners.
   */
  private static boolean isSupportedPerBrokerKey(String key) {
    ConfigKey known = ConfigTable.broker().find(key);
    return known != null
        && known.scope() == KeyScope.PER_BROKER
        && !LOG_KEYS.contains(key)
        && known.effect() == KeyEffect.OBEYED;
  }

  /**
   * Returns whether a key is a supported security key of a listener. Key store changes apply
   * immediately; other changes apply only to listeners that are opened later.
   */
  private static boolean isListenerSecurityKey(String key) {
    ConfigKey known = ConfigTable.broker().find(key);
    return known != null
        && known.effect() == KeyEffect.OBEYED
        && PerListenerConfigResolver.isPerListenerKey(key);
  }

  /**
   * Returns whether a dynamic update of this per-listener config key takes effect on a listener
   * that is already running.
   */
  public static boolean appliesToOpenListeners(String name) {
    String key = Settings.withoutListener(name);
    return LISTENER_LIMIT_KEYS.contains(key)
        || STORE_KEYS.contains(key)
        || key.equals(NETWORK_THREADS);
  }

  /** Returns whether a key configures the addresses or the security of listeners. */
  public static boolean isListenerKey(String name) {
    return name.startsWith(Settings.LISTENER_PREFIX) || isSupportedPerBrokerKey(name);
  }

  /** Returns whether a key can only be set per broker, and not as a cluster-wide default. */
  public static boolean isPerBrokerOnly(String name) {
    ConfigKey key = ConfigTable.broker().find(name);
    if (key != null) {
      return key.scope() == KeyScope.PER_BROKER;
    }
    String plain = Settings.withoutListener(name);
    return isListenerKey(name)
        && !LISTENER_LIMIT_KEYS.contains(plain)
        && !plain.equals(NETWORK_THREADS);
  }

  /**
   * Returns whether a key configures a TLS key store or trust store, with or without a listener
   * prefix.
   */
  public static boolean isStoreKey(String name) {
    return STORE_KEYS.contains(Settings.withoutListener(name));
  }
}
