package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists the ACLs that match a filter.
 *
 * <p>API key 29, versions 0 to 3, flexible since version 2. Sent by admin clients.
 */
public final class DescribeAcls {

  private DescribeAcls() {}

  /**
   * The DescribeAcls request.
   *
   * @param resourceTypeFilter the resource type code to match; 1 matches any
   * @param resourceNameFilter the name to match, or null for any
   * @param patternTypeFilter the pattern type code to match; 1 matches any, 2 matches every pattern
   *     that applies to the name
   * @param principalFilter the principal to match, or null for any
   * @param hostFilter the host to match, or null for any
   * @param operation the operation code to match; 1 matches any
   * @param permissionType the permission type code to match; 1 matches any
   */
  @Api(ApiKey.DESCRIBE_ACLS)
  public record Request(
      byte resourceTypeFilter,
      @Nullable String resourceNameFilter,
      @Since(1) @Default("3") byte patternTypeFilter,
      @Nullable String principalFilter,
      @Nullable String hostFilter,
      byte operation,
      byte permissionType) {}

  /**
   * The DescribeAcls response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   */
  @Api(ApiKey.DESCRIBE_ACLS)
  public record Response(
      int throttleTimeMs,
      short errorCode,
      @Nullable String errorMessage,
      List<Resource> resources) {

    /**
     * The per-resource data of the DescribeAcls response.
     *
     * @param resourceType the resource type code
     * @param patternType 3 for a literal name, 4 for a prefix
     * @param acls the ACLs of the resource
     */
    public record Resource(
        byte resourceType,
        String resourceName,
        @Since(1) @Default("3") byte patternType,
        List<AclDescription> acls) {}

    /**
     * An ACL entry of a resource.
     *
     * @param principal the principal, in the form type:name
     * @param host the host that the ACL applies to, or * for all
     * @param operation the ACL operation code
     * @param permissionType the ACL permission type code (allow or deny)
     */
    public record AclDescription(
        String principal, String host, byte operation, byte permissionType) {}
  }
}
