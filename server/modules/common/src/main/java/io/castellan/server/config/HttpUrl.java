package io.castellan.server.config;

import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The parts of an http or https URL. {@link URI} has no host, port or user info if the host name
 * contains an underscore, as the names of containers often do.
 *
 * @param authority the host and port as written, for the Host header
 * @param userInfo decoded, or null; secret
 * @param target the path and query, encoded; may be secret
 */
public record HttpUrl(
    boolean secure, HostPort address, String authority, @Nullable String userInfo, String target) {
  private static final Pattern AUTHORITY =
      Pattern.compile("(?:([^@]*)@)?((\\[[^\\]]+]|[\\w.-]+)(?::(\\d{0,5}))?)");

  /**
   * Returns the parts of a URL, or null if it is not an http or https URL with a valid host and
   * port.
   */
  public static @Nullable HttpUrl of(URI uri) {
    URI url = URI.create(uri.toASCIIString());
    boolean secure = "https".equalsIgnoreCase(url.getScheme());
    Matcher parts = AUTHORITY.matcher(url.getRawAuthority() == null ? "" : url.getRawAuthority());
    if (!(secure || "http".equalsIgnoreCase(url.getScheme())) || !parts.matches()) {
      return null;
    }
    String portText = parts.group(4);
    int port =
        portText == null || portText.isEmpty() ? (secure ? 443 : 80) : Integer.parseInt(portText);
    if (port > 65535) {
      return null;
    }
    String userInfo = parts.group(1);
    return new HttpUrl(
        secure,
        new HostPort(parts.group(3).replaceAll("[\\[\\]]", ""), port),
        parts.group(2),
        userInfo == null
            ? null
            : URLDecoder.decode(userInfo.replace("+", "%2B"), StandardCharsets.UTF_8),
        (url.getRawPath().isEmpty() ? "/" : url.getRawPath())
            + (url.getRawQuery() == null ? "" : "?" + url.getRawQuery()));
  }

  /** Returns the scheme, host and port, which are not secret. */
  @Override
  public String toString() {
    return (secure ? "https://" : "http://") + authority;
  }
}
