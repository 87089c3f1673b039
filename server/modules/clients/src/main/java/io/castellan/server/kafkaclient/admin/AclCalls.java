package io.castellan.server.kafkaclient.admin;

import io.castellan.kafka.protocol.message.CreateAcls;
import io.castellan.kafka.protocol.message.CreateAcls.Request.AclCreation;
import io.castellan.kafka.protocol.message.DeleteAcls;
import io.castellan.kafka.protocol.message.DescribeAcls;
import io.castellan.server.kafkaclient.KafkaCall;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The calls for ACLs, which any broker serves. They keep the protocol's codes, so that a copy or a
 * check does not lose the ACLs of a newer Kafka. {@link AclBinding#of} decodes them.
 */
public final class AclCalls {
  private static final byte ANY = 1;
  private static final byte MATCH = 2;

  /** The first version with pattern types (KIP-290). */
  private static final int MIN_VERSION = 1;

  private AclCalls() {}

  /**
   * Lists ACLs. A cluster without an authorizer reports {@code SECURITY_DISABLED}.
   *
   * @param type null for all
   * @param name selects the literal, prefixed and wildcard ACLs that apply to it; null for all
   */
  public static KafkaCall<?, AdminResult<List<AclCreation>>> describe(
      AclBinding.@Nullable ResourceType type, @Nullable String name) {
    byte typeCode = type == null ? ANY : type.code();
    var request =
        new DescribeAcls.Request(typeCode, name, name == null ? ANY : MATCH, null, null, ANY, ANY);
    return KafkaCall.of(request, DescribeAcls.Response.class)
        .since(MIN_VERSION)
        .map(AclCalls::acls);
  }

  /** Creates ACLs, and returns their results in the same order. */
  public static KafkaCall<?, List<AdminError>> create(List<AclCreation> acls) {
    return KafkaCall.of(new CreateAcls.Request(acls), CreateAcls.Response.class)
        .since(MIN_VERSION)
        .map(response ->
            response.results().stream()
                .map(each -> AdminError.of(each.errorCode(), each.errorMessage()))
                .toList());
  }

  /** Deletes exactly these ACLs, and returns in the same order whether each existed. */
  public static KafkaCall<?, List<AdminResult<Boolean>>> delete(List<AclBinding> acls) {
    var request = new DeleteAcls.Request(acls.stream().map(AclCalls::filter).toList());
    return KafkaCall.of(request, DeleteAcls.Response.class)
        .since(MIN_VERSION)
        .map(response -> response.filterResults().stream().map(AclCalls::existed).toList());
  }

  private static DeleteAcls.Request.Filter filter(AclBinding acl) {
    return new DeleteAcls.Request.Filter(
        acl.resourceType().code(),
        acl.resourceName(),
        acl.patternType().code(),
        acl.principal(),
        acl.host(),
        acl.operation().code(),
        acl.permission().code());
  }

  private static AdminResult<Boolean> existed(DeleteAcls.Response.FilterResult result) {
    AdminError error = AdminError.of(result.errorCode(), result.errorMessage());
    for (var match : result.matchingAcls()) {
      error = error.or(AdminError.of(match.errorCode(), match.errorMessage()));
    }
    return new AdminResult<>(!result.matchingAcls().isEmpty(), error);
  }

  private static AdminResult<List<AclCreation>> acls(DescribeAcls.Response response) {
    List<AclCreation> acls = new ArrayList<>();
    for (var resource : response.resources()) {
      for (var acl : resource.acls()) {
        acls.add(
            new AclCreation(
                resource.resourceType(),
                resource.resourceName(),
                resource.patternType(),
                acl.principal(),
                acl.host(),
                acl.operation(),
                acl.permissionType()));
      }
    }
    return AdminResult.of(acls, response.errorCode(), response.errorMessage());
  }
}
