package io.castellan.server.console.web;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.server.console.WebConsoleTestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the console under a proxy's path. The requests are those that the proxy would forward. */
@Timeout(120)
class PathPrefixTest {
  private static final String PREFIX = "/ops/kafka";
  private static final String URL_ATTRIBUTE =
      "\\s(?:href|src|srcset|action|formaction|hx-(?:get|post|put|patch|delete)|data-[a-z-]*(?:url|source))=";

  private static WebConsoleTestNode node;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    node = WebConsoleTestNode.secured(directory, Map.of());
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void everyAddressInATemplateGoesThroughThePrefix() throws Exception {
    Pattern bare =
        Pattern.compile(
            URL_ATTRIBUTE + "(?!\"(?:#|\\$\\{page\\.(?:link|apiLink|clusterLink|asset)\\()).*");
    assertTrue(bare.matcher("<a href=\"/topics\">").find());
    assertEquals(List.of(), matches("modules/console/src/main/jte", bare), "Use ${page.link(…)}");
  }

  @Test
  void scriptsAndStyleSheetsHaveNoAbsolutePaths() throws Exception {
    Pattern absolute = Pattern.compile("(?:[\"'`]|url\\()/[a-z]{2}.*");
    assertTrue(absolute.matcher("fetch(`/api/v1/topics`)").find());
    assertEquals(
        List.of(),
        matches("modules/console/src/main/resources/io/castellan/server/console/static", absolute));
  }

  @Test
  void everyPageLinksOnlyToAddressesUnderThePrefix() {
    WebConsoleTestClient admin = node.clientOf("admin");
    admin.api("POST", "/topics", Map.of("name", "orders")).expect(200);
    admin.api("POST", "/topics/orders/messages", Map.of("value", "v")).expect(200);
    WebConsoleTestClient browser = proxied(node.client().logIn("admin", "admin-secret"));

    Set<String> seen = new HashSet<>(Set.of("/"));
    Deque<String> pending = new ArrayDeque<>(List.of("/", "/missing"));
    Pattern address = Pattern.compile("(" + URL_ATTRIBUTE + ")\"([^#\"][^\"]*)\"");
    while (!pending.isEmpty()) {
      String page = pending.remove();
      for (Matcher link = address.matcher(browser.get(page).body()); link.find(); ) {
        assertTrue(link.group(2).startsWith(PREFIX + "/"), page + link.group());
        String path = link.group(2).substring(PREFIX.length()).replace("&amp;", "&");
        assertFalse(path.startsWith(PREFIX), page + link.group());
        if (link.group(1).endsWith("href=") && seen.add(path.split("\\?", 2)[0])) {
          pending.add(path);
        }
      }
    }

    assertTrue(
        seen.containsAll(List.of("/topics/orders/messages/0/0", "/zookeeper/watches")),
        seen::toString);
    assertEquals(
        PREFIX + "/api/v1", proxied(admin).api("/openapi.json").at("/servers/0/url").asText());
  }

  @Test
  void redirectsAndCookiesStayUnderThePrefix() {
    WebConsoleTestClient.Response visit = proxied(node.client()).get("/topics");
    assertEquals(PREFIX + "/login?next=%2Ftopics", visit.header("Location"));
    assertEquals("no-store", visit.header("Cache-Control"));
    assertEquals(PathPrefix.HEADER, visit.header("Vary"));
    assertEquals(
        PREFIX + "/login",
        proxied(node.client()).withHeader("HX-Request", "true").get("/").header("HX-Redirect"));

    WebConsoleTestClient.Response login = logIn("/topics?search=/../");
    assertEquals(PREFIX + "/topics?search=/../", login.header("Location"));
    assertTrue(login.header("Set-Cookie").contains("; Path=" + PREFIX + ";"));
    for (String outside : List.of("/../../other", "/%2E./other", "/..\\other", "//other")) {
      assertEquals(PREFIX + "/", logIn(outside).header("Location"));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "//other",
        "//",
        "/\\other",
        "https://other",
        "other",
        "/a/../other",
        "/%2e%2E/other",
        "/a;Domain=other",
        "/\"><other",
        "/a?other",
        "/a b",
        "/a,//other",
        "/%other"
      })
  void invalidPrefixIsRefusedAndNotRepeated(String prefix) {
    WebConsoleTestClient.Response response =
        node.client().withHeader(PathPrefix.HEADER, prefix).get("/").expect(400);
    response.expectText("X-Forwarded-Prefix must be a path");
    assertFalse((response.body() + response.headers()).contains("other"));
  }

  @Test
  void prefixesOfRealProxiesAreAccepted() {
    assertEquals("", PathPrefix.parse("/"));
    assertEquals("/kafka", PathPrefix.parse("/kafka/"));
    assertEquals("/a/b", PathPrefix.parse("/a, /b/"));
    assertEquals("/user/a@b.c/svc:8048/%C3%A9", PathPrefix.parse("/user/a@b.c/svc:8048/%C3%A9"));
    assertNull(PathPrefix.parse("/a".repeat(200)));
  }

  private static WebConsoleTestClient.Response logIn(String next) {
    return proxied(node.client())
        .submit("/login", "/login", Map.of("user", "admin", "secret", "admin-secret", "next", next))
        .expect(303);
  }

  private static WebConsoleTestClient proxied(WebConsoleTestClient client) {
    return client.withHeader(PathPrefix.HEADER, PREFIX);
  }

  private static List<String> matches(String directory, Pattern pattern) throws Exception {
    List<String> found = new ArrayList<>();
    try (Stream<Path> files = Files.walk(Path.of(directory))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        pattern
            .matcher(Files.readString(file))
            .results()
            .forEach(match -> found.add(file + ":" + match.group()));
      }
    }
    return found;
  }
}
