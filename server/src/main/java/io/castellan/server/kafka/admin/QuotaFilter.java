package io.castellan.server.kafka.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.quota.QuotaEntity;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The entity filter of one DescribeClientQuotas request. */
public final class QuotaFilter {
  /** The entity type of a user principal. */
  public static final String USER = "user";

  /** The entity type of a client ID. */
  public static final String CLIENT = "client-id";

  /** The entity type of an IP address. */
  public static final String ADDRESS = "ip";

  private static final byte EXACT = 0;
  private static final byte DEFAULT = 1;

  /** Matches any name. */
  private static final String ANY = "";

  private final boolean strict;
  private final Map<String, String> wanted = new HashMap<>();

  /**
   * Creates an empty filter.
   *
   * @param strict whether to exclude entities that have components the filter does not name
   */
  public QuotaFilter(boolean strict) {
    this.strict = strict;
  }

  /**
   * Adds a component that entities must have.
   *
   * @param matchType 0 for the exact name, 1 for the default entity, 2 for any name
   */
  public void add(String type, byte how, @Nullable String name) throws RefusedException {
    if (type.isEmpty()) {
      throw new RefusedException(
          ErrorCode.INVALID_REQUEST, "Unexpected empty filter component entity type");
    }
    if (!type.equals(USER) && !type.equals(CLIENT) && !type.equals(ADDRESS)) {
      throw new RefusedException(
          ErrorCode.UNSUPPORTED_VERSION, "Custom entity type '" + type + "' not supported");
    }
    String match = how == EXACT && name != null ? name : how == DEFAULT ? QuotaEntity.DEFAULT : ANY;
    if (wanted.put(type, match) != null) {
      throw new RefusedException(
          ErrorCode.INVALID_REQUEST,
          "Duplicate " + (type.equals(CLIENT) ? "client" : type) + " filter component entity type");
    }
  }

  /** Rejects a combination of components that no entity can have. */
  public void check() throws RefusedException {
    if (wanted.containsKey(ADDRESS) && wanted.size() > 1) {
      throw new RefusedException(
          ErrorCode.INVALID_REQUEST,
          "Invalid entity filter component combination, IP filter component should not be used with"
              + " user or clientId filter component.");
    }
  }

  public boolean matches(QuotaEntity entity) {
    return matches(USER, entity.user())
        && matches(CLIENT, entity.client())
        && matches(ADDRESS, entity.address());
  }

  private boolean matches(String type, @Nullable String name) {
    String match = wanted.get(type);
    if (match == null) {
      return name == null || !strict;
    }
    return name != null && (match.equals(ANY) || match.equals(name));
  }
}
