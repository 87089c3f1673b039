package io.castellan.server.amqp.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.LostRecords;
import io.castellan.server.amqp.definition.Passwords;
import io.castellan.server.amqp.frontend.ClientLogin;
import io.castellan.server.http.AuthorizationHeader;
import io.castellan.server.http.BufferedHttpBody;
import io.castellan.server.http.HttpApi;
import io.castellan.server.http.HttpCall;
import io.castellan.server.lane.BoundedWorkerPool;
import io.castellan.server.metrics.MetricsSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Authenticates requests, receives their bodies, and hands them to the pool. Thread-safe. */
final class ManagementHandler implements AutoCloseable {
  static final String ROOT = "/api/";

  private static final Logger log = LoggerFactory.getLogger(ManagementHandler.class);
  private static final String JSON = "application/json";
  private static final Set<String> TAGS =
      Set.of("management", "policymaker", "monitoring", "administrator");

  /** What RabbitMQ serves without a login. The cluster operator's start-up probe sends none. */
  private static final Pattern PUBLIC =
      Pattern.compile(
          "/api/(version|auth|health/checks/(is-in-service|ready-to-serve-clients|below-node-connection-limit|reached-target-cluster-size))/?(\\?.*)?");

  private static final int THREADS = 16;
  private static final int WAITING = 1024;

  private final AmqpBroker broker;
  private final NodeReporter reporter;
  private final ClusterQuery survey;
  private final StatSampler sampler;
  private final Semaphore bodyBudget;
  private final BoundedWorkerPool pool = new BoundedWorkerPool("amqp-api", THREADS, WAITING);
  private @Nullable ManagementApi api;

  ManagementHandler(AmqpBroker broker, NodeReporter reporter, ScheduledExecutorService timer) {
    this.broker = broker;
    this.reporter = reporter;
    survey = new ClusterQuery(broker);
    sampler =
        new StatSampler(survey, timer, broker.clock(), broker.config().statisticsIntervalMs());
    broker.catalog().listen(sampler::onChange);
    bodyBudget = new Semaphore(broker.config().maxHttpBodySize());
  }

  StatSampler sampler() {
    return sampler;
  }

  private synchronized ManagementApi api() {
    if (api == null) {
      api = new ManagementApi(broker, reporter, survey, sampler.history());
    }
    return api;
  }

  /** Serves a request of the management port. The target has no path prefix. */
  void handle(HttpCall call, String target) {
    String authorization = call.header("Authorization");
    if (call.method().matches("GET|HEAD")
        && PUBLIC.matcher(target).matches()
        && (authorization == null || broker.config().hasPublicHealthReasons())) {
      execute(call, () -> serveWithoutLogin(call, target));
      return;
    } else if (authorization == null) {
      call.respond(
          401, null, Map.of("WWW-Authenticate", "Basic realm=\"RabbitMQ Management\""), "");
      return;
    }
    try {
      if (call.isCrossSiteWrite()) {
        throw new ApiException(403, "forbidden", "A page of another site cannot make changes");
      }
      receive(call, target, authenticate(authorization, call.remoteAddress()));
    } catch (ApiException refusal) {
      refuse(call, refusal);
    }
  }

  private void serveWithoutLogin(HttpCall call, String target) {
    ManagementResponse reply =
        api()
            .serve(
                new ManagementRequest(
                    broker.definitions(),
                    ManagementUser.NOBODY,
                    "GET",
                    target,
                    call::header,
                    new byte[0]));
    if (reply.status() != 200 && !broker.config().hasPublicHealthReasons()) {
      reply.body().release();
      reply = ManagementResponse.of(reply.status(), ManagementJson.object("status", "failed"));
    }
    respond(call, reply);
  }

  void handleAsAdmin(HttpCall call) {
    receive(call, call.uri(), ManagementUser.TOOL);
  }

  /** Serves a request of this process, on the caller's thread. */
  HttpApi.Response call(HttpApi.Request request) {
    ManagementResponse reply;
    try {
      ManagementUser caller = authenticate(request.authorization(), request.clientAddress());
      byte[] body = request.body().getBytes(UTF_8);
      reply =
          api()
              .serve(
                  new ManagementRequest(
                      broker.definitions(),
                      caller,
                      request.method(),
                      request.target(),
                      name -> null,
                      body));
    } catch (ApiException refusal) {
      reply = ManagementResponse.of(refusal);
    }
    try {
      return new HttpApi.Response(reply.status(), reply.body().text());
    } finally {
      reply.body().release();
    }
  }

