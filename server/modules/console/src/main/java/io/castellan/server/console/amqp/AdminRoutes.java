package io.castellan.server.console.amqp;

import static io.castellan.server.ops.client.ManagementClient.path;

import io.castellan.server.console.client.AmqpName;
import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.RouteTable;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ApiValue;
import io.castellan.server.ops.client.ManagementClient;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The routes for vhosts and policies. */
public final class AdminRoutes {
  private static final String VHOSTS = "/amqp/admin/vhosts";
  private static final String POLICIES = "/amqp/admin/policies";

  private AdminRoutes() {}

  /** The filter and the page of a list that the console searches and pages. */
  public record Search(
      @OpenApiDescription("A part of the name") @Nullable String search,
      @Nullable Integer page,
      @Nullable Integer pageSize) {
    <T> ListPage<T> select(ApiValue list, Function<ApiValue, T> convert) {
      return select(list, "name", convert);
    }

    <T> ListPage<T> select(ApiValue list, String nameField, Function<ApiValue, T> convert) {
      String part = search == null ? "" : search.toLowerCase(Locale.ROOT);
      List<ApiValue> matches =
          list.stream()
              .filter(item -> item.text(nameField).toLowerCase(Locale.ROOT).contains(part))
              .sorted(Comparator.comparing(item -> item.text(nameField)))
              .toList();
      return ListPage.of(matches, page, pageSize).map(convert);
    }
  }

  /** A virtual host. */
  public record Vhost(
      String name, String description, @Nullable Long ready, @Nullable Long unacknowledged) {
    private static Vhost of(ApiValue vhost) {
      return new Vhost(
          vhost.text("name"),
          vhost.text("description"),
          vhost.number("messages_ready"),
          vhost.number("messages_unacknowledged"));
    }
  }

  /** One page of vhosts. */
  public record Vhosts(ListPage<Vhost> vhosts) {}

  /** A vhost to create or delete. */
  public record VhostName(String name) {}

  /** A policy. */
  public record Policy(
      String vhost,
      String name,
      @OpenApiDescription("A regular expression for names") String pattern,
      @OpenApiDescription("all, exchanges, queues, classic_queues, quorum_queues or streams")
          String applyTo,
      int priority,
      Map<String, String> definition) {

    private static Policy of(ApiValue policy) {
      return new Policy(
          policy.text("vhost"),
          policy.text("name"),
          policy.text("pattern"),
          policy.text("apply-to"),
          policy.get("priority").json().asInt(),
          FieldTables.format(policy.get("definition")));
    }

    public AmqpName id() {
      return new AmqpName(vhost, name);
    }
  }

  /** One page of policies. */
  public record Policies(ListPage<Policy> policies, List<String> vhosts) {}

  static void addTo(RouteTable routes, Function<UserSession, ManagementClient> api) {
    routes
        .query(
            VHOSTS,
            "List vhosts",
            Search.class,
            Vhosts.class,
            (session, search) ->
                new Vhosts(search.select(api.apply(session).get("/vhosts"), Vhost::of)))
        .page("amqp/vhosts.jte");
    routes
        .action(
            "POST",
            VHOSTS,
            "Create a vhost",
            VhostName.class,
            (session, input) -> createVhost(api.apply(session), input.name()))
        .describedAs(input -> "Create vhost " + input.name())
        .thenShow(input -> VHOSTS);
    routes
        .action(
            "DELETE",
            VHOSTS,
            "Delete a vhost",
            VhostName.class,
            (session, input) -> deleteVhost(api.apply(session), input.name()))
        .describedAs(input -> "Delete vhost " + input.name())
        .confirm(
            input -> "All its queues, messages, exchanges, policies and permissions are deleted.")
        .thenShow(input -> VHOSTS);
    routes
        .query(
            POLICIES,
            "List policies",
            Search.class,
            Policies.class,
            (session, search) -> policies(api.apply(session), search))
        .page("amqp/policies.jte");
    routes
        .action(
            "PUT",
            POLICIES,
            "Create or replace a policy",
            Policy.class,
            (session, policy) -> setPolicy(api.apply(session), policy))
        .describedAs(policy -> "Set policy " + policy.id())
        .confirm(policy ->
            "It applies at once to what matches "
                + policy.pattern()
                + ". A TTL or a length limit deletes messages.")
        .thenShow(policy -> POLICIES);
    routes
        .action(
            "DELETE",
            POLICIES,
            "Delete a policy",
            AmqpName.class,
            (session, policy) -> deletePolicy(api.apply(session), policy))
        .describedAs(policy -> "Delete policy " + policy)
        .confirm(policy -> "Its queues and exchanges get the next policy that matches, or none.")
        .thenShow(policy -> POLICIES);
  }

  private static String createVhost(ManagementClient api, String name) {
    // To put a vhost that exists would clear its description and tags.
    if (ListQuery.vhosts(api).contains(name)) {
      throw OperationException.conflict("Vhost " + name + " already exists.");
    }
    api.put(path("vhosts", name), Map.of());
    return "Created vhost " + name + ".";
  }

  private static String deleteVhost(ManagementClient api, String name) {
    api.delete(path("vhosts", name));
    return "Deleted vhost " + name + ".";
  }

  private static Policies policies(ManagementClient api, Search search) {
    return new Policies(search.select(api.get("/policies"), Policy::of), ListQuery.vhosts(api));
  }

  private static String setPolicy(ManagementClient api, Policy policy) {
    api.put(
        path("policies", policy.vhost(), policy.name()),
        Map.of(
            "pattern",
            policy.pattern(),
            "apply-to",
            policy.applyTo(),
            "priority",
            policy.priority(),
            "definition",
            FieldTables.parse(policy.definition())));
    return "Saved policy " + policy.name() + ".";
  }

  private static String deletePolicy(ManagementClient api, AmqpName policy) {
    api.delete(path("policies", policy.vhost(), policy.name()));
    return "Deleted policy " + policy.name() + ".";
  }
}
