package io.castellan.server.console.web;

import io.castellan.server.failure.OperationException;
import io.castellan.server.http.HttpRouter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * Finds the route of a web console request. Thread-safe.
 *
 * <p>Registering a section's routes loads its classes. A section is therefore registered only when
 * a request matches no route of the sections before it.
 */
public final class ConsoleRoutes {
  private final Queue<Consumer<RouteTable>> unregistered;
  private final List<Route<?>> registered = new ArrayList<>();
  private final HttpRouter<Route<?>> apiRoutes = new HttpRouter<>();
  private final HttpRouter<Route<?>> uiRoutes = new HttpRouter<>();

  /**
   * Creates a router.
   *
   * @param sections each adds the routes of one section of the console, in the order of matching
   */
  public ConsoleRoutes(List<Consumer<RouteTable>> sections) {
    unregistered = new ArrayDeque<>(sections);
  }

  /** Returns the first route that matches a request, or throws a 404 or 405 failure. */
  HttpRouter.Match<Route<?>> find(WebRequest request) {
    String method = request.method();
    boolean api = request.isApi();
    var match = search(api ? apiRoutes : uiRoutes, method, request.segments());
    if (match.route() != null) {
      return match;
    }
    throw !match.allowed().isEmpty()
        ? new HttpFailure(405, "This address does not accept " + method + " requests.")
        : OperationException.notFound(
            api
                ? "There is no such endpoint. "
                    + request.apiPath()
                    + "/openapi.json lists all of them."
                : "There is no page at this address.");
  }

  private synchronized HttpRouter.Match<Route<?>> search(
      HttpRouter<Route<?>> router, String method, List<String> segments) {
    HttpRouter.Match<Route<?>> match = router.find(method, segments);
    while (match.route() == null && !unregistered.isEmpty()) {
      registerNext();
      match = router.find(method, segments);
    }
    return match;
  }

  synchronized List<Route<?>> all() {
    while (!unregistered.isEmpty()) {
      registerNext();
    }
    return registered;
  }

  private void registerNext() {
    RouteTable table = new RouteTable();
    unregistered.element().accept(table);
    unregistered.remove();
    for (Route<?> route : table.all()) {
      registered.add(route);
      if (route.isInApi()) {
        apiRoutes.add(route.method(), route.path(), route);
      }
      if (route.isInUi()) {
        uiRoutes.add(route.method(), route.path(), route);
      }
    }
  }
}
