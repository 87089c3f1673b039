package io.castellan.server.console.web;

import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.console.client.KafkaHostAclChecker;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.http.HttpCall;
import io.castellan.server.http.HttpRouter;
import io.castellan.server.ops.AmqpLoginException;
import io.castellan.server.ops.ApiJson;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles a console request: checks its origin, finds its session, runs its route and sends the
 * response. Thread-safe. It blocks, so it runs on the console's worker threads.
 */
public final class RequestDispatcher {
  private static final Logger log = LoggerFactory.getLogger(RequestDispatcher.class);
  private static final String CONFIRMED_FIELD = "_confirmed";

  private final ConsoleConfig config;
  private final ConsoleRoutes routes;
  private final Authenticator authenticator;
  private final KafkaHostAclChecker hostAclGuard;
  private final RequestOriginCheck originCheck;
  private final Cookies cookies;
  private final HtmlTemplateRenderer renderer;
  private final LoginPages loginPages;
  private final @Nullable AmqpLoginPages amqpLoginPages;
  private final Mount mount;

  /** The JSON response to a successful console request that changes something. */
  record ActionResult(String message) {}

  /** The JSON response to a request that failed. */
  record ErrorResult(String error) {}

  /**
   * Creates the dispatcher.
   *
   * @param port the port that the listener is bound to
   */
  public RequestDispatcher(
      ClusterConnectionConfig cluster,
      int port,
      Mount mount,
      ConsoleRoutes routes,
      Authenticator authenticator,
      KafkaHostAclChecker hostAclGuard) {
    this.config = cluster.config();
    this.routes = routes;
    this.authenticator = authenticator;
    this.hostAclGuard = hostAclGuard;
    this.originCheck = new RequestOriginCheck(config.allowedHosts());
    this.cookies = new Cookies(port, config.clusterName(), config.tls() != null);
    this.renderer = new HtmlTemplateRenderer(cluster, cookies);
    this.loginPages = new LoginPages(authenticator, cookies, renderer);
    this.amqpLoginPages =
        cluster.hasAmqp() ? new AmqpLoginPages(cluster, authenticator, cookies, renderer) : null;
    this.mount = mount;
  }

  /** Handles a request for a page, a file or the API, and responds to it. */
  public void handle(HttpCall http, byte[] body) {
    WebRequest request = new WebRequest(http, body, mount);
    UserSession session = authenticator.anonymous();
    WebResponse response;
    try {
      originCheck.checkHeaders(request);
      PathPrefix.check(request);
      session = session(request);
      response = dispatch(request, session);
    } catch (RuntimeException e) {
      response = failure(request, session, e);
    }
    response.sendTo(http);
  }

  /**
   * Passes the request to {@code responder} if the user has Describe permission on the cluster.
   * Otherwise sends an error response.
   */
  public void ifMayDescribeCluster(HttpCall http, Consumer<HttpCall> responder) {
    WebResponse refusal = refusalToDescribe(http);
    if (refusal == null) {
      responder.accept(http);
    } else {
      refusal.sendTo(http);
    }
  }

  /** Like {@link #ifMayDescribeCluster}, but leaves the response to the caller. */
  public boolean mayDescribeCluster(HttpCall http) {
    return refusalToDescribe(http) == null;
  }

  private @Nullable WebResponse refusalToDescribe(HttpCall http) {
    WebRequest request = new WebRequest(http, new byte[0], mount);
    UserSession session = authenticator.anonymous();
    try {
      originCheck.checkHeaders(request);
      session = session(request);
      requireLogin(session);
      checkHostAcls(request, session);
      if (!session.clusterPermissions().describe()) {
        throw OperationException.forbidden("This needs Describe permission on the cluster.");
      }
    } catch (RuntimeException e) {
      return failure(request, session, e);
    }
    return null;
  }

  private UserSession session(WebRequest request) {
    String authorization = request.http().header("Authorization");
    return authorization != null && request.isApi() && authenticator.requiresLogin()
        ? authenticator.fromAuthorizationHeader(authorization, request.http().remoteAddress())
        : authenticator.fromCookie(cookies.sessionId(request));
  }

