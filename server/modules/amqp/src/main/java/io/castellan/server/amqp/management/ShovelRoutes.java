package io.castellan.server.amqp.management;

import static io.castellan.server.amqp.management.ManagementRoutes.Guard.MONITOR;
import static io.castellan.server.amqp.management.ManagementRoutes.Guard.POLICYMAKER;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.shovel.ShovelStatus;
import io.castellan.server.amqp.shovel.Shovels;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The routes of {@code rabbitmq_shovel_management}. The tools use them, so the shovel plug-in is
 * enough.
 */
record ShovelRoutes(AmqpBroker broker, ClusterQuery cluster) {
  void addTo(ManagementRoutes routes) {
    routes.add("GET shovels shovels/{vhost}", MONITOR, this::list);
    routes.add(
        "GET shovels/vhost/{vhost}/{name}",
        MONITOR,
        request ->
            Listing.one(request, DefinitionViews.shovel(existing(request), request.caller())));
    routes.add(
        "DELETE shovels/vhost/{vhost}/{name}",
        POLICYMAKER,
        request -> DefinitionWriter.deleteAll(broker, List.of(key(request))));
    routes.add(
        "DELETE shovels/vhost/{vhost}/{name}/restart",
        MONITOR,
        request -> {
          BlockingWait.result(cluster.ask(Shovels.RESTART, existing(request).key()));
          return ManagementResponse.noContent();
        });
  }

  private ManagementResponse list(ManagementRequest request) {
    requirePlugin();
    Predicate<String> inScope = request.scope();
    Predicate<String> visible =
        vhost ->
            vhost.isEmpty()
                ? !request.has("vhost")
                : inScope.test(vhost) && request.caller().mayEnter(broker.definitions(), vhost);
    List<ObjectNode> rows = new ArrayList<>();
    Set<Definition.Key> reported = new HashSet<>();
    BlockingWait.result(cluster.ask(Shovels.STATUS, true))
        .forEach((member, report) -> {
          for (ShovelStatus shovel : report.shovels()) {
            reported.add(Parameter.key(shovel.vhost(), Shovels.COMPONENT, shovel.name()));
            rows.add(json(member.name(), shovel));
          }
        });
    // These are between two nodes, or two runs.
    long nowMs = broker.clock().wallClockMs();
    request
        .all(Parameter.class)
        .filter(p -> p.component().equals(Shovels.COMPONENT) && !reported.contains(p.key()))
        .map(p ->
            new ShovelStatus(p.vhost(), p.name(), ShovelStatus.STARTING, nowMs, FieldTable.EMPTY))
        .forEach(shovel -> rows.add(json(broker.self().name(), shovel)));
    return Listing.of(
        request,
        rows.stream()
            .filter(row -> visible.test(row.path("vhost").asText()))
            .sorted(
                Comparator.<ObjectNode, String>comparing(row -> row.path("vhost").asText())
                    .thenComparing(row -> row.path("name").asText())));
  }

  private static ObjectNode json(String node, ShovelStatus shovel) {
    String time =
        DateTimeFormatter.ofPattern("yyyy-MM-dd H:mm:ss")
            .format(Instant.ofEpochMilli(shovel.changedAtMs()).atOffset(ZoneOffset.UTC));
    ObjectNode json = ManagementJson.object("node", node, "timestamp", time, "name", shovel.name());
    if (!shovel.vhost().isEmpty()) {
      json.put("vhost", shovel.vhost());
    }
    json.put("type", shovel.type()).put("state", shovel.state());
    return json.setAll((ObjectNode) ManagementJson.of(shovel.details()));
  }

  private Parameter existing(ManagementRequest request) {
    return (Parameter) ApiException.found(broker.definitions().get(key(request)));
  }

  private Definition.Key key(ManagementRequest request) {
    requirePlugin();
    if (!request.caller().mayEnter(broker.definitions(), request.vhost())) {
      throw ApiException.notAuthorised("User not authorised to access virtual host");
    }
    return Parameter.key(request.vhost(), Shovels.COMPONENT, request.path("name"));
  }

  private void requirePlugin() {
    if (!broker.plugins().contains(Plugins.SHOVEL)) {
      throw ApiException.notFound();
    }
  }
}
