package io.castellan.server.accident;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import io.castellan.server.accident.CopySite.Command;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.http.AuthorizationHeader;
import io.castellan.server.lifecycle.Closer;
import io.castellan.testing.Await;
import io.castellan.testing.pubsub.BlockingMqtt;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.eclipse.paho.mqttv5.client.MqttClient;
import org.eclipse.paho.mqttv5.client.MqttConnectionOptions;
import org.eclipse.paho.mqttv5.client.persist.MemoryPersistence;
import org.eclipse.paho.mqttv5.common.MqttMessage;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * A promotion, a backup or a restore succeeds only if nothing is missing. Both clusters have ACLs,
 * SCRAM and AMQP. Each test has topics of its own.
 */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CompleteCopyTest {
  private static final String LOGIN =
      "org.apache.kafka.common.security.scram.ScramLoginModule required";

  private final Closer clusters = new Closer();
  private CopySite source;
  private CopySite target;
  private Path root;
  private Path store;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    root = directory;
    source = secured("source", false, "kafka.security.authorizer.AclAuthorizer");
    target = secured("target", true, "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
  }

  private CopySite secured(String name, boolean kraft, String authorizer) throws Exception {
    CopySite site = clusters.add(new CopySite(root.resolve(name), kraft, 1));
    Machine broker = Layouts.withAmqp(site.brokers).get(0);
    Stream.concat(site.site.withRole("controller").stream(), Stream.of(broker))
        .forEach(node ->
            node.config.putAll(
                Map.of(
                    "authorizer.class.name",
                    authorizer,
                    "super.users",
                    "User:ANONYMOUS;User:chief")));
    for (String key : List.of("listeners", "advertised.listeners")) {
      broker.config.computeIfPresent(
          key, (any, list) -> list + ",SASL_PLAINTEXT://" + Layouts.HOST + broker.port("sasl"));
    }
    broker.config.put(
        "listener.security.protocol.map",
        "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT");
    broker.config.put("sasl.enabled.mechanisms", "SCRAM-SHA-256");
    broker.config.put("listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config", LOGIN + ";");
    Stream.of("num.partitions", "replication.factor", "min.isr")
        .forEach(key -> broker.config.put("share.coordinator.state.topic." + key, "1"));
    return site.start();
  }

  @BeforeEach
  void newStore(@TempDir Path directory) {
    store = directory;
  }

  @AfterAll
  void stop() {
    clusters.close();
  }

  @Test
  void promotionNamesARefusedTopicButNotOneThatWasPromoted() throws Exception {
    for (String topic : List.of("move-early", "move-late", "move-refused")) {
      source.create(topic, "a", "b");
    }
    target.create("move-refused");
    try (Command running =
        mirror("--interval 0.2 --topic move.* --topic-config segment.ms=99999999")) {
      running.await("Following");
      target.expect("move-early", "0a 1b");
      target.expect("move-late", "0a 1b");
    }
    mirror("promote --wait 0 --topic move-early").expect(1, "[config:move-early]");
    mirror("promote --topic move-early --accept config:move*").expect(0);
    Await.eventually(() -> target.write("move-early", "c"));
    share("move-late", 1);
    acl(source, "User:intern", ResourceType.TOPIC, "move-late", AclPermissionType.DENY);
    target.deleteRecords("move-late", 1);

    String rest = " --topic move.* --topic-config segment.ms=99999999";
    String accept = " --accept topic:move-refused,records:move-late,acls";
    mirror("status" + rest).expect(1, accept + ",group:share-move-late\n");
    mirror("promote --wait 0" + rest).expect(1, "move-late-0 lacks offsets 0 to 0", accept + "\n");
    mirror("promote --accept move-refused" + rest).expect(2, "such as topic:orders");
    mirror("promote" + rest + accept).expect(0, "Promoted 1 topic");
    expectShare("move-late", 1);
  }

  @Test
  void backupNamesWhatItsUserCannotSeeAndOnlyAdministratorsGetCredentials() throws Exception {
    source.create("view-open", "a");
    source.create("view-secret", "a");
    source.commit("view-open", 1);
    String options = "--topic view.*" + asNewUser("view er", "secret");
    acl(source, "User:view er", ResourceType.TOPIC, "view-open", AclPermissionType.ALLOW);
    backup(options).expect(1, "--accept unread:topics,unread:groups,unread:acls\n");
    restore("--backup 1").expect(1, "--accept acls:unknown\n", "Nothing was restored");

    acl(source, "User:view er", ResourceType.CLUSTER, "kafka-cluster", AclPermissionType.ALLOW);
    backup(options).expect(1, "[topic:view-secret]", "[group:view-open]");
    acl(source, "User:view er", ResourceType.GROUP, "*", AclPermissionType.ALLOW);
    options += " --accept topic:view-secret";
    backup(options).expect(0, "only the names of the SCRAM users");
    restore("").expect(1, "Restored 1 topic", "[user:view+er]");

    backup(options + " --zookeeper " + Layouts.HOST + source.site.machines.get(0).port("client"))
        .expect(0);
    restore("").expect(0, "restored already");
    logIn(target, "view er", "secret");
  }

  @Test
  void stateComesBackAndNoPasswordIsReplaced() throws Exception {
    source.create("state", "a", "b");
    share("state", 1);
    createUser(source, "app", "secret");
    String asChief = asNewUser("chief", "old");
    createUser(target, "chief", "new");
    Map<String, String> parts = new HashMap<>(Collections.singletonMap("client-id", null));
    parts.put("user", "app");
    var entity = new ClientQuotaEntity(parts);
    source
        .admin
        .alterClientQuotas(
            List.of(
                new ClientQuotaAlteration(
                    entity, List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1e7)))))
        .all()
        .get();
    var quotas = Map.of(entity, Map.of("producer_byte_rate", 1e7));
    Await.eventually(() ->
        assertEquals(
            quotas, source.admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get()));
    backup("--topic state" + asChief).expect(0);
    restore("").expect(0);
    expectShare("state", 1);
    assertEquals(
        quotas, target.admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get());
    logIn(target, "app", "secret");
    logIn(target, "chief", "new");
    backup("--topic state").expect(0, "only the names of the SCRAM users"); // As ANONYMOUS.
  }

  @Test
  void topicKeepsItsDenialsWhenDeletedRenamedOrNotBackedUpAgain() throws Exception {
    source.create("pay-gone", "a");
    source.create("pay-kept", "a");
    source.create("pay-other");
    AclBinding gone =
        acl(source, "User:intern", ResourceType.TOPIC, "pay-gone", AclPermissionType.DENY);
    acl(source, "User:intern", ResourceType.TOPIC, "pay-kept", AclPermissionType.DENY);
    acl(source, "User:revoked", ResourceType.TOPIC, "pay-kept", AclPermissionType.ALLOW);
    backup("--topic pay.*").expect(0);
    source.admin.deleteAcls(List.of(gone.toFilter())).all().get();
    source.delete("pay-gone");
    backup("--topic pay-other").expect(0);
    restore("--as new.*").expect(0);
    assertEquals(List.of("DENY User:intern"), acls("new.pay-gone"));
    assertEquals(List.of("DENY User:intern"), acls("new.pay-kept"));

    try (CopySite open = new CopySite(root.resolve("open"), false, 1)) {
      String options = "--topic pay-kept --bootstrap-server " + open.start().bootstrap();
      restore(options).expect(1, "no authorizer", "--accept acls\n");
      assertEquals(Set.of(), open.admin.listTopics().names().get());
      restore(options + " --accept acls").expect(0);

      // Where no ACL means no limit, a permission protects too.
      open.brokers.get(0).stop();
      open.brokers
          .get(0)
          .config
          .putAll(
              Map.of(
                  "authorizer.class.name",
                  "kafka.security.authorizer.AclAuthorizer",
                  "allow.everyone.if.no.acl.found",
                  "true",
                  "super.users",
                  "User:ANONYMOUS"));
      open.start();
      restore(options + " --as guarded").expect(0, "Added 2 ACLs");
    }
  }

  @Test
  void denialThatABackupOfFormat1HasDroppedIsNamed() throws Exception {
    String denial =
        """
        {"resourceType":2,"resourceName":"legacy","resourcePatternType":3,"principal":"User:intern",
         "host":"*","operation":2,"permissionType":2}\
        """;
    Path manifests = Files.createDirectory(store.resolve("manifests"));
    for (int number = 1; number <= 2; number++) {
      byte[] json =
          """
          {"format":1,"number":%d,"timeMs":1,"finished":true,"clusterId":"c","extents":[],"problems":[],
           "topics":{"legacy":{"spec":{"origin":"c/legacy","partitions":1,"replicas":1,"config":{}},"since":1,"logs":{}}},
           "extras":{"groups":{},"acls":[%s],"znodes":[]}}\
          """
              .formatted(number, number == 1 ? denial : "")
              .getBytes(UTF_8);
      CRC32C crc = new CRC32C();
      crc.update(json);
      Files.write(manifests.resolve("%09d-%08x.json".formatted(number, crc.getValue())), json);
    }
    restore("").expect(1, "[acls:uncertain] The ACL DENY User:intern", "Nothing was restored");
    acl(target, "User:intern", ResourceType.TOPIC, "legacy", AclPermissionType.DENY);
    restore("").expect(0);
  }

  @Test
  void untilGivesTheStateOfThatTime() throws Exception {
    source.create("then", "a", "b");
    source.create("then-deleted", "a");
    source.commit("then", 1);
    backup("--topic then.*").expect(0);
    source.delete("then-deleted");
    backup("--topic then.*").expect(0);
    source.write("then", "c");
    source.create("then-young", "a");
    Instant time = Instant.now();
    Await.strictly(() -> System.currentTimeMillis() > time.toEpochMilli());
    backup("--topic then-young").expect(0);
    source.write("then", "d");
    source.commit("then", 4);
    source.set("then", "cleanup.policy", "compact");
    source.admin.createPartitions(Map.of("then", NewPartitions.increaseTo(2))).all().get();
    source.create("then-later", "a");
    var young = new TopicPartition("then-young", 0);
    source
        .admin
        .alterConsumerGroupOffsets("then", Map.of(young, new OffsetAndMetadata(1)))
        .all()
        .get();
    source.commit("then-young", 1);
    acl(source, "User:*", ResourceType.TOPIC, "then", AclPermissionType.DENY);
    backup("--topic then.*").expect(0);

    restore("--dry-run --verbose --until " + time)
        .expect(
            1,
            "then-0: offsets 0 to 2",
            "cut before offset 3",
            "then-0 at 1, then-young-0 at 0",
            "Group then-young is newer",
            "--accept acls:uncertain\n");
    restore("--dry-run --accept acls:uncertain --until " + time)
        .expect(0, "Would restore 2 topics");
    assertEquals(List.of(), topics("then"));
    restore("--accept acls:uncertain --until " + time).expect(0);
    assertEquals(List.of("then", "then-young"), topics("then"));
    assertEquals("0a 1b 2c", target.read("then"));
    assertEquals(
        List.of(1),
        target.admin.describeTopics(List.of("then")).allTopicNames().get().values().stream()
            .map(topic -> topic.partitions().size())
            .toList());
    target.expectCommitted("then", 1);
    target.expectConfig("then", "cleanup.policy", "delete");
    assertEquals(List.of(), acls("then"));
    restore("--topic then --backup 1").expect(1, "has other data");
  }

  @Test
  void recordsThatRetentionWouldDeleteAreNotRestoredSilently() throws Exception {
    source.create("aged");
    try (var producer = source.producer(Map.of())) {
      producer
          .send(new ProducerRecord<>("aged", 0, System.currentTimeMillis() - 7_200_000, "k", "v"))
          .get();
    }
    backup("--topic aged").expect(0);
    for (String limit :
        List.of("retention.ms=3600000", "retention.ms=7900000", "retention.bytes=0")) {
      restore("--topic-config " + limit).expect(1, "--accept retention:aged\n");
    }
    assertEquals(List.of(), topics("aged"));
    restore("--topic-config min.cleanable.dirty.ratio=0.50 --topic-config retention.ms=12000000")
        .expect(0, "All records of topic aged expire within");
  }

  @Test
  void damageClosesOnlyItsOwnTopicUntilItIsAccepted() throws Exception {
    source.create("bit-bad", "a");
    backup("--topic bit.*").expect(0);
    source.write("bit-bad", "b");
    source.create("bit-good", "a");
    source.commit("bit-bad", 1);
    backup("--topic bit.*").expect(0);
    try (var objects = Files.list(store.resolve("data/000000001"))) {
      Path object = objects.findAny().orElseThrow();
      Files.write(object, new byte[(int) Files.size(object)]);
    }
    restore("").expect(1, "--accept records:bit-bad\n", "refuse producers: bit-bad.");
    Await.eventually(() -> target.write("bit-good", "b"));
    assertThrows(ExecutionException.class, () -> target.write("bit-bad", "x"));
    restore("--accept records:bit-bad").expect(0);
    assertEquals(List.of("1b", "0a 1b"), List.of(target.read("bit-bad"), target.read("bit-good")));
    target.expectCommitted("bit-bad", 1);
  }

  /** A topic that exists has its denial, and one without a mark has its records and its group. */
  @Test
  void restoreCanBeKilledAtAnyTime() throws Exception {
    Random random = new Random(1);
    for (int round = 0; round < 3; round++) {
      String topic = "killed-" + round;
      source.create(topic, "a", "b");
      source.commit(topic, 1);
      acl(source, "User:intern", ResourceType.TOPIC, topic, AclPermissionType.DENY);
      backup("--topic " + topic).expect(0);
      var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
      boolean isOpen = false;
      for (int delayMs = 5; !isOpen; delayMs += 1 + random.nextInt(delayMs)) {
        assertTrue(delayMs < 60_000);
        Command killed = restore("");
        // Sleep to choose the moment of the kill.
        TimeUnit.MILLISECONDS.sleep(delayMs);
        killed.close();
        if (!topics(topic).isEmpty()) {
          assertEquals(List.of("DENY User:intern"), acls(topic));
          var mark =
              requireNonNull(
                      target.admin.describeConfigs(List.of(resource)).all().get().get(resource))
                  .get(TopicConfig.COPY_KEY);
          isOpen = mark == null;
        }
      }
      assertEquals("0a 1b", target.read(topic));
      target.expectCommitted(topic, 1);
      target.commit(topic, 2);
      restore("").expect(0);
      target.expectCommitted(topic, 2);
    }
  }

  @Test
  void fedQueueContinuesAtItsOldestUnfinishedRecord() throws Exception {
    source.admin.createTopics(List.of(new NewTopic("jobs", 2, (short) 1))).all().get();
    Machine.everyBroker(source.brokers).awaitTopic("jobs");
    try (Connection old = amqp(source);
        Connection fresh = amqp(target);
        var producer = source.producer(Map.of())) {
      Channel channel = old.createChannel();
      channel.queueDeclare("my work", true, false, false, Map.of("x-kafka-topic", "jobs"));
      // The first partition's unacknowledged jobs fill a page of the scan.
      for (int partition = 0; partition < 2; partition++) {
        for (int job = 0; job < 4; job++) {
          producer
              .send(
                  new ProducerRecord<>(
                      "jobs", partition, partition + "/" + job, "x".repeat(400_000)))
              .get();
          long tag = take(channel).getEnvelope().getDeliveryTag();
          if (job <= partition) {
            channel.basicAck(tag, false);
          }
        }
      }
      // A feed saves its offsets twice a second.
      Await.eventually(() -> {
        backup("--topic jobs" + management(source)).expect(0);
        restore("--dry-run" + management(target)).expect(0, "jobs at [1, 2]");
      });
      restore(management(target)).expect(0);
      Channel restored = fresh.createChannel();
      Set<String> jobs = new HashSet<>();
      while (jobs.size() < 5) {
        jobs.add(take(restored).getEnvelope().getRoutingKey());
      }
      assertEquals(Set.of("0/1", "0/2", "0/3", "1/2", "1/3"), jobs);
      target.delete("jobs");
      restore(management(target)).expect(1, "[queue:my+work]", "Nothing was restored");
    }
  }

  @Test
  void retainedMessagesComeBackUnlessTheTargetHasItsOwn() throws Exception {
    source.create("devices");
    // More than a page.
    String large = "x".repeat(1 << 20);
    MqttClient before = mqtt(source, "guest");
    assertEquals(201, manage(source, "guest", "PUT", "vhosts/plant", "").statusCode());
    manage(
        source,
        "guest",
        "PUT",
        "permissions/plant/guest",
        "{\"configure\":\".*\",\"write\":\".*\",\"read\":\".*\"}");
    retain(before, "large", large, null);
    retain(before, "a/lasting", "old", 3_600L);
    retain(before, "a/newer", "old", null);
    retain(mqtt(source, "plant:guest"), "a/lasting", "plant's", null);
    retain(mqtt(target, "guest"), "a/newer", "new", null);
    retain(before, "a/brief", "old", 3L);
    long expiredAtMs = System.currentTimeMillis() + 3_000;
    backup("--topic devices" + management(source))
        .expect(
            0,
            "5 retained MQTT messages",
            "leaves out the messages in classic and quorum queues",
            "MQTT sessions");
    Await.strictly(() -> System.currentTimeMillis() > expiredAtMs);

    restore("--topic devices" + management(target)).expect(0, "restored only without --topic");
    restore("--dry-run --accept user:*" + management(target))
        .await("Would restore up to 5 retained");
    restore(management(target))
        .await(
            "Restored 3 retained MQTT messages. The target had its own for 1, and 1 had expired.",
            "Restored AMQP's");
    assertEquals(Map.of("a/lasting", "old", "a/newer", "new"), retained(target));
    for (String vhost : List.of("plant", "%2F")) {
      String route = "mqtt/retained/" + vhost + "/get";
      String body = vhost.equals("plant") ? "{}" : "{\"after\":\"a/newer\"}";
      assertEquals(
          manage(source, "guest", "POST", route, body).body(),
          manage(target, "guest", "POST", route, body).body());
    }

    assertEquals(
        400,
        manage(target, "guest", "POST", "mqtt/retained/plant", "{\"messages\":[\"f////w==\"]}")
            .statusCode());
    manage(
        target,
        "guest",
        "PUT",
        "users/watcher",
        "{\"password\":\"guest\",\"tags\":\"monitoring\"}");
    for (String route : List.of("mqtt/retained/plant", "mqtt/retained/plant/get")) {
      assertTrue(
          manage(target, "watcher", "POST", route, "{}").body().contains("Not administrator"));
    }
  }

  private MqttClient mqtt(CopySite site, String user) throws Exception {
    var client =
        new MqttClient(
            "tcp://" + Layouts.HOST + site.brokers.get(0).port("mqtt"),
            UUID.randomUUID().toString(),
            new MemoryPersistence());
    var login = new MqttConnectionOptions();
    login.setUserName(user);
    login.setPassword("guest".getBytes(UTF_8));
    Await.eventually(() -> client.connect(login));
    clusters.<AutoCloseable>add(() -> {
      client.disconnect();
      client.close();
    });
    return client;
  }

  private static void retain(MqttClient client, String topic, String value, @Nullable Long seconds)
      throws Exception {
    var properties = new MqttProperties();
    properties.setMessageExpiryInterval(seconds);
    client.publish(topic, new MqttMessage(value.getBytes(UTF_8), 1, true, properties));
  }

  private static Map<String, String> retained(CopySite site) throws Exception {
    Map<String, String> found = new TreeMap<>();
    var address =
        new InetSocketAddress(InetAddress.getLoopbackAddress(), site.brokers.get(0).port("mqtt"));
    try (var client = new BlockingMqtt(address, true, 30_000)) {
      client.connect("reader", false);
      client.subscribe("a/#", 0);
      while (!found.containsKey("a/newer")) {
        BlockingMqtt.Packet packet = client.await(BlockingMqtt.PacketType.PUBLISH);
        found.put(packet.topic(), packet.payload());
      }
    }
    return found;
  }

  private static HttpResponse<String> manage(
      CopySite site, String user, String method, String path, String body) throws Exception {
    var request =
        HttpRequest.newBuilder(
                URI.create(
                    "http://" + Layouts.HOST + site.brokers.get(0).port("http") + "/api/" + path))
            .version(HttpClient.Version.HTTP_1_1)
            .header("Authorization", AuthorizationHeader.basic(user + ":guest"))
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    return HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private Command mirror(String options) {
    return new Command(
        "mirror", options + " --from " + source.bootstrap() + " --to " + target.bootstrap());
  }

  private Command backup(String options) {
    return new Command(
        "backup", "--to " + store + " --bootstrap-server " + source.bootstrap() + " " + options);
  }

  private Command restore(String options) {
    return new Command(
        "restore", "--from " + store + " --bootstrap-server " + target.bootstrap() + " " + options);
  }

  private List<String> topics(String prefix) throws Exception {
    return target.admin.listTopics().names().get().stream()
        .filter(name -> name.startsWith(prefix))
        .sorted()
        .toList();
  }

  private static AclBinding acl(
      CopySite site, String user, ResourceType type, String name, AclPermissionType permission)
      throws Exception {
    var acl =
        new AclBinding(
            new ResourcePattern(type, name, PatternType.LITERAL),
            new AccessControlEntry(user, "*", AclOperation.ALL, permission));
    site.admin.createAcls(List.of(acl)).all().get();
    Machine.everyBroker(site.brokers).awaitAcl(acl);
    return acl;
  }

  private List<String> acls(String topic) throws Exception {
    return target.admin.describeAcls(AclBindingFilter.ANY).values().get().stream()
        .filter(acl -> acl.pattern().name().equals(topic))
        .map(acl -> acl.entry().permissionType() + " " + acl.entry().principal())
        .toList();
  }

  /** Gives a topic of the source a share group with a config. */
  private void share(String topic, long offset) throws Exception {
    var group = new ConfigResource(ConfigResource.Type.GROUP, "share-" + topic);
    var edit =
        new AlterConfigOp(
            new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
    source.admin.incrementalAlterConfigs(Map.of(group, List.of(edit))).all().get();
    Machine.everyBroker(source.brokers).awaitConfig(group, "share.auto.offset.reset", "earliest");
    source
        .admin
        .alterShareGroupOffsets(group.name(), Map.of(new TopicPartition(topic, 0), offset))
        .all()
        .get();
  }

  private void expectShare(String topic, long offset) throws Exception {
    var group = new ConfigResource(ConfigResource.Type.GROUP, "share-" + topic);
    Machine.everyBroker(target.brokers).awaitConfig(group, "share.auto.offset.reset", "earliest");
    var offsets =
        target
            .admin
            .listShareGroupOffsets(Map.of(group.name(), new ListShareGroupOffsetsSpec()))
            .partitionsToOffsetInfo(group.name())
            .get();
    assertEquals(offset, requireNonNull(offsets.get(new TopicPartition(topic, 0))).startOffset());
  }

  private static Map<String, Object> createUser(CopySite site, String user, String password)
      throws Exception {
    var info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
    site.admin
        .alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(user, info, password)))
        .all()
        .get();
    Await.eventually(() -> logIn(site, user, password));
    return login(site, user, password);
  }

  /** Creates a user in the source, and returns the options that log in as it. */
  private String asNewUser(String user, String password) throws Exception {
    var lines =
        createUser(source, user, password).entrySet().stream().map(Object::toString).toList();
    return " --bootstrap-server "
        + sasl(source)
        + " --command-config "
        + Files.write(root.resolve("login.properties"), lines);
  }

  private static void logIn(CopySite site, String user, String password) throws Exception {
    try (Admin admin = Admin.create(login(site, user, password))) {
      admin.describeCluster().clusterId().get();
    }
  }

  private static Map<String, Object> login(CopySite site, String user, String password) {
    return Map.of(
        "bootstrap.servers",
        sasl(site),
        "security.protocol",
        "SASL_PLAINTEXT",
        "sasl.mechanism",
        "SCRAM-SHA-256",
        "sasl.jaas.config",
        "%s username=\"%s\" password=\"%s\";".formatted(LOGIN, user, password));
  }

  private static String sasl(CopySite site) {
    return Layouts.HOST + site.brokers.get(0).port("sasl");
  }

  private static String management(CopySite site) {
    return " --amqp http://" + Layouts.HOST + site.brokers.get(0).port("http");
  }

  private static Connection amqp(CopySite site) throws Exception {
    acl(site, "User:guest", ResourceType.TOPIC, "jobs", AclPermissionType.ALLOW);
    ConnectionFactory factory = new ConnectionFactory();
    factory.setUri("amqp://" + Layouts.HOST + site.brokers.get(0).port("amqp"));
    Await.eventually(() -> factory.newConnection().close());
    return factory.newConnection();
  }

  private static GetResponse take(Channel channel) throws Exception {
    Await.strictly(() -> channel.messageCount("my work") > 0);
    return channel.basicGet("my work", false);
  }
}
