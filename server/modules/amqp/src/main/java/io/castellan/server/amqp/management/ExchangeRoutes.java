package io.castellan.server.amqp.management;

import static io.castellan.server.amqp.management.ManagementRoutes.Guard.MEMBER;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Policy;
import io.castellan.server.amqp.definition.Policies;
import java.util.List;
import java.util.function.Function;

/** Exchanges. */
record ExchangeRoutes(AmqpBroker broker, ClusterQuery survey, StatHistory history) {
  void addTo(ManagementRoutes routes) {
    routes.add(
        "GET exchanges exchanges/{vhost}",
        MEMBER,
        request ->
            Listing.of(
                request,
                Listing.sorted(request.all(Exchange.class)),
                Exchange::name,
                renderer(request, false)));
    routes.add(
        "GET exchanges/{vhost}/{name}",
        MEMBER,
        request -> Listing.one(request, renderer(request, true).apply(find(request))));
    routes.add("PUT exchanges/{vhost}/{name}", MEMBER, this::put);
    routes.add("DELETE exchanges/{vhost}/{name}", MEMBER, this::delete);
  }

  /** Returns the exchange that a path names. */
  static String name(String segment) {
    return segment.equals("amq.default") ? "" : segment;
  }

  private Exchange find(ManagementRequest request) {
    return ApiException.found(
        broker.definitions().exchange(request.vhost(), name(request.path("name"))));
  }

  private Function<Exchange, ObjectNode> renderer(ManagementRequest request, boolean single) {
    StatTotals tally =
        request.isSet("disable_stats") ? null : BlockingWait.result(survey.counts(false));
    Rates rates = new Rates(history, request, single);
    return exchange -> {
      ObjectNode json = DefinitionViews.exchange(exchange);
      Policy policy = Policies.of(broker.definitions(), exchange);
      if (policy != null) {
        json.put("policy", policy.name());
      }
      StatGroup.Key key = StatGroup.EXCHANGE.of(exchange.vhost(), exchange.name());
      if (tally != null) {
        rates.add(json.putObject("message_stats"), key, tally.get(key));
      }
      return single ? ManagementJson.add(json, "incoming", List.of(), "outgoing", List.of()) : json;
    };
  }

  private ManagementResponse put(ManagementRequest request) {
    VhostAccess access = request.access();
    Exchange exchange = DefinitionParser.exchange(request.body());
    return ManagementResponse.put(
        BlockingWait.result(
            broker.call(worker -> worker.topology().declareExchange(access, exchange))));
  }

  private ManagementResponse delete(ManagementRequest request) {
    String name = find(request).name();
    VhostAccess access = request.access();
    boolean ifUnused = request.isSet("if-unused");
    BlockingWait.result(
        broker.call(worker -> worker.topology().deleteExchange(access, name, ifUnused)));
    return ManagementResponse.noContent();
  }
}
