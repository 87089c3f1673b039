package io.castellan.server.config.dynamic;

import io.castellan.server.config.Allowed;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigKey;
import io.castellan.server.config.KeyEffect;
import io.castellan.server.config.KeyScope;
import io.castellan.server.config.ValueType;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The replication throttle rates (KIP-73, KIP-113) that {@code kafka-reassign-partitions.sh
 * --throttle} sets. These keys exist only in the dynamic config, not in server.properties. As in
 * Apache Kafka before 4, they may be described as read-only, but can be set.
 */
public final class ReplicationThrottleConfigKeys {
  private static final Map<String, ConfigKey> KEYS =
      Map.of(
          "leader.replication.throttled.rate",
          key("leader.replication.throttled.rate", "to throttled followers"),
          "follower.replication.throttled.rate",
          key("follower.replication.throttled.rate", "for its own throttled replicas"),
          "replica.alter.log.dirs.io.max.bytes.per.second",
          key("replica.alter.log.dirs.io.max.bytes.per.second", "between its log directories"));

  private ReplicationThrottleConfigKeys() {}

  private static ConfigKey key(String name, String where) {
    return new ConfigKey(
        name,
        ValueType.LONG,
        null,
        KeyScope.READ_ONLY,
        new Allowed.NumberRange(BigDecimal.ZERO, null, null),
        List.of(),
        "3.9",
        KeyEffect.OBEYED,
        "The maximum bytes per second that a broker replicates " + where + ".");
  }

  /**
   * Returns the definition of the replication throttle config key with this name, or null if there
   * is none.
   */
  static @Nullable ConfigKey find(String name) {
    return KEYS.get(name);
  }

  public static Set<String> names() {
    return KEYS.keySet();
  }

  /**
   * Validates the throttle rates in a broker's dynamic config.
   *
   * @throws ConfigException with Apache Kafka's wording
   */
  public static void check(Map<String, String> settings) {
    for (ConfigKey key : KEYS.values()) {
      String rate = settings.get(key.name());
      if (rate != null) {
        key.parse(rate);
      }
    }
  }
}
