package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sets, deletes, appends to or subtracts from individual config keys.
 *
 * <p>API key 44, versions 0 to 1, flexible since version 1. Sent by admin clients.
 */
public final class IncrementalAlterConfigs {

  private IncrementalAlterConfigs() {}

  /**
   * The IncrementalAlterConfigs request.
   *
   * @param validateOnly whether to validate the request without applying it
   */
  @Api(ApiKey.INCREMENTAL_ALTER_CONFIGS)
  public record Request(List<AlterConfigsResource> resources, boolean validateOnly) {

    /**
     * The per-resource data of the IncrementalAlterConfigs request.
     *
     * @param resourceType the resource type code
     */
    public record AlterConfigsResource(
        byte resourceType, String resourceName, List<AlterableConfig> configs) {}

    /**
     * A config entry in the IncrementalAlterConfigs request.
     *
     * @param configOperation 0 set, 1 delete, 2 append, 3 subtract
     * @param value the config value, or null when deleting it
     */
    public record AlterableConfig(String name, byte configOperation, @Nullable String value) {}
  }

  /**
   * The IncrementalAlterConfigs response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param responses one result per requested item
   */
  @Api(ApiKey.INCREMENTAL_ALTER_CONFIGS)
  public record Response(int throttleTimeMs, List<AlterConfigsResourceResponse> responses) {

    /**
     * The per-resource data of the IncrementalAlterConfigs response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     * @param resourceType the resource type code
     */
    public record AlterConfigsResourceResponse(
        short errorCode, @Nullable String errorMessage, byte resourceType, String resourceName) {}
  }
}
