package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Alters client quotas.
 *
 * <p>API key 49, versions 0 to 1, flexible since version 1. Sent by admin clients.
 */
public final class AlterClientQuotas {

  private AlterClientQuotas() {}

  /**
   * The AlterClientQuotas request.
   *
   * @param entries one entry per quota entity
   * @param validateOnly whether to validate the request without applying it
   */
  @Api(ApiKey.ALTER_CLIENT_QUOTAS)
  public record Request(List<EntryData> entries, boolean validateOnly) {

    /**
     * The per-entity data of the AlterClientQuotas request.
     *
     * @param entity the components of the quota entity
     * @param ops the quota changes to apply
     */
    public record EntryData(List<EntityData> entity, List<OpData> ops) {}

    /**
     * One component (user, client id or IP address) of a quota entity.
     *
     * @param entityType the entity type: user, client-id or ip
     * @param entityName the name of the entity, or null for the default
     */
    public record EntityData(String entityType, @Nullable String entityName) {}

    /**
     * An operation that sets or removes one quota.
     *
     * @param key the quota's name, such as producer_byte_rate
     * @param value the quota value; ignored if {@code remove} is set
     * @param remove true to remove the quota, false to set it
     */
    public record OpData(String key, double value, boolean remove) {}
  }

  /**
   * The AlterClientQuotas response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param entries one entry per quota entity
   */
  @Api(ApiKey.ALTER_CLIENT_QUOTAS)
  public record Response(int throttleTimeMs, List<EntryData> entries) {

    /**
     * The per-entity data of the AlterClientQuotas response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     * @param entity the components of the quota entity
     */
    public record EntryData(
        short errorCode, @Nullable String errorMessage, List<EntityData> entity) {}

    /**
     * One component (user, client id or IP address) of a quota entity.
     *
     * @param entityType the entity type: user, client-id or ip
     * @param entityName the name of the entity, or null for the default
     */
    public record EntityData(String entityType, @Nullable String entityName) {}
  }
}