  private void requireLogin(UserSession session) {
    if (authenticator.requiresLogin() && session.user() == null) {
      throw OperationException.unauthenticated("Log in with your Kafka credentials.");
    }
  }

  private void checkHostAcls(WebRequest request, UserSession session) {
    if (session.hasKafka()) {
      hostAclGuard.check(
          session.kafka(), authenticator.kafkaUserNames(session), request.clientAddress());
    }
  }

  private WebResponse dispatch(WebRequest request, UserSession session) {
    String path = request.rawPath();
    if (request.isRead() && path.startsWith(StaticAssets.PREFIX)) {
      return StaticAssets.serve(request);
    }
    if (path.equals(LoginPages.LOGIN_PATH)) {
      return loginPages.logIn(request, session);
    }
    requireLogin(session);
    if (!request.isRead() && path.equals(LoginPages.LOGOUT_PATH)) {
      return loginPages.logOut(request, session);
    }
    if (amqpLoginPages != null && amqpLoginPages.handles(request, session)) {
      return amqpLoginPages.logIn(request, session);
    }
    if (amqpLoginPages != null && !request.isRead() && path.equals(AmqpLoginPages.LOGOUT_PATH)) {
      return amqpLoginPages.logOut(request, session);
    }
    if (request.isRead() && path.equals(request.apiPath() + "/openapi.json")) {
      return WebResponse.json(
          200, OpenApiDocument.of(routes, request.prefix() + request.apiPath()));
    }
    checkHostAcls(request, session);
    HttpRouter.Match<Route<?>> match = routes.find(request);
    Map<String, List<String>> fields = request.fields();
    match.variables().forEach((name, value) -> fields.put(name, List.of(value)));
    return match.route() instanceof QueryRoute<?, ?> query
        ? query(request, session, query, fields)
        : action(request, session, (ActionRoute<?>) Objects.requireNonNull(match.route()), fields);
  }

  private <I extends Record, O extends Record> WebResponse query(
      WebRequest request,
      UserSession session,
      QueryRoute<I, O> route,
      Map<String, List<String>> fields) {
    if (!request.isRead()) {
      RequestOriginCheck.checkAction(request, session.csrfToken());
    }
    I input =
        HttpParameterBinder.bind(route.inputType(), fields, request.isRead() ? "" : request.json());
    O model = session.handle(request, route.handler(), input);
    if (model instanceof FileDownloadResponse file) {
      return WebResponse.download(file);
    }
    return request.isApi()
        ? WebResponse.json(200, ApiJson.write(model))
        : renderer.render(
            request,
            session,
            200,
            Objects.requireNonNull(route.template()),
            Map.of("input", input, "model", model));
  }

  private <I extends Record> WebResponse action(
      WebRequest request,
      UserSession session,
      ActionRoute<I> route,
      Map<String, List<String>> fields) {
    RequestOriginCheck.checkAction(request, session.csrfToken());
    if (config.isReadOnly() && route.changesCluster()) {
      throw OperationException.forbidden("The console is read-only (castellan.console.read.only).");
    }
    if (request.isApi()) {
      // The API asks for no confirmation, so an ignored typo such as ?verison=3 could delete data.
      HttpParameterBinder.requireKnown("", route.inputType(), request.http().parameters().keySet());
    }
    I input = HttpParameterBinder.bind(route.inputType(), fields, request.json());
    String consequences = route.consequences(input);
    if (consequences != null && !request.isApi() && !fields.containsKey(CONFIRMED_FIELD)) {
      consequences += session.handle(request, route.details(), input);
      return askForConfirmation(request, session, route.describe(input), consequences);
    }
    boolean needsOwnSession = !route.changesCluster() && session == authenticator.anonymous();
    UserSession actor = needsOwnSession ? authenticator.newVisitorSession() : session;
    String message;
    try {
      message = runAndLog(request, actor, route, input);
    } catch (RuntimeException e) {
      if (needsOwnSession) {
        actor.close();
      }
      throw e;
    }
    if (request.isApi()) {
      return WebResponse.json(200, ApiJson.write(new ActionResult(message)));
    }
    WebResponse response =
        WebResponse.redirect(request, route.redirect(input))
            .cookie(cookies.setNotice(request, message));
    return needsOwnSession
        ? response.cookie(cookies.setSessionId(request, authenticator.store(actor)))
        : response;
  }

