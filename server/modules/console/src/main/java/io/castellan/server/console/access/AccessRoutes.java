package io.castellan.server.console.access;

import io.castellan.server.console.web.RouteTable;
import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.ops.access.AclOperations;
import io.castellan.server.ops.access.NewAcls;
import io.castellan.server.ops.access.NewPassword;
import io.castellan.server.ops.access.QuotaOperations;
import io.castellan.server.ops.client.ClusterConnectionConfig;

/** The pages and API endpoints for ACLs, SCRAM users and quotas. */
public final class AccessRoutes {
  private static final String ACLS = "/access";
  private static final String USERS = "/access/users";
  private static final String QUOTAS = "/access/quotas";

  private AccessRoutes() {}

  /** Registers the HTTP routes of the web console's ACL, SCRAM user and quota pages. */
  public static void addTo(RouteTable routes, ClusterConnectionConfig cluster) {
    addAcls(routes);
    addUsers(routes);
    addQuotas(routes);
  }

  private static void addAcls(RouteTable routes) {
    routes
        .query(ACLS, "List ACLs", AclList.AclSearch.class, AclList.class, AclList::fetch)
        .pageOnly("access/acls.jte");
    routes.query(
        "/access/acls", "List ACLs", AclList.AclSearch.class, AclList.class, AclList::fetch);
    routes
        .action("POST", "/access/acls", "Create ACLs", NewAcls.class, AclAdminActions::create)
        .describedAs(input -> "Create ACL " + input.describe())
        .confirm(input ->
            input.permission() == AclBinding.Permission.DENY ? AclOperations.DENIAL_RISK : null)
        .thenShow(input -> ACLS);
    routes
        .action(
            "DELETE", "/access/acls", "Delete an ACL", AclBinding.class, AclAdminActions::delete)
        .describedAs(input -> "Delete ACL " + input.describe())
        .confirm(AclOperations::riskOfDeleting)
        .thenShow(input -> ACLS);
  }

  private static void addUsers(RouteTable routes) {
    routes
        .query(
            USERS,
            "List SCRAM users",
            ScramUsers.UserSearch.class,
            ScramUsers.class,
            ScramUsers::fetch)
        .page("access/users.jte");
    // This action has no confirmation step, because the confirmation form would contain the
    // password.
    routes
        .action(
            "PUT",
            USERS,
            "Create a SCRAM user or change its password",
            NewPassword.class,
            ScramUsers::setPassword)
        .describedAs(input -> "Set the " + input.mechanism() + " password of user " + input.name())
        .thenShow(input -> USERS);
    routes
        .action(
            "DELETE",
            USERS,
            "Delete a SCRAM credential",
            ScramUsers.CredentialId.class,
            ScramUsers::delete)
        .describedAs(
            input -> "Delete the " + input.mechanism() + " credential of user " + input.name())
        .confirm(input ->
            "The user can no longer authenticate with this mechanism. Its open connections,"
                + " ACLs and quotas remain.")
        .thenShow(input -> USERS);
  }

  private static void addQuotas(RouteTable routes) {
    routes
        .query(
            QUOTAS,
            "List client quotas",
            ClientQuotas.QuotaSearch.class,
            ClientQuotas.class,
            ClientQuotas::fetch)
        .page("access/quotas.jte");
    routes
        .action(
            "PUT", QUOTAS, "Set a client quota", ClientQuotas.QuotaChange.class, ClientQuotas::set)
        .describedAs(input ->
            "Set %s of %s to %s"
                .formatted(
                    input.key(), input.quota().entity().describe(), input.quota().plainValue()))
        .confirm(input -> input.quota().entity().hasDefault() ? QuotaOperations.DEFAULT_RISK : null)
        .thenShow(input -> QUOTAS);
    routes
        .action(
            "DELETE",
            QUOTAS,
            "Remove a client quota",
            ClientQuotas.QuotaId.class,
            ClientQuotas::remove)
        .describedAs(input -> "Remove " + input.key() + " of " + input.entity().describe())
        .confirm(input -> QuotaOperations.DELETION_RISK)
        .thenShow(input -> QUOTAS);
  }
}
