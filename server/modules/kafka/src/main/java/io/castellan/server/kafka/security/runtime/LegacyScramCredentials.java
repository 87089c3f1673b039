package io.castellan.server.kafka.security.runtime;

import io.castellan.server.kafka.quota.QuotaEntity;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * Format version 1 stores the SCRAM credentials of a user named {@code <default>} in the znode of
 * the default user quota, not in the user's own. They stay valid until they are replaced or
 * deleted.
 */
public final class LegacyScramCredentials {
  /** The only user who can have such credentials. */
  public static final String USER = "<default>";

  private LegacyScramCredentials() {}

  /**
   * Returns the config that holds a user's SCRAM credentials, including the legacy ones.
   *
   * @param userConfigs returns the stored config of a user or of {@link QuotaEntity#DEFAULT}
   */
  public static Map<String, String> effectiveConfig(
      String user, Function<String, Map<String, String>> userConfigs) {
    if (!user.equals(USER)) {
      return userConfigs.apply(user);
    }
    Map<String, String> merged = new HashMap<>(userConfigs.apply(QuotaEntity.DEFAULT));
    merged.putAll(userConfigs.apply(user));
    return merged;
  }
}
