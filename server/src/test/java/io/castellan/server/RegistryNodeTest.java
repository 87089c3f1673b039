package io.castellan.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.FindCoordinator;
import io.castellan.kafka.protocol.message.JoinGroup;
import io.castellan.kafka.protocol.message.LeaveGroup;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.auth.oauth.TestIdentityProvider;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.SchemaRegistryConfig;
import io.castellan.server.config.StandaloneRegistryConfig;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.kafka.metrics.PrometheusAddress;
import io.castellan.server.kafkaclient.ConditionalAppend;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.metrics.CastellanVersion;
import io.castellan.server.metrics.prometheus.PrometheusExposition;
import io.castellan.server.startup.ServerConfig;
import io.castellan.server.tls.TestKeyStoreGenerator;
import io.castellan.server.tool.cub.CubTool;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The schema registry of a single node in ZooKeeper mode. */
@Tag("slow")
class RegistryNodeTest {
  private static final String LISTENER = SchemaRegistryConfig.LISTENER;
  private static final String KEY =
      "{\"keytype\":\"SCHEMA\",\"subject\":\"old\",\"version\":1,\"magic\":1}";
  private static final String VALUE =
      "{\"subject\":\"old\",\"version\":1,\"id\":41,\"schema\":\"\\\"int\\\"\"}";

  private final int zooKeeperPort = FreePorts.free();
  private final int kafkaPort = FreePorts.free();
  private final int port = FreePorts.free();
  private final RegistryClient registry = RegistryClient.of(port);
  private final Map<String, Object> client = Map.of("bootstrap.servers", "127.0.0.1:" + kafkaPort);
  private final Map<String, String> config = new HashMap<>(Map.of(LISTENER, "127.0.0.1:" + port));

  @TempDir Path directory;

  private Node start() throws Exception {
    config.putIfAbsent("listeners", "PLAINTEXT://127.0.0.1:" + kafkaPort);
    config.put("zookeeper.connect", "127.0.0.1:" + zooKeeperPort);
    config.put("log.dirs", directory.resolve("logs").toString());
    config.put("offsets.topic.replication.factor", "1");
    config.put("offsets.topic.num.partitions", "3");
    config.put("group.initial.rebalance.delay.ms", "0");
    return Node.start(
        ZooCfg.of(
            Map.of(
                "dataDir",
                directory.resolve("zk").toString(),
                "clientPort",
                Integer.toString(zooKeeperPort),
                "clientPortAddress",
                "127.0.0.1",
                "admin.enableServer",
                "false"),
            Map.of()),
        BrokerConfig.of(config));
  }

  private static LogCluster cluster(Node node) {
    return Objects.requireNonNull(node.broker()).logCluster();
  }

