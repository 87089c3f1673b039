package io.castellan.server.schemas.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.config.HostPort;
import io.castellan.server.config.SchemaRegistryConfig;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.http.BufferedHttpBody;
import io.castellan.server.http.HttpApi;
import io.castellan.server.http.HttpCall;
import io.castellan.server.http.HttpListener;
import io.castellan.server.lane.Clock;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.schemas.SchemaLimits;
import io.castellan.server.schemas.registry.api.RegistryApi;
import io.castellan.server.schemas.registry.api.RegistryResponse;
import io.castellan.server.schemas.registry.core.RegistryException;
import io.castellan.server.schemas.registry.core.RegistryState;
import io.castellan.server.schemas.registry.store.LocalStoreCluster;
import io.castellan.server.schemas.registry.store.RemoteStoreCluster;
import io.castellan.server.schemas.registry.store.SchemaStore;
import io.castellan.server.schemas.registry.store.StoreCluster;
import io.castellan.server.tls.ListenerTlsMode;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A running registry. Thread-safe. */
public final class SchemaRegistry implements HttpApi, AutoCloseable {
  private static final String CONTENT_TYPE = "application/vnd.schemaregistry.v1+json";

  /** JSON, and what curl and browsers call a body when they are not told its type. */
  private static final Pattern BODY_TYPES =
      Pattern.compile(
          "(?i)(|\\*/\\*|text/plain|[\\w/.+-]*json|application/(octet-stream|x-www-form-urlencoded))\\s*([;,].*)?");

  /** Room for the largest schema with its quotes and line breaks escaped. */
  private static final int MAX_BODY_BYTES = 4 * SchemaLimits.MAX_SCHEMA_CHARS;

  private static final int MAX_CONNECTIONS = 4096;
  private static final long IDLE_MS = 120_000;
  private static final long REFRESH_MS = 500;
  private static final long CALL_TIMEOUT_MS = 5_000;

  private final Closer resources = new Closer();
  private final Semaphore bodyBudget = new Semaphore(4 * MAX_BODY_BYTES);
  private final LongAdder requests = new LongAdder();
  private final LongAdder failures = new LongAdder();
  private final SchemaRegistryConfig config;
  private final SchemaStore store;
  private final RegistryDispatcher dispatcher;
  private @Nullable NettyTransport transport;

  /** Creates a registry that does nothing until it has a listener. */
  public SchemaRegistry(
      SchemaRegistryConfig config, LocalBroker broker, StateBudget budget, Clock clock) {
    this(
        config,
        new LocalStoreCluster(broker::cluster),
        broker::clusterId,
        new RegistryLogins(config, broker, clock),
        budget,
        clock);
  }

  /**
   * Creates a registry for a process without a broker.
   *
   * @param users null if clients need no password
   */
  public SchemaRegistry(
      SchemaRegistryConfig config,
      RemoteStoreCluster cluster,
      @Nullable PasswordFile users,
      StateBudget budget,
      Clock clock) {
    this(config, cluster, cluster::clusterId, new StandaloneLogins(users), budget, clock);
  }

  private SchemaRegistry(
      SchemaRegistryConfig config,
      StoreCluster cluster,
      Supplier<String> clusterId,
      RegistryAuthenticator logins,
      StateBudget budget,
      Clock clock) {
    this.config = config;
    store =
        resources.add(
            new SchemaStore(
                config.topic(), config.group(), config.policy(), cluster, budget, clock));
    dispatcher =
        resources.add(
            new RegistryDispatcher(
                new RegistryApi(clusterId, config.group()), store, logins, clock));
  }

  /** Reads the whole topic, or throws why that is not possible now. */
  public void load() throws IOException {
    store.load();
  }

  /** Returns whether the topic is loaded, and has been readable lately. */
  public boolean isCurrent() {
    return store.isCurrent();
  }

  /**
   * Opens the listeners, and returns their URLs. The topic is loaded meanwhile, as its leader may
   * be a broker that starts after this one. Requests wait for that.
   *
   * @param key the config key to name in an error
   */
  public List<String> listen(String key) throws IOException {
    List<String> urls = new ArrayList<>();
    for (SchemaRegistryConfig.Listener listener : config.listeners()) {
      InetSocketAddress bound;
      try {
        bound = bind(listener);
      } catch (IOException e) {
        throw new IOException(key + ": " + e.getMessage(), e);
      }
      String host =
          bound.getAddress().isAnyLocalAddress() ? "localhost" : listener.address().getHostString();
      urls.add(
          (listener.tls() == null ? "http://" : "https://") + new HostPort(host, bound.getPort()));
    }
    return urls;
  }

  private InetSocketAddress bind(SchemaRegistryConfig.Listener listener) throws IOException {
    ListenerTlsMode tls =
        listener.tls() == null
            ? null
            : new ListenerTlsMode(TlsContext.openServer(listener.tls()), false);
    if (transport == null) {
      transport = resources.add(NettyTransport.open("schema-registry-io", 1));
      var _ =
          transport
              .eventLoops()
              .scheduleWithFixedDelay(dispatcher::refresh, 0, REFRESH_MS, TimeUnit.MILLISECONDS);
    }
    return resources
        .add(
            HttpListener.bind(
                transport, listener.address(), IDLE_MS, MAX_CONNECTIONS, tls, this::handle))
        .address();
  }

