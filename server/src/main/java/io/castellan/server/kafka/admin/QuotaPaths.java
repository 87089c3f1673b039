package io.castellan.server.kafka.admin;

import io.castellan.server.kafka.quota.QuotaEntity;
import io.castellan.server.kafka.quota.QuotaRules;
import io.castellan.server.kafka.znodes.EntityName;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Maps quota entities (users, client IDs and IP addresses) to and from their paths under {@code
 * /config}.
 */
public final class QuotaPaths {
  private static final String USERS = "users/";
  private static final String CLIENTS = "clients/";

  /** The path prefix of IP address and host entities. */
  public static final String IPS = "ips/";

  private static final String OF_USER = "/clients/";

  private QuotaPaths() {}

  /**
   * Extracts the quotas from stored entity configs.
   *
   * @param configs the configs by their path under {@code /config}
   */
  public static QuotaRules rules(Map<String, Map<String, String>> configs) {
    Map<QuotaEntity, Map<String, String>> found = new HashMap<>();
    configs.forEach(
        (path, config) -> {
          QuotaEntity entity = read(path);
          if (entity != null) {
            found.put(entity, config);
          }
        });
    return QuotaRules.of(found);
  }

  /** Returns the entity for a path, or null if the path is not that of a quota entity. */
  private static @Nullable QuotaEntity read(String path) {
    if (path.startsWith(USERS)) {
      int slash = path.indexOf(OF_USER, USERS.length());
      return slash < 0
          ? QuotaEntity.of(EntityName.read(path.substring(USERS.length())), null)
          : QuotaEntity.of(
              EntityName.read(path.substring(USERS.length(), slash)),
              EntityName.read(path.substring(slash + OF_USER.length())));
    }
    if (path.startsWith(CLIENTS)) {
      return QuotaEntity.of(null, EntityName.read(path.substring(CLIENTS.length())));
    }
    return path.startsWith(IPS)
        ? QuotaEntity.ofAddress(EntityName.read(path.substring(IPS.length())))
        : null;
  }

  /** Returns the path under {@code /config} that stores an entity's quotas. */
  public static String of(QuotaEntity entity) {
    String address = entity.address();
    if (address != null) {
      return IPS + EntityName.write(address);
    }
    String user = entity.user();
    String client = entity.client();
    if (user == null) {
      return CLIENTS + EntityName.write(client == null ? QuotaEntity.DEFAULT : client);
    }
    return USERS
        + EntityName.write(user)
        + (client == null ? "" : OF_USER + EntityName.write(client));
  }
}
