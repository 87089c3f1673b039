package io.castellan.server.kafka.handler.security;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.CreateAcls;
import io.castellan.kafka.protocol.message.CreateAcls.Request.AclCreation;
import io.castellan.kafka.protocol.message.CreateAcls.Response.AclCreationResult;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.handler.AdminWriteLimiter;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclEntry;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourcePattern;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.kafka.store.AclStore;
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
public final class CreateAclsHandler
    implements KafkaApiHandler<CreateAcls.Request, CreateAcls.Response> {
  private static final byte LITERAL = 3;
  private static final byte PREFIXED = 4;

  private final AclStore store;
  private final boolean kraft;

  public CreateAclsHandler(AclStore store, boolean kraft) {
    this.store = store;
    this.kraft = kraft;
  }

  /** The ACLs to add to one resource, and the indexes of their results in the response. */
  private record Addition(List<KafkaAclEntry> entries, List<Integer> resultIndexes) {}

  @Override
  public void handle(
      RequestContext context,
      CreateAcls.Request request,
      KafkaRequestResponder<CreateAcls.Response> responder) {
    List<AclCreation> creations = request.creations();
    OrderedAsyncResultCollector<AclCreationResult> outcomes =
        new OrderedAsyncResultCollector<>(
            creations.size(), all -> responder.send(new CreateAcls.Response(0, all)));
    boolean allowed = context.authorizeCluster(KafkaAclOperation.ALTER);
    Map<ResourcePattern, Addition> additions =
        new TreeMap<>(
            Comparator.comparing(ResourcePattern::name)
                .thenComparing(ResourcePattern::type)
                .thenComparing(ResourcePattern::prefixed));
    for (int i = 0; i < creations.size(); i++) {
      try {
        if (!allowed) {
          throw new InvalidAdminRequestException(
              ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed.");
        }
        if (!context.authorizer().isConfigured()) {
          throw new InvalidAdminRequestException(
              ErrorCode.SECURITY_DISABLED, KafkaAclErrorMessages.NO_AUTHORIZER);
        }
        KafkaAclEntry entry = toAclEntry(creations.get(i));
        ResourcePattern pattern = toResourcePattern(creations.get(i));
        AclStore.Refusal refusal = store.refusal(pattern, entry);
        if (refusal != null) {
          throw new InvalidAdminRequestException(refusal.code(), refusal.message());
        }
        Addition addition =
            additions.computeIfAbsent(
                pattern, key -> new Addition(new ArrayList<>(), new ArrayList<>()));
        addition.entries.add(entry);
        addition.resultIndexes.add(i);
      } catch (InvalidAdminRequestException e) {
        outcomes.set(i, new AclCreationResult(e.error().code().code(), e.error().message()));
      }
    }
    KafkaAdminApiError limitError = AdminWriteLimiter.checkResources(additions.size());
    if (limitError != null) {
      AclCreationResult errorResult =
          new AclCreationResult(limitError.code().code(), limitError.message());
      additions
          .values()
          .forEach(
              addition -> addition.resultIndexes.forEach(slot -> outcomes.set(slot, errorResult)));
      return;
    }
    additions.forEach((pattern, addition) ->
        store.update(
            pattern,
            list -> {
              list.addAll(addition.entries);
              return list;
            },
            error ->
                addition.resultIndexes.forEach(slot ->
                    outcomes.set(
                        slot,
                        new AclCreationResult(error.code(), KafkaAclErrorMessages.of(error))))));
  }

  private static ResourcePattern toResourcePattern(AclCreation creation)
      throws InvalidAdminRequestException {
    ResourceType type = ResourceType.fromCode(creation.resourceType());
    byte patternType = creation.resourcePatternType();
    if (type == null || (patternType != LITERAL && patternType != PREFIXED)) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REQUEST, "The ACL has an unknown resource type or pattern type.");
    }
    if (type == ResourceType.CLUSTER
        && !creation.resourceName().equals(ResourceType.CLUSTER_NAME)) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REQUEST,
          "The only valid name for the CLUSTER resource is " + ResourceType.CLUSTER_NAME);
    }
    if (creation.resourceName().isEmpty()) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REQUEST, "Invalid empty resource name");
    }

    return new ResourcePattern(type, creation.resourceName(), patternType == PREFIXED);
  }

  private KafkaAclEntry toAclEntry(AclCreation creation) throws InvalidAdminRequestException {
    KafkaAclOperation operation = KafkaAclOperation.fromCode(creation.operation());
    if (operation == null || !KafkaAclEntry.isPermission(creation.permissionType())) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REQUEST, "The ACL has an unknown operation or permission type.");
    }
    if (creation.principal().indexOf(':') < (kraft ? 0 : 1)) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REQUEST,
          kraft
              ? "Could not parse principal from `"
                  + creation.principal()
                  + "` (no colon is present separating the principal type from the principal name)"
              : "expected a string in format principalType:principalName but got "
                  + creation.principal());
    }
    return new KafkaAclEntry(
        creation.principal(),
        creation.host(),
        operation,
        KafkaAclEntry.isAllow(creation.permissionType()));
  }
}
