package io.castellan.server.console.web;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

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
  private final List<String> pattern;

  Route(String method, String path, String summary, Class<I> inputType) {
    this.method = method;
    this.path = path;
    this.summary = summary;
    this.inputType = inputType;
    this.pattern = segments(path);
  }

  /** Splits a path at its slashes, without decoding it. */
  static List<String> segments(String path) {
    List<String> segments = new ArrayList<>(List.of(path.split("/", -1)));
    segments.removeIf(String::isEmpty);
    return segments;
  }

  /**
   * Matches a URL path against this route's pattern. Returns the values of the path variables, or
   * null if the path does not match.
   */
  @Nullable Map<String, String> match(List<String> decodedSegments) {
    if (decodedSegments.size() != pattern.size()) {
      return null;
    }
    Map<String, String> variables = new LinkedHashMap<>();
    for (int i = 0; i < pattern.size(); i++) {
      String expected = pattern.get(i);
      if (expected.startsWith("{")) {
        variables.put(expected.substring(1, expected.length() - 1), decodedSegments.get(i));
      } else if (!expected.equals(decodedSegments.get(i))) {
        return null;
      }
    }
    return variables;
  }

  boolean hasPathVariable(String name) {
    return pattern.contains("{" + name + "}");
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
