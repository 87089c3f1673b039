package io.castellan.server.console.amqp;

import static io.castellan.server.ops.client.ManagementClient.path;

import io.castellan.server.console.client.AmqpName;
import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.RouteTable;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.ops.client.ApiValue;
import io.castellan.server.ops.client.ManagementClient;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The routes for topic permissions, which need the tag administrator. */
public final class TopicPermissionRoutes {
  private static final String PERMISSIONS = "/amqp/admin/topic-permissions";

  private TopicPermissionRoutes() {}

  /**
   * The routing keys that a user may use with a topic exchange, as regular expressions. One that is
   * omitted allows only the empty key.
   */
  public record TopicGrant(
      String vhost, String user, String exchange, @Nullable String write, @Nullable String read) {
    private static TopicGrant of(ApiValue value) {
      return new TopicGrant(
          value.text("vhost"),
          value.text("user"),
          value.text("exchange"),
          value.text("write"),
          value.text("read"));
    }

    public TopicGrantName id() {
      return new TopicGrantName(vhost, user, exchange);
    }
  }

  /** The topic permissions to remove. */
  public record TopicGrantName(String vhost, String user, String exchange) {
    @Override
    public String toString() {
      return "the topic permissions of " + user + " on " + new AmqpName(vhost, exchange);
    }
  }

  /** One page of topic permissions. */
  public record TopicGrants(ListPage<TopicGrant> permissions, List<String> vhosts) {}

  static void addTo(RouteTable routes, Function<UserSession, ManagementClient> api) {
    routes
        .query(
            PERMISSIONS,
            "List topic permissions",
            AdminRoutes.Search.class,
            TopicGrants.class,
            (session, search) -> list(api.apply(session), search))
        .page("amqp/topicPermissions.jte");
    routes
        .action(
            "PUT",
            PERMISSIONS,
            "Set a user's permissions on a topic exchange",
            TopicGrant.class,
            (session, grant) -> set(api.apply(session), grant))
        .describedAs(grant -> "Set " + grant.id())
        .thenShow(grant -> PERMISSIONS);
    routes
        .action(
            "DELETE",
            PERMISSIONS,
            "Remove a user's permissions on a topic exchange",
            TopicGrantName.class,
            (session, id) -> {
              api.apply(session)
                  .delete(path("topic-permissions", id.vhost(), id.user(), id.exchange()));
              return "Removed " + id + ".";
            })
        .describedAs(id -> "Remove " + id)
        .confirm(id -> "The user can then use every routing key with this exchange.")
        .thenShow(id -> PERMISSIONS);
  }

  private static TopicGrants list(ManagementClient api, AdminRoutes.Search search) {
    return new TopicGrants(
        search.select(api.get("/topic-permissions"), "user", TopicGrant::of),
        ListQuery.vhosts(api));
  }

  private static String set(ManagementClient api, TopicGrant grant) {
    api.put(
        path("topic-permissions", grant.vhost(), grant.user()),
        Map.of(
            "exchange", grant.exchange(),
            "write", Objects.requireNonNullElse(grant.write(), ""),
            "read", Objects.requireNonNullElse(grant.read(), "")));
    return "Saved " + grant.id() + ".";
  }
}
