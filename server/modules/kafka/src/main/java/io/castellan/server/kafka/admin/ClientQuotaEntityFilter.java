package io.castellan.server.kafka.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.quota.QuotaEntity;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The entity filter of one DescribeClientQuotas request. */
public final class ClientQuotaEntityFilter {
  /** The client quota entity type for a user principal. */
  public static final String USER = "user";

  /** The client quota entity type for a client ID. */
  public static final String CLIENT = "client-id";

  /** The client quota entity type for an IP address. */
  public static final String IP = "ip";

  private static final byte EXACT = 0;
  private static final byte DEFAULT = 1;
  private static final byte ANY = 2;

  private final boolean strict;
  private final Map<String, Predicate<String>> components = new HashMap<>();

  /**
   * Creates an empty filter.
   *
   * @param strict whether to exclude entities that have components the filter does not name
   */
  public ClientQuotaEntityFilter(boolean strict) {
    this.strict = strict;
  }

  /**
   * Adds a filter component: a quota entity matches only if its name for the given entity type
   * (user, client ID or IP) matches.
   *
   * @param matchType 0 for the exact name, 1 for the default entity, 2 for any name
   */
  public void add(String type, byte matchType, @Nullable String name)
      throws InvalidAdminRequestException {
    if (type.isEmpty()) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REQUEST, "Unexpected empty filter component entity type");
    }
    if (!type.equals(USER) && !type.equals(CLIENT) && !type.equals(IP)) {
      throw new InvalidAdminRequestException(
          ErrorCode.UNSUPPORTED_VERSION, "Custom entity type '" + type + "' not supported");
    }
    if (matchType == EXACT && name == null) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REQUEST,
          "Request specified MATCH_TYPE_EXACT, but set match string to null.");
    }
    Predicate<String> match =
        switch (matchType) {
          case EXACT -> other -> other.equals(name);
          case DEFAULT -> QuotaEntity.DEFAULT::equals;
          case ANY -> other -> true;
          default ->
              throw new InvalidAdminRequestException(
                  ErrorCode.INVALID_REQUEST, "Unknown match type " + matchType);
        };
    if (components.put(type, match) != null) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REQUEST,
          "Duplicate " + (type.equals(CLIENT) ? "client" : type) + " filter component entity type");
    }
  }

  /** Rejects a quota filter that combines an IP component with a user or client ID component. */
  public void validate() throws InvalidAdminRequestException {
    if (components.containsKey(IP) && components.size() > 1) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REQUEST,
          "Invalid entity filter component combination, IP filter component should not be used with"
              + " user or clientId filter component.");
    }
  }

  public boolean matches(QuotaEntity entity) {
    return matches(USER, entity.user())
        && matches(CLIENT, entity.client())
        && matches(IP, entity.address());
  }

  private boolean matches(String type, @Nullable String name) {
    Predicate<String> match = components.get(type);
    if (match == null) {
      return name == null || !strict;
    }
    return name != null && match.test(name);
  }
}
