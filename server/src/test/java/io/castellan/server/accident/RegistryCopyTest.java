package io.castellan.server.accident;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import io.castellan.server.accident.CopySite.Command;
import io.castellan.server.failure.OperationException;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.ops.UrlBuilder;
import io.castellan.server.ops.schemas.RegistryConnection;
import io.castellan.server.ops.schemas.RegistryDiff;
import io.castellan.server.ops.schemas.RegistryExport;
import io.castellan.server.ops.schemas.RegistryImport;
import io.castellan.server.schemas.registry.core.Contexts;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Copies schemas through the API. The source keeps them in a topic that no copy takes, behind a
 * gateway with a login, a rate limit and short pages.
 */
@Tag("slow")
class RegistryCopyTest {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final List<String> SUBJECTS =
      List.of("a-value", "b/c d", "z", ":.eu:a-value", ":.eu:y");

  private static final String ENCRYPTED =
      "{'schema':'{`type`:`fixed`,`name`:`Late`,`size`:1}','ruleSet':{'%s':[{'name':'pii','kind':'TRANSFORM','mode':'WRITEREAD','type':'%s'}]}}";

  private final Closer running = new Closer();
  private final AtomicInteger writesLeft = new AtomicInteger(Integer.MAX_VALUE);
  @TempDir Path root;
  private CopySite source;
  private CopySite target;

  @BeforeEach
  void start() throws Exception {
    source = site("source", "__elsewhere");
    target = site("target", "_schemas");
  }

  @AfterEach
  void stop() {
    running.close();
  }

  /**
   * Invariant: whatever runs were cut short before it, one whole run makes the registries equal.
   */
  @Test
  void importConvergesAfterRandomChangesAndKills() throws Exception {
    RegistryConnection from = connect(url(source));
    RegistryConnection to = connect(gateway(target));
    call(source, "PUT", "/config", "{'compatibility':'NONE'}");
    call(source, "PUT", "/config/:.eu:", "{'compatibility':'NONE'}");
    register(source, ":.eu:y", "First");
    for (int seed = 0; seed < 6; seed++) {
      Random random = new Random(seed);
      for (int writes : List.of(random.nextInt(8), Integer.MAX_VALUE)) {
        for (int i = 0; i < 8; i++) {
          change(random);
        }
        writesLeft.set(writes);
        try {
          new RegistryImport(to, diff(from, to), true, RegistryCopyTest::refuse).run();
        } catch (OperationException killed) {
          assertTrue(writesLeft.get() < 0, killed::toString);
        }
      }
      assertEquals(dump(source), dump(target), "seed " + seed);
    }
    RegistryDiff last = diff(from, to);
    assertEquals(Map.of(), last.differences());
    assertFalse(new RegistryImport(to, last, true, RegistryCopyTest::refuse).run());
    String all = dump(source).get(0).toString();
    Stream.of("deleted", "references", "metadata", "PROTOBUF")
        .forEach(field -> assertTrue(all.contains(field), field));
  }

  private void change(Random random) throws Exception {
    String subject = SUBJECTS.get(random.nextInt(SUBJECTS.size()));
    String versions = UrlBuilder.path("subjects", subject, "versions");
    String name = "N" + random.nextInt(12);
    switch (random.nextInt(10)) {
      case 0 ->
          call(
              source,
              "DELETE",
              random.nextBoolean() ? versions + "/latest" : UrlBuilder.path("subjects", subject),
              "");
      case 1, 2 -> {
        register(source, subject, name);
        call(
            source,
            random.nextInt(3) == 0 ? "DELETE" : "PUT",
            UrlBuilder.path("config", subject),
            random.nextBoolean() ? "{'compatibility':'FULL'}" : "{'validateFields':true}");
      }
      case 3 -> {
        register(source, subject, name);
        call(
            source,
            random.nextBoolean() ? "DELETE" : "PUT",
            UrlBuilder.path("mode", subject),
            "{'mode':'READONLY'}");
      }
      case 4, 5 -> {
        String other = subject.startsWith(":") ? "y" : "z";
        int number = register(source, Contexts.of(subject) + other, name).path("version").asInt();
        call(
            source,
            "POST",
            versions,
            "{'schema':'[`null`,`%s`]','references':[{'name':'%1$s','subject':'%s','version':%d}]}"
                .formatted(name, other, number));
      }
      case 6 ->
          call(
              source,
              "POST",
              versions,
              "{'schemaType':'PROTOBUF','schema':'syntax=`proto3`; message " + name + " {}'}");
      case 7 ->
          call(
              source,
              "POST",
              versions,
              "{'schemaType':'JSON','schema':'{`title`:`"
                  + name
                  + "`}','metadata':{'properties':{'owner':'x'}}}");
      default -> register(source, subject, name);
    }
  }