  private void produce(String key, String value) throws Exception {
    try (var producer =
        new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>("_schemas", key, value)).get();
    }
  }

  private static void assertRefused(int code, String reason, JsonNode response) {
    assertEquals(code, response.path("error_code").asInt(), response::toString);
    assertTrue(response.path("message").asText().contains(reason), response::toString);
  }

  @Test
  void servesGoodRequestsAndRefusesBadOnes() throws Exception {
    long usedBefore = StateBudget.PROCESS.used(StateKind.SCHEMAS);
    try (Node node = start()) {
      assertTrue(node.startupSummary().contains("The schema registry is at " + registry.url()));
      assertEquals("[]", registry.get("/subjects"));
      assertEquals(1, registry.id("a", "A"));
      assertEquals(2, registry.id("b", "B"));
      assertEquals("[\"a\",\"b\"]", registry.get("/subjects"));
      HttpResponse<String> missing = registry.send("GET", "/schemas/ids/3", "");
      assertEquals(404, missing.statusCode());
      assertEquals("{\"error_code\":40403,\"message\":\"Schema 3 not found\"}", missing.body());
      assertEquals(
          List.of("application/vnd.schemaregistry.v1+json"),
          missing.headers().allValues("Content-Type"));
      assertRefused(
          40301,
          "another site",
          registry.with("Origin", "http://other.invalid").register("c", "C"));
      assertEquals(
          400, registry.send("POST", "/subjects/c/versions", "[".repeat(1 << 20)).statusCode());

      // With its escaped quotes, this schema's record is beyond max.message.bytes.
      String doc = "\\\"".repeat(500_000);
      String large =
          JsonMappers.object().put("schema", "{\"type\":\"int\",\"x\":\"" + doc + "\"}").toString();
      assertEquals(200, registry.send("POST", "/subjects/large/versions", large).statusCode());
      assertTrue(registry.get("/schemas/ids/3/schema").contains(doc));

      String metrics =
          PrometheusExposition.scrape(List.of(Objects.requireNonNull(node.broker()).metrics()))
              .text();
      assertTrue(metrics.contains("castellan_schema_registry_subjects 3"), metrics);
      assertTrue(StateBudget.PROCESS.used(StateKind.SCHEMAS) > usedBefore + doc.length());
    }
    assertEquals(usedBefore, StateBudget.PROCESS.used(StateKind.SCHEMAS));
  }

  private static Node startStandalone(RegistryClient address, String key, int storePort)
      throws Exception {
    return startStandalone(
        Map.of("listeners", address.url(), "kafkastore." + key, "127.0.0.1:" + storePort));
  }

  private static Node startStandalone(Map<String, String> keys) throws Exception {
    return Node.startEmbedded(
        ServerConfig.ofRegistry(
            StandaloneRegistryConfig.ofVariables(keys, Map.of(), name -> name, warning -> {}),
            List.of()));
  }

  @Test
  @SuppressWarnings("try")
  void standaloneRegistriesWaitForTheBrokerOutliveItAndWriteBesideItsRegistry() throws Exception {
    List<RegistryClient> all =
        List.of(RegistryClient.of(FreePorts.free()), RegistryClient.of(FreePorts.free()), registry);
    Map<Integer, String> names = new ConcurrentHashMap<>();
    ExecutorService threads = Executors.newCachedThreadPool();
    try (Closer standalone = new Closer()) {
      standalone.add(threads::shutdownNow);
      List<Future<Node>> waiting =
          List.of(
              threads.submit(() -> startStandalone(all.get(0), "bootstrap.servers", kafkaPort)),
              threads.submit(() -> startStandalone(all.get(1), "connection.url", zooKeeperPort)));
      for (String round : List.of("A", "B")) {
        try (Node broker = start()) {
          for (Future<Node> node : waiting) {
            assertNull(standalone.add(node.get()).broker());
          }
          waiting = List.of();
          List<Future<?>> writes = new ArrayList<>();
          for (int i = 0; i < 30; i++) {
            String name = round + i;
            RegistryClient writer = all.get(i % 3);
            writes.add(threads.submit(() -> assertNull(names.put(writer.id(name, name, 3), name))));
          }
          for (Future<?> write : writes) {
            write.get();
          }
          all.forEach(reader -> assertServes(reader, names));
        }
        assertServes(all.get(0), names);
      }
    }
    assertEquals(60, Collections.max(names.keySet()));
  }

  @Test
  void ineligibleStandaloneRegistryServesHttpsAndMetricsAndWritesOnlyAfterAnother()
      throws Exception {
    Path store = TestKeyStoreGenerator.make(directory.resolve("keys.p12"), "CN=sr", "ip:127.0.0.1");
    RegistryClient secure = overTls(store, true);
    RegistryClient eligible = RegistryClient.of(FreePorts.free());
    int metricsPort = FreePorts.free();
    config.remove(LISTENER);
    try (Closer nodes = new Closer()) {
      nodes.add(start());
      nodes.add(startStandalone(eligible, "bootstrap.servers", kafkaPort));
      System.setProperty(PrometheusAddress.PORT_PROPERTY, Integer.toString(metricsPort));
      nodes.add(
          startStandalone(
              Map.of(
                  "listeners",
                  secure.url(),
                  "kafkastore.bootstrap.servers",
                  "127.0.0.1:" + kafkaPort,
                  "leader.eligibility",
                  "false",
                  "ssl.client.auth",
                  "true",
                  "ssl.keystore.location",
                  store.toString(),
                  "ssl.keystore.password",
                  TestKeyStoreGenerator.PASSWORD,
                  "ssl.truststore.location",
                  store.toString(),
                  "ssl.truststore.password",
                  TestKeyStoreGenerator.PASSWORD)));

      assertEquals(200, secure.send("HEAD", "/subjects", "").statusCode());
      assertThrows(CompletionException.class, () -> overTls(store, false).get("/subjects"));
      assertRefused(42205, "leader.eligibility=false", secure.register("b", "B"));
      assertEquals(1, eligible.id("a", "A"));
      assertEquals(2, secure.id("b", "B"));
      String metrics = RegistryClient.of(metricsPort).get("/metrics");
      assertTrue(metrics.contains("castellan_schema_registry_subjects 2"), metrics);
    } finally {
      System.clearProperty(PrometheusAddress.PORT_PROPERTY);
    }
  }

  private static void assertServes(RegistryClient reader, Map<Integer, String> names) {
    names.forEach((id, name) ->
        assertTrue(reader.get("/schemas/ids/" + id + "/schema").contains('"' + name + '"'), name));
  }

  @Test
  @SuppressWarnings("try")
  void cubReportsWhetherTheServersAreReady() throws Exception {
    String kafka = "127.0.0.1:" + kafkaPort;
    String zooKeeper = "127.0.0.1:" + zooKeeperPort;
    assertCub(1, zooKeeper, "zk-ready", zooKeeper, "0");
    assertCub(1, kafka, "kafka-ready", "-b", kafka, "1", "0");
    assertCub(2, "either -b or -z", "kafka-ready", "1", "0");
    assertCub(2, "SECONDS", "zk-ready", zooKeeper);
    try (Node node = start()) {
      assertCub(0, "[]", "zk-ready", zooKeeper + "/absent", "60");
      assertCub(0, "[]", "kafka-ready", "1", "60", "-b", "INTERNAL://" + kafka);
      assertCub(0, "[]", "kafka-ready", "-z", zooKeeper, "1", "60");
      assertCub(1, "expected 2 brokers, but found 1", "kafka-ready", "-b", kafka, "2", "1");
    }
  }

  private static void assertCub(int exitCode, String error, String... arguments)
      throws InterruptedException {
    List<String> errors = new ArrayList<>();
    assertEquals(exitCode, CubTool.run(List.of(arguments), errors::add), errors::toString);
    assertTrue(errors.toString().contains(error), errors::toString);
  }

  @Test
  void servesAsConfluentsFileSays() throws Exception {
    RegistryClient second = RegistryClient.of(FreePorts.free());
    Path file =
        Files.write(
            directory.resolve("schema-registry.properties"),
            List.of(
                "listeners=" + registry.url() + "," + second.url(),
                "schema.compatibility.level=full_transitive",
                "access.control.allow.origin=http://ui.invalid"));
    config.remove(LISTENER);
    config.put(SchemaRegistryConfig.FILE, file.toString());
    try (Node node = start()) {
      assertTrue(
          node.startupSummary().toString().contains(registry.url() + " and " + second.url()));
      assertEquals("{\"compatibilityLevel\":\"FULL_TRANSITIVE\"}", second.get("/config"));
      String clusterId = Objects.requireNonNull(BrokerConfig.of(config).storedClusterId());
      assertTrue(registry.get("/v1/metadata/id").contains("\"kafka-cluster\":\"" + clusterId));
      assertTrue(registry.get("/v1/metadata/version").contains(CastellanVersion.TEXT));
      assertRefused(
          415, "Media Type", registry.with("Content-Type", "text/xml").register("a", "A"));

      RegistryClient page = registry.with("Origin", "http://ui.invalid");
      assertEquals(1, page.id("a", "A"));
      assertEquals(2, page.id("b", "B"));
      for (String method : List.of("OPTIONS", "GET")) {
        HttpResponse<String> response = page.send(method, "/subjects", "");
        assertEquals(2, response.statusCode() / 100);
        assertEquals(
            List.of("http://ui.invalid"),
            response.headers().allValues("Access-Control-Allow-Origin"));
      }
      assertEquals(403, page.send("DELETE", "/subjects/a", "").statusCode());
      assertRefused(
          40301,
          "another site",
          registry.with("Origin", "http://other.invalid").register("c", "C"));
    }
  }

  @Test
  void onlyAMarkedBatchIsAppendedConditionally() throws Exception {
    try (Node node = start();
        KafkaSender plain = cluster(node).client(cluster(node).brokerId(), "any");
        KafkaSender legacy =
            cluster(node).client(cluster(node).brokerId(), ConditionalAppend.LEGACY_CLIENT_ID)) {
      produce(KEY, VALUE);
      assertEquals("NONE 1", append(legacy, batch(0)));
      assertEquals("INVALID_RECORD -1", append(plain, batch(2)));
      assertEquals("OFFSET_OUT_OF_RANGE -1", append(plain, ConditionalAppend.at(0, batch(0))));
      assertEquals("OFFSET_OUT_OF_RANGE -1", append(plain, ConditionalAppend.at(3, batch(0))));
      assertEquals("NONE 2", append(plain, ConditionalAppend.at(2, batch(0))));
      assertEquals("OFFSET_OUT_OF_RANGE -1", append(legacy, batch(2)));
      assertEquals("NONE 3", append(legacy, batch(3)));

      var stored = plain.send(TopicCalls.fetch(new TopicCalls.From("_schemas", 0, 2, 1))).get();
      assertEquals(0, new RecordBatch().wrap(stored.batches(), 0).partitionLeaderEpoch());
    }
  }

  @Test
  void conditionalAppendNeedsClusterAction() throws Exception {
    config.put("authorizer.class.name", "kafka.security.authorizer.AclAuthorizer");
    config.put("allow.everyone.if.no.acl.found", "true");
    try (Node node = start();
        Admin admin = Admin.create(client);
        KafkaSender writer =
            cluster(node).client(cluster(node).brokerId(), ConditionalAppend.LEGACY_CLIENT_ID)) {
      assertEquals(1, registry.id("a", "A"));
      var resource =
          new ResourcePattern(ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL);
      var onlyAlter =
          new AccessControlEntry(
              "User:ANONYMOUS", "*", AclOperation.ALTER, AclPermissionType.ALLOW);
      admin.createAcls(List.of(new AclBinding(resource, onlyAlter))).all().get();
      Await.strictly(
          "the ACL", () -> !admin.describeAcls(AclBindingFilter.ANY).values().get().isEmpty());

      for (ByteBuf batch :
          List.of(ConditionalAppend.at(0, batch(0)), ConditionalAppend.at(2, batch(0)), batch(2))) {
        assertEquals("CLUSTER_AUTHORIZATION_FAILED -1", append(writer, batch));
      }
      assertRefused(50001, "needs ClusterAction", registry.register("b", "B"));
      assertEquals("NONE 2", append(writer, batch(0)));
    }
  }

  private static ByteBuf batch(long baseOffset) {
    ByteBuf batch = Unpooled.buffer();
    new RecordBatchBuilder(batch)
        .baseOffset(baseOffset)
        .append(System.currentTimeMillis(), KEY.getBytes(UTF_8), VALUE.getBytes(UTF_8))
        .finish();
    return batch;
  }

  private static String append(KafkaSender broker, ByteBuf batch) throws Exception {
    var result = broker.send(TopicCalls.produce("_schemas", 0, batch, 10_000)).get();
    return ErrorCode.forCode(result.errorCode()) + " " + result.baseOffset();
  }

  @Test
  @SuppressWarnings("try")
  void topicHasAReplicaInEachRack() throws Exception {
    config.putAll(
        Map.of("broker.id", "1", "broker.rack", "a", "controlled.shutdown.enable", "false"));
    try (Node node = start();
        Node second = startBroker(2, "a");
        Node third = startBroker(3, "b");
        Node fourth = startBroker(4, "c")) {
      Await.strictly("the brokers", () -> cluster(node).liveBrokers().size() == 4);
      assertEquals(1, registry.id("a", "A"));
      List<Integer> replicas = cluster(node).partitions("_schemas").get(0).replicas();
      assertEquals(3, replicas.size());
      assertTrue(replicas.containsAll(List.of(3, 4)), replicas::toString);
    }
  }

  @Test
  @SuppressWarnings("try")
  void topicIsCreatedBesideACordonedBroker() throws Exception {
    String controller = "127.0.0.1:" + FreePorts.free();
    config.put(KraftConfig.QUORUM_TYPE, "raft");
    config.put("log.dirs", directory.resolve("1").toString());
    config.putAll(
        Map.of(
            "node.id",
            "1",
            "process.roles",
            "broker,controller",
            "controller.listener.names",
            "CONTROLLER",
            "controller.quorum.voters",
            "1@" + controller,
            "listeners",
            "PLAINTEXT://127.0.0.1:" + FreePorts.free() + ",CONTROLLER://" + controller));
    try (Node node = Node.start(KraftConfig.of(config))) {
      config.remove(LISTENER);
      config.put("log.dirs", directory.resolve("2").toString());
      config.put("listeners", "PLAINTEXT://127.0.0.1:" + kafkaPort);
      config.putAll(Map.of("node.id", "2", "process.roles", "broker", "cordoned.log.dirs", "*"));
      try (Node second = Node.start(KraftConfig.of(config))) {
        Await.strictly(
            "the cordon",
            () ->
                cluster(node).liveBrokers().contains(2)
                    && cluster(node).registration(2).cordoned());
        assertEquals(1, registry.id("a", "A"));
        assertEquals(List.of(1), cluster(node).partitions("_schemas").get(0).replicas());
        assertTrue(node.health().canStop().get().losesQuorum());
        assertEquals(StopVerdict.SAFE, second.health().canStop().get());
      }
    }
  }

  private Node startBroker(int id, String rack) throws Exception {
    Map<String, String> own = new HashMap<>(config);
    own.remove(LISTENER);
    own.put("broker.id", Integer.toString(id));
    own.put("broker.rack", rack);
    own.put("listeners", "PLAINTEXT://127.0.0.1:" + FreePorts.free());
    own.put("log.dirs", directory.resolve("logs" + id).toString());
    return Node.start(null, BrokerConfig.of(own));
  }

  @Test
  @SuppressWarnings("try")
  void takesOverATopicOnceTheOtherRegistryHasStopped() throws Exception {
    try (Node node = start();
        Admin admin = Admin.create(client)) {
      admin.createTopics(List.of(new NewTopic("_schemas", 1, (short) 1))).all().get();
      Await.strictly("the topic", () -> !cluster(node).partitions("_schemas").isEmpty());
      assertRefused(50001, "cleanup.policy=delete", registry.register("new", "N"));
      cluster(node).configure("_schemas", Map.of("cleanup.policy", "compact")).get();

      produce(KEY, VALUE);
      assertEquals("\"int\"", registry.get("/schemas/ids/41/schema"));
      assertRefused(42205, "has written to it", registry.register("new", "N"));
    }
    try (Node node = start();
        KafkaSender other = cluster(node).client(cluster(node).brokerId())) {
      String member = joinAsRegistry(other);
      assertRefused(42205, "member of group schema-registry", registry.register("new", "N"));
      other
          .send(
              KafkaCall.of(
                      new LeaveGroup.Request("schema-registry", member, List.of()),
                      LeaveGroup.Response.class)
                  .versions(0, 2))
          .get();
      assertEquals(42, registry.id("new", "N"));

      try (Admin admin = Admin.create(client)) {
        admin.deleteTopics(List.of("_schemas")).all().get();
      }
      Await.strictly("the schemas to go", () -> registry.get("/subjects").equals("[]"));
      assertEquals(43, registry.id("new", "M"));
    }
  }

  private static String joinAsRegistry(KafkaSender broker) throws Exception {
    var find = new FindCoordinator.Request("schema-registry", (byte) 0, List.of());
    Await.strictly(
        "the coordinator",
        () ->
            broker
                    .send(KafkaCall.of(find, FindCoordinator.Response.class).versions(0, 3))
                    .get()
                    .errorCode()
                == 0);
    var protocols = List.of(new JoinGroup.Request.Protocol("v0", Bytes.EMPTY));
    var join =
        new JoinGroup.Request("schema-registry", 60_000, 60_000, "", null, "sr", protocols, null);
    String[] member = {""};
    Await.strictly(
        "the group",
        () -> {
          var joined =
              broker.send(KafkaCall.of(join, JoinGroup.Response.class).versions(2, 3)).get();
          member[0] = joined.memberId();
          return joined.errorCode() == 0;
        });
    return member[0];
  }

  @Test
  @SuppressWarnings("try")
  void securedClusterNeedsAKafkaLoginAndAppliesAcls() throws Exception {
    Path keys =
        TestKeyStoreGenerator.make(directory.resolve("keys.p12"), "CN=carol", "ip:127.0.0.1");
    config.put(
        "listeners",
        "PLAINTEXT://127.0.0.1:%d,SASL_PLAINTEXT://127.0.0.1:%d"
            .formatted(kafkaPort, FreePorts.free()));
    config.put("sasl.enabled.mechanisms", "GSSAPI");
    String refusal = assertThrows(ConfigException.class, this::start).toString();
    assertTrue(refusal.contains("nobody could log in"), refusal);

    String mechanism = "listener.name.sasl_plaintext.%s.sasl.jaas.config";
    config.put("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,OAUTHBEARER");
    config.put(mechanism.formatted("plain"), "PlainLoginModule required user_alice=\"a:1\";");
    config.put(mechanism.formatted("scram-sha-256"), "ScramLoginModule required;");
    config.put(mechanism.formatted("oauthbearer"), "OAuthBearerLoginModule required;");
    config.put("castellan.initial.scram.users", "bob=b");
    config.put("authorizer.class.name", "kafka.security.authorizer.AclAuthorizer");
    config.put("super.users", "User:ANONYMOUS;User:bob");
    config.put(LISTENER, "https://127.0.0.1:" + port);
    config.put("listener.name.registry.ssl.client.auth", "requested");
    config.put("listener.name.registry.ssl.principal.mapping.rules", "RULE:CN=(.*)/$1/");
    for (String store : List.of("keystore", "truststore")) {
      config.put("listener.name.registry.ssl." + store + ".location", keys.toString());
      config.put(
          "listener.name.registry.ssl." + store + ".password", TestKeyStoreGenerator.PASSWORD);
    }
    assertEquals(List.of(), BrokerConfig.of(config).report().unknown());
    try (Node node = start();
        Admin admin = Admin.create(client)) {
      RegistryClient nobody = overTls(keys, false);
      RegistryClient alice = nobody.with("Authorization", "Basic " + base64("alice:a:1"));
      assertRefused(40101, "Log in", nobody.register("orders-value", "A"));
      assertTrue(
          nobody.send("GET", "/subjects", "").headers().firstValue("WWW-Authenticate").isPresent());
      for (String wrong :
          List.of(
              "Basic " + base64("alice:b"),
              "Basic " + base64("bob:a"),
              "Basic " + base64("bob:"),
              "Basic !",
              "Bearer x",
              "x")) {
        assertRefused(
            40101, "wrong", nobody.with("Authorization", wrong).register("orders-value", "A"));
      }
      assertEquals(
          1, nobody.with("Authorization", "Basic " + base64("bob:b")).id("pay-value", "P"));
      assertRefused(40301, "WRITE on topic orders", alice.register("orders-value", "A"));
      assertRefused(40301, "User:carol", overTls(keys, true).register("orders-value", "A"));
      String token =
          base64("{\"alg\":\"none\"}")
              + "."
              + base64("{\"sub\":\"dave\",\"exp\":99999999999}")
              + ".";
      assertRefused(
          40301,
          "User:dave",
          nobody
              .with("Authorization", "Bearer " + token.replace("=", ""))
              .register("orders-value", "A"));

      var write =
          new AccessControlEntry(
              "User:alice", "127.0.0.1", AclOperation.WRITE, AclPermissionType.ALLOW);
      admin
          .createAcls(
              List.of(
                  new AclBinding(
                      new ResourcePattern(ResourceType.TOPIC, "orders", PatternType.LITERAL),
                      write)))
          .all()
          .get();
      Await.strictly("the ACL", () -> alice.register("orders-value", "A").has("id"));
      assertEquals("[\"orders-value\"]", alice.get("/subjects"));
      assertEquals(403, alice.send("GET", "/schemas/ids/1", "").statusCode());

      // The grant for imported files in docs/reference/schema-registry.md. Apache Kafka 3.9 refuses
      // the slash too.
      Function<String, Future<Void>> grant =
          prefix ->
              admin
                  .createAcls(
                      List.of(
                          new AclBinding(
                              new ResourcePattern(ResourceType.TOPIC, prefix, PatternType.PREFIXED),
                              write)))
                  .all();
      String slash = assertThrows(ExecutionException.class, grant.apply("shop/")::get).toString();
      assertTrue(slash.contains("ends before the slash"), slash);
      assertRefused(40301, "topic shop/money.proto", alice.register("shop%2Fmoney.proto", "M"));
      grant.apply("shop").get();
      Await.strictly("the prefixed ACL", () -> alice.register("shop%2Fmoney.proto", "M").has("id"));
    }
  }

  @Test
  @SuppressWarnings("try")
  void clientsOfStrimzisHandlersLogIn() throws Exception {
    config.put(
        "listeners",
        "PLAINTEXT://127.0.0.1:%d,SASL_PLAINTEXT://127.0.0.1:%d"
            .formatted(kafkaPort, FreePorts.free()));
    config.put("sasl.enabled.mechanisms", "PLAIN,OAUTHBEARER,SCRAM-SHA-256");
    config.put("castellan.initial.scram.users", "bob=b");
    String prefix = "listener.name.sasl_plaintext.";
    String strimzi = "io.strimzi.kafka.oauth.server.";
    config.put(
        prefix + "oauthbearer.sasl.server.callback.handler.class",
        strimzi + "JaasServerOauthValidatorCallbackHandler");
    config.put(
        prefix + "plain.sasl.server.callback.handler.class",
        strimzi + "plain.JaasServerOauthOverPlainValidatorCallbackHandler");
    try (TestIdentityProvider provider = new TestIdentityProvider()) {
      for (String mechanism : List.of("plain", "oauthbearer", "scram-sha-256")) {
        config.put(
            prefix + mechanism + ".sasl.jaas.config",
            """
            Module required oauth.jwks.endpoint.uri="%s" oauth.token.endpoint.uri="%s"
              oauth.check.issuer=false oauth.check.access.token.type=false
              oauth.check.audience=true oauth.client.id=kafka;\
            """
                .formatted(provider.url("/jwks"), provider.url("/token")));
      }
      try (Node node = start()) {
        for (String right :
            List.of(
                "Bearer " + provider.token("ann"),
                "Basic " + base64("app:" + TestIdentityProvider.SECRET),
                "Basic " + base64("bob:b"))) {
          assertEquals("[]", registry.with("Authorization", right).get("/subjects"));
        }
        assertEquals(0, provider.tokenRequests("bob"));
        for (String wrong :
            List.of("Bearer " + provider.token("wrong-audience"), "Basic " + base64("app:guess"))) {
          assertRefused(40101, "wrong", registry.with("Authorization", wrong).register("a", "A"));
        }
      }
    }
  }

  private RegistryClient overTls(Path file, boolean withCertificate) throws Exception {
    char[] password = TestKeyStoreGenerator.PASSWORD.toCharArray();
    KeyStore store = KeyStore.getInstance(file.toFile(), password);
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(store, password);
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(withCertificate ? keys.getKeyManagers() : null, trust.getTrustManagers(), null);
    return new RegistryClient(
        HttpClient.newBuilder().sslContext(tls).build(), "https://127.0.0.1:" + port, Map.of());
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }
}
