package io.castellan.server.console.web;

import io.castellan.server.ops.UrlBuilder;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The console's login form and its logout button. */
final class LoginPages {
  static final String LOGIN_PATH = "/login";
  static final String LOGOUT_PATH = "/logout";

  private final Authenticator authenticator;
  private final Cookies cookies;
  private final HtmlTemplateRenderer renderer;

  LoginPages(Authenticator authenticator, Cookies cookies, HtmlTemplateRenderer renderer) {
    this.authenticator = authenticator;
    this.cookies = cookies;
    this.renderer = renderer;
  }

  /** Sends a visitor to a login form, which then leads back to the page that was requested. */
  static WebResponse redirectTo(String loginPath, WebRequest request) {
    boolean isPage = request.isRead() && !request.isFromHtmx();
    return WebResponse.redirect(
        request, UrlBuilder.withParameter(loginPath, "next", isPage ? request.uri() : null));
  }

  WebResponse logIn(WebRequest request, UserSession current) {
    String next = localUrl(request.field("next"));
    if (!authenticator.requiresLogin()) {
      return WebResponse.redirect(request, next);
    }
    if (request.isRead()) {
      Map<String, Object> form =
          Map.of(
              "action",
              LOGIN_PATH,
              "hint",
              "Use your Kafka credentials. You can see and do what your ACLs allow.",
              "next",
              next,
              "acceptsPasswords",
              authenticator.acceptsPasswords(),
              "acceptsTokens",
              authenticator.acceptsTokens());
      return renderer.render(request, authenticator.anonymous(), 200, "login.jte", form);
    }
    RequestOriginCheck.checkAction(request, authenticator.anonymous().csrfToken());
    UserSession session =
        authenticator.logIn(
            new Authenticator.Credentials(
                Objects.requireNonNullElse(request.field("user"), ""),
                Objects.requireNonNullElse(request.field("secret"), "")),
            request.http().remoteAddress());
    authenticator.logOut(current);
    return WebResponse.redirect(request, next)
        .cookie(cookies.setSessionId(request, authenticator.store(session)));
  }

  WebResponse logOut(WebRequest request, UserSession session) {
    RequestOriginCheck.checkAction(request, session.csrfToken());
    authenticator.logOut(session);
    return WebResponse.redirect(request, LOGIN_PATH).cookie(cookies.clearSessionId(request));
  }

  /**
   * Returns the URL to redirect to after login. Only a path on this console is accepted, so that a
   * crafted link cannot redirect the user to another site, or to another application behind the
   * same proxy.
   */
  static String localUrl(@Nullable String url) {
    return url != null
            && url.matches("/(?![/\\\\])[!-~]*")
            && !PathPrefix.hasDotSegment(url.split("[?#]", 2)[0])
        ? url
        : "/";
  }
}