  private <I extends Record> String runAndLog(
      WebRequest request, UserSession session, ActionRoute<I> route, I input) {
    AmqpLogin amqp = route.path().startsWith("/amqp/") ? session.amqpLogin(request, config) : null;
    String user =
        amqp != null ? amqp.user() : Objects.requireNonNullElse(session.user(), "(anonymous)");
    String client = request.http().remoteAddress();
    try {
      String message = session.handle(request, route.handler(), input);
      log.info(
          "Console action succeeded user={} client={} action=[{}]{}",
          user,
          client,
          route.describe(input),
          authenticator.logTail());
      return message;
    } catch (OperationException e) {
      // The exception's message is not logged, because a broker's error may quote a secret value.
      log.warn(
          "Console action failed user={} client={} httpStatus={} action=[{}]{}",
          user,
          client,
          HttpFailure.statusOf(e),
          route.describe(input),
          authenticator.logTail());
      throw e;
    }
  }

  /**
   * Responds with a confirmation dialog. Submitting the dialog sends the same request again with
   * the {@code _confirmed} field set.
   */
  private WebResponse askForConfirmation(
      WebRequest request, UserSession session, String description, String consequences) {
    Map<String, List<String>> fields = new LinkedHashMap<>(request.fields());
    fields.put(CONFIRMED_FIELD, List.of("true"));
    Map<String, Object> values =
        Map.of("description", description, "consequences", consequences, "fields", fields);
    return request.isFromHtmx()
        ? renderer
            .render(request, session, 200, "components/confirmDialog.jte", values)
            .header("HX-Retarget", "#dialog")
            .header("HX-Reswap", "innerHTML")
        : renderer.render(request, session, 200, "confirm.jte", values);
  }

  private WebResponse failure(WebRequest request, UserSession session, RuntimeException cause) {
    OperationException failure =
        cause instanceof OperationException known ? known : unexpected(request, cause);
    if (failure.kind() == Kind.RESPONSE_TOO_LARGE) {
      failure = failure.withMessage(failure.getMessage() + " Use Kafka's command-line tools.");
    }
    int status = HttpFailure.statusOf(failure);
    boolean needsLogin = failure.kind() == Kind.UNAUTHENTICATED && authenticator.requiresLogin();
    if (failure instanceof AmqpLoginException) {
      // The Authorization header is the AMQP login only if Kafka does not use it.
      needsLogin = !authenticator.requiresLogin();
      if (!request.isApi() && !request.rawPath().equals(AmqpLoginPages.LOGIN_PATH)) {
        session.setAmqpLogin(null);
        return LoginPages.redirectTo(AmqpLoginPages.LOGIN_PATH, request);
      }
    } else if (needsLogin && !request.rawPath().equals(LoginPages.LOGIN_PATH)) {
      authenticator.logOut(session); // Kafka no longer accepts the session's credentials.
      if (!request.isApi()) {
        return LoginPages.redirectTo(LoginPages.LOGIN_PATH, request);
      }
    }
    if (request.isApi()) {
      WebResponse response =
          WebResponse.json(status, ApiJson.write(new ErrorResult(failure.getMessage())));
      // Omit WWW-Authenticate for browsers. It would open the browser's password prompt when a page
      // loads chart data from the API.
      // A client repeats a password to every path of the same realm, so each cluster has its own.
      String realm =
          mount.clusters().isEmpty() || mount.path().isEmpty()
              ? "Castellan"
              : "Castellan " + config.clusterName();
      return needsLogin && request.http().header("Sec-Fetch-Mode") == null
          ? response.header("WWW-Authenticate", "Basic realm=\"" + realm + "\", charset=\"UTF-8\"")
          : response;
    }
    String template = request.isFromHtmx() ? "components/failure.jte" : "error.jte";
    return renderer.render(request, session, status, template, Map.of("failure", failure));
  }

  private static OperationException unexpected(WebRequest request, RuntimeException cause) {
    log.error(
        "Failed to handle a console request method={} path={}",
        request.http().method(),
        request.rawPath(),
        cause);
    return new HttpFailure(
        500, "The console failed to handle this request. The server's log has the details.");
  }
}