  @Test
  void promotionWaitsForTheSchemasAndNamesATakenId() throws Exception {
    source.create("t", "a");
    register(source, "clash", "Theirs");
    register(target, "own", "Ours");
    String both = " --from-config " + profile() + " --to " + target.bootstrap();
    Command mirror =
        run("mirror --schemas --interval 0.1" + both).await("another schema has its id 1");
    target.expect("t", "0a");
    mirror.close();
    call(source, "POST", "/subjects/z/versions", ENCRYPTED.formatted("domainRules", "ENCRYPT"));
    for (String scope : List.of("", "/clash", "/z")) {
      call(source, "PUT", "/mode" + scope, "{'mode':'READONLY'}");
    }
    run("mirror promote --wait 0" + both)
        .expect(1, "--accept schemas:clash,schemas:z", "lacks version 1, with id 2");

    mirror = run("mirror --schemas --interval 0.1" + both);
    mirror.await("Added 1 schema version");
    run("mirror promote --wait 60 --accept schemas:clash" + both)
        .expect(0, "encryption are not copied", "1 subject: z.");
    mirror.expect(0);
    assertEquals(
        call(source, "GET", "/schemas/ids/2", ""), call(target, "GET", "/schemas/ids/2", ""));
    assertTrue(call(target, "GET", "/schemas/ids/1", "").toString().contains("Ours"));
    assertEquals(
        "READWRITE", call(target, "GET", "/mode/z?defaultToGlobal=true", "").path("mode").asText());
    assertEquals(3, register(target, "new", "New").path("id").asInt());
  }

  @Test
  void singleTopicIsNotPromotedAheadOfAMirroredSchemaTopic() throws Exception {
    // The other way round, because only the target keeps its schemas in _schemas.
    String both = " --topic t --from " + target.bootstrap() + " --to " + source.bootstrap();
    target.create("t", "a");
    register(target, "a", "Early");
    Command mirror = run("mirror --schemas --interval 0.1" + both);
    source.expect("t", "0a");
    mirror.close();
    call(
        target,
        "POST",
        "/subjects/z/versions",
        ENCRYPTED.formatted("encodingRules", "ENCRYPT_PAYLOAD"));
    run("mirror promote --wait 0" + both).expect(1, "[schemas]");

    run("mirror --schemas --interval 0.1" + both);
    run("mirror promote --wait 60" + both).expect(0, "Promoted 1 topic", "1 subject: z.");

    String backup =
        "backup --to "
            + Files.createDirectory(root.resolve("backups"))
            + " --bootstrap-server "
            + target.bootstrap();
    run(backup).expect(0, "encryption are not copied", "1 subject: z.");
    call(target, "DELETE", "/subjects/z", "");
    call(target, "DELETE", "/subjects/z?permanent=true", "");
    assertFalse(run(backup).expect(0).toString().contains("encryption"));
  }

  @Test
  void restoreBringsThemBackWithoutALaterDeletion() throws Exception {
    source.create("t", "a");
    for (String subject : SUBJECTS) {
      register(source, subject, "N" + subject.length());
    }
    call(source, "DELETE", "/subjects/z", "");
    call(source, "PUT", "/config", "{'compatibility':'NONE'}");
    call(source, "PUT", "/config/nickname", "{'alias':'a-value'}");
    call(source, "PUT", "/mode/:.eu:", "{'mode':'READONLY'}");
    Path backups = Files.createDirectory(root.resolve("backups"));
    run("backup --to "
            + backups
            + " --bootstrap-server "
            + source.bootstrap()
            + " --schema-registry "
            + gateway(source))
        .expect(1, "[schemas]", "needs a login");
    String backup = "backup --to " + backups + " --command-config " + profile();
    run(backup).expect(0, "Read 5 schema versions");
    run("backup --topic t --to " + backups + " --bootstrap-server " + source.bootstrap())
        .expect(0, "schemas stay");
    Instant before = Instant.now();
    register(source, "a-value", "Between");
    List<JsonNode> expected = dump(source);
    call(source, "DELETE", "/subjects/a-value", "");
    run(backup).expect(0);

    String restore =
        "restore --until "
            + before
            + " --from "
            + backups
            + " --bootstrap-server "
            + target.bootstrap();
    run(restore + " --dry-run").expect(0, "Schemas: 6 versions");
    run(restore + " --schema-registry http://" + Layouts.HOST + FreePorts.free())
        .expect(1, "may lack 6 schema versions");
    run(restore).expect(0, "Added 6 schema versions");
    assertEquals(expected, dump(target));

    call(target, "PUT", "/config/a-value", "{'compatibility':'FULL'}");
    run(restore).expect(1, "[schemas:a-value]");
    assertEquals(
        "FULL", call(target, "GET", "/config/a-value", "").path("compatibilityLevel").asText());
  }

