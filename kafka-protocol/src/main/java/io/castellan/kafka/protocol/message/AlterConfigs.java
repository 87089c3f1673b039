package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the whole config of a resource. Deprecated in favor of IncrementalAlterConfigs.
 *
 * <p>API key 33, versions 0 to 2, flexible since version 2. Sent by admin clients.
 */
public final class AlterConfigs {

  private AlterConfigs() {}

  /**
   * The AlterConfigs request.
   *
   * @param validateOnly whether to validate the request without applying it
   */
  @Api(ApiKey.ALTER_CONFIGS)
  public record Request(List<Resource> resources, boolean validateOnly) {

    /**
     * The per-resource data of the AlterConfigs request.
     *
     * @param resourceType the resource type code
     */
    public record Resource(byte resourceType, String resourceName, List<AlterableConfig> configs) {}

    /**
     * A config entry in the AlterConfigs request.
     *
     * @param value the config value, or null to remove it
     */
    public record AlterableConfig(String name, @Nullable String value) {}
  }

  /**
   * The AlterConfigs response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param responses one result per requested item
   */
  @Api(ApiKey.ALTER_CONFIGS)
  public record Response(int throttleTimeMs, List<ResourceResponse> responses) {

    /**
     * The per-resource data of the AlterConfigs response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     * @param resourceType the resource type code
     */
    public record ResourceResponse(
        short errorCode, @Nullable String errorMessage, byte resourceType, String resourceName) {}
  }
}
