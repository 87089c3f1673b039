package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Deletes empty groups.
 *
 * <p>API key 42, versions 0 to 3, flexible since version 2. Sent by admin clients.
 */
public final class DeleteGroups {

  private DeleteGroups() {}

  /**
   * The DeleteGroups request.
   *
   * @param groupsNames the ids of the groups
   */
  @Api(ApiKey.DELETE_GROUPS)
  public record Request(List<String> groupsNames) {}

  /**
   * The DeleteGroups response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param results one result per requested item
   */
  @Api(ApiKey.DELETE_GROUPS)
  public record Response(int throttleTimeMs, List<DeletableGroupResult> results) {

    /**
     * The result of deleting one group.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     */
    public record DeletableGroupResult(
        String groupId,
        short errorCode,
        @Since(3) @Ignorable @Default("null") @Nullable String errorMessage) {}
  }
}
