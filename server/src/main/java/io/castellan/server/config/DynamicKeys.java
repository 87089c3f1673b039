package io.castellan.server.config;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Which of a broker's keys act when the cluster changes them while it runs (KIP-226): those that
 * topics and groups inherit, how logs are compacted, the limits of connections, the listeners and
 * how they are secured, and a few more. Every other key that Apache Kafka lets change at run time
 * is accepted too, and has no effect.
 */
public final class DynamicKeys {
  private static final List<String> OF_CONNECTIONS =
      List.of(
          "max.connections",
          "max.connections.per.ip",
          "max.connections.per.ip.overrides",
          "max.connection.creation.rate");

  private static final List<String> OF_LOGS =
      List.of(
          "log.cleaner.threads",
          "log.cleaner.dedupe.buffer.size",
          "log.cleaner.io.buffer.load.factor",
          "log.cleaner.io.buffer.size",
          "log.cleaner.io.max.bytes.per.second",
          "log.cleaner.backoff.ms",
          "producer.id.expiration.ms");

  private static final Set<String> OF_LISTENERS =
      Set.of("max.connections", "max.connection.creation.rate");

  /** Sizes a thread pool that Castellan does not have, for all listeners or for one. */
  private static final String NETWORK_THREADS = "num.network.threads";

  /** Read-only in Apache Kafka 3.9, whose view the table gives, and dynamic since 4.0. */
  private static final Set<String> DYNAMIC_SINCE_4 =
      Set.of(
          "remote.log.manager.copier.thread.pool.size",
          "remote.log.manager.expiration.thread.pool.size",
          "remote.log.reader.threads");

  /** Only as those of a listener, since brokers differ in them. */
  private static final Set<String> OF_STORES =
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

  private static final Set<String> ACTING = acting();

  private DynamicKeys() {}

  private static Set<String> acting() {
    Set<String> acting = new HashSet<>(OF_CONNECTIONS);
    acting.addAll(OF_LOGS);
    List<ConfigKey> heirs = new ArrayList<>(ConfigTable.topic().keys());
    heirs.addAll(ConfigTable.group().keys());
    for (ConfigKey heir : heirs) {
      for (String name : heir.inherits()) {
        ConfigKey key = ConfigTable.broker().get(name);
        if (!key.isReadOnly() && key.effect() == KeyEffect.OBEYED) {
          acting.add(name);
        }
      }
    }
    acting.add("config.providers");
    acting.add("errors.deadletterqueue.auto.create.topics.enable");
    acting.add("errors.deadletterqueue.topic.name.prefix");
    acting.add("num.replica.fetchers");
    acting.add("num.recovery.threads.per.data.dir"); // which is done at the next start
    acting.add("transaction.partition.verification.enable");
    return Set.copyOf(acting);
  }

  /**
   * Whether a key can be set in server.properties only. Like Apache Kafka, this accepts unknown
   * keys and any key with a listener prefix. The authorizer's keys are refused, because they would
   * be stored and never enforced.
   */
  public static boolean isReadOnly(String name) {
    ConfigKey key = ConfigTable.broker().find(name);
    return key == null
        ? AuthorizerSettings.OWN_KEYS.contains(name)
        : key.isReadOnly() && !DYNAMIC_SINCE_4.contains(name);
  }

  /** Why a dynamic value of a key changes nothing; null if it acts or the key is unknown. */
  public static @Nullable String whyWithoutEffect(String name) {
    if (isReadOnly(name)) {
      return "it can only be set in server.properties";
    }
    ConfigKey key = ConfigTable.broker().find(Settings.withoutListener(name));
    if (key == null || acts(name)) {
      return null;
    }
    if (ListenerKeys.isLoginOfNone(name)) {
      return KeyEffect.OF_NO_MECHANISM.reason();
    }
    if (key.effect() != KeyEffect.OBEYED) {
      return key.effect().reason();
    }
    return name.equals(key.name()) ? null : KeyEffect.NOT_BY_LISTENER.reason();
  }

  /** Whether a known key, be it one listener's, acts at once when it is set for a broker. */
  public static boolean acts(String name) {
    if (ListenerKeys.isLoginOfNone(name)) {
      return false;
    }
    String key = Settings.withoutListener(name);
    return name.equals(key)
        ? ACTING.contains(key) || (differsByBroker(key) && !OF_STORES.contains(key))
        : OF_LISTENERS.contains(key) || securesListeners(key);
  }

  /** The addresses of listeners, and how those are secured that open from now on. */
  private static boolean differsByBroker(String key) {
    ConfigKey known = ConfigTable.broker().find(key);
    return known != null
        && known.scope() == KeyScope.PER_BROKER
        && known.effect() == KeyEffect.OBEYED;
  }

  /** Key stores at once, and the others for a listener that opens from now on. */
  private static boolean securesListeners(String key) {
    ConfigKey known = ConfigTable.broker().find(key);
    return known != null && known.effect() == KeyEffect.OBEYED && ListenerKeys.isOfListeners(key);
  }

  /** Whether one listener's key acts though the listener is open already. */
  static boolean actsOnOpenListeners(String name) {
    String key = Settings.withoutListener(name);
    return OF_LISTENERS.contains(key) || OF_STORES.contains(key) || key.equals(NETWORK_THREADS);
  }

  /** Whether a key says where the broker listens, or how one listener or all are secured. */
  static boolean isOfListeners(String name) {
    return name.startsWith(Settings.LISTENER_PREFIX) || differsByBroker(name);
  }

  /** Whether a key may be set for single brokers only, since they differ in it. */
  public static boolean isOfOneBroker(String name) {
    ConfigKey key = ConfigTable.broker().find(name);
    if (key != null) {
      return key.scope() == KeyScope.PER_BROKER;
    }
    String plain = Settings.withoutListener(name);
    return isOfListeners(name) && !OF_LISTENERS.contains(plain) && !plain.equals(NETWORK_THREADS);
  }

  /** Whether a key says where the keys and certificates of TLS are, of one listener or of all. */
  public static boolean isOfStores(String name) {
    return OF_STORES.contains(Settings.withoutListener(name));
  }
}
