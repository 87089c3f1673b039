package io.castellan.server.ops.access;

import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.kafkaclient.admin.AclBinding.Operation;
import io.castellan.server.kafkaclient.admin.AclBinding.PatternType;
import io.castellan.server.kafkaclient.admin.AclBinding.Permission;
import io.castellan.server.kafkaclient.admin.AclBinding.ResourceType;
import io.castellan.server.ops.OpenApiDescription;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A request to create one ACL per listed operation, all with the same principal, host and resource.
 */
public record NewAcls(
    @OpenApiDescription("Such as User:alice, or User:* for everyone") String principal,
    @OpenApiDescription("The client's IP address; the default is * for any") @Nullable String host,
    @OpenApiDescription("The default is ALLOW") @Nullable Permission permission,
    List<Operation> operations,
    ResourceType resourceType,
    @OpenApiDescription("The default is LITERAL") @Nullable PatternType patternType,
    @OpenApiDescription("A name, a prefix, or * for all; not needed for CLUSTER")
        @Nullable String resourceName) {
  public static final String CLUSTER_NAME = "kafka-cluster";

  public NewAcls {
    // The names keep their backslashes, so that a request can be shown and sent again.
    principal = principal.strip();
    AclNames.principal(principal);
    if (operations.isEmpty()) {
      throw OperationException.badRequest("Select at least one operation.");
    }
    operations = operations.stream().distinct().toList();
    host = AclNames.host(Objects.requireNonNullElse(host, "*"));
    String defaultName = resourceType == ResourceType.CLUSTER ? CLUSTER_NAME : "";
    resourceName = Objects.requireNonNullElse(resourceName, defaultName).strip();
    if (resourceType == ResourceType.CLUSTER && !resourceName.equals(CLUSTER_NAME)) {
      throw OperationException.badRequest(
          "The cluster resource is always named " + CLUSTER_NAME + ". Leave the name empty.");
    }
    if (patternType == PatternType.PREFIXED && resourceName.matches("(.*[^\\\\])?\\*")) {
      throw OperationException.badRequest(
          "A * in a prefix is not a wildcard. Remove it, or use the literal name * for all"
              + " resources.");
    }
    AclNames.resource(resourceType, resourceName);
    for (Operation operation : operations) {
      if (!AclRules.applies(operation, resourceType)) {
        throw OperationException.badRequest(
            "Brokers never check %s on a resource of the type %s, so that ACL would have no effect."
                .formatted(operation, resourceType));
      }
    }
  }

  public List<AclBinding> bindings() {
    return operations.stream()
        .map(operation ->
            new AclBinding(
                AclNames.principal(principal),
                Objects.requireNonNull(host),
                Objects.requireNonNullElse(permission, Permission.ALLOW),
                operation,
                resourceType,
                Objects.requireNonNullElse(patternType, PatternType.LITERAL),
                AclNames.resource(resourceType, Objects.requireNonNull(resourceName))))
        .toList();
  }

  public String describe() {
    return bindings().stream().map(AclBinding::describe).collect(Collectors.joining("; "));
  }
}
