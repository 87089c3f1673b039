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

  /** Lists ACLs. A cluster without an authorizer reports {@code SECURITY_DISABLED}. */
  public static KafkaCall<?, AdminResult<List<AclCreation>>> describe(AclQuery query) {
    boolean covering = query.resourceName() != null && query.patternType() == null;
    var request =
        new DescribeAcls.Request(
            code(query.resourceType()),
            query.resourceName(),
            covering ? MATCH : code(query.patternType()),
            query.principal(),
            query.host(),
            code(query.operation()),
            code(query.permission()));
    return KafkaCall.of(request, DescribeAcls.Response.class)
        .since(MIN_VERSION)
        .map(AclCalls::acls);
  }

  /** Creates ACLs, and returns their results in the same order. */
  public static KafkaCall<?, List<AdminError>> create(List<AclCreation> acls) {
    return KafkaCall.of(new CreateAcls.Request(acls), CreateAcls.Response.class)
        .since(MIN_VERSION)
        .map(
            response ->
                response.results().stream()
                    .map(each -> AdminError.of(each.errorCode(), each.errorMessage()))
                    .toList());
  }

  /** Deletes exactly one ACL, and returns whether it existed. */
  public static KafkaCall<?, AdminResult<Boolean>> delete(AclBinding acl) {
    var filter =
        new DeleteAcls.Request.Filter(
            acl.resourceType().code(),
            acl.resourceName(),
            acl.patternType().code(),
            acl.principal(),
            acl.host(),
            acl.operation().code(),
            acl.permission().code());
    return KafkaCall.of(new DeleteAcls.Request(List.of(filter)), DeleteAcls.Response.class)
        .since(MIN_VERSION)
        .map(
            response -> {
              var result = response.filterResults().get(0);
              AdminError error = AdminError.of(result.errorCode(), result.errorMessage());
              for (var match : result.matchingAcls()) {
                error = error.or(AdminError.of(match.errorCode(), match.errorMessage()));
              }
              return new AdminResult<>(!result.matchingAcls().isEmpty(), error);
            });
  }

  private static byte code(AclBinding.@Nullable ProtocolEnum constant) {
    return constant == null ? ANY : constant.code();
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
