package io.castellan.server.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the console's login and its request checks on a broker with SASL and ACLs. */
@Timeout(120)
class WebConsoleSecurityTest {
  private static WebConsoleTestNode node;

  @BeforeAll
  static void startSecuredNode(@TempDir Path directory) throws Exception {
    node =
        WebConsoleTestNode.secured(
            directory, Map.of("castellan.console.allowed.hosts", "kafka.example"));
    try (Admin admin = node.admin()) {
      admin
          .createTopics(
              List.of(new NewTopic("shared", 1, (short) 1), new NewTopic("payroll", 1, (short) 1)))
          .all()
          .get();
      admin
          .createAcls(
              List.of(
                  new AclBinding(
                      new ResourcePattern(ResourceType.TOPIC, "shared", PatternType.LITERAL),
                      new AccessControlEntry(
                          "User:alice", "*", AclOperation.READ, AclPermissionType.ALLOW))))
          .all()
          .get();
    }
  }

  @AfterAll
  static void stopNode() {
    node.close();
  }

  @Test
  void visitorWithoutLoginGetsOnlyHealthChecksAndTheLoginPage() {
    WebConsoleTestClient visitor = node.client();

    assertEquals(
        "/login?next=%2Ftopics%3Fsearch%3Dx",
        visitor.get("/topics?search=x").expect(303).header("Location"));
    assertTrue(
        visitor.get("/api/v1/topics").expect(401).header("WWW-Authenticate").startsWith("Basic"));
    visitor.api("POST", "/topics", Map.of("name", "intruder")).expect(401);
    visitor.get("/metrics").expect(401);
    visitor.get("/health/ready").expect(200);
    visitor.get("/login").expect(200).expectText("Log in");
  }

  @Test
  void wrongPasswordIsRejected() {
    node.client().withBasicAuth("alice", "guess").get("/api/v1/topics").expect(401);
    node.client()
        .submit("/login", "/login", Map.of("user", "alice", "secret", "guess"))
        .expect(401)
        .expectText("Kafka did not accept");
  }

  @Test
  void userSeesAndChangesOnlyWhatTheAclsAllow() {
    WebConsoleTestClient alice = node.clientOf("alice");

    assertEquals(List.of("shared"), alice.api("/topics").findValuesAsText("name"));
    assertEquals(List.of(), node.clientOf("bob").api("/topics").findValuesAsText("name"));
    alice.get("/api/v1/topics/payroll").expect(403);
    alice.api("DELETE", "/topics/shared", "").expect(403).expectText("ACLs do not allow");
    node.clientOf("admin").get("/api/v1/topics/shared").expect(200);
  }

  @Test
  void metricsRequireDescribePermissionOnTheCluster() {
    node.clientOf("alice").get("/metrics").expect(403);
    node.clientOf("admin").get("/metrics").expect(200).expectText("jvm_");
  }

  @Test
  void scramUserLogsIn() throws Exception {
    try (Admin admin = node.admin()) {
      ScramCredentialInfo info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
      admin
          .alterUserScramCredentials(
              List.of(new UserScramCredentialUpsertion("carol", info, "c:1")))
          .all()
          .get();
    }
    WebConsoleTestClient carol = node.client().withBasicAuth("carol", "c:1");
    // Retry the login, because the broker loads a new SCRAM credential only shortly after
    // acknowledging the update.
    Await.strictly(() -> carol.get("/api/v1/topics").status() != 401);
    assertEquals(0, carol.api("/topics").at("/topics/total").asInt());
  }

  @Test
  void sessionCookieStopsWorkingAfterLogout() {
    WebConsoleTestClient browser = node.client();
    String cookie =
        browser
            .submit("/login", "/login", Map.of("user", "alice", "secret", "alice-secret"))
            .header("Set-Cookie");
    assertTrue(cookie.contains("HttpOnly") && cookie.contains("SameSite=Lax"), cookie);
    WebConsoleTestClient withCopiedCookie =
        node.client().withHeader("Cookie", cookie.split(";", 2)[0]);
    withCopiedCookie.get("/topics").expect(200).expectText("shared");

    browser.submit("/topics", "/logout", Map.of()).expect(303);

    withCopiedCookie.get("/topics").expect(303);
  }

