package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;

/**
 * Lists config resources: client-metrics resources in version 0, any resource type in version 1.
 *
 * <p>API key 74, versions 0 to 1, flexible since version 0. Sent by admin clients.
 */
public final class ListConfigResources {

  private ListConfigResources() {}

  /**
   * The ListConfigResources request.
   *
   * @param resourceTypes the resource types to list, or empty for all
   */
  @Api(ApiKey.LIST_CONFIG_RESOURCES)
  public record Request(@Since(1) List<Byte> resourceTypes) {}

  /**
   * The ListConfigResources response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param configResources the matching config resources
   */
  @Api(ApiKey.LIST_CONFIG_RESOURCES)
  public record Response(
      int throttleTimeMs, short errorCode, List<ConfigResource> configResources) {

    /**
     * The name and type of a config resource.
     *
     * @param resourceType the resource type code
     */
    public record ConfigResource(
        String resourceName, @Since(1) @Ignorable @Default("16") byte resourceType) {}
  }
}
