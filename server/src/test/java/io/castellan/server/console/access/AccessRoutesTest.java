package io.castellan.server.console.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.server.console.WebConsoleTestNode;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the console's ACL, SCRAM and quota pages, checking the results with Apache's clients. */
@Timeout(120)
class AccessRoutesTest {
  private static WebConsoleTestNode node;
  private static Admin admin;
  private static WebConsoleTestClient api;
  private static WebConsoleTestClient browser;

  @BeforeAll
  static void startSecuredNode(@TempDir Path directory) throws Exception {
    node = WebConsoleTestNode.secured(directory, Map.of());
    admin = node.admin();
    api = node.clientOf("admin");
    browser = node.client().logIn("admin", "admin-secret");
  }

  @AfterAll
  static void stopNode() {
    admin.close();
    node.close();
  }

  @Test
  void aclsAreCreatedFilteredAndDeletedOneByOne() throws Exception {
    api.api(
            "POST",
            "/access/acls",
            Map.of(
                "principal",
                "User:<b>carol",
                "operations",
                List.of("READ", "WRITE"),
                "resourceType",
                "TOPIC",
                "patternType",
                "PREFIXED",
                "resourceName",
                "orders-"))
        .expect(200);

    JsonNode matching = api.api("/access/acls?appliesTo=orders-eu&search=CAROL");
    assertEquals(List.of("READ", "WRITE"), matching.findValuesAsText("operation"));
    assertEquals(0, api.api("/access/acls?appliesTo=payroll").at("/acls/total").asInt());
    assertEquals(0, api.api("/access/acls?resourceType=group").at("/acls/total").asInt());
    assertFalse(browser.get("/access").expectText("User:&lt;b&gt;carol").body().contains("<b>"));

    api.api("DELETE", "/access/acls", matching.at("/acls/items/0")).expect(200);
    api.api("DELETE", "/access/acls", matching.at("/acls/items/0")).expect(404);
    assertEquals(
        List.of("PREFIXED orders- ALLOW WRITE"),
        admin.describeAcls(AclBindingFilter.ANY).values().get().stream()
            .filter(acl -> acl.entry().principal().equals("User:<b>carol"))
            .map(acl ->
                "%s %s %s %s"
                    .formatted(
                        acl.pattern().patternType(),
                        acl.pattern().name(),
                        acl.entry().permissionType(),
                        acl.entry().operation()))
            .toList());
  }

  @Test
  void scramUserCanBeCreatedGivenNewPasswordAndDeleted() throws Exception {
    for (String password : List.of("first", "zwëite")) {
      browser
          .submit(
              "/access/users",
              "/access/users",
              Map.of(
                  "_method",
                  "PUT",
                  "name",
                  "dave",
                  "mechanism",
                  "SCRAM-SHA-256",
                  "password",
                  password))
          .expect(303);
    }

    Await.strictly(() -> authenticates("dave", "zwëite"));
    assertFalse(authenticates("dave", "first"));
    browser.get("/access/users").expect(200).expectText("dave");

    api.api("DELETE", "/access/users", Map.of("name", "dave", "mechanism", "SCRAM-SHA-256"))
        .expect(200);
    Await.strictly(() -> !authenticates("dave", "zwëite"));
  }

  @Test
  void setsAndRemovesQuotasForNamedAndDefaultEntities() throws Exception {
    api.api(
            "PUT",
            "/access/quotas",
            Map.of(
                "user",
                "<b>erin",
                "defaultClientId",
                true,
                "key",
                "producer_byte_rate",
                "value",
                2048))
        .expect(200);
    api.api(
            "PUT",
            "/access/quotas",
            Map.of("defaultIp", true, "key", "connection_creation_rate", "value", 5000))
        .expect(200);

    Map<String, String> erin = new HashMap<>(Map.of("user", "<b>erin"));
    erin.put("client-id", null);
    assertEquals(
        Map.of(
            new ClientQuotaEntity(erin), Map.of("producer_byte_rate", 2048.0),
            new ClientQuotaEntity(Collections.singletonMap("ip", null)),
                Map.of("connection_creation_rate", 5000.0)),
        admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get());
    assertFalse(browser.get("/access/quotas").expectText("2.0 KiB/s").body().contains("<b>"));

    for (JsonNode quota : api.api("/access/quotas").at("/quotas/items")) {
      browser
          .submit(
              "/access/quotas",
              "/access/quotas",
              Map.of(
                  "_method",
                  "DELETE",
                  "_confirmed",
                  "true",
                  "entity",
                  quota.get("entity").toString(),
                  "key",
                  quota.get("key").asText()))
          .expect(303);
    }
    assertEquals(Map.of(), admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get());
  }

