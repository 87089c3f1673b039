package io.castellan.server.kafka.quota;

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
  /**
   * The name of the default entity, whose quota applies to every user, client ID or address without
   * a quota of its own. It starts with an unpaired surrogate, which UTF-8 cannot encode, so that no
   * name from a client equals it.
   */
  public static final String DEFAULT = Character.MIN_HIGH_SURROGATE + "<default>";

  /** Returns the entity for a user, a client ID, or both. */
  public static QuotaEntity of(@Nullable String user, @Nullable String client) {
    return new QuotaEntity(user, client, null);
  }

  /** Returns the entity for an IP address. */
  public static QuotaEntity ofAddress(String address) {
    return new QuotaEntity(null, null, address);
  }
}
