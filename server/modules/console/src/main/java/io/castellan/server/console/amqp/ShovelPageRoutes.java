package io.castellan.server.console.amqp;

import static io.castellan.server.ops.client.ManagementClient.path;

import io.castellan.server.console.client.AmqpName;
import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.RouteTable;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ApiValue;
import io.castellan.server.ops.client.ManagementClient;
import io.castellan.server.ops.health.AmqpHealth;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The routes for shovels, whose status needs the tag monitoring. */
public final class ShovelPageRoutes {
  private static final String SHOVELS = "/amqp/shovels";

  private ShovelPageRoutes() {}

  /** A shovel's status. */
  public record ShovelSummary(
      @OpenApiDescription("Empty for a static shovel") String vhost,
      String name,
      String node,
      @OpenApiDescription("starting, running, flow, blocked or terminated") String state,
      @OpenApiDescription("Why it is terminated") String reason,
      @OpenApiDescription("Why it runs but cannot pass some messages on") String stuckReason,
      ShovelEnd source,
      ShovelEnd destination,
      @Nullable Long forwarded,
      @Nullable Long pending,
      @OpenApiDescription("Messages until it deletes itself") @Nullable Long remaining) {
    private static ShovelSummary of(ApiValue shovel) {
      String flow = shovel.text("blocked_status");
      return new ShovelSummary(
          shovel.text("vhost"),
          shovel.text("name"),
          shovel.text("node"),
          flow.isEmpty() ? shovel.text("state") : flow,
          shovel.text("reason"),
          AmqpHealth.stuckReason(shovel),
          ShovelEnd.of(shovel, "src_"),
          ShovelEnd.of(shovel, "dest_"),
          shovel.number("forwarded"),
          shovel.number("pending"),
          shovel.number("remaining"));
    }

    public AmqpName id() {
      return new AmqpName(vhost, name);
    }
  }

  /** One side of a running shovel. Its URI has no password, and what does not apply is empty. */
  public record ShovelEnd(String uri, String queue, String exchange, String routingKey) {
    private static ShovelEnd of(ApiValue shovel, String prefix) {
      return new ShovelEnd(
          shovel.text(prefix + "uri"),
          shovel.text(prefix + "queue"),
          shovel.text(prefix + "exchange"),
          shovel.text(prefix + "exchange_key"));
    }
  }

  /** One page of shovels. */
  public record ShovelList(
      @OpenApiDescription("Whether the server has the plug-in enabled") boolean enabled,
      ListPage<ShovelSummary> shovels,
      List<String> vhosts) {}

  /** A shovel between two queues. */
  public record NewShovel(
      String vhost,
      String name,
      @OpenApiDescription("This vhost by default") @Nullable String sourceUri,
      String sourceQueue,
      @OpenApiDescription("This vhost by default") @Nullable String destinationUri,
      String destinationQueue,
      @OpenApiDescription("Whether it ends after the messages that are ready now") boolean once) {
    /** Leaves out the URIs, which may have passwords. */
    @Override
    public String toString() {
      return "shovel " + new AmqpName(vhost, name);
    }
  }

  static void addTo(RouteTable routes, Function<UserSession, ManagementClient> api) {
    routes
        .query(
            SHOVELS,
            "List shovels and their status",
            AdminRoutes.Search.class,
            ShovelList.class,
            (session, search) -> list(api.apply(session), search))
        .page("amqp/shovels.jte");
    routes
        .action(
            "PUT",
            SHOVELS,
            "Create or replace a shovel between two queues",
            NewShovel.class,
            (session, shovel) -> set(api.apply(session), shovel))
        .describedAs(shovel -> "Set " + shovel)
        .confirm(
            shovel -> "It starts at once to take the messages out of " + shovel.sourceQueue() + ".")
        .thenShow(shovel -> SHOVELS);
    routes
        .action(
            "POST",
            SHOVELS + "/restart",
            "Restart a dynamic shovel",
            AmqpName.class,
            (session, id) -> {
              api.apply(session).delete(path("shovels", "vhost", id.vhost(), id.name(), "restart"));
              return "Restarted shovel " + id.name() + ".";
            })
        .describedAs(id -> "Restart shovel " + id)
        .thenShow(id -> SHOVELS);
    routes
        .action(
            "DELETE",
            SHOVELS,
            "Delete a dynamic shovel",
            AmqpName.class,
            (session, id) -> {
              api.apply(session).delete(path("parameters", "shovel", id.vhost(), id.name()));
              return "Deleted shovel " + id.name() + ".";
            })
        .describedAs(id -> "Delete shovel " + id)
        .confirm(id -> "It stops moving messages. Its queues stay.")
        .thenShow(id -> SHOVELS);
  }

  private static ShovelList list(ManagementClient api, AdminRoutes.Search search) {
    try {
      return new ShovelList(
          true, search.select(api.get("/shovels"), ShovelSummary::of), ListQuery.vhosts(api));
    } catch (OperationException e) {
      if (e.kind() != Kind.NOT_FOUND) {
        throw e;
      }
      return new ShovelList(false, ListPage.of(List.of(), null, null), List.of());
    }
  }

  private static String set(ManagementClient api, NewShovel shovel) {
    String here = "amqp://" + path(shovel.vhost());
    Map<String, String> value =
        Map.of(
            "src-uri", Objects.requireNonNullElse(shovel.sourceUri(), here),
            "src-queue", shovel.sourceQueue(),
            "dest-uri", Objects.requireNonNullElse(shovel.destinationUri(), here),
            "dest-queue", shovel.destinationQueue(),
            "src-delete-after", shovel.once() ? "queue-length" : "never");
    api.put(path("parameters", "shovel", shovel.vhost(), shovel.name()), Map.of("value", value));
    return "Saved shovel " + shovel.name() + ".";
  }
}
