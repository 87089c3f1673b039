package io.castellan.server.accident;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.accident.CopySite.Command;
import io.castellan.server.accident.ManagedService.Brand;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.ClientSecurityInitializer;
import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.kafkaclient.RequestBatches;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.net.NettyTransport;
import io.castellan.testing.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Copies from imitations of managed services. Each test has topics of its own. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ManagedSourcesTest {
  private static final int SESSION_MS = 3_000;
  private static final String APACHE = "org.apache.kafka.common.security.";
  private static final String AWS = "software.amazon.msk.auth.iam.";

  private final Closer clusters = new Closer();
  private final Properties original = (Properties) System.getProperties().clone();
  private Closer running = new Closer();
  private CopySite source;
  private CopySite target;
  private Path root;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    root = directory;
    System.setProperty("aws.disableEc2Metadata", "true");
    System.setProperty("aws.configFile", "/dev/null");
    System.setProperty("aws.sharedCredentialsFile", "/dev/null");
    System.setProperty("aws.accessKeyId", "AKID");
    System.setProperty("aws.secretAccessKey", "hunter2");
    System.setProperty("aws.region", "eu-west-1");
    source = clusters.add(new CopySite(root.resolve("source"), true, 1));
    Machine broker = source.brokers.get(0);
    for (String key : List.of("listeners", "advertised.listeners")) {
      broker.config.merge(
          key, ",SASL_PLAINTEXT://" + Layouts.HOST + broker.port("sasl"), String::concat);
    }
    String prefix = "listener.name.sasl_plaintext.";
    broker.config.putAll(
        Map.of(
            "listener.security.protocol.map",
            "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
            "sasl.enabled.mechanisms",
            "PLAIN,SCRAM-SHA-256,OAUTHBEARER",
            "connections.max.reauth.ms",
            Integer.toString(SESSION_MS),
            prefix + "plain.sasl.jaas.config",
            APACHE + "plain.PlainLoginModule required user_u=p;",
            prefix + "scram-sha-256.sasl.jaas.config",
            APACHE + "scram.ScramLoginModule required;",
            prefix + "oauthbearer.sasl.jaas.config",
            APACHE + "oauthbearer.OAuthBearerLoginModule required;"));
    broker.config.put("log.cleaner.backoff.ms", "100");
    target = clusters.add(new CopySite(root.resolve("target"), true, 1));
    for (CopySite site : List.of(source, target)) {
      for (String key : List.of("num.partitions", "replication.factor", "min.isr")) {
        site.brokers.get(0).config.put("share.coordinator.state.topic." + key, "1");
      }
      site.start();
    }
  }

  @AfterEach
  void killCommands() {
    running.close();
    running = new Closer();
  }

  @AfterAll
  void stop() {
    clusters.close();
    System.getProperties().keySet().removeIf(key -> key.toString().matches("(aws|software)\\..*"));
    System.getProperties().putAll(original);
    System.setProperty("aws.disableEc2Metadata", "true"); // A login may outlive a failed test.
  }

  private Command run(String line) {
    return running.add(new Command("", line));
  }

  static Stream<Arguments> services() {
    String plain =
        "sasl.mechanism=PLAIN\nsasl.jaas.config="
            + APACHE
            + "plain.PlainLoginModule required username=\"$ConnectionString\" password=\"Endpoint=sb://a/;SharedAccessKey=b=\";";
    return Stream.of(
        Arguments.of("hub", Brand.EVENT_HUBS, plain, "$ConnectionString\0Endpoint=sb://a/;"),
        Arguments.of("cloud", Brand.CONFLUENT_CLOUD, plain, "Key=b="),
        Arguments.of(
            "iam",
            Brand.MSK_SERVERLESS,
            """
            sasl.mechanism=AWS_MSK_IAM
            sasl.jaas.config=%1$sIAMLoginModule required;
            sasl.client.callback.handler.class=%1$sIAMClientCallbackHandler\
            """
                .formatted(AWS),
            "/eu-west-1/kafka-cluster/aws4_request"),
        Arguments.of(
            "bearer",
            Brand.MSK_SERVERLESS,
            """
            sasl.mechanism=OAUTHBEARER
            sasl.jaas.config=%2$soauthbearer.OAuthBearerLoginModule required;
            sasl.login.callback.handler.class=%1$sIAMOAuthBearerLoginCallbackHandler
            sasl.client.callback.handler.class=%1$sIAMOAuthBearerLoginCallbackHandler\
            """
                .formatted(AWS, APACHE),
            "Bearer "
                + Base64.getUrlEncoder()
                    .encodeToString("https://kafka.eu-west-1.".getBytes(UTF_8))));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("services")
  void isReadMirroredAndBackedUp(String topic, Brand brand, String login, String token)
      throws Exception {
    var service = running.add(new ManagedService(brand, source));
    Path file =
        Files.writeString(
            root.resolve(topic + ".properties"),
            "bootstrap.servers="
                + service.address()
                + "\nsecurity.protocol=SASL_PLAINTEXT\n"
                + login);
    source.create(topic, "a", "b");
    source.set(topic, "retention.ms", "86400000");
    source.commit(topic, 1);
    run("topic list --command-config " + file).expect(0, topic);
    run("topic describe " + topic + " --command-config " + file).expect(0, "86400000");
    run("health --command-config " + file).expect(0);
    assertTrue(service.logins.get(0).contains(token), service.logins::toString);

    String both = " --topic " + topic + " --from-config " + file + " --to " + target.bootstrap();
    Command mirror = run("mirror --interval 0.2" + both).await("Following 1");
    target.expect(topic, "0a 1b");
    source.write(topic, "c");
    run("mirror promote --wait 20" + both).expect(0);
    mirror.expect(0);

    Path backups = Files.createDirectory(root.resolve(topic));
    service.missing.add(ApiKey.DESCRIBE_CLIENT_QUOTAS);
    run("backup --topic " + topic + " --to " + backups + " --command-config " + file)
        .expect(0, "cannot list their quotas");
    run("restore --as *-restored --from " + backups + " --bootstrap-server " + target.bootstrap())
        .expect(0);
    target.expectCommitted(topic, 1);
    for (String copy : List.of(topic, topic + "-restored")) {
      assertEquals("0a 1b 2c", target.read(copy));
      target.expectConfig(copy, "retention.ms", "86400000");
    }
  }

  @Test
  void topicWithoutAConfigKeepsItsRecordsAndMustBeAccepted() throws Exception {
    var service = running.add(new ManagedService(Brand.EVENT_HUBS, source));
    source.create("bare", "a");
    String both = " --topic bare --from " + service.address() + " --to " + target.bootstrap();
    service.configError = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    run("mirror" + both).expect(1, "Cannot describe the config of topic bare");

    service.missing.add(ApiKey.DESCRIBE_CONFIGS);
    run("mirror" + both).await("does not tell the config");
    target.expect("bare", "0a");
    target.expectConfig("bare", "retention.ms", "-1");
    run("mirror status" + both).expect(1, "[config:bare]");
    run("mirror status --accept config:bare" + both).expect(0);
  }

  @Test
  void sessionsThatExpireUnderARequestAreRenewedOnTheirConnections() throws Exception {
    source.create("quiet");
    source
        .admin
        .alterUserScramCredentials(
            List.of(
                new UserScramCredentialUpsertion(
                    "u", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096), "p")))
        .all()
        .get();
    Await.until(
        "the user", () -> !source.admin.describeUserScramCredentials().users().get().isEmpty());
    NettyTransport transport = running.add(NettyTransport.open("sessions", 1));
    Codecs codecs = Codecs.interpreted();
    List<String> disconnected = new CopyOnWriteArrayList<>();
    List<BrokerClient> clients = new ArrayList<>();
    List<CompletableFuture<?>> responses = new ArrayList<>();
    for (String mechanism : List.of("PLAIN", "SCRAM-SHA-256", "OAUTHBEARER")) {
      var security =
          KafkaClientSecurityConfig.of(
              Map.of(
                  "security.protocol",
                  "SASL_PLAINTEXT",
                  "sasl.mechanism",
                  mechanism,
                  "sasl.jaas.config",
                  "Module required username=u password=p unsecuredLoginStringClaim_sub=u;"));
      var client =
          new BrokerClient(
              transport.eventLoops().next(),
              transport.withSecurity(ClientSecurityInitializer.of(security, codecs)),
              codecs,
              "127.0.0.1",
              source.brokers.get(0).port("sasl"),
              new BrokerClientConfig(mechanism, 60_000, 60_000, 1 << 20));
      client.setDisconnectListener(() -> disconnected.add(mechanism));
      client.send(MetadataCalls.brokers()).get();
      responses.add(
          client.send(
              TopicCalls.fetch(List.of(new TopicCalls.From("quiet", 0, 0, 1)), 1, 50_000, false)));
      clients.add(client);
    }
    // Sleep until the sessions have expired, which nothing shows from outside.
    TimeUnit.MILLISECONDS.sleep(SESSION_MS + 10);
    clients.forEach(client -> responses.add(client.send(MetadataCalls.brokers())));
    assertTrue(responses.stream().noneMatch(CompletableFuture::isDone));
    source.write("quiet", "a");

    responses.forEach(CompletableFuture::join);
    assertEquals(List.of(), disconnected);
  }

  @Test
  void recordsFlowWhileThousandsOfGroupsAreReadAndWritten() throws Exception {
    // Clusters of its own, since the groups would slow the other tests down.
    CopySite busy = running.add(new CopySite(root.resolve("busy"), true, 1)).start();
    CopySite copy = running.add(new CopySite(root.resolve("copy"), true, 1)).start();
    busy.create("t", "a");
    busy.commit("t", 1);
    copy.create("own");
    copy.commit("own", 0);
    var offset = Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(1));
    List<String> groups = IntStream.range(1, 5_000).mapToObj(i -> "g" + i).toList();
    for (List<String> some : RequestBatches.of(groups, 20)) {
      KafkaFuture.allOf(
              some.stream()
                  .map(group -> busy.admin.alterConsumerGroupOffsets(group, offset).all())
                  .toArray(KafkaFuture<?>[]::new))
          .get();
    }
    var from = running.add(new ManagedService(Brand.UNCHANGED, busy));
    var to = running.add(new ManagedService(Brand.UNCHANGED, copy));
    from.held.add(ApiKey.OFFSET_FETCH);
    to.held.add(ApiKey.OFFSET_COMMIT);
    Command mirror =
        run("mirror --interval 0.1 --from " + from.address() + " --to " + to.address());

    Await.strictly(() -> from.requests(ApiKey.OFFSET_FETCH) > 0);
    busy.write("t", "b");
    copy.expect("t", "0a 1b");
    busy.write("t", "c");
    copy.expect("t", "0a 1b 2c");
    from.held.clear();
    Await.strictly(() -> to.requests(ApiKey.OFFSET_COMMIT) > 0);
    busy.write("t", "d");
    copy.expect("t", "0a 1b 2c 3d");
    assertEquals(50, from.requests(ApiKey.OFFSET_FETCH));
    assertEquals(50, to.requests(ApiKey.FIND_COORDINATOR));
    to.held.clear();
    copy.expectCommitted("t", 1);
    assertFalse(mirror.toString().contains("Retrying"), mirror::toString);

    mirror.close();
    busy.commit("t", 2);
    run("mirror --interval 0.1 --from " + from.address() + " --to " + to.address());
    copy.expectCommitted("t", 2);
    assertEquals(5_001, to.requests(ApiKey.OFFSET_COMMIT));
    var copied =
        copy.admin
            .listConsumerGroupOffsets(
                groups.stream()
                    .collect(
                        Collectors.toMap(
                            group -> group, group -> new ListConsumerGroupOffsetsSpec())))
            .all()
            .get();
    groups.forEach(group -> assertEquals(offset, copied.get(group), group));
  }

  @Test
  void missedTombstonePreventsAPromotionUntilTheTopicIsCopiedAgain() throws Exception {
    source.create("table", "gone", "kept");
    source.set("table", "cleanup.policy", "compact");
    source.set("table", "delete.retention.ms", "0");
    source.set("table", "min.cleanable.dirty.ratio", "0.0");
    source.set("table", "segment.ms", "1");
    String both = " --topic table --from " + source.bootstrap() + " --to " + target.bootstrap();
    Command mirror = run("mirror" + both);
    target.expect("table", "0gone 1kept");
    mirror.close();
    try (var producer = source.producer(Map.of())) {
      producer.send(new ProducerRecord<>("table", "gone", null)).get();
      Await.until(
          "the tombstone's expiry",
          () -> {
            producer.send(new ProducerRecord<>("table", "kept", "kept")).get();
            return !source.read("table").matches(".*(gone|null).*");
          });
    }
    run("mirror --interval 0.2" + both);
    run("mirror promote --wait 60" + both).expect(1, "[keys:table] table-0 keeps keys");
    run("mirror status" + both).expect(1, "[keys:table] table-0 keeps keys");
    run("mirror status --accept keys:*" + both).expect(0, "were not compared");

    target.admin.deleteTopics(List.of("table")).all().get();
    Await.eventually(() -> run("mirror promote --wait 60" + both).expect(0));
    assertFalse(target.read("table").contains("gone"));
  }

  /** The round would undo a reset to offset 1, or the promotion's own commit of offset 3. */
  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void mirrorsLateRoundLeavesAPromotedGroupAlone(int offset) throws Exception {
    String moved = "late" + offset;
    String witness = moved + "-witness";
    for (String topic : List.of(moved, witness)) {
      source.create(topic, "a", "b", "c");
      source.commit(topic, 2);
    }
    target.create("own" + offset);
    target.commit("own" + offset, 0);
    var from = running.add(new ManagedService(Brand.UNCHANGED, source));
    var to = running.add(new ManagedService(Brand.UNCHANGED, target));
    from.held.add(ApiKey.OFFSET_FETCH);
    to.held.add(ApiKey.FIND_COORDINATOR);
    run(
        "mirror --interval 0.1 --topic %s.* --from %s --to %s"
            .formatted(moved, from.address(), to.address()));
    target.expect(moved, "0a 1b 2c");
    target.expect(witness, "0a 1b 2c");
    // This keeps the copier from noticing the promotion, once it has seen its writes succeed.
    int seen = from.requests(ApiKey.LIST_OFFSETS);
    Await.strictly(() -> from.requests(ApiKey.LIST_OFFSETS) > seen + 1);
    from.held.add(ApiKey.DESCRIBE_CONFIGS);
    if (offset > 2) {
      from.held.remove(ApiKey.OFFSET_FETCH);
      Await.strictly(() -> to.requests(ApiKey.FIND_COORDINATOR) > 0);
      source.commit(moved, offset);
    }
    run("mirror promote --topic %s --from %s --to %s"
            .formatted(moved, source.bootstrap(), target.bootstrap()))
        .expect(0);
    if (offset < 2) {
      target.commit(moved, offset);
    }

    from.held.remove(ApiKey.OFFSET_FETCH);
    to.held.clear();
    target.expectCommitted(witness, 2);
    target.expectCommitted(moved, offset);
  }

  @ParameterizedTest
  @EnumSource(names = {"OFFSET_COMMIT", "INCREMENTAL_ALTER_CONFIGS", "ALTER_SHARE_GROUP_OFFSETS"})
  void mirrorsStalledRequestIsRefusedAfterThePromotion(ApiKey api) throws Exception {
    String topic = "stalled" + api.id();
    var first = new TopicPartition(topic, 0);
    source.create(topic, "a", "b", "c");
    var to = running.add(new ManagedService(Brand.UNCHANGED, target));
    String options = " --topic " + topic + " --from " + source.bootstrap() + " --to ";
    run("mirror --interval 0.1" + options + to.address());
    target.expect(topic, "0a 1b 2c");
    to.held.add(api);
    switch (api) {
      case OFFSET_COMMIT -> source.commit(topic, 1);
      case INCREMENTAL_ALTER_CONFIGS -> source.set(topic, "segment.ms", "11111111");
      default -> source.admin.alterShareGroupOffsets(topic, Map.of(first, 1L)).all().get();
    }
    Await.strictly(() -> to.requests(api) > 0);
    run("mirror promote --accept config:*" + options + target.bootstrap()).expect(0);
    target.set(topic, "segment.ms", "22222222");
    if (api == ApiKey.ALTER_SHARE_GROUP_OFFSETS) {
      target.admin.alterShareGroupOffsets(topic, Map.of(first, 3L)).all().get();
    } else {
      target.commit(topic, 3);
    }

    to.held.clear();
    Await.strictly(() -> to.answered.contains(api));
    target.expectConfig(topic, "segment.ms", "22222222");
    if (api == ApiKey.ALTER_SHARE_GROUP_OFFSETS) {
      source.admin.deleteShareGroups(List.of(topic)).all().get(); // The services cannot read one.
      var starts =
          target.admin.listShareGroupOffsets(Map.of(topic, new ListShareGroupOffsetsSpec()));
      assertEquals(
          3, requireNonNull(starts.partitionsToOffsetInfo(topic).get().get(first)).startOffset());
    } else {
      target.expectCommitted(topic, 3);
    }
  }

  @Test
  void promotionOfOneTopicAddsTheQuotasIfAsked() throws Exception {
    source.create("limited", "a");
    var entity = new ClientQuotaEntity(Map.of("client-id", "limited"));
    var rate = new ClientQuotaAlteration.Op("producer_byte_rate", 1e7);
    source
        .admin
        .alterClientQuotas(List.of(new ClientQuotaAlteration(entity, List.of(rate))))
        .all()
        .get();
    String both = " --topic limited --from " + source.bootstrap() + " --to " + target.bootstrap();
    run("mirror" + both);
    target.expect("limited", "0a");
    run("mirror promote --quotas" + both).expect(0, "Added 1 quota");
    assertEquals(
        Map.of(entity, Map.of(rate.key(), rate.value())),
        target.admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get());
  }

  @Test
  void repartitionTopicIsPurgedLikeItsSourceAndNeedsNoFlag() throws Exception {
    String purged = "app-counts-repartition";
    for (String topic : List.of(purged, "app-input")) {
      source.create(topic, "a", "b");
      source.set(topic, "retention.ms", "-1");
    }
    String both = " --topic app-.* --from " + source.bootstrap() + " --to " + target.bootstrap();
    Command mirror = run("mirror --interval 0.1" + both);
    target.expect(purged, "0a 1b");
    target.expect("app-input", "0a 1b");
    source.deleteRecords("app-input", 2);
    source.deleteRecords(purged, 2);
    target.expect(purged, "");
    mirror.close();

    source.write(purged, "c", "d", "e");
    source.commit(purged, 4);
    source.deleteRecords(purged, 4);
    run("mirror --interval 0.1" + both);
    target.expect(purged, "4e");
    run("mirror promote --wait 60" + both).expect(0);
    target.expectCommitted(purged, 4);
    assertEquals("0a 1b", target.read("app-input"));
  }
}
