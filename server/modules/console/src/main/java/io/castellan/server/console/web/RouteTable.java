package io.castellan.server.console.web;

import java.util.ArrayList;
import java.util.List;

/**
 * The HTTP routes of one section of the web console. One thread fills the table, and it is
 * read-only afterwards.
 *
 * <p>A path may have variables, as in {@code /topics/{topic}}. Each route receives its parameters
 * as a Java record, whose fields are filled by name from the path, the query string and the body. A
 * field is optional if it is {@code @Nullable}, a boolean, a list or a map.
 */
public final class RouteTable {
  private final List<Route<?>> routes = new ArrayList<>();

  RouteTable() {}

  /**
   * Adds a GET route.
   *
   * @param summary what the route does, for the OpenAPI document
   */
  public <I extends Record, O extends Record> QueryRoute<I, O> query(
      String path,
      String summary,
      Class<I> inputType,
      Class<O> outputType,
      RouteHandler<I, O> handler) {
    QueryRoute<I, O> route = new QueryRoute<>("GET", path, summary, inputType, outputType, handler);
    routes.add(route);
    return route;
  }

  /** Adds a route that changes nothing, but takes POST because its input does not fit in a URL. */
  public <I extends Record, O extends Record> QueryRoute<I, O> postQuery(
      String path,
      String summary,
      Class<I> inputType,
      Class<O> outputType,
      RouteHandler<I, O> handler) {
    QueryRoute<I, O> route =
        new QueryRoute<>("POST", path, summary, inputType, outputType, handler);
    routes.add(route);
    return route;
  }

  /**
   * Adds a route that changes something.
   *
   * @param method {@code POST}, {@code PUT} or {@code DELETE}
   * @param summary what the route does, for the OpenAPI document
   */
  public <I extends Record> ActionRoute<I> action(
      String method,
      String path,
      String summary,
      Class<I> inputType,
      RouteHandler<I, String> handler) {
    ActionRoute<I> route = new ActionRoute<>(method, path, summary, inputType, handler);
    routes.add(route);
    return route;
  }

  List<Route<?>> all() {
    return routes;
  }
}
