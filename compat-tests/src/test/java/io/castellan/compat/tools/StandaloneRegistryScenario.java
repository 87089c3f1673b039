package io.castellan.compat.tools;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.message.JoinGroup;
import io.castellan.kafka.protocol.message.LeaveGroup;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.StandaloneRegistryConfig;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.kafkaclient.BlockingKafkaClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.schemas.registry.core.RegistryJson;
import io.castellan.server.service.StandaloneRegistryService;
import io.castellan.testing.FreePorts;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Three standalone registries race for ids and versions, and Apache's consumer reads the result.
 */
final class StandaloneRegistryScenario implements AutoCloseable {
  /** The user, its password, the topic and the group. */
  private static final String NAME = "standalone-registry";

  private static final int WRITES = 60;

  private final SecuredCluster cluster;
  private final Closer resources = new Closer();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  StandaloneRegistryScenario(SecuredCluster cluster) {
    this.cluster = cluster;
  }

  void run(Path directory) throws Exception {
    createUser();
    List<String> urls = List.of(start(), start(), start());
    Random random = new Random(1);
    Map<String, CompletableFuture<JsonNode>> writes = new HashMap<>();
    for (int i = 0; i < WRITES; i++) {
      writes.put(
          schema(i), register(urls.get(random.nextInt(3)), "s" + random.nextInt(2), schema(i), 5));
    }
    Map<Integer, String> acknowledged = new TreeMap<>();
    writes.forEach((schema, pending) -> {
      JsonNode response = pending.join();
      assertTrue(response.has("id"), response::toString);
      assertNull(acknowledged.put(response.path("id").asInt(), response.path("version") + schema));
    });
    useCommands(urls.get(0), directory);
    acknowledged.put(WRITES + 1, "1\"string\"");
    joinAsConfluentsRegistry();
    JsonNode refusal = register(urls.get(0), "s0", schema(WRITES), 0).join();
    assertTrue(refusal.toString().matches(".*42205.*member of group.*"), refusal::toString);
    assertEquals(acknowledged, readTopic());
  }

  private void useCommands(String url, Path directory) throws Exception {
    String registry = "--schema-registry=" + url;
    Path file = Files.writeString(directory.resolve("word.avsc"), "\"string\"");
    cluster.succeed("topic", "create", "words");
    cluster.succeed("schema", "create", "words-value", file.toString(), registry);
    var sent =
        cluster.run(
            SecuredCluster.ADMIN,
            "\"tea\"\n",
            "produce",
            "words",
            "-p0",
            "--value-format=schema",
            registry);
    assertEquals(0, sent.exitCode(), sent::err);
    assertEquals("\"tea\"\n", cluster.succeed("consume", "words", "--exit", registry));
    var partition = new TopicPartition("words", 0);
    try (var consumer =
        new KafkaConsumer<>(
            cluster.clientConfig(), new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      assertArrayEquals(
          new byte[] {0, 0, 0, 0, WRITES + 1, 6, 't', 'e', 'a'},
          consumer.poll(Duration.ofMinutes(1)).iterator().next().value());
    }
  }

  private void createUser() throws Exception {
    List<AclBinding> acls = new ArrayList<>(List.of(allow(ResourceType.GROUP, AclOperation.READ)));
    Stream.of(
            AclOperation.READ,
            AclOperation.WRITE,
            AclOperation.CREATE,
            AclOperation.DESCRIBE_CONFIGS)
        .forEach(operation -> acls.add(allow(ResourceType.TOPIC, operation)));
    cluster.admin().createAcls(acls).all().get();
    var scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
    cluster
        .admin()
        .alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(NAME, scram, NAME)))
        .all()
        .get();
  }

  private static AclBinding allow(ResourceType type, AclOperation operation) {
    return new AclBinding(
        new ResourcePattern(type, NAME, PatternType.LITERAL),
        new AccessControlEntry("User:" + NAME, "*", operation, AclPermissionType.ALLOW));
  }

  private String start() throws Exception {
    String url = "http://127.0.0.1:" + FreePorts.free();
    Map<String, String> keys = new HashMap<>(Map.of("listeners", url, "kafkastore.topic", NAME));
    keys.put("schema.registry.group.id", NAME);
    keys.put("schema.compatibility.level", "none");
    cluster
        .clientConfig(NAME, NAME)
        .forEach((key, value) -> keys.put("kafkastore." + key, value.toString()));
    var config =
        StandaloneRegistryConfig.ofVariables(keys, Map.of(), key -> key, warning -> fail(warning));
    resources.add(new StandaloneRegistryService(config)).start();
    return url;
  }

  private static String schema(int number) {
    return "{\"type\":\"fixed\",\"name\":\"N" + number + "\",\"size\":1}";
  }

  /** Retries a 5xx, as Confluent's clients do. */
  private CompletableFuture<JsonNode> register(
      String url, String subject, String schema, int retries) {
    var body =
        HttpRequest.BodyPublishers.ofString(JsonMappers.object().put("schema", schema).toString());
    var request =
        HttpRequest.newBuilder(URI.create(url + "/subjects/" + subject + "/versions")).POST(body);
    return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofByteArray())
        .thenCompose(response ->
            response.statusCode() >= 500 && retries > 0
                ? register(url, subject, schema, retries - 1)
                : CompletableFuture.completedFuture(RegistryJson.parse(response.body())));
  }

  private void joinAsConfluentsRegistry() throws Exception {
    var protocols = List.of(new JoinGroup.Request.Protocol("v0", Bytes.EMPTY));
    var join = new JoinGroup.Request(NAME, 60_000, 60_000, "", null, "sr", protocols, null);
    var broker = new HostPort("127.0.0.1", cluster.nodes().port(1));
    var config = new BrokerClientConfig(NAME, 60_000, 60_000, 1 << 20);
    NettyTransport transport = resources.add(NettyTransport.open(NAME, 1));
    var client =
        resources.add(new BlockingKafkaClient(transport, Codecs.interpreted(), broker, config));
    var joined = client.send(KafkaCall.of(join, JoinGroup.Response.class).versions(2, 3));
    assertEquals(0, joined.errorCode());
    var leave = new LeaveGroup.Request(NAME, joined.memberId(), List.of());
    resources.add(() -> client.send(KafkaCall.of(leave, LeaveGroup.Response.class).versions(1, 2)));
  }

  private Map<Integer, String> readTopic() {
    Map<Integer, String> stored = new TreeMap<>();
    Set<JsonNode> keys = new HashSet<>();
    var partition = new TopicPartition(NAME, 0);
    try (var consumer =
        new KafkaConsumer<>(
            cluster.clientConfig(), new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(List.of(partition));
      long end = consumer.position(partition);
      for (consumer.seek(partition, 0); consumer.position(partition) < end; ) {
        for (var record : consumer.poll(Duration.ofSeconds(1))) {
          JsonNode key = RegistryJson.parse(record.key());
          if (!key.path("keytype").asText().equals("NOOP")) {
            JsonNode value = RegistryJson.parse(record.value());
            assertTrue(keys.add(key), key::toString);
            assertNull(
                stored.put(
                    value.path("id").asInt(), key.path("version") + value.path("schema").asText()));
          }
        }
      }
    }
    return stored;
  }

  @Override
  public void close() {
    resources.close();
  }
}
