package io.castellan.server.kafkaclient.admin;

import io.castellan.server.kafkaclient.admin.AclBinding.Operation;
import io.castellan.server.kafkaclient.admin.AclBinding.PatternType;
import io.castellan.server.kafkaclient.admin.AclBinding.Permission;
import io.castellan.server.kafkaclient.admin.AclBinding.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Selects ACLs. A null field matches every value, so a resource name without a pattern type selects
 * all literal, prefixed and wildcard ACLs that apply to that resource.
 */
public record AclQuery(
    @Nullable String principal,
    @Nullable String host,
    @Nullable Permission permission,
    @Nullable Operation operation,
    @Nullable ResourceType resourceType,
    @Nullable PatternType patternType,
    @Nullable String resourceName) {
  public static final AclQuery ALL = covering(null, null);

  public static AclQuery covering(@Nullable ResourceType type, @Nullable String name) {
    return new AclQuery(null, null, null, null, type, null, name);
  }

  public static AclQuery exactly(AclBinding acl) {
    return new AclQuery(
        acl.principal(),
        acl.host(),
        acl.permission(),
        acl.operation(),
        acl.resourceType(),
        acl.patternType(),
        acl.resourceName());
  }
}
