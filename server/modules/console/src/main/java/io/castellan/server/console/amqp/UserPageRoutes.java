package io.castellan.server.console.amqp;

import static io.castellan.server.ops.client.ManagementClient.path;

import io.castellan.server.console.client.AmqpName;
import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.RouteTable;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ApiValue;
import io.castellan.server.ops.client.ManagementClient;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The routes for AMQP users and their permissions, which need the tag administrator. */
public final class UserPageRoutes {
  private static final String USERS = "/amqp/admin/users";
  private static final String PERMISSIONS = USERS + "/permissions";

  private UserPageRoutes() {}

  /** A user, without the password hash that the management API also returns. */
  public record User(String name, List<String> tags, List<Permission> permissions) {}

  /** One page of users. */
  public record Users(ListPage<User> users, List<String> vhosts) {}

  /** A user to create or replace. */
  public record NewUser(
      String name,
      String password,
      @OpenApiDescription("Separated by commas") @Nullable String tags) {
    @Override
    public String toString() {
      return "NewUser[" + name + "]";
    }
  }

  /** A user to delete. */
  public record UserName(String name) {}

  /** What a user may do in a vhost, as regular expressions. One that is omitted allows nothing. */
  public record Permission(
      String vhost,
      String user,
      @Nullable String configure,
      @Nullable String write,
      @Nullable String read) {
    private static Permission of(ApiValue value) {
      return new Permission(
          value.text("vhost"),
          value.text("user"),
          value.text("configure"),
          value.text("write"),
          value.text("read"));
    }
  }

  /** The permissions to remove. */
  public record Revocation(String vhost, String user) {}

  static void addTo(RouteTable routes, Function<UserSession, ManagementClient> api) {
    routes
        .query(
            USERS,
            "List AMQP users",
            AdminRoutes.Search.class,
            Users.class,
            (session, search) -> list(api.apply(session), search))
        .page("amqp/users.jte");
    routes
        .action(
            "PUT",
            USERS,
            "Create or replace an AMQP user",
            NewUser.class,
            (session, user) -> save(api.apply(session), user))
        .describedAs(user -> "Set the password and tags of AMQP user " + user.name())
        .thenShow(user -> USERS);
    routes
        .action(
            "DELETE",
            USERS,
            "Delete an AMQP user",
            UserName.class,
            (session, user) -> delete(api.apply(session), user.name()))
        .describedAs(user -> "Delete AMQP user " + user.name())
        .confirm(user -> "The user's permissions are deleted, and their connections are closed.")
        .thenShow(user -> USERS);
    routes
        .action(
            "PUT",
            PERMISSIONS,
            "Set a user's permissions in a vhost",
            Permission.class,
            (session, input) -> grant(api.apply(session), input))
        .describedAs(input -> "Set the permissions of " + new AmqpName(input.vhost(), input.user()))
        .thenShow(input -> USERS);
    routes
        .action(
            "DELETE",
            PERMISSIONS,
            "Remove a user's permissions in a vhost",
            Revocation.class,
            (session, input) -> revoke(api.apply(session), input))
        .describedAs(
            input -> "Remove the permissions of " + new AmqpName(input.vhost(), input.user()))
        .confirm(input -> "The user can no longer connect to this vhost.")
        .thenShow(input -> USERS);
  }

  private static Users list(ManagementClient api, AdminRoutes.Search search) {
    Map<String, List<Permission>> permissions =
        api.get("/permissions").stream()
            .map(Permission::of)
            .collect(Collectors.groupingBy(Permission::user));
    ListPage<User> users =
        search.select(
            api.get("/users"),
            user ->
                new User(
                    user.text("name"),
                    user.get("tags").map(ApiValue::text),
                    permissions.getOrDefault(user.text("name"), List.of())));
    return new Users(users, ListQuery.vhosts(api));
  }

  private static String save(ManagementClient api, NewUser user) {
    api.put(
        path("users", user.name()),
        Map.of(
            "password",
            user.password(),
            "tags",
            Objects.requireNonNullElse(user.tags(), "").replace(" ", "")));
    return "Saved user " + user.name() + ".";
  }

  private static String delete(ManagementClient api, String name) {
    api.delete(path("users", name));
    return "Deleted user " + name + ".";
  }

  private static String grant(ManagementClient api, Permission input) {
    api.put(
        path("permissions", input.vhost(), input.user()),
        Map.of(
            "configure", Objects.requireNonNullElse(input.configure(), ""),
            "write", Objects.requireNonNullElse(input.write(), ""),
            "read", Objects.requireNonNullElse(input.read(), "")));
    return "Saved the permissions of " + input.user() + ".";
  }

  private static String revoke(ManagementClient api, Revocation input) {
    api.delete(path("permissions", input.vhost(), input.user()));
    return "Removed the permissions of " + input.user() + ".";
  }
}
