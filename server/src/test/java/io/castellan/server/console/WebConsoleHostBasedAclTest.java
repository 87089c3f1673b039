package io.castellan.server.console;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.HostPort;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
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

/**
 * Tests that Kafka ACLs for the console's address grant nothing to clients elsewhere. Alice may
 * read a topic from the console's address only, and Bob from any. Neither may describe ACLs.
 */
@Timeout(120)
class WebConsoleHostBasedAclTest {
  private static final String TOPIC = "/api/v1/topics/orders";
  private static final String REFUSAL = "ACLs depend on the host";
  private static final String NO_CREDENTIALS = "";
  private static final String ADMIN_CREDENTIALS =
      "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required"
          + " username=admin password=\"admin-secret\";";

  private static WebConsoleTestNode node;

  @TempDir private Path configDirectory;

  @BeforeAll
  static void startSecuredNode(@TempDir Path directory) throws Exception {
    node = WebConsoleTestNode.secured(directory, Map.of());
    try (Admin admin = node.admin()) {
      admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1))).all().get();
      admin
          .createAcls(
              List.of(read("alice", "127.0.0.1"), read("admin", "127.0.0.1"), read("bob", "*")))
          .all()
          .get();
    }
    WebConsoleTestClient alice = node.clientOf("alice");
    Await.strictly(() -> alice.get(TOPIC).status() == 200);
  }

  @AfterAll
  static void stopNode() {
    node.close();
  }

  @Test
  void remoteUserIsRefusedIfAnAclAllowsOnlyTheConsoleAddress() {
    WebConsoleTestClient alice = remote(node.consolePort(), "alice");

    alice.get(TOPIC + "/messages").expect(403).expectText(REFUSAL);
    alice.get("/metrics").expect(403).expectText(REFUSAL);
    alice.api("DELETE", "/topics/orders", "").expect(403).expectText(REFUSAL);
    String page = alice.logIn("alice", "alice-secret").get("/").expect(403).body();
    assertFalse(page.contains("orders"), "the refusal must not reveal the ACL");
  }

  @Test
  void localUsersSuperUsersAndUsersWithoutHostAclsAreAccepted() {
    node.clientOf("alice").get(TOPIC).expect(200);
    remote(node.consolePort(), "admin").get(TOPIC).expect(200);
    remote(node.consolePort(), "bob").get(TOPIC).expect(200);
  }

  @Test
  void standaloneConsoleDescribesAclsWithItsOwnCredentials() throws IOException {
    try (ConsoleServer console = standalone(ADMIN_CREDENTIALS, Map.of())) {
      remote(console.address().getPort(), "alice").get(TOPIC).expect(403).expectText(REFUSAL);
      remote(console.address().getPort(), "bob").get(TOPIC).expect(200);
    }
  }

  @Test
  void standaloneConsoleRefusesRemoteUsersIfItCannotDescribeAcls() throws IOException {
    for (String credentials : List.of(NO_CREDENTIALS, ADMIN_CREDENTIALS.replace("secret", "old"))) {
      try (ConsoleServer console = standalone(credentials, Map.of())) {
        remote(console.address().getPort(), "bob")
            .get(TOPIC)
            .expect(403)
            .expectText("castellan.console.command.config");
      }
    }
  }

  @Test
  void remoteUserIsAcceptedWhenHostAclCheckIsDisabled() throws IOException {
    Map<String, String> config = Map.of("castellan.console.kafka.host.acl.check.enabled", "false");
    try (ConsoleServer console = standalone(NO_CREDENTIALS, config)) {
      remote(console.address().getPort(), "alice").get(TOPIC).expect(200);
    }
  }

  /** Returns a client whose requests appear to come through a proxy, and so not from loopback. */
  private static WebConsoleTestClient remote(int port, String user) {
    return new WebConsoleTestClient(port)
        .withBasicAuth(user, user + "-secret")
        .withHeader("X-Forwarded-For", "127.0.0.1");
  }

  private ConsoleServer standalone(String credentials, Map<String, String> overrides)
      throws IOException {
    Path commandConfig =
        Files.writeString(
            configDirectory.resolve("client.properties"),
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n" + credentials);
    Map<String, String> entries = new HashMap<>(overrides);
    entries.put(ConsoleConfig.LISTENER, "127.0.0.1:0");
    entries.put("castellan.console.command.config", commandConfig.toString());
    List<HostPort> servers = List.of(HostPort.parse("bootstrap", node.bootstrapServers(), 0));
    return ConsoleServer.start(
        ConsoleConfig.standalone(entries, servers, null), LocalServerStatusProvider.NONE);
  }

  private static AclBinding read(String user, String host) {
    return new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, "orders", PatternType.LITERAL),
        new AccessControlEntry("User:" + user, host, AclOperation.READ, AclPermissionType.ALLOW));
  }
}
