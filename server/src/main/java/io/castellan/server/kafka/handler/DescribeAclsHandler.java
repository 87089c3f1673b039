package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeAcls;
import io.castellan.kafka.protocol.message.DescribeAcls.Response.AclDescription;
import io.castellan.kafka.protocol.message.DescribeAcls.Response.Resource;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.AclFilter;
import io.castellan.server.kafka.acl.AclTable;
import io.castellan.server.kafka.acl.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Handles DescribeAcls: returns the ACLs that match a filter.
 *
 * <p>Versions 0 to 3. Version 1 adds prefixed patterns.
 */
public final class DescribeAclsHandler
    implements Handler<DescribeAcls.Request, DescribeAcls.Response> {
  private final Supplier<AclTable> rules;

  public DescribeAclsHandler(Supplier<AclTable> rules) {
    this.rules = rules;
  }

  @Override
  public void handle(
      RequestContext context, DescribeAcls.Request request, Answer<DescribeAcls.Response> answer) {
    AclFilter filter =
        new AclFilter(
            request.resourceTypeFilter(),
            request.resourceNameFilter(),
            request.patternTypeFilter(),
            request.principalFilter(),
            request.hostFilter(),
            request.operation(),
            request.permissionType());
    if (!context.mayInCluster(Operation.DESCRIBE)) {
      answer.send(refused(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed."));
    } else if (!context.authorizer().isConfigured()) {
      answer.send(refused(ErrorCode.SECURITY_DISABLED, AclErrors.NO_AUTHORIZER));
    } else if (!filter.isUnderstood()) {
      answer.send(refused(ErrorCode.INVALID_REQUEST, "The ACL filter contains unknown elements."));
    } else {
      answer.send(new DescribeAcls.Response(0, ErrorCode.NONE.code(), null, find(filter)));
    }
  }

  private List<Resource> find(AclFilter filter) {
    List<Resource> resources = new ArrayList<>();
    rules
        .get()
        .rules()
        .forEach(
            (pattern, list) -> {
              List<AclDescription> found =
                  !filter.matches(pattern)
                      ? List.of()
                      : list.stream()
                          .filter(filter::matches)
                          .map(
                              rule ->
                                  new AclDescription(
                                      rule.principal(),
                                      rule.host(),
                                      rule.operation().code(),
                                      rule.permissionCode()))
                          .toList();
              if (!found.isEmpty()) {
                resources.add(
                    new Resource(
                        pattern.type().code(), pattern.name(), pattern.patternCode(), found));
              }
            });
    return resources;
  }

  private static DescribeAcls.Response refused(ErrorCode error, String text) {
    return new DescribeAcls.Response(0, error.code(), text, List.of());
  }
}
