package io.castellan.server.amqp.management;

import static io.castellan.server.amqp.management.ManagementRoutes.Guard.ADMIN;
import static io.castellan.server.amqp.management.ManagementRoutes.Guard.ANYONE;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Definition.Permission;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.json.JsonMappers;
import java.util.List;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Virtual hosts. */
record VhostRoutes(AmqpBroker broker, ClusterQuery survey, StatHistory history) {
  private static final Logger log = LoggerFactory.getLogger(VhostRoutes.class);

  void addTo(ManagementRoutes routes) {
    routes.add("GET vhosts", ANYONE, this::list);
    routes.add("GET vhosts/{name}", ADMIN, this::get);
    routes.add("PUT vhosts/{name}", ADMIN, this::put);
    routes.add("DELETE vhosts/{name}", ADMIN, this::delete);
    routes.add("POST vhosts/{name}/start/{node}", ADMIN, this::start);
    routes.add("POST vhosts/{name}/deletion/protection", ADMIN, request -> protect(request, true));
    routes.add(
        "DELETE vhosts/{name}/deletion/protection", ADMIN, request -> protect(request, false));
  }

  private ManagementResponse list(ManagementRequest request) {
    Definitions definitions = broker.definitions();
    List<Vhost> vhosts =
        Listing.sorted(
            definitions
                .all(Vhost.class)
                .filter(vhost -> request.caller().maySee(definitions, vhost.name())));
    return Listing.of(request, vhosts, Vhost::name, renderer(request, false));
  }

  private ManagementResponse get(ManagementRequest request) {
    Vhost vhost = ApiException.found(broker.definitions().vhost(request.path("name")));
    return Listing.one(request, renderer(request, true).apply(vhost));
  }

  private Function<Vhost, ObjectNode> renderer(ManagementRequest request, boolean single) {
    StatTotals tally = BlockingWait.result(survey.totals());
    Rates rates = new Rates(history, request, single);
    ObjectNode states = JsonMappers.object();
    broker
        .members()
        .all()
        .forEach(member ->
            states.put(
                member.name(),
                broker.members().isRunning(member.brokerId()) ? "running" : "nodedown"));
    return vhost -> {
      ObjectNode json = DefinitionViews.vhost(broker, vhost);
      ManagementJson.add(
          json,
          "default_queue_type",
          json.at("/metadata/default_queue_type"),
          "protected_from_deletion",
          vhost.deletionProtected(),
          "tracing",
          vhost.tracing(),
          "cluster_state",
          states);
      StatGroup.Key lengths = StatGroup.LENGTHS.ofVhost(vhost.name());
      StatGroup.Key traffic = StatGroup.TRAFFIC.ofVhost(vhost.name());
      rates.add(json.putObject("message_stats"), traffic, tally.get(traffic));
      return rates.add(json, lengths, tally.get(lengths));
    };
  }

  private ManagementResponse put(ManagementRequest request) {
    Vhost current = broker.definitions().vhost(request.path("name"));
    Vhost vhost = DefinitionParser.vhost(request.body(), current);
    ManagementResponse reply = DefinitionWriter.put(broker, vhost);
    User creator = request.caller().user();
    if (current == null && creator != null) {
      DefinitionWriter.put(broker, new Permission(vhost.name(), creator.name(), ".*", ".*", ".*"));
    }
    return reply;
  }

  /** A vhost cannot stop by itself: it runs wherever the application does. */
  private ManagementResponse start(ManagementRequest request) {
    if (broker.definitions().vhost(request.path("name")) == null) {
      throw ApiException.badRequest(List.of("no_such_vhost", request.path("name")));
    } else if (broker.members().running().stream()
        .noneMatch(member -> member.name().equals(request.path("node")))) {
      throw ApiException.badRequest(List.of("nodedown", request.path("node")));
    }
    return ManagementResponse.noContent();
  }

  private ManagementResponse protect(ManagementRequest request, boolean on) {
    Vhost vhost = ApiException.found(broker.definitions().vhost(request.path("name")));
    return DefinitionWriter.put(broker, vhost.withProtection(on));
  }

  private ManagementResponse delete(ManagementRequest request) {
    Vhost vhost = ApiException.found(broker.definitions().vhost(request.path("name")));
    if (vhost.deletionProtected()) {
      throw new ApiException(
          412,
          "precondition_failed",
          "Refusing to delete virtual host '"
              + vhost.name()
              + "' because it is protected from deletion");
    }
    ManagementResponse reply = DefinitionWriter.delete(broker, vhost.key());
    log.info("Deleted a vhost vhost={} user={}", request.path("name"), request.caller().name());
    return reply;
  }
}
