package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.CreateAcls;
import io.castellan.kafka.protocol.message.CreateAcls.Request.AclCreation;
import io.castellan.kafka.protocol.message.CreateAcls.Response.AclCreationResult;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.AccessRule;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourcePattern;
import io.castellan.server.kafka.acl.ResourceType;
import io.castellan.server.kafka.admin.AdminError;
import io.castellan.server.kafka.admin.RefusedException;
import io.castellan.server.kafka.controller.AclStore;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Handles CreateAcls: adds ACLs, with one write per resource. Any broker can handle the request.
 *
 * <p>Versions 0 to 3. Version 1 adds prefixed patterns.
 */
public final class CreateAclsHandler implements Handler<CreateAcls.Request, CreateAcls.Response> {
  private static final byte LITERAL = 3;
  private static final byte PREFIXED = 4;

  private final AclStore store;

  public CreateAclsHandler(AclStore store) {
    this.store = store;
  }

  /** The ACLs to add to one resource, and the indexes of their results in the response. */
  private record Addition(List<AccessRule> rules, List<Integer> slots) {}

  @Override
  public void handle(
      RequestContext context, CreateAcls.Request request, Answer<CreateAcls.Response> answer) {
    List<AclCreation> creations = request.creations();
    Outcomes<AclCreationResult> outcomes =
        new Outcomes<>(creations.size(), all -> answer.send(new CreateAcls.Response(0, all)));
    boolean allowed = context.mayInCluster(Operation.ALTER);
    Map<ResourcePattern, Addition> additions =
        new TreeMap<>(
            Comparator.comparing(ResourcePattern::name)
                .thenComparing(ResourcePattern::type)
                .thenComparing(ResourcePattern::prefixed));
    for (int i = 0; i < creations.size(); i++) {
      try {
        if (!allowed) {
          throw new RefusedException(
              ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed.");
        }
        if (!context.authorizer().isConfigured()) {
          throw new RefusedException(ErrorCode.SECURITY_DISABLED, AclErrors.NO_AUTHORIZER);
        }
        AccessRule rule = rule(creations.get(i));
        Addition addition =
            additions.computeIfAbsent(
                pattern(creations.get(i)),
                key -> new Addition(new ArrayList<>(), new ArrayList<>()));
        addition.rules.add(rule);
        addition.slots.add(i);
      } catch (RefusedException e) {
        outcomes.set(i, new AclCreationResult(e.error().code().code(), e.error().message()));
      }
    }
    AdminError tooMany = ChangeBudget.checkResources(additions.size());
    if (tooMany != null) {
      AclCreationResult refused = new AclCreationResult(tooMany.code().code(), tooMany.message());
      additions
          .values()
          .forEach(addition -> addition.slots.forEach(slot -> outcomes.set(slot, refused)));
      return;
    }
    additions.forEach(
        (pattern, addition) ->
            store.change(
                pattern,
                list -> {
                  list.addAll(addition.rules);
                  return list;
                },
                error ->
                    addition.slots.forEach(
                        slot ->
                            outcomes.set(
                                slot,
                                new AclCreationResult(
                                    error.code(), AdminError.of(error).message())))));
  }

  private static ResourcePattern pattern(AclCreation creation) throws RefusedException {
    ResourceType type = ResourceType.of(creation.resourceType());
    byte kind = creation.resourcePatternType();
    if (type == null || (kind != LITERAL && kind != PREFIXED)) {
      throw new RefusedException(
          ErrorCode.INVALID_REQUEST, "The ACL has an unknown resource type or pattern type.");
    }
    if (type == ResourceType.CLUSTER
        && !creation.resourceName().equals(ResourceType.CLUSTER_NAME)) {
      throw new RefusedException(
          ErrorCode.INVALID_REQUEST,
          "The only valid name for the CLUSTER resource is " + ResourceType.CLUSTER_NAME);
    }
    if (creation.resourceName().isEmpty()) {
      throw new RefusedException(ErrorCode.INVALID_REQUEST, "Invalid empty resource name");
    }
    return new ResourcePattern(type, creation.resourceName(), kind == PREFIXED);
  }

  private static AccessRule rule(AclCreation creation) throws RefusedException {
    Operation operation = Operation.of(creation.operation());
    if (operation == null || !AccessRule.isPermission(creation.permissionType())) {
      throw new RefusedException(
          ErrorCode.INVALID_REQUEST, "The ACL has an unknown operation or permission type.");
    }
    if (creation.principal().indexOf(':') <= 0) {
      throw new RefusedException(
          ErrorCode.INVALID_REQUEST,
          "expected a string in format principalType:principalName but got "
              + creation.principal());
    }
    return new AccessRule(
        creation.principal(),
        creation.host(),
        operation,
        AccessRule.isAllow(creation.permissionType()));
  }
}