  private CopySite site(String name, String topic) throws Exception {
    CopySite site = running.add(new CopySite(root.resolve(name), true, 1));
    site.brokers
        .get(0)
        .config
        .putAll(
            Map.of(
                "castellan.schema.registry.listener",
                url(site),
                "castellan.schema.registry.topic",
                topic));
    site.start();
    Await.until("the registry", () -> call(site, "GET", "/subjects", "").isArray());
    return site;
  }

  private Command run(String line) {
    return running.add(new Command("", line));
  }

  private Path profile() throws IOException {
    return Files.writeString(
        root.resolve("source.properties"),
        "bootstrap.servers="
            + source.bootstrap()
            + "\nbearer.auth.token=key\nbearer.auth.logical.cluster=lsrc-1"
            + "\nschema.registry.bearer.auth.identity.pool.id=pool-1\nschema.registry.url="
            + gateway(source));
  }

  private String gateway(CopySite site) throws IOException {
    var server =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.free()), 0);
    AtomicInteger requests = new AtomicInteger();
    server.createContext(
        "/",
        exchange -> {
          String path =
              exchange.getRequestURI().toString().replace("/subjects?", "/subjects?limit=2&");
          String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
          var login =
              Stream.of("Authorization", "target-sr-cluster", "Confluent-Identity-Pool-Id")
                  .map(exchange.getRequestHeaders()::getFirst)
                  .toList();
          if (!login.equals(List.of("Bearer key", "lsrc-1", "pool-1"))) {
            exchange.sendResponseHeaders(401, -1);
          } else if (requests.incrementAndGet() == 2) {
            exchange.sendResponseHeaders(429, -1);
          } else if (!exchange.getRequestMethod().equals("GET")
              && writesLeft.decrementAndGet() < 0) {
            exchange.sendResponseHeaders(503, -1);
          } else {
            var response = send(site, exchange.getRequestMethod(), path, body);
            String text = new String(response.body(), UTF_8);
            // Another registry prints a schema in another way.
            byte[] printed =
                (site == source ? text.replace("size\\\":", "size\\\": ") : text).getBytes(UTF_8);
            exchange.sendResponseHeaders(response.statusCode(), printed.length);
            exchange.getResponseBody().write(printed);
          }
          exchange.close();
        });
    server.start();
    running.<AutoCloseable>add(() -> server.stop(0));
    return "http://" + Layouts.HOST + server.getAddress().getPort();
  }

  /** Reads the versions by another route than the copy does. */
  private static List<JsonNode> dump(CopySite site) throws IOException {
    List<JsonNode> all =
        new ArrayList<>(List.of(call(site, "GET", "/schemas?deleted=true&subjectPrefix=:*:", "")));
    for (String scope :
        Stream.concat(SUBJECTS.stream(), Stream.of(":.:", ":.eu:", "nickname")).toList()) {
      all.add(call(site, "GET", UrlBuilder.path("config", scope), ""));
      all.add(call(site, "GET", UrlBuilder.path("mode", scope), ""));
    }
    return all;
  }

  private static RegistryConnection connect(String url) {
    return new RegistryConnection(
        RegistryConnection.parseUrls("url", url),
        Map.of(
            "bearer.auth.token",
            "key",
            "bearer.auth.logical.cluster",
            "lsrc-1",
            "bearer.auth.identity.pool.id",
            "pool-1"));
  }

  private static RegistryDiff diff(RegistryConnection from, RegistryConnection to) {
    return new RegistryDiff(
        RegistryExport.read(from, RegistryCopyTest::refuse),
        RegistryExport.read(to, RegistryCopyTest::refuse));
  }

  private static void refuse(String subject, String reason) {
    throw new AssertionError(subject + ": " + reason);
  }

  private static JsonNode register(CopySite site, String subject, String name) throws IOException {
    return call(
        site,
        "POST",
        UrlBuilder.path("subjects", subject, "versions"),
        "{'schema':'{`type`:`fixed`,`name`:`" + name + "`,`size`:1}'}");
  }

  /** In the body, ' stands for a quote, and ` for one within a string. */
  private static JsonNode call(CopySite site, String method, String path, String body)
      throws IOException {
    return JsonMappers.DEFAULT.readTree(
        send(site, method, path, body.replace("'", "\"").replace("`", "\\\"")).body());
  }

  private static HttpResponse<byte[]> send(CopySite site, String method, String path, String body) {
    var request =
        HttpRequest.newBuilder(URI.create(url(site) + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    return HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofByteArray()).join();
  }

  private static String url(CopySite site) {
    return "http://" + Layouts.HOST + site.brokers.get(0).port("registry");
  }
}
