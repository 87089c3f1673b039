package io.castellan.compat.bench;

import com.sun.net.httpserver.HttpServer;
import io.castellan.compat.client.WebConsoleBenchmarkZnodeCreator;
import io.castellan.compat.client.WebConsoleKafkaDataGenerator;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Measures the response time of every console page and JSON route on a server with 10,000
 * partitions, 1,000 groups, 1,000 subjects and a million znodes.
 */
final class WebConsolePageBenchmark {
  private static final int REQUESTS = 5;
  private static final int SUBJECTS = 1_000;
  private static final int WARM_UP_REQUESTS = 60;
  private static final int WARM_UP_BODY_BYTES = 2 << 20;
  private static final String API = "/api/v1";

  /** Not measured, because the server runs in ZooKeeper mode. */
  private static final String KRAFT_ONLY = "/brokers/quorum";

  /** The default of {@code castellan.console.history.interval.ms}. */
  private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(30);

  /** Paths that serve a page, and the same data as JSON under {@code /api/v1}. */
  private static final List<String> PAGES_WITH_JSON =
      List.of(
          "/topics",
          "/topics?sort=size",
          "/topics?search=99&sort=health",
          "/topics/wide",
          "/topics/wide?pageSize=1000",
          "/topics/wide/configs",
          "/topics/wide/groups",
          "/topics/wide/groups?sort=lag",
          "/topics/topic-1/groups",
          "/topics/wide/messages",
          "/topics/wide/messages?from=oldest",
          "/topics/wide/messages?from=live",
          "/topics/wide/messages?time=2020-01-01",
          "/topics/wide/messages?value=matches-nothing",
          "/topics/wide/messages/4999/5",
          "/topics/wide/messages/4999/5/value",
          "/groups",
          "/groups?sort=lag",
          "/groups?search=99&sort=members",
          "/groups/group-1",
          "/groups/group-1?sort=lag",
          "/groups/group-1/reset?to=earliest",
          "/groups/group-1/reset?to=time&time=2020-01-01",
          "/brokers",
          "/brokers/0",
          "/brokers/0/clients",
          "/brokers/0/configs",
          "/brokers/configs",
          "/brokers/reassignments",
          "/brokers/reassignments/plan",
          "/schemas",
          "/schemas?search=99",
          "/schemas/ids/1",
          "/schemas/subjects/subject-1",
          "/schemas/subjects/subject-1/diff",
          "/access/users",
          "/access/quotas",
          "/zookeeper/data?path=/wide",
          "/zookeeper/sessions",
          "/zookeeper/watches",
          "/zookeeper/ephemerals",
          "/zookeeper/ensemble");

  /** Pages without a JSON route of the same path, each followed by the routes with its data. */
  private static final List<String> OTHER_PATHS =
      List.of(
          "/",
          API + "/overview",
          "/topics/wide/history",
          API + "/history/records_in",
          API + "/history/bytes_in?topic=wide",
          API + "/history/size?range=15d",
          API + "/history/lag",
          API + "/history/lag?topic=wide",
          API + "/history/lag?group=group-1",
          API + "/history/unhealthy_partitions",
          API + "/history/live_brokers",
          "/new-topic",
          "/topics/wide/messages/new",
          API + "/topics/wide/messages/export/jsonl",
          API + "/topics/wide/messages/export/csv",
          "/schemas/subjects/subject-1/check",
          "/access",
          API + "/access/acls",
          "/zookeeper",
          API + "/zookeeper/znodes?path=/tree/dir-0",
          "/zookeeper?path=/wide",
          API + "/zookeeper/znodes?path=/wide",
          "/zookeeper?path=/wide&page=1000",
          "/zookeeper?path=/wide&search=4999",
          "/zookeeper/edit?path=/wide",
          "/zookeeper/new?path=/wide",
          "/zookeeper/credentials",
          API + "/openapi.json",
          "/metrics");

  private static final List<String> PATHS =
      Stream.concat(
              OTHER_PATHS.stream(),
              PAGES_WITH_JSON.stream().flatMap(path -> Stream.of(path, API + path)))
          .toList();

  private static final Pattern OPEN_API_GET_ROUTE =
      Pattern.compile("\"(/[^\"]*)\"\\s*:\\s*\\{\\s*\"get\"");

  private final BenchmarkLoadGenerator loadGenerator;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final int port = FreePorts.free();
  private final int registryPort = FreePorts.free();

  WebConsolePageBenchmark(BenchmarkLoadGenerator loadGenerator) {
    this.loadGenerator = loadGenerator;
  }

