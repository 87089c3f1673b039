package io.castellan.server.kafka.handler.security;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeAcls;
import io.castellan.kafka.protocol.message.DescribeAcls.Response.AclDescription;
import io.castellan.kafka.protocol.message.DescribeAcls.Response.Resource;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.AclFilter;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.KafkaAclSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Handles DescribeAcls: returns the ACLs that match a filter.
 *
 * <p>Versions 0 to 3. Version 1 adds prefixed patterns.
 */
public final class DescribeAclsHandler
    implements KafkaApiHandler<DescribeAcls.Request, DescribeAcls.Response> {
  private final Supplier<KafkaAclSnapshot> acls;

  public DescribeAclsHandler(Supplier<KafkaAclSnapshot> acls) {
    this.acls = acls;
  }

  @Override
  public void handle(
      RequestContext context,
      DescribeAcls.Request request,
      KafkaRequestResponder<DescribeAcls.Response> responder) {
    AclFilter filter =
        new AclFilter(
            request.resourceTypeFilter(),
            request.resourceNameFilter(),
            request.patternTypeFilter(),
            request.principalFilter(),
            request.hostFilter(),
            request.operation(),
            request.permissionType());
    if (!context.authorizeCluster(KafkaAclOperation.DESCRIBE)) {
      responder.send(
          errorResponse(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed."));
    } else if (!context.authorizer().isConfigured()) {
      responder.send(
          errorResponse(ErrorCode.SECURITY_DISABLED, "No Authorizer is configured on the broker"));
    } else if (!filter.isValid()) {
      responder.send(
          errorResponse(ErrorCode.INVALID_REQUEST, "The ACL filter contains unknown elements."));
    } else {
      responder.send(new DescribeAcls.Response(0, ErrorCode.NONE.code(), null, find(filter)));
    }
  }

  private List<Resource> find(AclFilter filter) {
    List<Resource> resources = new ArrayList<>();
    acls.get()
        .acls()
        .forEach((pattern, list) -> {
          List<AclDescription> found =
              !filter.matches(pattern)
                  ? List.of()
                  : list.stream()
                      .filter(filter::matches)
                      .map(entry ->
                          new AclDescription(
                              entry.principal(),
                              entry.host(),
                              entry.operation().code(),
                              entry.permissionCode()))
                      .toList();
          if (!found.isEmpty()) {
            resources.add(
                new Resource(pattern.type().code(), pattern.name(), pattern.patternCode(), found));
          }
        });
    return resources;
  }

  private static DescribeAcls.Response errorResponse(ErrorCode error, String message) {
    return new DescribeAcls.Response(0, error.code(), message, List.of());
  }
}
