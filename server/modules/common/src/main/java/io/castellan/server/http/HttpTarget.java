package io.castellan.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.handler.codec.http.QueryStringDecoder;
import java.net.URLEncoder;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The path and the query of a request, decoded.
 *
 * @param segments the path, split before it is decoded because a name may contain a slash. Two
 *     slashes in a row enclose an empty segment, except at the end.
 */
public record HttpTarget(List<String> segments, Map<String, List<String>> query) {
  /**
   * Parses a target that starts with a slash.
   *
   * @throws IllegalArgumentException if a percent escape is malformed
   */
  public static HttpTarget parse(String target) {
    QueryStringDecoder uri = decoder().build(target);
    return new HttpTarget(
        Stream.of(uri.rawPath().replaceFirst("^/", "").split("/"))
            .map(segment -> QueryStringDecoder.decodeComponent(segment.replace("+", "%2B")))
            .toList(),
        uri.parameters());
  }

  /** Parses the body of a form, and fails as {@link #parse} does. */
  public static Map<String, List<String>> parseForm(String body) {
    return decoder().hasPath(false).build(body).parameters();
  }

  /** By default a semicolon ends a parameter, which would turn the znode path /a;b into /a. */
  static QueryStringDecoder.Builder decoder() {
    return QueryStringDecoder.builder().semicolonIsNormalChar(true);
  }

  /** Percent-encodes text for a path segment, a query parameter or a cookie. */
  public static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  public List<String> nonEmptySegments() {
    return segments.stream().filter(segment -> !segment.isEmpty()).toList();
  }
}
