package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;

/**
 * Lists the groups that this broker coordinates, filtered by state (since version 4) and type
 * (since version 5).
 *
 * <p>API key 16, versions 0 to 5, flexible since version 3. Sent by admin clients.
 */
public final class ListGroups {

  private ListGroups() {}

  /**
   * The ListGroups request.
   *
   * @param statesFilter the states to list, or empty for all
   * @param typesFilter the types to list, or empty for all
   */
  @Api(ApiKey.LIST_GROUPS)
  public record Request(@Since(4) List<String> statesFilter, @Since(5) List<String> typesFilter) {}

  /**
   * The ListGroups response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   */
  @Api(ApiKey.LIST_GROUPS)
  public record Response(
      @Since(1) @Ignorable int throttleTimeMs, short errorCode, List<ListedGroup> groups) {

    /**
     * The per-group data of the ListGroups response.
     *
     * @param protocolType the group's protocol type, such as consumer
     * @param groupState the name of the group's state
     * @param groupType classic, consumer, share or streams
     */
    public record ListedGroup(
        String groupId,
        String protocolType,
        @Since(4) @Ignorable String groupState,
        @Since(5) @Ignorable String groupType) {}
  }
}
