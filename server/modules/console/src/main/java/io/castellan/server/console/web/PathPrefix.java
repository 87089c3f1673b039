package io.castellan.server.console.web;

import io.castellan.server.failure.OperationException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the path under which a reverse proxy serves the console. Any client can send the header,
 * and its value goes into links, redirects and cookies, so only a plain absolute path is accepted.
 */
final class PathPrefix {
  static final String HEADER = "X-Forwarded-Prefix";

  private static final int MAX_LENGTH = 256;

  /** No segment is empty, because a browser reads {@code //name} as another host. */
  private static final Pattern SEGMENTS = Pattern.compile("(/([\\w.~:@+=-]|%\\p{XDigit}{2})+)*");

  private static final Pattern DOT_SEGMENT =
      Pattern.compile("(?i)[/\\\\](\\.|%2e){1,2}([/\\\\]|$)");

  private PathPrefix() {}

  /**
   * Returns the prefix without a trailing slash; empty if there is none, and null if it is invalid.
   *
   * @param header a chain of proxies lists its prefixes with commas, the outermost first
   */
  static @Nullable String parse(@Nullable String header) {
    if (header == null) {
      return "";
    }
    if (header.length() > MAX_LENGTH) {
      return null;
    }
    StringBuilder prefix = new StringBuilder();
    for (String part : header.split(",", -1)) {
      String path = part.strip().replaceFirst("/$", "");
      if (!SEGMENTS.matcher(path).matches() || hasDotSegment(path)) {
        return null;
      }
      prefix.append(path);
    }
    return prefix.toString();
  }

  /** Refuses a request with an invalid prefix, because none of its page's links would work. */
  static void check(WebRequest request) {
    if (parse(request.http().header(HEADER)) == null) {
      throw OperationException.badRequest(
          HEADER
              + " must be a path such as /kafka, of at most "
              + MAX_LENGTH
              + " characters. Percent-encode special characters.");
    }
  }

  /** Returns whether a path has a . or .. segment, with which it could leave the prefix. */
  static boolean hasDotSegment(String path) {
    return DOT_SEGMENT.matcher(path).find();
  }
}