  private void handle(HttpCall call) {
    String type = Objects.requireNonNullElse(call.header("Content-Type"), "");
    boolean invited = !corsHeaders(call).isEmpty();
    if (invited && call.method().equals("OPTIONS")) {
      respond(call, RegistryResponse.EMPTY);
    } else if (call.isCrossSiteWrite()
        && !(invited && config.cors().methods().contains(call.method()))) {
      refuse(call, RegistryException.FORBIDDEN, "A page of another site cannot make changes");
    } else if (call.hasBody() && !BODY_TYPES.matcher(type).matches()) {
      refuse(call, RegistryException.BAD_MEDIA_TYPE, "HTTP 415 Unsupported Media Type");
    } else if (call.contentLength() > MAX_BODY_BYTES) {
      refuse(
          call,
          RegistryException.TOO_LARGE,
          "The request is larger than " + MAX_BODY_BYTES + " bytes");
    } else {
      BufferedHttpBody.receive(call, MAX_BODY_BYTES, bodyBudget, body -> submit(call, body));
    }
  }

  private void submit(HttpCall call, BufferedHttpBody body) {
    var request =
        new RegistryDispatcher.Call(
            call.method(),
            call.uri(),
            Objects.requireNonNullElse(call.header("Authorization"), ""),
            call.certificateSubject(),
            HttpApi.clientAddress(call.remoteAddress()),
            body::bytes);
    var _ = dispatcher.submit(request).thenAccept(reply -> respond(call, reply));
  }

  private void refuse(HttpCall call, int code, String message) {
    respond(call, RegistryResponse.of(new RegistryException(code, message)));
  }

  private void respond(HttpCall call, RegistryResponse reply) {
    count(reply);
    Map<String, String> headers = new HashMap<>(corsHeaders(call));
    if (reply.status() == 401) {
      headers.put("WWW-Authenticate", "Basic realm=\"Schema Registry\"");
    }
    if (reply.isLong()) {
      call.respondInChunks(CONTENT_TYPE, headers, reply.chunks().get());
    } else {
      call.respond(reply.status(), CONTENT_TYPE, headers, reply.body());
    }
  }

  /** Returns nothing unless the request is from a page that may call the API. */
  private Map<String, String> corsHeaders(HttpCall call) {
    String origin = call.header("Origin");
    List<String> allowed = config.cors().origins();
    if (origin == null || !(allowed.contains("*") || allowed.contains(origin))) {
      return Map.of();
    }
    return Map.of(
        "Access-Control-Allow-Origin",
        allowed.contains("*") ? "*" : origin,
        "Access-Control-Allow-Methods",
        String.join(",", config.cors().methods()),
        "Access-Control-Allow-Headers",
        "Accept,Authorization,Content-Type,X-Requested-With",
        "Vary",
        "Origin");
  }

  /** Serves a request of the console in this process. */
  @Override
  public Response call(Request request) throws IOException {
    var call =
        new RegistryDispatcher.Call(
            request.method(),
            request.target(),
            request.authorization(),
            null,
            HttpApi.clientAddress(request.clientAddress()),
            () -> request.body().getBytes(UTF_8));
    try {
      RegistryResponse reply = dispatcher.submit(call).get(CALL_TIMEOUT_MS, TimeUnit.MILLISECONDS);
      count(reply);
      return new Response(reply.status(), new String(reply.body(), UTF_8));
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException("The schema registry did not respond", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    }
  }

  private void count(RegistryResponse reply) {
    requests.increment();
    if (reply.status() >= 500) {
      failures.increment();
    }
  }

  public void declareMetrics(MetricRegistry metrics) {
    metrics.gauge(
        metric("available", "1 if the registry has loaded its topic and can read it"),
        () -> store.isCurrent() ? 1 : 0);
    metrics.gauge(
        metric("subjects", "Subjects, including soft-deleted ones"),
        () -> size(RegistryState::subjectCount));
    metrics.gauge(
        metric("versions", "Versions, including soft-deleted ones"),
        () -> size(RegistryState::versionCount));
    metrics.gauge(
        metric("skipped_records", "Records that are unknown, unreadable or in conflict"),
        store::skippedRecords);
    metrics.counter(metric("requests_total", "Requests"), "", requests::sum);
    metrics.counter(
        metric("failed_requests_total", "Requests with a 5xx response"), "", failures::sum);
  }

  private static MetricDescriptor metric(String name, String help) {
    return MetricDescriptor.of("castellan_schema_registry_" + name, help);
  }

  private int size(Function<RegistryState, Integer> count) {
    RegistryState state = store.state();
    return state == null ? 0 : count.apply(state);
  }

  @Override
  public void close() {
    resources.close();
  }
}
