package io.castellan.server.console.amqp;

import static io.castellan.server.ops.client.ManagementClient.path;

import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.RouteTable;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ManagementClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The routes for the limits of vhosts and users. */
public final class LimitPageRoutes {
  private static final String LIMITS = "/amqp/admin/limits";

  private LimitPageRoutes() {}

  /** A limit of a vhost or of a user. */
  public record OwnedLimit(
      @Nullable String vhost,
      @OpenApiDescription("Instead of a vhost") @Nullable String user,
      @OpenApiDescription("max-connections, a vhost's max-queues or a user's max-channels")
          String name,
      @OpenApiDescription("Negative for no limit") long value) {
    public LimitName id() {
      return new LimitName(vhost, user, name);
    }
  }

  /** A limit to remove. */
  public record LimitName(@Nullable String vhost, @Nullable String user, String name) {
    private String target() {
      if (vhost != null && user == null) {
        return path("vhost-limits", vhost, name);
      } else if (vhost == null && user != null) {
        return path("user-limits", user, name);
      }
      throw OperationException.badRequest("Give either a vhost or a user.");
    }

    @Override
    public String toString() {
      return name + " of " + (vhost == null ? "user " + user : "vhost " + vhost);
    }
  }

  /** The page of limits to show. */
  public record LimitQuery(@Nullable Integer page, @Nullable Integer pageSize) {}

  /** One page of limits. */
  public record LimitList(ListPage<OwnedLimit> limits, List<String> vhosts) {}

  static void addTo(RouteTable routes, Function<UserSession, ManagementClient> api) {
    routes
        .query(
            LIMITS,
            "List the limits of vhosts and AMQP users",
            LimitQuery.class,
            LimitList.class,
            (session, query) -> list(api.apply(session), query))
        .page("amqp/limits.jte");
    routes
        .action(
            "PUT",
            LIMITS,
            "Set a limit of a vhost or an AMQP user",
            OwnedLimit.class,
            (session, limit) -> {
              api.apply(session).put(limit.id().target(), Map.of("value", limit.value()));
              return "Saved " + limit.id() + ".";
            })
        .describedAs(limit -> "Set " + limit.id() + " to " + limit.value())
        .confirm(limit -> limit.value() == 0 ? "All new ones are refused." : null)
        .thenShow(limit -> LIMITS);
    routes
        .action(
            "DELETE",
            LIMITS,
            "Remove a limit of a vhost or an AMQP user",
            LimitName.class,
            (session, limit) -> {
              api.apply(session).delete(limit.target());
              return "Removed " + limit + ".";
            })
        .describedAs(limit -> "Remove " + limit)
        .thenShow(limit -> LIMITS);
  }

  private static LimitList list(ManagementClient api, LimitQuery query) {
    List<OwnedLimit> limits = new ArrayList<>();
    for (String kind : List.of("/vhost-limits", "/user-limits")) {
      for (var owner : api.get(kind).json()) {
        String vhost = owner.path("vhost").textValue();
        String user = owner.path("user").textValue();
        for (var limit : owner.path("value").properties()) {
          limits.add(new OwnedLimit(vhost, user, limit.getKey(), limit.getValue().asLong()));
        }
      }
    }
    return new LimitList(
        ListPage.of(limits, query.page(), query.pageSize()), ListQuery.vhosts(api));
  }
}