  void run() {
    List<String> config =
        List.of(
            "castellan.console.listener=127.0.0.1:" + port,
            "castellan.schema.registry.listener=127.0.0.1:" + registryPort,
            "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
            "super.users=User:ANONYMOUS");
    try (TempServerDirectories workspace = new TempServerDirectories("bench-console");
        SingleBroker servers =
            SingleBroker.castellan(workspace.directory("castellan"), config, List.of());
        ApacheCliToolRunner zooKeeper =
            ApacheCliToolRunner.forLoad(ApacheRelease.ZOOKEEPER_3_9_6)) {
      loadGenerator.runKafkaClient(WebConsoleKafkaDataGenerator.class, servers.bootstrap());
      long sampledNanos = System.nanoTime() + SAMPLE_INTERVAL.toNanos();
      BenchmarkLoadGenerator.run(
          zooKeeper, WebConsoleBenchmarkZnodeCreator.class, servers.connect());
      registerSchemas();
      warmUpHttpClient();
      // Wait for a history sample of all groups. Polling the console instead would warm it up.
      BenchmarkMain.sleepUntil(sampledNanos);
      System.out.printf(
          "%-62s %8s %9s %8s %8s%n", "Console", "first ms", "median ms", "CPU ms", "KiB");
      List<String> failed = new ArrayList<>();
      for (String path : PATHS) {
        try {
          measure(new BenchmarkTarget("castellan", servers), path);
        } catch (IllegalStateException e) {
          System.err.println(e.getMessage());
          failed.add(path);
        }
      }
      requireAllRoutesMeasured();
      servers.kafka().kill(); // A clean shutdown with many partitions is slow.
      if (!failed.isEmpty()) {
        throw new IllegalStateException("These console requests failed: " + failed);
      }
    }
  }

  /** Gives each subject two versions. */
  private void registerSchemas() {
    for (int i = 0; i < SUBJECTS; i++) {
      for (String type : List.of("int", "long")) {
        String body = "{\"schema\":\"\\\"" + type + "\\\"\"}";
        var request =
            request(registryPort, "/subjects/subject-" + i + "/versions")
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(body));
        var _ = successfulBody(send(request.build()));
      }
    }
  }

  /**
   * Runs this JVM's HTTP client against a temporary server. The first response time would otherwise
   * include the client's own class loading and compilation, which a running browser does not have.
   */
  private void warmUpHttpClient() {
    try {
      HttpServer server =
          HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
      byte[] body = new byte[WARM_UP_BODY_BYTES];
      server.createContext(
          "/",
          exchange -> {
            try (exchange) {
              boolean isChunked = exchange.getRequestURI().getPath().equals("/chunked");
              exchange.sendResponseHeaders(200, isChunked ? 0 : body.length);
              exchange.getResponseBody().write(body);
            }
          });
      server.start();
      try {
        for (int i = 0; i < WARM_UP_REQUESTS; i++) {
          get(server.getAddress().getPort(), i % 2 == 0 ? "/chunked" : "/");
        }
      } finally {
        server.stop(0);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void measure(BenchmarkTarget server, String path) {
    double[] millis = new double[REQUESTS];
    int[] length = new int[1];
    double cpuSeconds =
        server.cpuSecondsOf(() -> {
          for (int i = 0; i < REQUESTS; i++) {
            long startNanos = System.nanoTime();
            HttpResponse<byte[]> response = get(port, path);
            millis[i] = (System.nanoTime() - startNanos) / 1e6;
            length[0] = successfulBody(response).length();
          }
        });
    double first = millis[0];
    Arrays.sort(millis);
    double median = millis[REQUESTS / 2];
    System.out.printf(
        Locale.ROOT,
        "%-62s %8.0f %9.0f %8.0f %8.1f%n",
        path,
        first,
        median,
        cpuSeconds * 1e3 / REQUESTS,
        length[0] / 1024.0);
  }

  /** Fails if the console has gained a JSON route that this benchmark does not request. */
  private void requireAllRoutesMeasured() {
    List<String> routes =
        OPEN_API_GET_ROUTE
            .matcher(successfulBody(get(port, API + "/openapi.json")))
            .results()
            .map(route -> route.group(1))
            .toList();
    List<String> missing =
        routes.stream().filter(route -> !route.equals(KRAFT_ONLY) && !isMeasured(route)).toList();
    if (routes.isEmpty() || !missing.isEmpty()) {
      throw new IllegalStateException(
          "Of the console's " + routes.size() + " GET routes, these are not measured: " + missing);
    }
  }

  private static boolean isMeasured(String route) {
    String regex = API + route.replaceAll("\\{\\w+}", "[^/?]+") + "(\\?.*)?";
    return PATHS.stream().anyMatch(path -> path.matches(regex));
  }

  /** Returns a response's body. An error or partial data fails the run, because it may be fast. */
  private static String successfulBody(HttpResponse<byte[]> response) {
    String body = new String(response.body(), StandardCharsets.UTF_8);
    if (response.statusCode() != 200 || body.contains("\"warnings\":[\"")) {
      throw new IllegalStateException(
          response.request() + " failed with status " + response.statusCode() + ": " + body);
    }
    return body;
  }

  private HttpResponse<byte[]> get(int serverPort, String path) {
    return send(request(serverPort, path).build());
  }

  private static HttpRequest.Builder request(int serverPort, String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + serverPort + path));
  }

  private HttpResponse<byte[]> send(HttpRequest request) {
    try {
      return http.send(request, HttpResponse.BodyHandlers.ofByteArray());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while requesting " + request, e);
    }
  }
}
