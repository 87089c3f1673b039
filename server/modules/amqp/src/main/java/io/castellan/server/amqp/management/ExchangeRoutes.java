package io.castellan.server.amqp.management;

import static io.castellan.server.amqp.management.ManagementRoutes.Guard.MEMBER;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Policy;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Policies;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** Exchanges. */
record ExchangeRoutes(AmqpBroker broker, ClusterQuery survey, StatHistory history) {
  void addTo(ManagementRoutes routes) {
    routes.add("GET exchanges exchanges/{vhost}", MEMBER, this::list);
    routes.add("GET exchanges/{vhost}/{name}", MEMBER, this::get);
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

  private ManagementResponse list(ManagementRequest request) {
    List<Exchange> exchanges = Listing.sorted(request.all(Exchange.class));
    return Listing.of(request, exchanges, Exchange::name, renderer(request, exchanges, false));
  }

  private ManagementResponse get(ManagementRequest request) {
    Exchange exchange = find(request);
    return Listing.one(request, renderer(request, List.of(exchange), true).apply(exchange));
  }

  /** Returns how many messages each delayed-message exchange holds, unless they are unavailable. */
  private Map<Definition.Key, Long> delayed(List<Exchange> exchanges) {
    Map<Definition.Key, Long> counts = new ConcurrentHashMap<>();
    List<CompletableFuture<Void>> calls = new ArrayList<>();
    for (Exchange exchange : exchanges) {
      Queue hidden =
          exchange.type().equals(Exchange.DELAYED)
              ? broker.definitions().queue(exchange.vhost(), Queue.delayName(exchange.name()))
              : null;
      if (hidden != null) {
        calls.add(
            survey
                .stats(hidden)
                .thenAccept(stats ->
                    stats.ifPresent(known -> counts.put(exchange.key(), known.messages()))));
      }
    }
    return BlockingWait.result(
        CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new)).thenApply(_ -> counts));
  }

  private Function<Exchange, ObjectNode> renderer(
      ManagementRequest request, List<Exchange> exchanges, boolean single) {
    Map<Definition.Key, Long> delayed = delayed(exchanges);
    StatTotals tally =
        request.isSet("disable_stats") ? null : BlockingWait.result(survey.counts(false));
    Rates rates = new Rates(history, request, single);
    return exchange -> {
      ObjectNode json = DefinitionViews.exchange(exchange);
      Policy policy = Policies.of(broker.definitions(), exchange);
      if (policy != null) {
        json.put("policy", policy.name());
      }
      Optional.ofNullable(delayed.get(exchange.key()))
          .ifPresent(count -> json.put("messages_delayed", count));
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
