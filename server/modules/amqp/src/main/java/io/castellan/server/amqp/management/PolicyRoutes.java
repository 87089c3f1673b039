package io.castellan.server.amqp.management;

import static io.castellan.server.amqp.management.ManagementRoutes.Guard.ADMIN;
import static io.castellan.server.amqp.management.ManagementRoutes.Guard.ANYONE;
import static io.castellan.server.amqp.management.ManagementRoutes.Guard.MEMBER;
import static io.castellan.server.amqp.management.ManagementRoutes.Guard.POLICYMAKER;
import static io.castellan.server.amqp.management.ManagementRoutes.Guard.VIEWER;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Limit;
import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.definition.Definition.Policy;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.shovel.Shovels;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Policies, parameters and limits. */
record PolicyRoutes(AmqpBroker broker) {
  void addTo(ManagementRoutes routes) {
    addPolicies(routes, "policies", false, POLICYMAKER);
    addPolicies(routes, "operator-policies", true, ADMIN);

    routes.add(
        "GET parameters parameters/{component} parameters/{component}/{vhost}",
        POLICYMAKER,
        request -> Listing.of(request, parameters(request)));
    routes.add(
        "GET parameters/{component}/{vhost}/{name}",
        POLICYMAKER,
        request ->
            Listing.one(
                request, parameters(request).findAny().orElseThrow(ApiException::notFound)));
    routes.add("PUT parameters/{component}/{vhost}/{name}", POLICYMAKER, this::putParameter);
    routes.add("DELETE parameters/{component}/{vhost}/{name}", POLICYMAKER, this::deleteParameter);

    routes.add(
        "GET global-parameters",
        POLICYMAKER,
        request -> Listing.of(request, DefinitionViews.globalParameters(broker)));
    routes.add(
        "GET global-parameters/{name}",
        POLICYMAKER,
        request ->
            Listing.one(
                request,
                DefinitionViews.globalParameters(broker)
                    .filter(named(request, "name"))
                    .findAny()
                    .orElseThrow(ApiException::notFound)));
    routes.add(
        "PUT global-parameters/{name}",
        POLICYMAKER,
        request ->
            DefinitionWriter.put(
                broker,
                DefinitionParser.globalParameter(
                    request.body().with("name", globalName(request)))));
    routes.add(
        "DELETE global-parameters/{name}",
        POLICYMAKER,
        request -> DefinitionWriter.delete(broker, Parameter.key("", "", globalName(request))));
    routes.add(
        "GET cluster-name",
        ANYONE,
        request -> ManagementResponse.ok(ManagementJson.object("name", broker.clusterName())));
    routes.add(
        "PUT cluster-name",
        ADMIN,
        request ->
            set(
                new Parameter(
                    "",
                    "",
                    DefinitionViews.CLUSTER_NAME,
                    ManagementJson.of(request.body().text("name")).toString())));

    routes.add("GET vhost-limits vhost-limits/{vhost}", VIEWER, this::listVhostLimits);
    routes.add(
        "PUT vhost-limits/{vhost}/{name}",
        ADMIN,
        request -> setLimit(request, request.vhost(), ""));
    routes.add(
        "DELETE vhost-limits/{vhost}/{name}",
        ADMIN,
        request ->
            DefinitionWriter.deleteAll(
                broker, List.of(Limit.key(request.vhost(), "", request.path("name")))));
    routes.add("GET user-limits user-limits/{user}", ANYONE, this::listUserLimits);
    routes.add(
        "PUT user-limits/{user}/{name}", ADMIN, request -> setLimit(request, "", user(request)));
    routes.add(
        "DELETE user-limits/{user}/{name}",
        ADMIN,
        request ->
            DefinitionWriter.deleteAll(
                broker, List.of(Limit.key("", user(request), request.path("name")))));
  }

  private void addPolicies(
      ManagementRoutes routes, String path, boolean operator, ManagementRoutes.Guard guard) {
    String one = path + "/{vhost}/{name}";
    Function<ManagementRequest, Definition.Key> key =
        request -> Policy.key(request.vhost(), request.path("name"), operator);
    routes.add(
        "GET " + path + " " + path + "/{vhost}",
        MEMBER,
        request ->
            Listing.of(
                request,
                Listing.sorted(
                    request.all(Policy.class).filter(policy -> policy.operator() == operator)),
                Policy::name,
                DefinitionViews::policy));
    routes.add(
        "GET " + one,
        guard,
        request ->
            Listing.one(
                request,
                DefinitionViews.policy(
                    (Policy) ApiException.found(broker.definitions().get(key.apply(request))))));
    routes.add(
        "PUT " + one,
        guard,
        request ->
            DefinitionWriter.put(
                broker,
                DefinitionParser.policy(request.body().with("vhost", request.vhost()), operator)));
    routes.add(
        "DELETE " + one, guard, request -> DefinitionWriter.delete(broker, key.apply(request)));
  }