  @Test
  void sessionCookieIsSecureIfAProxyTerminatesTls() {
    String host = "127.0.0.1:" + node.consolePort();

    assertTrue(loginCookie("Origin", "https://" + host).endsWith("; Secure"));
    assertTrue(loginCookie("X-Forwarded-Proto", "https, http").endsWith("; Secure"));
    assertTrue(loginCookie("Forwarded", "for=192.0.2.1;proto=https").endsWith("; Secure"));
    assertFalse(loginCookie("Origin", "http://" + host).contains("Secure"));
    assertFalse(loginCookie("X-Forwarded-Proto", "http").contains("Secure"));
  }

  private static String loginCookie(String header, String value) {
    return node.client()
        .withHeader(header, value)
        .submit("/login", "/login", Map.of("user", "alice", "secret", "alice-secret"))
        .expect(303)
        .header("Set-Cookie");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"//other.example/", "/\\other.example", "https://other.example/", "/a\r\nX: y"})
  void loginNeverRedirectsToAnotherSite(String next) {
    Map<String, String> form = Map.of("user", "alice", "secret", "alice-secret", "next", next);

    assertEquals(
        "/", node.client().submit("/login", "/login", form).expect(303).header("Location"));
  }

  @Test
  void rejectsPostWithoutCsrfTokenOrFromAnotherOrigin() {
    WebConsoleTestClient admin = node.client().logIn("admin", "admin-secret");
    String form = "application/x-www-form-urlencoded";

    admin.send("POST", "/topics", form, "name=forged").expect(403);
    admin.send("POST", "/topics", form, "name=forged&_csrf=guess").expect(403);
    admin.send("POST", "/api/v1/topics", form, "name=forged").expect(415);
    admin.send("POST", "/api/v1/topics", "text/plain", "{\"name\":\"forged\"}").expect(415);
    admin
        .withHeader("Origin", "http://127.0.0.1:1")
        .api("POST", "/topics", Map.of("name", "forged"))
        .expect(403);

    node.clientOf("admin").get("/api/v1/topics/forged").expect(404);
  }

  @Test
  void allowsCrossSiteLinksButRejectsCrossSiteImageRequests() {
    WebConsoleTestClient browser = node.client().withHeader("Sec-Fetch-Site", "cross-site");

    browser.withHeader("Sec-Fetch-Dest", "document").get("/login").expect(200);
    browser.withHeader("Sec-Fetch-Dest", "image").get("/login").expect(403);
  }

  @Test
  void unknownHostNameIsRefusedToPreventDnsRebinding() throws IOException {
    assertTrue(statusLine("rebound.example").contains(" 403 "));
    assertTrue(statusLine("localhost.rebound.example:8048").contains(" 403 "));
    for (String host : List.of("localhost:8048", "KAFKA.example", "[::1]:8048", "192.0.2.1")) {
      assertTrue(statusLine(host).contains(" 200 "), host);
    }
  }

  @Test
  void pagesForbidInlineScriptsAndFraming() {
    String policy = node.client().get("/login").header("Content-Security-Policy");

    assertTrue(
        policy.contains("default-src 'none'") && policy.contains("frame-ancestors 'none'"), policy);
    assertFalse(policy.contains("unsafe"), policy);
  }

  /** Uses a socket, because the JDK's HTTP client does not allow setting the Host header. */
  private static String statusLine(String hostHeader) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.consolePort())) {
      String request =
          "GET /login HTTP/1.1\r\nHost: " + hostHeader + "\r\nConnection: close\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .findFirst()
          .orElse("");
    }
  }
}
