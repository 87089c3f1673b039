package io.castellan.server.kafka.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.quota.QuotaEntity;
import io.castellan.server.kafka.quota.QuotaKey;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Validates and applies AlterClientQuotas entries, with Apache Kafka's error messages. */
public final class QuotaChange {
  private QuotaChange() {}

  /**
   * Validates the entity of a request.
   *
   * @param parts the entity names by type; a null name means the default entity
   */
  public static QuotaEntity entity(Map<String, @Nullable String> parts) throws RefusedException {
    if (parts.isEmpty()) {
      throw invalid("Invalid empty client quota entity");
    }
    for (Map.Entry<String, @Nullable String> part : parts.entrySet()) {
      String type = part.getKey();
      if (!type.equals(QuotaFilter.USER)
          && !type.equals(QuotaFilter.CLIENT)
          && !type.equals(QuotaFilter.ADDRESS)) {
        throw invalid("Unhandled client quota entity type: " + type);
      }
      String name = part.getValue();
      if (name != null && name.isEmpty()) {
        throw invalid("Empty " + type + " not supported");
      }
    }
    if (parts.containsKey(QuotaFilter.ADDRESS) && parts.size() > 1) {
      throw invalid(
          "Invalid quota entity combination, IP entity should not be used with user/client ID"
              + " entity.");
    }
    return new QuotaEntity(
        name(parts, QuotaFilter.USER),
        name(parts, QuotaFilter.CLIENT),
        name(parts, QuotaFilter.ADDRESS));
  }

  private static @Nullable String name(Map<String, @Nullable String> parts, String type) {
    String name = parts.get(type);
    return name == null && parts.containsKey(type) ? QuotaEntity.DEFAULT : name;
  }

  /**
   * Applies quota changes to an entity's config and returns it.
   *
   * @param config the current config, which may include SCRAM credentials; modified in place
   * @param changes the new quota values by key; null removes a quota
   */
  public static Map<String, String> apply(
      QuotaEntity entity, Map<String, String> settings, Map<String, @Nullable Double> changes)
      throws RefusedException {
    for (Map.Entry<String, @Nullable Double> change : changes.entrySet()) {
      String name = change.getKey();
      Double limit = change.getValue();
      QuotaKey key = QuotaKey.of(name);
      if (limit == null) {
        if (key != null) { // Apache Kafka would also remove SCRAM credentials here.
          settings.remove(name);
        }
        continue;
      }
      if (key == null || key.isOfAddresses() != (entity.address() != null)) {
        throw invalid("Invalid configuration key " + name);
      }
      try {
        settings.put(name, key.text(limit));
      } catch (IllegalArgumentException e) {
        throw invalid(String.valueOf(e.getMessage()));
      }
    }
    return settings;
  }

  private static RefusedException invalid(String why) {
    return new RefusedException(ErrorCode.INVALID_REQUEST, why);
  }
}
