package io.castellan.server.console.access;

import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.access.AclOperations;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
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
    Set<String> warnings = new LinkedHashSet<>();
    Optional<List<AclBinding>> all =
        AclOperations.list(session.kafka(), input.resourceType(), input.appliesTo(), warnings::add);
    String text = Objects.requireNonNullElse(input.search(), "").strip().toLowerCase(Locale.ROOT);
    List<AclBinding> acls =
        all.orElse(List.of()).stream()
            .filter(acl ->
                Stream.of(acl.principal(), acl.resourceName(), acl.host())
                    .anyMatch(field -> field.toLowerCase(Locale.ROOT).contains(text)))
            .toList();
    return new AclList(
        all.isPresent(), ListPage.of(acls, input.page(), input.pageSize()), List.copyOf(warnings));
  }
}
