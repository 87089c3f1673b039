package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists the client quotas that match a filter.
 *
 * <p>API key 48, versions 0 to 1, flexible since version 1. Sent by admin clients.
 */
public final class DescribeClientQuotas {

  private DescribeClientQuotas() {}

  /**
   * The DescribeClientQuotas request.
   *
   * @param components the components that an entity must match
   * @param strict whether to exclude entities that have additional components
   */
  @Api(ApiKey.DESCRIBE_CLIENT_QUOTAS)
  public record Request(List<ComponentData> components, boolean strict) {

    /**
     * One component of a quota entity filter.
     *
     * @param entityType the entity type: user, client-id or ip
     * @param matchType 0 matches the exact name, 1 the default entity, 2 any name
     * @param match the name to match, or null
     */
    public record ComponentData(String entityType, byte matchType, @Nullable String match) {}
  }

  /**
   * The DescribeClientQuotas response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   * @param entries the entities with their quotas; null on an error
   */
  @Api(ApiKey.DESCRIBE_CLIENT_QUOTAS)
  public record Response(
      int throttleTimeMs,
      short errorCode,
      @Nullable String errorMessage,
      @Nullable List<EntryData> entries) {

    /**
     * The per-entity data of the DescribeClientQuotas response.
     *
     * @param entity the components of the quota entity
     * @param values the quotas by name
     */
    public record EntryData(List<EntityData> entity, List<ValueData> values) {}

    /**
     * One component (user, client id or IP address) of a quota entity.
     *
     * @param entityType the entity type: user, client-id or ip
     * @param entityName the name of the entity, or null for the default
     */
    public record EntityData(String entityType, @Nullable String entityName) {}

    /**
     * A quota key and its value.
     *
     * @param key the quota's name, such as producer_byte_rate
     * @param value the quota value
     */
    public record ValueData(String key, double value) {}
  }
}
