package io.castellan.server.console.web;

import io.castellan.server.console.common.WebConsoleUrlBuilder;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The console's login form and its logout button. */
final class WebConsoleLoginPages {
  static final String LOGIN_PATH = "/login";
  static final String LOGOUT_PATH = "/logout";

  private final WebConsoleAuthenticator authenticator;
  private final WebConsoleCookies cookies;
  private final HtmlTemplateRenderer renderer;

  WebConsoleLoginPages(
      WebConsoleAuthenticator authenticator,
      WebConsoleCookies cookies,
      HtmlTemplateRenderer renderer) {
    this.authenticator = authenticator;
    this.cookies = cookies;
    this.renderer = renderer;
  }

  /** Sends a visitor to the login form, which then leads back to the page that was requested. */
  static WebConsoleHttpResponse redirectToLogin(WebConsoleRequest request) {
    boolean isPage = request.isRead() && !request.isFromHtmx();
    return WebConsoleHttpResponse.redirect(
        request,
        WebConsoleUrlBuilder.withParameter(
            LOGIN_PATH, "next", isPage ? request.http().uri() : null));
  }

  WebConsoleHttpResponse logIn(WebConsoleRequest request, WebConsoleSession current) {
    String next = localUrl(request.field("next"));
    if (!authenticator.requiresLogin()) {
      return WebConsoleHttpResponse.redirect(request, next);
    }
    if (request.isRead()) {
      Map<String, Object> form =
          Map.of(
              "next", next,
              "acceptsPasswords", authenticator.acceptsPasswords(),
              "acceptsTokens", authenticator.acceptsTokens());
      return renderer.render(request, authenticator.anonymous(), 200, "login.jte", form);
    }
    RequestOriginCheck.checkAction(request, authenticator.anonymous().csrfToken());
    WebConsoleSession session =
        authenticator.logIn(
            new WebConsoleAuthenticator.Credentials(
                Objects.requireNonNullElse(request.field("user"), ""),
                Objects.requireNonNullElse(request.field("secret"), "")),
            request.http().remoteAddress());
    authenticator.logOut(current);
    return WebConsoleHttpResponse.redirect(request, next)
        .cookie(cookies.setSessionId(request, authenticator.store(session)));
  }

  WebConsoleHttpResponse logOut(WebConsoleRequest request, WebConsoleSession session) {
    RequestOriginCheck.checkAction(request, session.csrfToken());
    authenticator.logOut(session);
    return WebConsoleHttpResponse.redirect(request, LOGIN_PATH)
        .cookie(cookies.clearSessionId(request));
  }

  /**
   * Returns the URL to redirect to after login. Only a path on this console is accepted, so that a
   * crafted link cannot redirect the user to another site, or to another application behind the
   * same proxy.
   */
  private static String localUrl(@Nullable String url) {
    return url != null
            && url.matches("/(?![/\\\\])[!-~]*")
            && !PathPrefix.hasDotSegment(url.split("[?#]", 2)[0])
        ? url
        : "/";
  }
}
