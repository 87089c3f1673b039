package io.castellan.server.console.amqp;

import static io.castellan.server.ops.client.ManagementClient.path;

import io.castellan.server.console.client.AmqpName;
import io.castellan.server.console.web.ListPage;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ApiValue;
import io.castellan.server.ops.client.ManagementClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** An exchange. The default exchange is named {@code amq.default}. */
public record Exchange(
    String vhost,
    String name,
    String type,
    @OpenApiDescription("Such as Transient or Internal") List<String> features,
    Map<String, String> arguments,
    @OpenApiDescription("Empty if none applies") String policy,
    @OpenApiDescription("Messages per second") double rateIn,
    @OpenApiDescription("Messages per second") double rateOut) {

  /** One page of the exchanges that a user may see. */
  public record Listing(ListPage<Exchange> exchanges, List<String> vhosts) {}

  /** An exchange, and the page of its bindings. */
  public record Query(String vhost, String name, @Nullable Integer bindingPage) {}

  /** An exchange with the bindings to it and from it. */
  public record Details(Exchange exchange, ListPage<Binding> bindings) {}

  private static Exchange of(ApiValue exchange) {
    List<String> features = new ArrayList<>();
    if (!exchange.isTrue("durable")) {
      features.add("Transient");
    }
    if (exchange.isTrue("auto_delete")) {
      features.add("Auto-delete");
    }
    if (exchange.isTrue("internal")) {
      features.add("Internal");
    }
    AmqpName id = AmqpName.ofExchange(exchange.text("vhost"), exchange.text("name"));
    return new Exchange(
        id.vhost(),
        id.name(),
        exchange.text("type"),
        features,
        FieldTables.format(exchange.get("arguments")),
        exchange.text("policy"),
        exchange.rate("publish_in"),
        exchange.rate("publish_out"));
  }

  static Listing list(ManagementClient api, ListQuery query) {
    String target = query.vhost() == null ? "/exchanges" : path("exchanges", query.vhost());
    return new Listing(query.fetch(api, target, Exchange::of), ListQuery.vhosts(api));
  }

  static Details describe(ManagementClient api, Query input) {
    String path = path("exchanges", input.vhost(), input.name());
    Exchange exchange = of(api.get(path));
    List<Binding> bindings = new ArrayList<>();
    if (!exchange.isDefault()) {
      api.get(path + "/bindings/destination").stream()
          .map(Binding::of)
          .filter(binding -> !binding.source().equals(exchange.name()))
          .forEach(bindings::add);
      bindings.addAll(api.get(path + "/bindings/source").map(Binding::of));
    }
    return new Details(exchange, ListPage.of(bindings, input.bindingPage(), null));
  }

  public AmqpName id() {
    return new AmqpName(vhost, name);
  }

  public boolean isDefault() {
    return name.equals(AmqpName.DEFAULT_EXCHANGE);
  }
}
