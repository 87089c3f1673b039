package io.castellan.server.console.web;

import io.castellan.server.http.HttpCall;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * An HTTP response of the web console, while it is being built. Security headers, such as
 * Content-Security-Policy, are added to every response.
 */
final class WebResponse {
  /**
   * The Content-Security-Policy header. It allows only the console's own files, and forbids inline
   * scripts, inline styles and embedding in a frame.
   */
  private static final String CONTENT_SECURITY_POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
          + " connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

  private final int status;
  private final String contentType;
  private final byte[] body;
  private final Map<String, Object> headers = new LinkedHashMap<>();
  private final List<String> cookies = new ArrayList<>();

  WebResponse(int status, String contentType, byte[] body) {
    this.status = status;
    this.contentType = contentType;
    this.body = body;
    headers.put("Content-Security-Policy", CONTENT_SECURITY_POLICY);
    headers.put("X-Content-Type-Options", "nosniff");
    headers.put("Referrer-Policy", "same-origin");
    headers.put("Cache-Control", "no-store");
    headers.put("Vary", PathPrefix.HEADER);
  }

  static WebResponse html(int status, String html) {
    return text(status, "text/html; charset=utf-8", html);
  }

  static WebResponse json(int status, String json) {
    return text(status, "application/json", json + "\n");
  }

  static WebResponse text(int status, String contentType, String text) {
    return new WebResponse(status, contentType, text.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Redirects the browser to another page. An htmx request gets the HX-Redirect header, because
   * htmx would load the target of an ordinary redirect into a part of the current page.
   */
  static WebResponse redirect(WebRequest request, String path) {
    String url = request.prefix() + path;
    return request.isFromHtmx()
        ? html(200, "").header("HX-Redirect", url)
        : html(303, "").header("Location", url);
  }

  static WebResponse download(FileDownloadResponse file) {
    String name = file.fileName().replaceAll("[^A-Za-z0-9._-]", "_");
    return new WebResponse(200, file.contentType(), file.content())
        .header("Content-Disposition", "attachment; filename=\"" + name + "\"");
  }

  WebResponse header(String name, String value) {
    headers.put(name, value);
    return this;
  }

  WebResponse cookie(String setCookieValue) {
    cookies.add(setCookieValue);
    return header("Cache-Control", "no-store");
  }

  void sendTo(HttpCall http) {
    headers.put("Set-Cookie", cookies);
    http.respond(status, contentType, headers, body);
  }
}