  CompletableFuture<MetricsSnapshot> readMetrics() {
    CompletableFuture<MetricsSnapshot> result = new CompletableFuture<>();
    if (!pool.tryExecute(
        () -> result.completeAsync(new AmqpScrape(broker, reporter)::sums, Runnable::run))) {
      result.completeExceptionally(
          new RejectedExecutionException("the AMQP management API is busy or stopping"));
    }
    return result;
  }

  /** Serves the client that Puppet's module and many scripts download from the node. */
  void sendAdminScript(HttpCall call) {
    execute(call, () -> call.respond(200, "text/x-python", adminScript()));
  }

  private static String adminScript() {
    try (InputStream in =
        requireNonNull(ManagementHandler.class.getResourceAsStream("rabbitmqadmin.py"))) {
      return new String(in.readAllBytes(), UTF_8)
          .replace("RABBITMQ_VERSION", AmqpBroker.RABBITMQ_VERSION);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void scrape(HttpCall call) {
    execute(call, () -> new AmqpScrape(broker, reporter).serve(call));
  }

  private ManagementUser authenticate(String authorization, @Nullable String client) {
    return broker.logins("http").count(() -> verify(authorization, client));
  }

  private ManagementUser verify(String authorization, @Nullable String client) {
    AuthorizationHeader.Basic login = AuthorizationHeader.parseBasic(authorization);
    InetAddress address = HttpApi.clientAddress(client);
    User user = login == null ? null : broker.definitions().user(login.user());
    if (login == null || user == null || !Passwords.matches(user, login.password())) {
      log.warn(
          "Refused a management request because the credentials are wrong user={} client={}",
          login == null ? "" : login.user(),
          client);
      throw new ApiException(401, "not_authorized", "Not_Authorized");
    } else if (broker.definitions().areLoginsLocked()) {
      throw ApiException.notAuthorised("Logins are locked because " + LostRecords.LOCK_REASON);
    } else if (!ClientLogin.mayConnectFrom(broker, user.name(), address)) {
      throw ApiException.notAuthorised("User can only log in via localhost");
    } else if (Collections.disjoint(user.tags(), TAGS)) {
      throw ApiException.notAuthorised("Not management user");
    }
    return new ManagementUser(user, address);
  }

  private void receive(HttpCall call, String target, ManagementUser caller) {
    int maxBytes = broker.config().maxHttpBodySize();
    if (call.contentLength() > maxBytes) {
      refuse(call, ApiException.badRequest("Exceeded HTTP request body size limit"));
      return;
    }
    CompletableFuture<Void> ended = new CompletableFuture<>();
    call.onEnd(() -> ended.complete(null));
    BufferedHttpBody.receive(
        call,
        maxBytes,
        bodyBudget,
        body ->
            execute(
                call,
                () -> {
                  byte[] bytes = body.bytes();
                  if (bytes != null) {
                    ManagementResponse reply =
                        api()
                            .serve(
                                new ManagementRequest(
                                    broker.definitions(),
                                    caller,
                                    call.method(),
                                    target,
                                    call::header,
                                    bytes));
                    ended.thenRun(reply.body()::release);
                    respond(call, reply);
                  }
                }));
  }

  private void execute(HttpCall call, Runnable task) {
    Runnable guarded =
        () -> {
          try {
            task.run();
          } catch (ApiException refusal) {
            respond(call, ManagementResponse.of(refusal));
          } catch (RuntimeException | StackOverflowError e) {
            log.error(
                "Failed to serve a management request method={} client={}",
                call.method(),
                call.remoteAddress(),
                e);
            call.respond(500, null, "");
          }
        };
    if (!pool.tryExecute(guarded)) {
      refuse(call, ApiException.unavailable("Too many requests are in progress"));
    }
  }

  /** Responds on the event loop, and so without Jackson. These reasons need no escaping. */
  private static void refuse(HttpCall call, ApiException refusal) {
    call.respond(
        refusal.status(),
        JSON,
        "{\"error\":\"" + refusal.error() + "\",\"reason\":\"" + refusal.reason() + "\"}");
  }

  private static void respond(HttpCall call, ManagementResponse reply) {
    if (reply.status() == 200 && reply.body().isLong()) {
      call.respondInChunks(JSON, reply.body());
    } else {
      Map<String, String> headers = new HashMap<>(reply.headers());
      headers.put("Cache-Control", "no-cache");
      call.respond(reply.status(), JSON, headers, reply.body().text());
    }
  }

  @Override
  public void close() {
    sampler.close();
    pool.close();
  }
}
