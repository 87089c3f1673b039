package io.castellan.server.console.zookeeper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.WebConsoleZkConnectionConfig;
import io.castellan.server.console.ConsoleServer;
import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.server.console.WebConsoleTestNode;
import io.castellan.server.http.HttpTarget;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.client.ZnodeSubtreeDeleter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the console's znode pages and endpoints, checking the results with Apache's client. */
@Timeout(120)
class ZooKeeperRoutesTest {
  private static final String ZNODES = "/zookeeper/znodes";
  private static final String DATA = "/zookeeper/data";

  private static WebConsoleTestNode node;
  private static ZooKeeper zooKeeper;
  private static WebConsoleTestClient api;
  private static WebConsoleTestClient browser;

  @BeforeAll
  static void startNode(@TempDir Path directory) throws Exception {
    node = WebConsoleTestNode.secured(directory, Map.of());
    zooKeeper = new ZooKeeper(node.zooKeeperConnect(), 30_000, event -> {});
    zooKeeper.addAuthInfo("digest", "ann:pw".getBytes(UTF_8));
    api = node.clientOf("admin");
    browser = node.client().logIn("admin", "admin-secret");
  }

  @AfterAll
  static void stopNode() throws Exception {
    zooKeeper.close();
    node.close();
  }

  @Test
  void childrenAreSortedFilteredAndPaged() throws Exception {
    createWithChildren("/paged", 120);

    JsonNode second = api.api(ZNODES + "?path=/paged&pageSize=3&page=4").get("children");
    assertEquals(List.of("9", "10", "11"), second.findValuesAsText("name"));
    assertEquals(120, second.get("total").asInt());
    JsonNode filtered = api.api(ZNODES + "?path=/paged&search=11&descending=true&pageSize=2");
    assertEquals(List.of("119", "118"), filtered.findValuesAsText("name"));
    assertEquals(11, filtered.at("/children/total").asInt());
    browser.get("/zookeeper?path=/paged/&page=99").expect(200).expectText("101 to 120 of 120");
  }

  @Test
  void htmlInZnodeNamesAndDataIsEscaped() throws Exception {
    create("/<img src=x>", "<script>alert(1)</script>".getBytes(UTF_8));
    String path = HttpTarget.encode("/<img src=x>");

    for (String page :
        List.of("/zookeeper", "/zookeeper?path=" + path, "/zookeeper/edit?path=" + path)) {
      String html = browser.get(page).expect(200).expectText("&lt;img src=x&gt;").body();
      assertFalse(html.contains("<img src=x") || html.contains("<script>alert"), html);
    }
  }

  @Test
  void sequenceNumberAloneCanBeTheNameOfAZnode() throws Exception {
    api.api("POST", ZNODES, Map.of("path", "/queue/", "createParents", true)).expect(400);
    assertNull(zooKeeper.exists("/queue", false));

    api.api("POST", ZNODES, Map.of("path", "/queue/", "createParents", true, "sequential", true))
        .expect(200);

    assertEquals(List.of("0000000000"), zooKeeper.getChildren("/queue", false));
  }

  @Test
  void semicolonInQueryIsPartOfTheZnodePath() throws Exception {
    create("/lock", new byte[0]);
    create("/lock;1", new byte[0]);

    api.api("DELETE", ZNODES + "?path=/lock;1", Map.of()).expect(200);

    assertNull(zooKeeper.exists("/lock;1", false));
    assertNotNull(zooKeeper.exists("/lock", false));
  }

  @Test
  void deleteWithMisspelledQueryParameterIsRejected() throws Exception {
    create("/guarded", new byte[0]);

    api.api("DELETE", ZNODES + "?path=/guarded&verison=7", Map.of())
        .expect(400)
        .expectText("verison is not a known field");

    assertNotNull(zooKeeper.exists("/guarded", false));
  }

  @Test
  void binaryDataAndLineEndingsSurviveTheApi() throws Exception {
    api.api(
            "POST",
            ZNODES,
            Map.of("path", "/a/b/c", "data", "00 ff 0d", "encoding", "hex", "createParents", true))
        .expect(200);
    assertArrayEquals(new byte[] {0, -1, 13}, zooKeeper.getData("/a/b/c", false, null));
    JsonNode data = api.api(ZNODES + "?path=/a/b/c").get("data");
    assertEquals("AP8N", data.get("base64").asText());
    assertTrue(data.get("text").isNull());
    browser.get("/zookeeper?path=/a/b/c").expectText("00000000  00 ff 0d");

    api.api("PUT", DATA, Map.of("path", "/a/b/c", "data", "a\r\nb\nc\r", "version", 0)).expect(200);
    assertEquals("a\r\nb\nc\r", text("/a/b/c"));
    browser.get("/zookeeper/edit?path=/a/b/c").expectText("61 0d 0a 62 0a 63 0d");
  }

