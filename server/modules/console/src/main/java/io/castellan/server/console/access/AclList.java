package io.castellan.server.console.access;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeAcls;
import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.KafkaErrorTranslator;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One result page of the cluster's ACLs.
 *
 * @param warnings messages about ACLs that could not be shown
 */
public record AclList(
    @OpenApiDescription("False if the cluster has no authorizer, and so allows every request")
        boolean authorizerEnabled,
    ListPage<AclBinding> acls,
    List<String> warnings) {
  /**
   * The MATCH pattern type of an ACL filter. It selects all literal, wildcard and prefixed ACLs
   * that apply to a resource name.
   */
  private static final byte MATCH = 2;

  private static final Comparator<AclBinding> ORDER =
      Comparator.comparing(AclBinding::principal)
          .thenComparing(AclBinding::resourceType)
          .thenComparing(AclBinding::resourceName)
          .thenComparing(AclBinding::patternType)
          .thenComparing(AclBinding::operation)
          .thenComparing(AclBinding::permission)
          .thenComparing(AclBinding::host);

  /** The filter and pagination parameters for listing ACLs. */
  public record AclSearch(
      @OpenApiDescription(
              "Text that the principal, resource name or host must contain, ignoring case")
          @Nullable String search,
      AclBinding.@Nullable ResourceType resourceType,
      @OpenApiDescription(
              "A resource name; lists the literal, prefixed and wildcard ACLs that cover it")
          @Nullable String appliesTo,
      @Nullable Integer page,
      @Nullable Integer pageSize) {}

  static AclList fetch(UserSession session, AclSearch input) {
    DescribeAcls.Response response =
        describe(
            session.kafka(),
            new DescribeAcls.Request(
                input.resourceType() == null ? AclBinding.ANY : input.resourceType().code(),
                input.appliesTo(),
                input.appliesTo() == null ? AclBinding.ANY : MATCH,
                null,
                null,
                AclBinding.ANY,
                AclBinding.ANY));
    boolean enabled = response.errorCode() != ErrorCode.SECURITY_DISABLED.code();
    if (enabled) {
      KafkaErrorTranslator.check(response.errorCode(), response.errorMessage(), "list ACLs");
    }
    String text = Objects.requireNonNullElse(input.search(), "").strip().toLowerCase(Locale.ROOT);
    List<AclBinding> acls = new ArrayList<>();
    Set<String> warnings = new LinkedHashSet<>();
    for (DescribeAcls.Response.Resource resource : response.resources()) {
      for (DescribeAcls.Response.AclDescription entry : resource.acls()) {
        AclBinding acl = AclBinding.of(resource, entry);
        if (acl == null) {
          warnings.add(
              "Some ACLs are of a kind that this console does not know. Use kafka-acls.sh.");
        } else if (Stream.of(acl.principal(), acl.resourceName(), acl.host())
            .anyMatch(field -> field.toLowerCase(Locale.ROOT).contains(text))) {
          acls.add(acl);
        }
      }
    }
    acls.sort(ORDER);
    return new AclList(
        enabled, ListPage.of(acls, input.page(), input.pageSize()), List.copyOf(warnings));
  }

  static DescribeAcls.Response describe(KafkaClusterClient kafka, DescribeAcls.Request filter) {
    return kafka.sendToAnyBroker(KafkaCall.of(filter, DescribeAcls.Response.class).since(1));
  }
}
