package io.castellan.server.console.amqp;

import static io.castellan.server.ops.client.ManagementClient.path;

import io.castellan.server.console.client.AmqpName;
import io.castellan.server.console.web.RouteTable;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ManagementClient;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The routes for exchanges, their bindings, and publishing. */
public final class ExchangePageRoutes {
  private static final String EXCHANGES = "/amqp/exchanges";

  private ExchangePageRoutes() {}

  /** An exchange to create. */
  public record NewExchange(
      String vhost,
      String name,
      String type,
      @OpenApiDescription("True by default") @Nullable Boolean durable,
      boolean autoDelete,
      boolean internal,
      Map<String, String> arguments) {

    AmqpName id() {
      return new AmqpName(vhost, name);
    }
  }

  /** What the form for a new exchange offers. */
  public record Form(VhostChoice vhost, List<String> types) {}

  static void addTo(RouteTable routes, Function<UserSession, ManagementClient> api) {
    routes
        .query(
            EXCHANGES,
            "List exchanges",
            ListQuery.class,
            Exchange.Listing.class,
            (session, input) -> Exchange.list(api.apply(session), input))
        .page("amqp/exchanges.jte");
    routes
        .query(
            EXCHANGES + "/details",
            "Describe an exchange",
            Exchange.Query.class,
            Exchange.Details.class,
            (session, input) -> Exchange.describe(api.apply(session), input))
        .page("amqp/exchange.jte");
    routes
        .query(
            EXCHANGES + "/new",
            "Show the form for a new exchange",
            VhostChoice.Query.class,
            Form.class,
            (session, input) -> form(api.apply(session), input))
        .pageOnly("amqp/newExchange.jte");
    routes
        .action(
            "POST",
            EXCHANGES,
            "Create an exchange",
            NewExchange.class,
            (session, input) -> create(api.apply(session), input))
        .describedAs(input -> "Create exchange " + input.id())
        .thenShow(input -> input.id().exchangeUrl());
    routes
        .action(
            "DELETE",
            EXCHANGES,
            "Delete an exchange",
            AmqpName.class,
            (session, exchange) -> delete(api.apply(session), exchange))
        .describedAs(exchange -> "Delete exchange " + exchange)
        .confirm(exchange -> "Its bindings are deleted, and publishing to it will fail.")
        .thenShow(exchange -> EXCHANGES);
    routes
        .query(
            EXCHANGES + "/publish",
            "Show the form for a message",
            NewMessage.Form.class,
            NewMessage.Form.class,
            (session, form) -> {
              api.apply(session).get(path("exchanges", form.vhost(), form.name()));
              return form;
            })
        .pageOnly("amqp/publish.jte");
    routes
        .action(
            "POST",
            EXCHANGES + "/publish",
            "Publish a message",
            NewMessage.class,
            (session, message) -> message.publish(api.apply(session)))
        .describedAs(message -> "Publish a message to exchange " + message.target())
        .thenShow(NewMessage::nextUrl);
    addBindingRoutes(routes, api);
  }

  private static void addBindingRoutes(
      RouteTable routes, Function<UserSession, ManagementClient> api) {
    routes
        .action(
            "POST",
            "/amqp/bindings",
            "Create a binding",
            Binding.New.class,
            (session, binding) -> binding.create(api.apply(session)))
        .describedAs(binding -> "Bind " + binding.ends())
        .thenShow(binding -> binding.ends().url(binding.showSource()));
    routes
        .action(
            "DELETE",
            "/amqp/bindings",
            "Remove a binding",
            Binding.Removal.class,
            (session, binding) -> binding.remove(api.apply(session)))
        .describedAs(binding -> "Remove the binding of " + binding.ends())
        .confirm(binding -> "Messages that match no other binding will not be routed there.")
        .thenShow(binding -> binding.ends().url(binding.showSource()));
  }

  private static Form form(ManagementClient api, VhostChoice.Query input) {
    List<String> types =
        api.get("/overview").get("exchange_types").stream()
            .map(type -> type.text("name"))
            .sorted()
            .toList();
    return new Form(VhostChoice.fetch(api, input), types);
  }

  private static String create(ManagementClient api, NewExchange input) {
    Map<String, Object> body =
        Map.of(
            "type", input.type(),
            "durable", Objects.requireNonNullElse(input.durable(), true),
            "auto_delete", input.autoDelete(),
            "internal", input.internal(),
            "arguments", FieldTables.parse(input.arguments()));
    if (!api.put(path("exchanges", input.vhost(), input.name()), body)) {
      throw OperationException.conflict("Exchange " + input.id() + " already exists.");
    }
    return "Created exchange " + input.name() + ".";
  }

  private static String delete(ManagementClient api, AmqpName exchange) {
    api.delete(path("exchanges", exchange.vhost(), exchange.name()));
    return "Deleted exchange " + exchange.name() + ".";
  }
}
