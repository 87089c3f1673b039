package io.castellan.server.console.web;

import io.castellan.server.http.HttpTarget;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The console's two cookies. One holds the session id. The other carries the result message of an
 * action to the next page. The cookie names include the port, because browsers share cookies
 * between all ports of a host, and the cluster, because those of the root reach all paths.
 */
final class Cookies {
  private static final int MAX_NOTICE_CHARS = 300;
  private static final int NOTICE_SECONDS = 30;

  private final String sessionName;
  private final String noticeName;
  private final boolean servesTls;

  Cookies(int port, @Nullable String cluster, boolean servesTls) {
    String owner = port + (cluster == null ? "" : "_" + cluster);
    sessionName = "castellan_session_" + owner;
    noticeName = "castellan_notice_" + owner;
    this.servesTls = servesTls;
  }

  private String attributes(WebRequest request) {
    boolean secure = servesTls || request.isFromTlsTerminatingProxy();
    String path = request.prefix().isEmpty() ? "/" : request.prefix();
    return "; Path=" + path + "; HttpOnly; SameSite=Lax" + (secure ? "; Secure" : "");
  }

  @Nullable String sessionId(WebRequest request) {
    return request.cookie(sessionName);
  }

  String setSessionId(WebRequest request, String id) {
    return sessionName + "=" + id + attributes(request);
  }

  String clearSessionId(WebRequest request) {
    return sessionName + "=; Max-Age=0" + attributes(request);
  }

  @Nullable String notice(WebRequest request) {
    String encoded = request.cookie(noticeName);
    try {
      return encoded == null ? null : URLDecoder.decode(encoded, StandardCharsets.UTF_8);
    } catch (IllegalArgumentException malformed) {
      return null;
    }
  }

  String setNotice(WebRequest request, String text) {
    String shortened =
        text.length() > MAX_NOTICE_CHARS ? text.substring(0, MAX_NOTICE_CHARS) + "…" : text;
    return noticeName
        + "="
        + HttpTarget.encode(shortened)
        + "; Max-Age="
        + NOTICE_SECONDS
        + attributes(request);
  }

  String clearNotice(WebRequest request) {
    return noticeName + "=; Max-Age=0" + attributes(request);
  }
}
