package io.castellan.server.kafka.admin;

import io.castellan.server.kafka.metadata.ConfigEntityNameSanitizer;
import io.castellan.server.kafka.quota.ClientQuotaSnapshot;
import io.castellan.server.kafka.quota.QuotaEntity;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Maps quota entities (users, client IDs and IP addresses) to and from their paths under {@code
 * /config}.
 */
public final class QuotaConfigPaths {
  private static final String USERS = "users/";
  private static final String CLIENTS = "clients/";

  /** The config path prefix for quotas that apply to an IP address or host name. */
  public static final String IPS = "ips/";

  private static final String USER_CLIENTS_SEGMENT = "/clients/";

  private QuotaConfigPaths() {}

  /**
   * Extracts the quotas from stored entity configs.
   *
   * @param configs the configs by their path under {@code /config}
   */
  public static ClientQuotaSnapshot parseQuotas(Map<String, Map<String, String>> configs) {
    Map<QuotaEntity, Map<String, String>> configsByEntity = new HashMap<>();
    configs.forEach(
        (path, config) -> {
          QuotaEntity entity = parseEntity(path);
          if (entity != null) {
            configsByEntity.put(entity, config);
          }
        });
    return ClientQuotaSnapshot.of(configsByEntity);
  }

  /** Returns the entity for a path, or null if the path is not that of a quota entity. */
  public static @Nullable QuotaEntity parseEntity(String path) {
    if (path.startsWith(USERS)) {
      int slash = path.indexOf(USER_CLIENTS_SEGMENT, USERS.length());
      return slash < 0
          ? QuotaEntity.of(
              ConfigEntityNameSanitizer.desanitizeQuotaEntity(path.substring(USERS.length())), null)
          : QuotaEntity.of(
              ConfigEntityNameSanitizer.desanitizeQuotaEntity(
                  path.substring(USERS.length(), slash)),
              ConfigEntityNameSanitizer.desanitizeQuotaEntity(
                  path.substring(slash + USER_CLIENTS_SEGMENT.length())));
    }
    if (path.startsWith(CLIENTS)) {
      return QuotaEntity.of(
          null, ConfigEntityNameSanitizer.desanitizeQuotaEntity(path.substring(CLIENTS.length())));
    }
    return path.startsWith(IPS)
        ? QuotaEntity.ofAddress(
            ConfigEntityNameSanitizer.desanitizeQuotaEntity(path.substring(IPS.length())))
        : null;
  }

  /** Returns the path under {@code /config} that stores an entity's quotas. */
  public static String pathOf(QuotaEntity entity) {
    String address = entity.address();
    if (address != null) {
      return IPS + ConfigEntityNameSanitizer.sanitizeQuotaEntity(address);
    }
    String user = entity.user();
    String client = entity.client();
    if (user == null) {
      return CLIENTS
          + ConfigEntityNameSanitizer.sanitizeQuotaEntity(
              client == null ? QuotaEntity.DEFAULT : client);
    }
    return USERS
        + ConfigEntityNameSanitizer.sanitizeQuotaEntity(user)
        + (client == null
            ? ""
            : USER_CLIENTS_SEGMENT + ConfigEntityNameSanitizer.sanitizeQuotaEntity(client));
  }
}
