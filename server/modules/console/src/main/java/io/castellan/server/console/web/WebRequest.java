package io.castellan.server.console.web;

import io.castellan.server.failure.OperationException;
import io.castellan.server.http.HttpCall;
import io.castellan.server.http.HttpTarget;
import io.netty.handler.codec.http.cookie.Cookie;
import io.netty.handler.codec.http.cookie.ServerCookieDecoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** An HTTP request to the console, with its complete body. Immutable. */
final class WebRequest {
  /** The form field that names the real method, because a form can only be sent with POST. */
  static final String METHOD_FIELD = "_method";

  private static final String FORM_TYPE = "application/x-www-form-urlencoded";
  private static final String JSON_TYPE = "application/json";

  private final HttpCall http;
  private final String body;
  private final String prefix;
  private final Mount mount;

  WebRequest(HttpCall http, byte[] body, Mount mount) {
    this.mount = mount;
    this.http = http;
    this.body = new String(body, StandardCharsets.UTF_8);
    this.prefix =
        Objects.requireNonNullElse(PathPrefix.parse(http.header(PathPrefix.HEADER)), "")
            + mount.path();
  }

  HttpCall http() {
    return http;
  }

  /** Returns the path under which the browser sees the console; empty without a proxy's prefix. */
  String prefix() {
    return prefix;
  }

  Mount mount() {
    return mount;
  }

  /** Returns the path of the JSON API, such as {@code /api/v1}. */
  String apiPath() {
    return mount.apiRoot() + "/v1";
  }

  /** Returns the path and the query as they were sent, without the path of the mount. */
  String uri() {
    return http.uri().substring(mount.path().length());
  }

  /** Returns the request's URL path, without percent-decoding it. */
  String rawPath() {
    return uri().split("[?#]", 2)[0];
  }

  /** Returns whether the request is for the JSON API or for /metrics, and so expects no HTML. */
  boolean isApi() {
    return rawPath().startsWith(mount.apiRoot() + "/")
        || rawPath().equals("/metrics")
        || rawPath().startsWith("/health/");
  }

  /**
   * Returns whether the htmx JavaScript library sent the request. If so, the response is inserted
   * into the page that is already open.
   */
  boolean isFromHtmx() {
    return http.header("HX-Request") != null;
  }

  /**
   * Returns the client's IP address, or null if a proxy has forwarded the request. The address in a
   * proxy's header is not used, because a client can forge it.
   */
  @Nullable String clientAddress() {
    boolean forwarded =
        List.of("Forwarded", "X-Forwarded-For", "X-Real-IP", "Via").stream()
            .anyMatch(name -> http.header(name) != null);
    return forwarded ? null : http.remoteAddress();
  }

  /**
   * Returns whether the browser used HTTPS, according to its Origin header or a proxy's header.
   * Browsers send Origin with every form, so the proxy needs no configuration. A client can forge
   * these headers, so the result must only make a response more restrictive.
   */
  boolean isFromTlsTerminatingProxy() {
    return headerMatches("Origin", "https://.*")
        || headerMatches("X-Forwarded-Proto", "https(\\s*,.*)?")
        || headerMatches("Forwarded", "[^,]*\\bproto=\"?https\\b.*");
  }

  private boolean headerMatches(String name, String regex) {
    String value = http.header(name);
    return value != null && value.toLowerCase(Locale.ROOT).matches(regex);
  }

  boolean isRead() {
    return http.method().equals("GET") || http.method().equals("HEAD");
  }

  String method() {
    if (isRead()) {
      return "GET";
    }
    String override = field(METHOD_FIELD);
    return override == null || override.equals("GET") || isApi() ? http.method() : override;
  }

  /** Returns the decoded segments of the path, without the API prefix. */
  List<String> segments() {
    String path = rawPath();
    int start = path.startsWith(apiPath() + "/") ? apiPath().length() : 0;
    return HttpTarget.parse(path.substring(start)).nonEmptySegments();
  }

  /** Returns the query parameters and the form fields. */
  Map<String, List<String>> fields() {
    Map<String, List<String>> fields = new LinkedHashMap<>(http.parameters());
    if (hasContentType(FORM_TYPE)) {
      try {
        fields.putAll(HttpTarget.parseForm(body));
      } catch (IllegalArgumentException e) {
        throw OperationException.badRequest("The form data is not URL-encoded correctly.");
      }
    }
    return fields;
  }

  @Nullable String field(String name) {
    List<String> values = fields().get(name);
    return values == null ? null : values.get(0);
  }

  /** Returns the body if it is JSON, and otherwise an empty string. */
  String json() {
    return isJson() ? body : "";
  }

  boolean isJson() {
    return hasContentType(JSON_TYPE);
  }

  private boolean hasContentType(String mediaType) {
    String header = http.header("Content-Type");
    return header != null
        && header.split(";", 2)[0].strip().toLowerCase(Locale.ROOT).equals(mediaType);
  }

  @Nullable String cookie(String name) {
    String header = http.header("Cookie");
    if (header != null) {
      for (Cookie cookie : ServerCookieDecoder.LAX.decode(header)) {
        if (cookie.name().equals(name)) {
          return cookie.value();
        }
      }
    }
    return null;
  }
}