  @Test
  void znodeEditRequiresConfirmationAndIsRejectedIfVersionIsStale() throws Exception {
    create("/edited", "a\nb".getBytes(UTF_8));
    Map<String, String> form =
        new HashMap<>(
            Map.of(
                "_method",
                "PUT",
                "path",
                "/edited",
                "version",
                "0",
                "encoding",
                "TEXT_LF",
                "data",
                "a\r\nc"));

    browser
        .submit("/zookeeper", DATA, form)
        .expect(200)
        .expectText("Overwrite the data of /edited?");
    assertEquals("a\nb", text("/edited"));
    form.put("_confirmed", "true");
    browser.submit("/zookeeper", DATA, form).expect(303);
    assertEquals("a\nc", text("/edited"));

    form.put("data", "stale");
    browser
        .submit("/zookeeper", DATA, form)
        .expect(409)
        .expectText("has changed since you read it");
    assertEquals("a\nc", text("/edited"));
  }

  @Test
  void changingKafkaMetadataZnodeShowsExtraWarning() throws Exception {
    create("/brokers-of-mine", null);
    String warning = "Kafka keeps its metadata here";

    browser
        .submit("/zookeeper", ZNODES, Map.of("_method", "DELETE", "path", "/brokers/ids"))
        .expectText(warning);
    browser.submit("/zookeeper", ZNODES, Map.of("path", "/admin/x")).expectText(warning);
    assertFalse(
        browser
            .submit("/zookeeper", ZNODES, Map.of("_method", "DELETE", "path", "/brokers-of-mine"))
            .expectText("cannot be undone")
            .body()
            .contains(warning));
  }

  @Test
  void recursiveDeleteSucceedsOnlyIfZnodeVersionMatches() throws Exception {
    createWithChildren("/tree", 1_200);
    create("/tree/7/leaf", null);

    api.api("DELETE", ZNODES, Map.of("path", "/tree")).expect(409).expectText("has children");
    api.api("DELETE", ZNODES, Map.of("path", "/tree", "recursive", true, "version", 3)).expect(409);
    assertEquals(1_201, zooKeeper.getAllChildrenNumber("/tree"));
    api.api("DELETE", ZNODES, Map.of("path", "/tree", "recursive", true, "version", 0))
        .expect(200)
        .expectText("1,201 descendants");
    assertNull(zooKeeper.exists("/tree", false));
  }

  @Test
  void recursiveDeleteDeletesNothingIfSubtreeIsTooLargeOrPartlyProtected() throws Exception {
    createWithChildren("/large", ZnodeSubtreeDeleter.MAX_ZNODES);
    createWithChildren("/mixed", 3);
    zooKeeper.setACL("/mixed/1", ZooDefs.Ids.CREATOR_ALL_ACL, -1);

    api.api("DELETE", ZNODES, Map.of("path", "/large", "recursive", true))
        .expect(409)
        .expectText("Nothing was deleted");
    api.api("DELETE", ZNODES, Map.of("path", "/mixed", "recursive", true)).expect(403);
    api.api("DELETE", ZNODES, Map.of("path", "/", "recursive", true)).expect(400);
    assertEquals(ZnodeSubtreeDeleter.MAX_ZNODES, zooKeeper.getAllChildrenNumber("/large"));
    assertEquals(3, zooKeeper.getAllChildrenNumber("/mixed"));
  }

  @Test
  void zooKeeperLoginAppliesOnlyToConsoleSessionThatEnteredIt() throws Exception {
    create("/private", "only-for-ann".getBytes(UTF_8));
    zooKeeper.setACL("/private", ZooDefs.Ids.CREATOR_ALL_ACL, -1);
    String page = "/zookeeper?path=/private";
    String credentials = "/zookeeper/credentials";
    WebConsoleTestClient ann = node.client().logIn("admin", "admin-secret");

    ann.submit(
            credentials, credentials, Map.of("scheme", "DIGEST", "user", "ann", "password", "pw"))
        .expect(303);
    ann.get(page).expectText("only-for-ann");
    browser.get(page).expectText("This znode is protected");
    ann.submit(credentials, credentials, Map.of("_method", "DELETE")).expect(303);
    ann.get(page).expectText("This znode is protected");

    apiAs("digest ann:pw").get("/api/v1" + ZNODES + "?path=/private").expectText("only-for-ann");
    apiAs("digest ann:wrong").get("/api/v1" + ZNODES + "?path=/private").expect(403);
    apiAs("sasl ann:pw").get("/api/v1" + ZNODES).expect(403).expectText("did not accept");
    api.get("/api/v1" + ZNODES + "?path=/private").expect(403);
  }

