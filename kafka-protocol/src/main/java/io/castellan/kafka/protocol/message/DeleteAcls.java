package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the ACLs that match the given filters.
 *
 * <p>API key 31, versions 0 to 3, flexible since version 2. Sent by admin clients.
 */
public final class DeleteAcls {

  private DeleteAcls() {}

  /**
   * The DeleteAcls request.
   *
   * @param filters the filters that select the ACLs to delete
   */
  @Api(ApiKey.DELETE_ACLS)
  public record Request(List<Filter> filters) {

    /**
     * A filter that selects the ACLs to delete.
     *
     * @param resourceTypeFilter the resource type code to match; 1 matches any
     * @param resourceNameFilter the name to match, or null for any
     * @param patternTypeFilter the pattern type code to match; 1 matches any, 2 matches every
     *     pattern that applies to the name
     * @param principalFilter the principal to match, or null for any
     * @param hostFilter the host to match, or null for any
     * @param operation the operation code to match; 1 matches any
     * @param permissionType the permission type code to match; 1 matches any
     */
    public record Filter(
        byte resourceTypeFilter,
        @Nullable String resourceNameFilter,
        @Since(1) @Default("3") byte patternTypeFilter,
        @Nullable String principalFilter,
        @Nullable String hostFilter,
        byte operation,
        byte permissionType) {}
  }

  /**
   * The DeleteAcls response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param filterResults one result per filter
   */
  @Api(ApiKey.DELETE_ACLS)
  public record Response(int throttleTimeMs, List<FilterResult> filterResults) {

    /**
     * The result of one ACL deletion filter.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     * @param matchingAcls the ACLs that matched
     */
    public record FilterResult(
        short errorCode, @Nullable String errorMessage, List<MatchingAcl> matchingAcls) {}

    /**
     * An ACL that matched the deletion filter.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     * @param resourceType the resource type code
     * @param patternType 3 for a literal name, 4 for a prefix
     * @param principal the principal, in the form type:name
     * @param host the host that the ACL applies to, or * for all
     * @param operation the ACL operation code
     * @param permissionType the ACL permission type code (allow or deny)
     */
    public record MatchingAcl(
        short errorCode,
        @Nullable String errorMessage,
        byte resourceType,
        String resourceName,
        @Since(1) @Default("3") byte patternType,
        String principal,
        String host,
        byte operation,
        byte permissionType) {}
  }
}
