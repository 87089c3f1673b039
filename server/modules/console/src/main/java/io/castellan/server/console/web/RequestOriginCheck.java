package io.castellan.server.console.web;

import io.castellan.server.failure.OperationException;
import io.netty.util.NetUtil;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Locale;
import java.util.Set;

/** Refuses requests that another web site makes through the user's browser. */
final class RequestOriginCheck {
  static final String CSRF_FIELD = "_csrf";

  private final Set<String> allowedHosts;

  RequestOriginCheck(Set<String> allowedHosts) {
    this.allowedHosts = allowedHosts;
  }

  /** Checks the Host and Origin headers of any request. */
  void checkHeaders(WebRequest request) {
    String host = request.http().header("Host");
    if (host != null && !isAllowedHost(host)) {
      throw OperationException.forbidden(
          "The console does not serve the host name in this address. Add the name to"
              + " castellan.console.allowed.hosts, or use the IP address.");
    }
    // Compare Origin with Host while ignoring the URL scheme, because a proxy may terminate TLS.
    String origin = request.http().header("Origin");
    String site = request.http().header("Sec-Fetch-Site");
    boolean foreignOrigin =
        origin != null && !origin.replaceFirst("^https?://", "").equalsIgnoreCase(host);
    boolean foreignSite = site != null && !site.equals("same-origin") && !site.equals("none");
    // Allow a user to follow a link from another site, but reject background requests that another
    // site triggers.
    boolean followsLink =
        request.isRead() && "document".equals(request.http().header("Sec-Fetch-Dest"));
    if (foreignOrigin || (foreignSite && !followsLink)) {
      throw OperationException.forbidden(
          "The request came from another site. If a proxy is in front of the console, it must pass"
              + " on the Host header.");
    }
  }

  /**
   * A site can point its own DNS name at the console's address, which makes the console same-origin
   * with that site (DNS rebinding). That is not possible with an IP address.
   */
  private boolean isAllowedHost(String header) {
    String host = header.toLowerCase(Locale.ROOT).replaceFirst(":\\d+$", "");
    return allowedHosts.contains("*")
        || allowedHosts.contains(host)
        || NetUtil.isValidIpV4Address(host)
        || NetUtil.isValidIpV6Address(host);
  }

  /**
   * Protects a modifying request against cross-site request forgery. A form must carry the
   * session's CSRF token. An API request must have a JSON body or use DELETE, because browsers send
   * such requests to another site only after a CORS preflight.
   */
  static void checkAction(WebRequest request, String csrfToken) {
    if (request.isApi()) {
      if (!request.isJson() && !request.method().equals("DELETE")) {
        throw new HttpFailure(415, "Send the request with Content-Type: application/json.");
      }
      return;
    }
    String token = request.field(CSRF_FIELD);
    if (token == null
        || !MessageDigest.isEqual(
            token.getBytes(StandardCharsets.UTF_8), csrfToken.getBytes(StandardCharsets.UTF_8))) {
      throw OperationException.forbidden("This form has expired. Reload the page and try again.");
    }
  }
}