  @Test
  void savingAclWithMaskedDigestEntryPreservesStoredPasswordHash() throws Exception {
    create("/acl", null);
    WebConsoleTestClient ann = apiAs("digest ann:pw");
    ann.api(
            "PUT",
            "/zookeeper/acl",
            Map.of("path", "/acl", "aversion", 0, "acl", List.of("auth::cdrwa")))
        .expect(200);
    assertEquals("ann:[hidden]", ann.api(ZNODES + "?path=/acl").at("/acl/0/id").asText());

    Map<String, Object> change =
        Map.of(
            "path",
            "/acl",
            "aversion",
            1,
            "acl",
            List.of("digest:ann:[hidden]:ra", "world:anyone:r"));
    ann.api("PUT", "/zookeeper/acl", change).expect(200);
    ACL stored = zooKeeper.getACL("/acl", null).get(0);
    assertEquals(DigestAuthenticationProvider.generateDigest("ann:pw"), stored.getId().getId());
    assertEquals(ZooDefs.Perms.READ | ZooDefs.Perms.ADMIN, stored.getPerms());
    ann.api("PUT", "/zookeeper/acl", change).expect(409);
    ann.api("POST", ZNODES, Map.of("path", "/acl-copy", "acl", List.of("digest:ann:[hidden]:r")))
        .expect(400);
  }

  @Test
  void scramCredentialsAreMaskedAndCannotBeWrittenBack() throws Exception {
    try (Admin admin = node.admin()) {
      ScramCredentialInfo info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
      admin
          .alterUserScramCredentials(List.of(new UserScramCredentialUpsertion("carol", info, "pw")))
          .all()
          .get();
    }
    String path = "/config/users/carol";
    String stored = text(path);
    assertTrue(stored.contains("stored_key="), stored);

    JsonNode data = api.api(ZNODES + "?path=" + path).get("data");
    String masked = "{\"version\":1,\"config\":{\"SCRAM-SHA-256\":\"[hidden]\"}}";
    assertEquals(masked, data.get("text").asText());
    assertEquals(
        masked, new String(Base64.getDecoder().decode(data.get("base64").asText()), UTF_8));
    assertFalse(
        browser
            .get("/zookeeper?path=" + path)
            .expectText("[hidden]")
            .body()
            .contains("stored_key"));
    browser.get("/zookeeper/edit?path=" + path).expect(403);
    browser.get(DATA + "?path=" + path).expect(403);
    api.api(
            "PUT",
            DATA,
            Map.of(
                "path",
                path,
                "version",
                -1,
                "encoding",
                "base64",
                "data",
                data.get("base64").asText()))
        .expect(400);
    assertEquals(stored, text(path));
  }

  @Test
  void remoteUserCannotBypassIpAclThroughConsole() throws Exception {
    create("/by-ip", "local".getBytes(UTF_8));
    create("/by-ip/child", null);
    api.api(
            "PUT",
            "/zookeeper/acl",
            Map.of(
                "path",
                "/by-ip",
                "aversion",
                0,
                "acl",
                List.of("ip:127.0.0.1:cdrwa,world:anyone:r")))
        .expect(200);
    WebConsoleTestClient remote = node.clientOf("admin").withHeader("X-Forwarded-For", "127.0.0.1");
    Map<String, Object> write = Map.of("path", "/by-ip", "data", "changed", "version", -1);

    assertEquals("local", remote.api(ZNODES + "?path=/by-ip").at("/data/text").asText());
    remote.api("PUT", DATA, write).expect(403).expectText("by IP address");
    remote.api("POST", ZNODES, Map.of("path", "/by-ip/new")).expect(403);
    remote.api("DELETE", ZNODES, Map.of("path", "/by-ip/child")).expect(403);
    remote.api("DELETE", ZNODES, Map.of("path", "/by-ip", "recursive", true)).expect(403);
    Map<String, Object> localOnly =
        Map.of("path", "/by-ip", "aversion", -1, "acl", List.of("ip:127.0.0.1:cdrwa"));
    remote.api("PUT", "/zookeeper/acl", localOnly).expect(403);

    api.api("PUT", DATA, write).expect(200);
    api.api("PUT", "/zookeeper/acl", localOnly).expect(200);
    remote.get("/api/v1" + ZNODES + "?path=/by-ip").expect(403);
    remote.get("/api/v1" + DATA + "?path=/by-ip").expect(403);
    assertTrue(remote.api(ZNODES + "?search=by-ip").at("/children/items/0/stat").isNull());
  }

