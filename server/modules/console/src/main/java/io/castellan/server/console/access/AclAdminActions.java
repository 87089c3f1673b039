package io.castellan.server.console.access;

import io.castellan.kafka.protocol.message.CreateAcls;
import io.castellan.kafka.protocol.message.DeleteAcls;
import io.castellan.kafka.protocol.message.DescribeAcls;
import io.castellan.server.console.access.AclBinding.Operation;
import io.castellan.server.console.access.AclBinding.PatternType;
import io.castellan.server.console.access.AclBinding.Permission;
import io.castellan.server.console.access.AclBinding.ResourceType;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.OperationException;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.KafkaErrorTranslator;
import io.castellan.server.ops.client.MetadataPropagationWaiter;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Creates and deletes ACLs. */
final class AclAdminActions {
  private static final String CLUSTER_NAME = "kafka-cluster";

  private AclAdminActions() {}

  /**
   * A request to create one ACL per listed operation, all with the same principal, host and
   * resource.
   */
  record NewAcls(
      @OpenApiDescription("Such as User:alice, or User:* for everyone") String principal,
      @OpenApiDescription("The client's IP address; the default is * for any")
          @Nullable String host,
      @OpenApiDescription("The default is ALLOW") @Nullable Permission permission,
      List<Operation> operations,
      ResourceType resourceType,
      @OpenApiDescription("The default is LITERAL") @Nullable PatternType patternType,
      @OpenApiDescription("A name, a prefix, or * for all; not needed for CLUSTER")
          @Nullable String resourceName) {
    NewAcls {
      principal = NameValidator.checked("principal", principal.strip());
      if (!principal.matches("[^:\\s]+:\\S.*")) {
        throw OperationException.badRequest(
            "A principal has a type and a name, such as User:alice.");
      }
      if (operations.isEmpty()) {
        throw OperationException.badRequest("Select at least one operation.");
      }
      operations = operations.stream().distinct().toList();
      host = NameValidator.checked("host", Objects.requireNonNullElse(host, "*").strip());
      String defaultName = resourceType == ResourceType.CLUSTER ? CLUSTER_NAME : "";
      resourceName =
          NameValidator.checked(
              "resource name", Objects.requireNonNullElse(resourceName, defaultName).strip());
      if (resourceType == ResourceType.CLUSTER && !resourceName.equals(CLUSTER_NAME)) {
        throw OperationException.badRequest(
            "The cluster resource is always named " + CLUSTER_NAME + ". Leave the name empty.");
      }
      if (patternType == PatternType.PREFIXED && resourceName.endsWith("*")) {
        throw OperationException.badRequest(
            "A * in a prefix is not a wildcard. Remove it, or use the literal name * for all"
                + " resources.");
      }
    }

    List<AclBinding> bindings() {
      return operations.stream()
          .map(
              operation ->
                  new AclBinding(
                      principal,
                      Objects.requireNonNull(host),
                      Objects.requireNonNullElse(permission, Permission.ALLOW),
                      operation,
                      resourceType,
                      Objects.requireNonNullElse(patternType, PatternType.LITERAL),
                      Objects.requireNonNull(resourceName)))
          .toList();
    }

    String describe() {
      return bindings().stream().map(AclBinding::describe).collect(Collectors.joining("; "));
    }
  }

  static String create(UserSession session, NewAcls input) {
    KafkaClusterClient kafka = session.kafka();
    List<AclBinding> acls = input.bindings();
    List<CreateAcls.Request.AclCreation> creations =
        acls.stream()
            .map(
                acl ->
                    new CreateAcls.Request.AclCreation(
                        acl.resourceType().code(),
                        acl.resourceName(),
                        acl.patternType().code(),
                        acl.principal(),
                        acl.host(),
                        acl.operation().code(),
                        acl.permission().code()))
            .toList();
    CreateAcls.Response response =
        kafka.sendToAnyBroker(
            KafkaCall.of(new CreateAcls.Request(creations), CreateAcls.Response.class).since(1));
    for (CreateAcls.Response.AclCreationResult result : response.results()) {
      KafkaErrorTranslator.check(result.errorCode(), result.errorMessage(), "create the ACL");
    }
    MetadataPropagationWaiter.await(() -> acls.stream().allMatch(acl -> exists(kafka, acl)));
    return "Created " + NumberAndTimeFormatter.count(acls.size(), "ACL") + ".";
  }

  /**
   * Deletes one ACL. The DeleteAcls filter specifies every field, so it cannot match any other ACL.
   */
  static String delete(UserSession session, AclBinding acl) {
    KafkaClusterClient kafka = session.kafka();
    DeleteAcls.Request.Filter filter =
        new DeleteAcls.Request.Filter(
            acl.resourceType().code(),
            acl.resourceName(),
            acl.patternType().code(),
            acl.principal(),
            acl.host(),
            acl.operation().code(),
            acl.permission().code());
    DeleteAcls.Response.FilterResult result =
        kafka
            .sendToAnyBroker(
                KafkaCall.of(new DeleteAcls.Request(List.of(filter)), DeleteAcls.Response.class)
                    .since(1))
            .filterResults()
            .get(0);
    KafkaErrorTranslator.check(result.errorCode(), result.errorMessage(), "delete the ACL");
    if (result.matchingAcls().isEmpty()) {
      throw OperationException.notFound("There is no such ACL. It may have been deleted already.");
    }
    for (DeleteAcls.Response.MatchingAcl match : result.matchingAcls()) {
      KafkaErrorTranslator.check(match.errorCode(), match.errorMessage(), "delete the ACL");
    }
    MetadataPropagationWaiter.await(() -> !exists(kafka, acl));
    return "Deleted the ACL.";
  }

  private static boolean exists(KafkaClusterClient kafka, AclBinding acl) {
    DescribeAcls.Response response =
        AclList.describe(
            kafka,
            new DescribeAcls.Request(
                acl.resourceType().code(),
                acl.resourceName(),
                acl.patternType().code(),
                acl.principal(),
                acl.host(),
                acl.operation().code(),
                acl.permission().code()));
    KafkaErrorTranslator.check(response.errorCode(), response.errorMessage(), "list ACLs");
    return !response.resources().isEmpty();
  }
}
