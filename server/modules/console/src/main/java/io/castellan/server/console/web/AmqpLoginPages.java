package io.castellan.server.console.web;

import io.castellan.server.ops.AmqpLoginException;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import java.util.Map;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The login form and the logout button of the AMQP section. AMQP has users of its own, so this
 * login comes in addition to a Kafka login.
 */
final class AmqpLoginPages {
  static final String LOGIN_PATH = "/amqp/login";
  static final String LOGOUT_PATH = "/amqp/logout";

  private static final Logger log = LoggerFactory.getLogger(AmqpLoginPages.class);

  private final ClusterConnectionConfig cluster;
  private final Authenticator authenticator;
  private final Cookies cookies;
  private final HtmlTemplateRenderer renderer;

  AmqpLoginPages(
      ClusterConnectionConfig cluster,
      Authenticator authenticator,
      Cookies cookies,
      HtmlTemplateRenderer renderer) {
    this.cluster = cluster;
    this.authenticator = authenticator;
    this.cookies = cookies;
    this.renderer = renderer;
  }

  /**
   * Returns whether a request is for the login form. It is also the start page of a console with
   * only AMQP, because load balancers expect 200 there, as from RabbitMQ.
   */
  boolean handles(WebRequest request, UserSession session) {
    boolean isStartPage =
        request.rawPath().equals("/") && request.isRead() && !request.isFromHtmx();
    return request.rawPath().equals(LOGIN_PATH)
        || (isStartPage && cluster.isAmqpOnly() && session.amqpUser() == null);
  }

  WebResponse logIn(WebRequest request, UserSession current) {
    String next = LoginPages.localUrl(request.field("next"));
    if (request.isRead()) {
      Map<String, Object> form =
          Map.of(
              "action",
              LOGIN_PATH,
              "hint",
              "Use your AMQP (RabbitMQ) credentials. The user needs a management tag.",
              "next",
              next,
              "acceptsPasswords",
              true,
              "acceptsTokens",
              false);
      return renderer.render(request, current, 200, "login.jte", form);
    }
    RequestOriginCheck.checkAction(request, current.csrfToken());
    AmqpLogin login = verify(request);
    WebResponse response = WebResponse.redirect(request, next);
    if (current != authenticator.anonymous() && !cluster.isAmqpOnly()) {
      current.setAmqpLogin(login);
      return response;
    }
    authenticator.logOut(current);
    UserSession session = authenticator.newAmqpSession();
    session.setAmqpLogin(login);
    return response.cookie(cookies.setSessionId(request, authenticator.store(session)));
  }

  private AmqpLogin verify(WebRequest request) {
    String client = request.http().remoteAddress();
    AmqpLogin login =
        AmqpLogin.of(
            new Authenticator.Credentials(
                Objects.requireNonNullElse(request.field("user"), ""),
                Objects.requireNonNullElse(request.field("secret"), "")));
    try {
      login.client(cluster, request).verifyLogin();
    } catch (AmqpLoginException e) {
      log.warn("Console login to AMQP failed user={} client={}", login.user(), client);
      throw e;
    }
    log.info("Console login to AMQP succeeded user={} client={}", login.user(), client);
    return login;
  }

  WebResponse logOut(WebRequest request, UserSession session) {
    RequestOriginCheck.checkAction(request, session.csrfToken());
    session.setAmqpLogin(null);
    WebResponse response = WebResponse.redirect(request, "/");
    if (!cluster.isAmqpOnly()) {
      return response;
    }
    authenticator.logOut(session);
    return response.cookie(cookies.clearSessionId(request));
  }
}