  @Test
  void invalidAclUserOrQuotaRequestReturnsHttp400WithReason() {
    api.api(
            "POST",
            "/access/acls",
            Map.of("principal", "carol", "operations", List.of("READ"), "resourceType", "CLUSTER"))
        .expect(400)
        .expectText("such as User:alice");
    api.api(
            "POST",
            "/access/acls",
            Map.of(
                "principal", "User:carol", "operations", List.of("READ"), "resourceType", "TOPIC"))
        .expect(400)
        .expectText("resource name must not be empty");
    api.api(
            "PUT",
            "/access/users",
            Map.of(
                "name",
                "x",
                "mechanism",
                "SCRAM-SHA-512",
                "password",
                "p",
                "iterations",
                2_000_000_000))
        .expect(400)
        .expectText("from 4096 to 16384");
    api.api("PUT", "/access/quotas", Map.of("key", "producer_byte_rate", "value", 1))
        .expect(400)
        .expectText("A quota applies to a user");
    api.api("PUT", "/access/quotas", Map.of("user", "x", "key", "producer_byte_rate", "value", -1))
        .expect(400)
        .expectText("greater than 0");
    api.api("PUT", "/access/quotas", Map.of("user", "..", "key", "producer_byte_rate", "value", 1))
        .expect(400)
        .expectText("not valid znode names");
  }

  @Test
  void planWarnsOfTopicsThatTheUserCannotSee() throws Exception {
    WebConsoleTestClient bob = node.clientOf("bob");
    String plan = "/api/v1/brokers/reassignments/plan";
    AclBinding describe =
        new AclBinding(
            new ResourcePattern(ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL),
            new AccessControlEntry(
                "User:bob", "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW));
    admin.createTopics(List.of(new NewTopic("hidden", 1, (short) 1))).all().get();
    admin.createAcls(List.of(describe)).all().get();
    try {
      Await.strictly(() -> bob.get(plan).body().contains("the plan leaves them out"));
      assertEquals(0, api.get(plan).expect(200).json().get("warnings").size());
    } finally {
      admin.deleteAcls(List.of(describe.toFilter())).all().get();
      Await.strictly(() -> bob.get(plan).status() == 403);
    }
  }

  @Test
  void userWithoutAclsGetsHttp403FromAdminRoutes() {
    WebConsoleTestClient bob = node.clientOf("bob");

    for (String path :
        List.of(
            "/access/acls",
            "/access/users",
            "/access/quotas",
            "/brokers/1/clients",
            "/brokers/1/configs",
            "/brokers/reassignments",
            "/brokers/reassignments/plan")) {
      bob.get("/api/v1" + path).expect(403);
    }
    bob.api(
            "POST",
            "/access/acls",
            Map.of(
                "principal", "User:bob", "operations", List.of("ALL"), "resourceType", "CLUSTER"))
        .expect(403);
    bob.api(
            "PUT",
            "/access/users",
            Map.of("name", "admin", "mechanism", "SCRAM-SHA-256", "password", "p"))
        .expect(403);
    bob.api("PUT", "/access/quotas", Map.of("user", "bob", "key", "producer_byte_rate", "value", 1))
        .expect(403);
    bob.api("POST", "/brokers/reassignments", Map.of("planId", "0")).expect(403);
    assertEquals(0, bob.api("/brokers").at("/brokers/0/logDirs").size());
  }

  private static boolean authenticates(String user, String password) throws InterruptedException {
    Map<String, Object> config = node.clientConfig();
    config.put("sasl.mechanism", "SCRAM-SHA-256");
    config.put(
        "sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\";"
            .formatted(user, password));
    try (Admin client = Admin.create(config)) {
      client.describeCluster().clusterId().get();
      return true;
    } catch (ExecutionException e) {
      assertInstanceOf(SaslAuthenticationException.class, e.getCause());
      return false;
    }
  }
}
