package io.castellan.server.http;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the route for a method and a path. The server words its own 404 and 405, as its original
 * does. Threads may share a router once its routes are added.
 *
 * @param <R> what the server needs to serve a route
 */
public final class HttpRouter<R> {
  /**
   * The result of a search.
   *
   * @param route null if none matches
   * @param allowed if none matches, the methods that the path has: none means 404, and any 405
   */
  public record Match<R>(@Nullable R route, Map<String, String> variables, Set<String> allowed) {}

  private record Entry<R>(String method, List<String> pattern, R route) {}

  private final List<Entry<R>> entries = new ArrayList<>();

  /** Adds a route. A segment in braces, as in {@code /topics/{topic}}, is a variable. */
  public void add(String method, String pattern, R route) {
    entries.add(new Entry<>(method, HttpTarget.parse(pattern).nonEmptySegments(), route));
  }

  /** Returns the first route that matches, in the order in which they were added. */
  public Match<R> find(String method, List<String> segments) {
    Set<String> allowed = new LinkedHashSet<>();
    for (Entry<R> entry : entries) {
      Map<String, String> variables = bind(entry.pattern, segments);
      if (variables != null && entry.method.equals(method)) {
        return new Match<>(entry.route, variables, Set.of());
      } else if (variables != null) {
        allowed.add(entry.method);
      }
    }
    return new Match<>(null, Map.of(), allowed);
  }

  private static @Nullable Map<String, String> bind(List<String> pattern, List<String> segments) {
    if (segments.size() != pattern.size()) {
      return null;
    }
    Map<String, String> variables = new LinkedHashMap<>();
    for (int i = 0; i < pattern.size(); i++) {
      String expected = pattern.get(i);
      if (expected.startsWith("{")) {
        variables.put(expected.substring(1, expected.length() - 1), segments.get(i));
      } else if (!expected.equals(segments.get(i))) {
        return null;
      }
    }
    return variables;
  }
}
