package io.castellan.server.console.web;

/**
 * An HTTP route of the web console, which can be served as an HTML page and as a JSON endpoint
 * under {@code /api/v1}.
 *
 * @param <I> the Java record that holds the parameters from the path, the query and the body
 */
public abstract sealed class Route<I extends Record> permits QueryRoute, ActionRoute {
  private final String method;
  private final String path;
  private final String summary;
  private final Class<I> inputType;

  Route(String method, String path, String summary, Class<I> inputType) {
    this.method = method;
    this.path = path;
    this.summary = summary;
    this.inputType = inputType;
  }

  boolean hasPathVariable(String name) {
    return path.contains("{" + name + "}");
  }

  /** Returns whether the route is served under {@code /api/v1}. */
  abstract boolean isInApi();

  /** Returns whether the route is served to browsers, outside {@code /api/v1}. */
  abstract boolean isInUi();

  String method() {
    return method;
  }

  String path() {
    return path;
  }

  String summary() {
    return summary;
  }

  Class<I> inputType() {
    return inputType;
  }
}
