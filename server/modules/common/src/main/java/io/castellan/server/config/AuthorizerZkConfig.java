package io.castellan.server.config;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads the {@code authorizer.zookeeper.*} config keys, which give the authorizer a separate
 * ZooKeeper connection, as in Apache Kafka's AclAuthorizer. For that connection, each key overrides
 * the corresponding {@code zookeeper.*} key of the broker.
 */
public final class AuthorizerZkConfig {
  private static final String PREFIX = "authorizer.";

  /**
   * Maps each {@code authorizer.zookeeper.*} key to the broker's ZooKeeper config key that it
   * overrides.
   */
  static final Map<String, String> KEYS = keys();

  private AuthorizerZkConfig() {}

  private static Map<String, String> keys() {
    Map<String, String> keys = new HashMap<>();
    keys.put(PREFIX + "zookeeper.url", "zookeeper.connect");
    for (String name : ConfigTable.broker().names()) {
      if (name.startsWith("zookeeper.ssl.")
          || name.equals("zookeeper.connection.timeout.ms")
          || name.equals("zookeeper.session.timeout.ms")
          || name.equals("zookeeper.max.in.flight.requests")
          || name.equals("zookeeper.clientCnxnSocket")) {
        keys.put(PREFIX + name, name);
      }
    }
    return Map.copyOf(keys);
  }

  /**
   * Returns the config of the authorizer's separate ZooKeeper connection. Returns null if no {@code
   * authorizer.zookeeper.*} key is set, in which case the authorizer shares the broker's
   * connection.
   *
   * @param broker the broker's connection config, which supplies the default connection timeout
   * @throws ConfigException naming the invalid key
   */
  public static @Nullable ZooKeeperConnect of(Settings settings, ZooKeeperConnect broker) {
    Map<String, String> overrides = new HashMap<>();
    KEYS.forEach((name, overridden) -> {
      String value = settings.originals().get(name);
      if (value != null) {
        overrides.put(overridden, value);
      }
    });
    if (overrides.isEmpty()) {
      return null;
    }
    Map<String, String> merged = new HashMap<>(settings.originals());
    merged.put("zookeeper.connection.timeout.ms", Integer.toString(broker.connectionTimeoutMs()));
    merged.putAll(overrides);
    try {
      return ZooKeeperConnect.of(Settings.of(settings.table(), merged));
    } catch (ConfigException e) {
      String message = String.valueOf(e.getMessage());
      for (Map.Entry<String, String> key : KEYS.entrySet()) {
        if (overrides.containsKey(key.getValue())) {
          message = message.replace(key.getValue(), key.getKey());
        }
      }
      throw new ConfigException(message);
    }
  }
}
