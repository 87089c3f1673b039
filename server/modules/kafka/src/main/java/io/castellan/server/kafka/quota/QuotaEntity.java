package io.castellan.server.kafka.quota;

import io.castellan.server.config.dynamic.ConfigEntity;
import org.jspecify.annotations.Nullable;

/**
 * The entity that a quota applies to: a user, a client ID, both together, or an IP address.
 *
 * @param user a name, {@link #DEFAULT} or null
 * @param client a client ID, {@link #DEFAULT} or null
 * @param address an address, {@link #DEFAULT} or null; never combined with the others
 */
public record QuotaEntity(
    @Nullable String user, @Nullable String client, @Nullable String address) {
  /** The name whose quota applies to every user, client ID or address without one of its own. */
  public static final String DEFAULT = ConfigEntity.DEFAULT;

  /** Returns the entity for a user, a client ID, or both. */
  public static QuotaEntity of(@Nullable String user, @Nullable String client) {
    return new QuotaEntity(user, client, null);
  }

  /** Returns the entity for an IP address. */
  public static QuotaEntity ofAddress(String address) {
    return new QuotaEntity(null, null, address);
  }

  /** Returns whose quotas a config holds, or null if it is another kind of config. */
  public static @Nullable QuotaEntity from(ConfigEntity entity) {
    return switch (entity.type()) {
      case USER -> of(entity.name(), entity.client());
      case CLIENT -> of(null, entity.name());
      case IP -> ofAddress(entity.name());
      default -> null;
    };
  }

  public ConfigEntity configEntity() {
    if (address != null) {
      return ConfigEntity.Type.IP.named(address);
    }
    return user == null
        ? ConfigEntity.Type.CLIENT.named(client == null ? DEFAULT : client)
        : new ConfigEntity(ConfigEntity.Type.USER, user, client);
  }
}
