package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Creates ACLs.
 *
 * <p>API key 30, versions 0 to 3, flexible since version 2. Sent by admin clients.
 */
public final class CreateAcls {

  private CreateAcls() {}

  /**
   * The CreateAcls request.
   *
   * @param creations the ACLs to add
   */
  @Api(ApiKey.CREATE_ACLS)
  public record Request(List<AclCreation> creations) {

    /**
     * An ACL to create.
     *
     * @param resourceType the resource type code
     * @param resourcePatternType 3 for a literal name, 4 for a prefix
     * @param principal the principal, in the form type:name
     * @param host the host that the ACL applies to, or * for all
     * @param operation the ACL operation code
     * @param permissionType the ACL permission type code (allow or deny)
     */
    public record AclCreation(
        byte resourceType,
        String resourceName,
        @Since(1) @Default("3") byte resourcePatternType,
        String principal,
        String host,
        byte operation,
        byte permissionType) {}
  }

  /**
   * The CreateAcls response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param results one result per requested item
   */
  @Api(ApiKey.CREATE_ACLS)
  public record Response(int throttleTimeMs, List<AclCreationResult> results) {

    /**
     * The result of creating one ACL.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     */
    public record AclCreationResult(short errorCode, @Nullable String errorMessage) {}
  }
}