  private Stream<ObjectNode> parameters(ManagementRequest request) {
    return DefinitionViews.parameters(broker.definitions(), request.scope(), request.caller())
        .filter(named(request, "component"))
        .filter(named(request, "name"));
  }

  private static Predicate<ObjectNode> named(ManagementRequest request, String field) {
    return json -> !request.has(field) || json.get(field).asText().equals(request.path(field));
  }

  private ManagementResponse putParameter(ManagementRequest request) {
    JsonFields body = request.body().with("vhost", request.vhost());
    if (isShovel(request)) {
      return DefinitionWriter.put(broker, ShovelParameters.parse(broker, body, request.caller()));
    }
    List<Definition> parsed = DefinitionParser.parameter(body);
    requireAdmin(request);
    boolean created = parameters(request).findAny().isEmpty();
    List<Definition.Key> kept = parsed.stream().map(Definition::key).toList();
    parsed.forEach(definition -> DefinitionWriter.put(broker, definition));
    DefinitionWriter.deleteAll(
        broker, parameterKeys(request).stream().filter(key -> !kept.contains(key)).toList());
    return ManagementResponse.put(created);
  }

  private ManagementResponse deleteParameter(ManagementRequest request) {
    if (isShovel(request)) {
      return DefinitionWriter.delete(
          broker, Parameter.key(request.vhost(), Shovels.COMPONENT, request.path("name")));
    }
    requireAdmin(request);
    ApiException.found(parameters(request).findAny().orElse(null));
    return DefinitionWriter.deleteAll(broker, parameterKeys(request));
  }

  private static boolean isShovel(ManagementRequest request) {
    return request.path("component").equals(Shovels.COMPONENT);
  }

  /** The other kinds of parameter are an operator's means to restrain policymakers. */
  private static void requireAdmin(ManagementRequest request) {
    if (!request.caller().isAdmin()) {
      throw ApiException.notAuthorised("Not administrator user");
    }
  }

  private static List<Definition.Key> parameterKeys(ManagementRequest request) {
    return request.path("component").equals(DefinitionViews.LIMITS)
        ? request.all(Limit.class).map(Limit::key).toList()
        : List.of(Policy.key(request.vhost(), request.path("name"), true));
  }

  /** Without its id, the cluster would count as new, and get the default user again. */
  private static String globalName(ManagementRequest request) {
    if (request.path("name").equals(Parameter.CLUSTER_ID)) {
      throw ApiException.badRequest(Parameter.CLUSTER_ID + " cannot be changed");
    }
    return request.path("name");
  }

  private ManagementResponse set(Definition definition) {
    DefinitionWriter.put(broker, definition);
    return ManagementResponse.noContent();
  }

  private ManagementResponse setLimit(ManagementRequest request, String vhost, String user) {
    return set(
        DefinitionParser.limit(
            vhost, user, request.path("name"), request.body().require("value").get("value")));
  }

  private String user(ManagementRequest request) {
    if (broker.definitions().user(request.path("user")) == null) {
      throw ApiException.badRequest(List.of("no_such_user", request.path("user")));
    }
    return request.path("user");
  }

  private ManagementResponse listVhostLimits(ManagementRequest request) {
    Definitions definitions = broker.definitions();
    Predicate<String> scope =
        request.has("vhost")
            ? request.scope()
            : vhost -> request.caller().maySee(definitions, vhost);
    return Listing.of(
        request,
        limited(Limit::vhost)
            .filter(scope)
            .map(vhost ->
                ManagementJson.object(
                    "vhost", vhost, "value", DefinitionViews.limits(definitions, vhost, ""))));
  }

  private ManagementResponse listUserLimits(ManagementRequest request) {
    return Listing.of(
        request,
        limited(Limit::user)
            .filter(request.caller()::mayWatch)
            .map(user ->
                ManagementJson.object(
                    "user", user, "value", DefinitionViews.limits(broker.definitions(), "", user)))
            .filter(named(request, "user")));
  }

  private Stream<String> limited(Function<Limit, String> owner) {
    return broker
        .definitions()
        .all(Limit.class)
        .map(owner)
        .filter(name -> !name.isEmpty())
        .distinct()
        .sorted();
  }
}