  @Test
  void userWithoutAlterPermissionOnClusterIsRefused() throws Exception {
    WebConsoleTestClient alice = node.clientOf("alice");
    for (String endpoint :
        List.of(
            "znodes", "data?path=/controller", "sessions", "watches", "ephemerals", "ensemble")) {
      alice.get("/api/v1/zookeeper/" + endpoint).expect(403).expectText("Alter permission");
    }
    alice.api("POST", ZNODES, Map.of("path", "/from-alice")).expect(403);
    assertNull(zooKeeper.exists("/from-alice", false));
  }

  @Test
  void localServerIsShownWithoutTheWhitelistButWithinTheAcls() throws Exception {
    ZooKeeper owner = new ZooKeeper(node.zooKeeperConnect(), 30_000, event -> {});
    try {
      owner.addAuthInfo("digest", "owner:secret".getBytes(StandardCharsets.UTF_8));
      owner.create("/tabs", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      owner.create("/tabs/private", null, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
      owner.create("/tabs/private/lock", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
      owner.create("/tabs/own", null, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.EPHEMERAL);
      owner.create("/tabs/open", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
      for (String path : List.of("open", "own", "private/lock", "not/yet", "private/not/yet")) {
        owner.exists("/tabs/" + path, true);
      }
      String ephemerals = "/zookeeper/ephemerals?search=/tabs";
      String watches = "/zookeeper/watches?search=/tabs";

      assertEquals(List.of("/tabs/open"), api.api(ephemerals).findValuesAsText("path"));
      assertEquals(
          List.of("/tabs/not/yet", "/tabs/open"), api.api(watches).findValuesAsText("path"));
      browser.get("/zookeeper/sessions").expectText("0x" + Long.toHexString(owner.getSessionId()));
      WebConsoleTestClient asOwner =
          node.clientOf("admin").withHeader("ZooKeeper-Authorization", "digest owner:secret");
      assertEquals(3, asOwner.api(ephemerals).findValuesAsText("path").size());
      assertEquals(5, asOwner.api(watches).findValuesAsText("path").size());
    } finally {
      owner.close();
    }
  }

  @Test
  void consoleInAnotherProcessNeedsTheWhitelist() throws Exception {
    ConsoleConfig config =
        ConsoleConfig.standalone(
            Map.of(ConsoleConfig.LISTENER, "127.0.0.1:0"),
            List.of(),
            WebConsoleZkConnectionConfig.parse(node.zooKeeperConnect()));
    try (var server = ConsoleServer.start(config, LocalServerStatusProvider.NONE)) {
      WebConsoleTestClient remote = new WebConsoleTestClient(server.address().getPort());
      for (String page :
          List.of("/zookeeper/sessions", "/zookeeper/watches", "/zookeeper/ephemerals")) {
        remote.get(page).expect(200).expectText("4lw.commands.whitelist");
        assertTrue(remote.api(page).get("disabled").asBoolean());
      }
      remote.get("/zookeeper/ensemble").expectText("Standalone");
    }
  }

  @Test
  void invalidInputIsRejectedBeforeAnythingIsWritten() throws Exception {
    for (String path : List.of("relative", "/a//b", "/a/../b", "/nul\0", "/trailing/")) {
      api.api("POST", ZNODES, Map.of("path", path)).expect(400);
    }
    api.api("POST", ZNODES, Map.of("path", "/bad", "data", "abc", "encoding", "hex")).expect(400);
    api.api("POST", ZNODES, Map.of("path", "/bad", "acl", List.of("nosuch:x:r"))).expect(400);
    api.api("POST", ZNODES, Map.of("path", "/bad", "data", "x".repeat(1 << 20)))
        .expect(400)
        .expectText("jute.maxbuffer");
    assertNull(zooKeeper.exists("/bad", false));
    api.get("/api/v1" + ZNODES + "?path=/bad").expect(404);
  }

  private static WebConsoleTestClient apiAs(String credentials) {
    return node.clientOf("admin").withHeader("ZooKeeper-Authorization", credentials);
  }

  private static String text(String path) throws Exception {
    return new String(zooKeeper.getData(path, false, null), UTF_8);
  }

  private static void create(String path, byte @Nullable [] data) throws Exception {
    zooKeeper.multi(List.of(createOp(path, data)));
  }

  private static void createWithChildren(String path, int children) throws Exception {
    List<Op> creates = new ArrayList<>(List.of(createOp(path, null)));
    for (int i = 0; i < children; i++) {
      creates.add(createOp(path + "/" + i, null));
    }
    for (int from = 0; from < creates.size(); from += 1_000) {
      zooKeeper.multi(creates.subList(from, Math.min(creates.size(), from + 1_000)));
    }
  }

  private static Op createOp(String path, byte @Nullable [] data) {
    return Op.create(path, data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
  }
}
