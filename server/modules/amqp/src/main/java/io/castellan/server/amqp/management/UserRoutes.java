package io.castellan.server.amqp.management;

import static io.castellan.server.amqp.management.ManagementRoutes.Guard.ADMIN;
import static io.castellan.server.amqp.management.ManagementRoutes.Guard.ANYONE;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Permission;
import io.castellan.server.amqp.definition.Definition.TopicPermission;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.Passwords;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Users and their permissions. */
record UserRoutes(AmqpBroker broker) {
  private static final Logger log = LoggerFactory.getLogger(UserRoutes.class);

  void addTo(ManagementRoutes routes) {
    routes.add("GET whoami", ANYONE, UserRoutes::whoami);
    routes.add("GET users", ADMIN, request -> list(request, user -> true));
    routes.add("GET users/without-permissions", ADMIN, this::listUnprivileged);
    routes.add(
        "POST users/bulk-delete",
        ADMIN,
        request ->
            DefinitionWriter.deleteAll(
                broker,
                request.body().require("users").tags("users").stream().map(User::key).toList()));
    routes.add(
        "GET users/{name}",
        ADMIN,
        request ->
            Listing.one(
                request,
                DefinitionViews.user(
                    broker.definitions(),
                    ApiException.found(broker.definitions().user(request.path("name"))))));
    routes.add("PUT users/{name}", ADMIN, this::put);
    routes.add("DELETE users/{name}", ADMIN, this::delete);
    routes.add("POST users/{name}/authenticate", ADMIN, this::authenticate);
    routes.add(
        "GET auth/hash_password/{password}",
        ADMIN,
        request ->
            ManagementResponse.ok(
                ManagementJson.object(
                    "ok",
                    Passwords.hash(broker.config().passwordHashing(), request.path("password")))));

    routes.add(
        "GET permissions vhosts/{vhost}/permissions users/{user}/permissions",
        ADMIN,
        request ->
            Listing.of(
                request,
                granted(request, Permission.class).stream().map(DefinitionViews::permission)));
    routes.add(
        "GET permissions/{vhost}/{user}",
        ADMIN,
        request ->
            Listing.one(
                request,
                DefinitionViews.permission(some(granted(request, Permission.class)).get(0))));
    routes.add(
        "PUT permissions/{vhost}/{user}",
        ADMIN,
        request -> grant(request, DefinitionParser::permission));
    routes.add(
        "DELETE permissions/{vhost}/{user}",
        ADMIN,
        request -> revoke(request, granted(request, Permission.class)));

    routes.add(
        "GET topic-permissions vhosts/{vhost}/topic-permissions users/{user}/topic-permissions",
        ADMIN,
        request ->
            Listing.of(request, topics(request).stream().map(DefinitionViews::topicPermission)));
    routes.add(
        "GET topic-permissions/{vhost}/{user} topic-permissions/{vhost}/{user}/{exchange}",
        ADMIN,
        request ->
            Listing.of(
                request, some(topics(request)).stream().map(DefinitionViews::topicPermission)));
    routes.add(
        "PUT topic-permissions/{vhost}/{user} topic-permissions/{vhost}/{user}/{exchange}",
        ADMIN,
        request -> grant(request, DefinitionParser::topicPermission));
    routes.add(
        "DELETE topic-permissions/{vhost}/{user} topic-permissions/{vhost}/{user}/{exchange}",
        ADMIN,
        request -> revoke(request, topics(request)));
  }

  private static ManagementResponse whoami(ManagementRequest request) {
    User user = request.caller().user();
    return Listing.one(
        request,
        ManagementJson.object(
            "name",
            request.caller().name(),
            "tags",
            user == null ? List.of("administrator") : user.tags(),
            "is_internal_user",
            true));
  }

  private ManagementResponse list(ManagementRequest request, Predicate<User> filter) {
    return Listing.of(
        request,
        Listing.sorted(request.all(User.class).filter(filter)),
        User::name,
        user -> DefinitionViews.user(broker.definitions(), user));
  }

  private ManagementResponse listUnprivileged(ManagementRequest request) {
    Set<String> privileged =
        request.all(Permission.class).map(Permission::user).collect(Collectors.toSet());
    return list(request, user -> !privileged.contains(user.name()));
  }

  private ManagementResponse put(ManagementRequest request) {
    // rabbitmqctl set_user_tags keeps the password, which RabbitMQ's own route clears.
    User current =
        request.caller().user() == null ? broker.definitions().user(request.path("name")) : null;
    User user = DefinitionParser.user(request.body(), current, broker.config().passwordHashing());
    List<Definition> rules = DefinitionParser.userRules(request.body());
    ManagementResponse reply = DefinitionWriter.put(broker, user);
    rules.forEach(rule -> DefinitionWriter.put(broker, rule));
    log.info(
        "Set a user name={} tags={} user={}", user.name(), user.tags(), request.caller().name());
    return reply;
  }

  private ManagementResponse delete(ManagementRequest request) {
    ManagementResponse reply = DefinitionWriter.delete(broker, User.key(request.path("name")));
    log.info("Deleted a user name={} user={}", request.path("name"), request.caller().name());
    return reply;
  }

  private ManagementResponse authenticate(ManagementRequest request) {
    User user = broker.definitions().user(request.path("name"));
    if (user == null || !Passwords.matches(user, request.body().text("password"))) {
      throw ApiException.notAuthorised("user '" + request.path("name") + "' - invalid credentials");
    }
    return ManagementResponse.noContent();
  }

  /** Returns the permissions of the path's vhost and user, or of all. */
  private <T extends Definition> List<T> granted(ManagementRequest request, Class<T> kind) {
    String user =
        request.has("user")
            ? ApiException.found(broker.definitions().user(request.path("user"))).name()
            : null;
    return Listing.sorted(
        request.all(kind).filter(permission -> user == null || user.equals(permission.user())));
  }

  private List<TopicPermission> topics(ManagementRequest request) {
    return granted(request, TopicPermission.class).stream()
        .filter(permission ->
            !request.has("exchange") || permission.exchange().equals(request.path("exchange")))
        .toList();
  }

  private static <T> List<T> some(List<T> found) {
    return ApiException.found(found.isEmpty() ? null : found);
  }

  private ManagementResponse grant(
      ManagementRequest request, Function<JsonFields, Definition> parser) {
    if (broker.definitions().vhost(request.path("vhost")) == null
        || broker.definitions().user(request.path("user")) == null) {
      throw ApiException.badRequest("vhost_or_user_not_found");
    }
    Definition permission = parser.apply(request.body());
    ManagementResponse reply = DefinitionWriter.put(broker, permission);
    log.info(
        "Set permissions name={} vhost={} user={}",
        permission.user(),
        permission.vhost(),
        request.caller().name());
    return reply;
  }

  private ManagementResponse revoke(
      ManagementRequest request, List<? extends Definition> permissions) {
    ManagementResponse reply =
        DefinitionWriter.deleteAll(
            broker, some(permissions).stream().map(Definition::key).toList());
    log.info(
        "Cleared permissions name={} vhost={} user={}",
        request.path("user"),
        request.path("vhost"),
        request.caller().name());
    return reply;
  }
}
