package io.castellan.server.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests one standalone console for an open cluster, a secured one, and a second view of the latter.
 */
@Tag("slow")
@Timeout(120)
class ClusterMountsTest {
  private static final String JSON = "application/json";

  private static WebConsoleTestNode open;
  private static WebConsoleTestNode secured;
  private static ConsoleServer console;
  private static Path prodFile;

  @BeforeAll
  static void startClustersAndConsole(@TempDir Path directory) throws Exception {
    open = WebConsoleTestNode.open(directory.resolve("open"), Map.of());
    secured = WebConsoleTestNode.secured(directory.resolve("secured"), Map.of());
    String prod =
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nbootstrap.servers="
            + secured.bootstrapServers();
    prodFile =
        Files.writeString(
            directory.resolve("prod"),
            prod + "\n" + ConsoleConfig.CONNECT_URL + "=http://127.0.0.1:" + FreePorts.free());
    Path viewFile =
        Files.writeString(directory.resolve("view"), prod + "\ncastellan.console.read.only=true");
    console =
        start(
            "--bootstrap-server",
            open.bootstrapServers(),
            "--cluster",
            "prod=" + prodFile,
            "--cluster",
            "view=" + viewFile);
  }

  @AfterAll
  static void stopEverything() {
    console.close();
    secured.close();
    open.close();
  }

  @Test
  void actionReachesOnlyTheClusterInItsPath() throws Exception {
    WebConsoleTestClient admin = client().withBasicAuth("admin", "admin-secret");

    admin.send("POST", "/api/v1/topics", JSON, "{\"name\":\"at-root\"}").expect(200);
    admin.send("POST", "/clusters/prod/api/v1/topics", JSON, "{\"name\":\"in-prod\"}").expect(200);
    admin.send("POST", "/clusters/prdo/api/v1/topics", JSON, "{\"name\":\"lost\"}").expect(404);
    admin
        .send("DELETE", "/clusters/view/api/v1/topics/in-prod/records", JSON, "")
        .expect(403)
        .expectText("read-only");

    try (Admin ofOpen = open.admin();
        Admin ofSecured = secured.admin()) {
      assertEquals(Set.of("at-root"), ofOpen.listTopics().names().get());
      assertEquals(Set.of("in-prod"), ofSecured.listTopics().names().get());
    }
  }

  @Test
  void loginAndFormsAreValidForOneCluster() {
    WebConsoleTestClient browser = client();
    String login = "/clusters/prod/login";
    browser.get(login).expectText("Log in to prod");
    String cookie =
        browser
            .submit(login, login, Map.of("user", "admin", "secret", "admin-secret"))
            .expect(303)
            .header("Set-Cookie")
            .split(";", 2)[0];

    browser.get("/clusters/prod/topics").expect(200).expectText("href=\"/clusters/view/\"");
    assertEquals(
        "/clusters/view/login?next=%2Ftopics",
        browser.get("/clusters/view/topics").expect(303).header("Location"));
    client().withHeader("Cookie", cookie).get("/clusters/prod/api/v1/topics").expect(200);
    client()
        .withHeader("Cookie", cookie.replace("_prod=", "_view="))
        .get("/clusters/view/api/v1/topics")
        .expect(401);
    browser.submit("/clusters/prod/new-topic", "/topics", Map.of("name", "crossed")).expect(403);
    browser.submit("/new-topic", "/clusters/prod/topics", Map.of("name", "crossed")).expect(403);
  }

  @Test
  void eachClusterAsksForAPasswordInItsOwnRealm() {
    for (String name : List.of("prod", "view")) {
      assertEquals(
          "Basic realm=\"Castellan " + name + "\", charset=\"UTF-8\"",
          client()
              .get("/clusters/" + name + "/api/v1/topics")
              .expect(401)
              .header("WWW-Authenticate"));
    }
  }

  @Test
  void connectNeedsClusterPermissionsAndItsOutageSpoilsNoOtherPage() {
    WebConsoleTestClient alice = client().withBasicAuth("alice", "alice-secret");
    WebConsoleTestClient admin = client().withBasicAuth("admin", "admin-secret");

    alice.get("/clusters/prod/api/v1/connectors").expect(403);
    alice.send("POST", "/clusters/prod/api/v1/connectors/a/pause", JSON, "").expect(403);
    admin
        .get("/clusters/prod/api/v1/connectors")
        .expect(503)
        .expectText("No response from Kafka Connect");
    assertEquals(
        "HEALTHY", admin.get("/clusters/prod/api/v1/overview").json().get("status").asText());
    admin.get("/clusters/view/api/v1/connectors").expect(404);
  }

  @Test
  void rootWithoutAClusterLeadsToTheFirstButServesNoApi() throws Exception {
    try (ConsoleServer server = start("--cluster", "prod=" + prodFile)) {
      WebConsoleTestClient browser = new WebConsoleTestClient(server.address().getPort());

      assertEquals("./clusters/prod/", browser.get("/").expect(302).header("Location"));
      assertEquals("prod/", browser.get("/clusters/prod").expect(302).header("Location"));
      browser.get("/api/v1/topics").expect(404);
      browser.get("/health/ready").expect(200);
    }
  }

  @Test
  void clusterMenuStaysUnderTheProxysPrefix() {
    client()
        .withHeader("X-Forwarded-Prefix", "/kafka")
        .get("/clusters/prod/login")
        .expectText("href=\"/kafka/\"")
        .expectText("href=\"/kafka/clusters/view/\"");
  }

  private static ConsoleServer start(String... options) throws IOException {
    List<String> arguments = new ArrayList<>(List.of(options));
    arguments.add("--listener=127.0.0.1:0");
    return ConsoleServer.start(ConsoleOptions.parse(arguments), LocalServerStatusProvider.NONE);
  }

  private static WebConsoleTestClient client() {
    return new WebConsoleTestClient(console.address().getPort());
  }
}
