package io.castellan.server.ops;

import io.castellan.server.http.HttpTarget;
import org.jspecify.annotations.Nullable;

/** Builds URLs from names that may contain any character. */
public final class UrlBuilder {
  private UrlBuilder() {}

  /**
   * Builds a URL path from the given segments, percent-encoding each one, as in {@code
   * /groups/a%2Fb}.
   */
  public static String path(Object... segments) {
    StringBuilder path = new StringBuilder();
    for (Object segment : segments) {
      path.append('/').append(HttpTarget.encode(segment.toString()));
    }
    return path.toString();
  }

  /** Appends a query parameter to a URL, unless the value is null. */
  public static String withParameter(String url, String name, @Nullable Object value) {
    return value == null
        ? url
        : url
            + (url.contains("?") ? '&' : '?')
            + HttpTarget.encode(name)
            + '='
            + HttpTarget.encode(value.toString());
  }
}
