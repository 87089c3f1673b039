package io.castellan.server.amqp.management;

import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.http.HttpRouter;
import java.util.List;
import java.util.Map;

/** The table of routes, and who may call each. */
final class ManagementRoutes {
  /** What a route needs besides a management tag. A vhost in the path must be the caller's. */
  enum Guard {
    ANYONE,
    MEMBER,
    /** Like a member, but a monitor may see every vhost. */
    VIEWER,
    POLICYMAKER,
    MONITOR,
    ADMIN
  }

  interface Handler {
    ManagementResponse handle(ManagementRequest request);
  }

  private record GuardedHandler(Guard guard, Handler handler) {}

  private final Definitions definitions;
  private final HttpRouter<GuardedHandler> router = new HttpRouter<>();

  ManagementRoutes(Definitions definitions) {
    this.definitions = definitions;
  }

  /**
   * Adds a route. Of those that match a request, the first one serves it.
   *
   * @param route a method and its paths below /api, with spaces between them
   */
  void add(String route, Guard guard, Handler handler) {
    List<String> words = List.of(route.split(" "));
    for (String path : words.subList(1, words.size())) {
      router.add(words.get(0), ManagementHandler.ROOT + path, new GuardedHandler(guard, handler));
    }
  }

  ManagementResponse serve(ManagementRequest request) {
    HttpRouter.Match<GuardedHandler> match = router.find(request.method(), request.segments());
    if (match.route() != null) {
      match.variables().forEach(request::bind);
      check(match.route().guard, request);
      return match.route().handler.handle(request);
    } else if (match.allowed().isEmpty()) {
      throw ApiException.notFound();
    }
    String allowed = String.join(", ", match.allowed());
    return new ManagementResponse(
        request.method().equals("OPTIONS") ? 200 : 405,
        Map.of("Allow", allowed.replace("GET", "HEAD, GET") + ", OPTIONS"),
        new StreamedJson());
  }

  private void check(Guard guard, ManagementRequest request) {
    ManagementUser caller = request.caller();
    // A vhost that does not exist gets 404 from the handler.
    boolean member =
        !request.has("vhost")
            || definitions.vhost(request.path("vhost")) == null
            || caller.mayEnter(definitions, request.path("vhost"));
    String refusal =
        switch (guard) {
          case ANYONE -> null;
          case MEMBER -> member ? null : "User not authorised to access virtual host";
          case VIEWER ->
              member || caller.isMonitor() ? null : "User not authorised to access virtual host";
          case POLICYMAKER ->
              member && caller.isPolicymaker() ? null : "User not authorised to access object";
          case MONITOR -> caller.isMonitor() ? null : "Not monitor user";
          case ADMIN -> caller.isAdmin() ? null : "Not administrator user";
        };
    if (refusal != null) {
      throw ApiException.notAuthorised(refusal);
    }
  }
}
