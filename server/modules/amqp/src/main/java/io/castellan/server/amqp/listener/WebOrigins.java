package io.castellan.server.amqp.listener;

import static java.util.Objects.requireNonNullElse;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Tells whether the page that opens a WebSocket is from another site. */
final class WebOrigins {
  private static final int MAX_LOGGED_CHARS = 200;

  /** An origin or a Host header. Paho leaves out the brackets of an IPv6 address. */
  private static final Pattern AUTHORITY = Pattern.compile("(?:[a-z]+://)?([^/]+?)(?::\\d+)?/?");

  private WebOrigins() {}

  /** Returns a request's origin, or null if it has none, the server's own or an allowed one. */
  static @Nullable String foreign(
      Function<String, @Nullable String> headers,
      InetAddress peer,
      boolean tls,
      List<String> allowed) {
    String origin =
        headers.apply(headers.apply("origin") != null ? "origin" : "sec-websocket-origin");
    if (origin == null
        || allowed.contains("*")
        || allowed.stream().anyMatch(origin::equalsIgnoreCase)) {
      return null;
    }
    String page = host(origin);
    String server = host(requireNonNullElse(headers.apply("host"), ""));
    boolean same = !page.isEmpty() && page.equals(server);
    // Any site can point its own name at this server (DNS rebinding), so without a certificate the
    // same name proves nothing of a browser. Libraries such as Paho make up an origin from the
    // server's name, but send no User-Agent, which a page cannot leave out.
    boolean proven =
        tls
            || NetUtil.createByteArrayFromIpAddressString(page) != null
            || headers.apply("user-agent") == null;
    boolean own =
        (same && proven) || (isLoopback(page) && (peer.isLoopbackAddress() || isLoopback(server)));
    return own ? null : origin.substring(0, Math.min(origin.length(), MAX_LOGGED_CHARS));
  }

  private static String host(String authority) {
    Matcher parts = AUTHORITY.matcher(authority.toLowerCase(Locale.ROOT));
    return parts.matches() ? parts.group(1) : "";
  }

  private static boolean isLoopback(String host) {
    InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
    // Browsers never ask DNS for these names (RFC 6761).
    return address == null ? ("." + host).endsWith(".localhost") : address.isLoopbackAddress();
  }
}
