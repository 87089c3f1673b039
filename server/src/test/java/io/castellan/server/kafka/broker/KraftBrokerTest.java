package io.castellan.server.kafka.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.BrokerHeartbeat;
import io.castellan.kafka.protocol.message.BrokerRegistration;
import io.castellan.kafka.protocol.message.DescribeQuorum;
import io.castellan.kafka.protocol.message.Envelope;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.OffsetCommit;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.kafka.protocol.message.SaslAuthenticate;
import io.castellan.kafka.protocol.message.SaslHandshake;
import io.castellan.kafka.protocol.metadata.RegisterBrokerRecord;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.firststart.FirstStart;
import io.castellan.server.kafka.kraft.KraftNode;
import io.castellan.server.kafka.kraft.broker.KraftBrokerLifecycle;
import io.castellan.server.kafka.kraft.broker.MetadataSource;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.network.KafkaApiHandlerBinding;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.lane.Clock;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A combined node, with a view of what its broker asks of its controller. */
@Timeout(60)
class KraftBrokerTest {
  private final int controllerPort = FreePorts.free();
  private final String brokerAddress = "127.0.0.1:" + FreePorts.free();
  private final Map<String, String> keys =
      new HashMap<>(
          Map.of(
              "process.roles", "broker,controller",
              "node.id", "1",
              "controller.quorum.voters", "1@127.0.0.1:" + controllerPort,
              "controller.listener.names", "CONTROLLER",
              "listeners",
                  "PLAINTEXT://" + brokerAddress + ",CONTROLLER://127.0.0.1:" + controllerPort));
  private final List<Record> requests = new CopyOnWriteArrayList<>();
  private final List<Throwable> failures = new CopyOnWriteArrayList<>();

  @TempDir Path directory;

  @AfterEach
  void noLaneHasFailed() {
    assertEquals(List.of(), failures);
  }

  /** Apache Kafka's controller would grant them. */
  @Test
  void anonymousTokenRequestsAreNotForwarded() throws Exception {
    keys.put("delegation.token.secret.key", "secret");
    try (KafkaBroker broker = start();
        Admin admin = admin(broker)) {
      assertRefused("not allowed", admin.createDelegationToken().delegationToken());
      assertRefused("not allowed", admin.renewDelegationToken(new byte[1]).expiryTimestamp());
      assertRefused("not allowed", admin.expireDelegationToken(new byte[1]).expiryTimestamp());
      assertEquals(List.of(), seen(Envelope.Request.class));
      create(admin, "t").get();
      assertEquals(1, seen(Envelope.Request.class).size());
    }
  }

  /**
   * Under Apache Kafka's controller, the log reaches the new epoch before it has the registration.
   */
  @Test
  void aFormerRegistrationAtTheNewEpochIsNotTakenForAnotherProcess() throws Exception {
    AtomicReference<RegisterBrokerRecord> former = new AtomicReference<>();
    start(
            image -> {
              former.set(image.brokers().get(1));
              return image;
            })
        .close();

    try (KafkaBroker broker =
        start(image ->
            seen(BrokerHeartbeat.Request.class).isEmpty()
                ? image.with(List.of(requireNonNull(former.get())), image.offset())
                : image)) {
      assertTrue(broker.lifecycle().isConnected());
    }
  }

  @Test
  void aCorruptLogMakesTheRestartUncleanUnlessItIsAStray() throws Exception {
    try (KafkaBroker broker = start();
        Admin admin = admin(broker)) {
      create(admin, "t").get();
      try (var producer =
          new KafkaProducer<>(
              Map.of("bootstrap.servers", brokerAddress),
              new StringSerializer(),
              new StringSerializer())) {
        for (String value : List.of("a", "b")) {
          producer.send(new ProducerRecord<>("t", value)).get();
        }
      }
    }
    String segment = "0".repeat(20);
    Path log = directory.resolve("logs/t-0");
    byte[] damaged = Files.readAllBytes(log.resolve(segment + ".log"));
    damaged[16] = 9; // The first batch's magic byte.
    Files.write(
        Files.createDirectory(directory.resolve("logs/gone-0")).resolve(segment + ".log"), damaged);
    start().close();
    assertTrue(seen(BrokerRegistration.Request.class).get(0).previousBrokerEpoch() >= 0);
    try (Stream<Path> files = Files.list(directory.resolve("logs"))) {
      assertTrue(files.anyMatch(file -> file.toString().matches(".*/gone-0\\..*-stray")));
    }

    Files.write(log.resolve(segment + ".log"), damaged);
    Files.deleteIfExists(log.resolve(segment + ".index"));
    start().close();
    assertEquals(-1, seen(BrokerRegistration.Request.class).get(0).previousBrokerEpoch());
  }

  /** An empty log in its place would lead, and truncate the followers. */
  @Test
  void theLastInSyncLogIsKeptUntilItsTopicIdIsCorrected() throws Exception {
    try (KafkaBroker broker = start();
        Admin admin = admin(broker)) {
      create(admin, "t").get();
      assertEquals(0, produce());
    }
    Path file = directory.resolve("logs/t-0/partition.metadata");
    String right = Files.readString(file);
    String wrong = "version: 0\ntopic_id: RW069D9JSreJgYHRQvA9zQ";
    Files.writeString(file, wrong);
    start().close();
    assertEquals(wrong, Files.readString(file));

    Files.writeString(file, right);
    try (KafkaBroker broker = start()) {
      assertTrue(broker.lifecycle().isConnected());
      assertEquals(1, produce());
    }
  }

  /** That exits with 2, so that systemd does not retry. */
  @Test
  void anUnknownMetadataRecordIsAConfigError() throws Exception {
    start().close();
    Path segment = directory.resolve("logs/__cluster_metadata-0/" + "0".repeat(20) + ".log");
    ByteBuffer log = ByteBuffer.wrap(Files.readAllBytes(segment));
    int last = 0;
    for (int next = 0; next < log.limit(); next += 12 + log.getInt(next + 8)) {
      last = next;
    }
    ByteBuffer batch = ByteBuffer.allocate(71);
    batch.putLong(log.getLong(last) + log.getInt(last + 23) + 1).putInt(59);
    batch.putInt(log.getInt(last + 12)).put((byte) 2);
    // No producer, and one record of type 99.
    batch.position(43).putLong(-1).putShort((short) -1).putInt(-1).putInt(1);
    batch.put(new byte[] {18, 0, 0, 0, 1, 6, 1, 99, 0, 0});
    CRC32C crc = new CRC32C();
    crc.update(batch.array(), 21, 50);
    Files.write(segment, batch.putInt(17, (int) crc.getValue()).array(), StandardOpenOption.APPEND);

    assertTrue(assertThrows(ConfigException.class, this::start).toString().contains("99"));
  }

  @Test
  void version0OffsetsAreRefusedInApachesOrder() throws Exception {
    try (KafkaBroker broker = start();
        Admin admin = admin(broker);
        RawKafkaClient client = new RawKafkaClient(broker.address(0))) {
      create(admin, "t").get();
      var offsets =
          Stream.of(0, 99)
              .map(index -> new OffsetCommit.Request.Partition(index, 1, -1, -1, "x".repeat(5000)))
              .toList();
      var commit =
          new OffsetCommit.Request(
              "g",
              -1,
              "",
              null,
              -1,
              List.of(new OffsetCommit.Request.Topic("t", Uuid.ZERO, offsets)));
      var committed =
          client.sendAndReceive(OffsetCommit.Response.class, ApiKey.OFFSET_COMMIT, 0, commit);
      var fetch =
          new OffsetFetch.Request(
              "g", List.of(new OffsetFetch.Request.Topic("t", List.of(99))), List.of(), false);
      var fetched =
          client.sendAndReceive(OffsetFetch.Response.class, ApiKey.OFFSET_FETCH, 0, fetch);

      assertEquals(
          List.of(ErrorCode.UNSUPPORTED_VERSION, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION),
          committed.topics().get(0).partitions().stream()
              .map(each -> ErrorCode.forCode(each.errorCode()))
              .toList());
      assertEquals(
          ErrorCode.UNSUPPORTED_VERSION.code(),
          fetched.topics().get(0).partitions().get(0).errorCode());
    }
  }

  @Test
  void refusalsAreThoseOfApachesKraftController() throws Exception {
    try (KafkaBroker broker = start();
        Admin admin = admin(broker)) {
      create(admin, "a.b").get();
      assertRefused("collides with existing topic: a.b", create(admin, "a_b"));
      assertRefused("is prohibited", create(admin, "__cluster_metadata"));
      assertRefused(
          "already has 1 partition(s).",
          admin.createPartitions(Map.of("a.b", NewPartitions.increaseTo(1))).all());
      assertRefused(
          "No such topic as c",
          admin.electLeaders(ElectionType.PREFERRED, Set.of(new TopicPartition("c", 0))).all());
      assertRefused("must be greater than 0", setQuota(admin, 0));
      assertRefused("cannot be a fractional value", setQuota(admin, 1.5));
    }
  }

  @Test
  void aControllerWithoutALogDoesNotAssumeThatThereAreNoAcls() throws Exception {
    keys.putAll(
        Map.of(
            "listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
            "sasl.enabled.mechanisms", "PLAIN",
            "sasl.mechanism.controller.protocol", "PLAIN",
            "listener.name.controller.plain.sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"root\" password=\"p\" user_root=\"p\" user_alice=\"p\";",
            "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "allow.everyone.if.no.acl.found", "true",
            "super.users", "User:root"));
    var _ = config(); // Formats the directory, which with a second voter would wait for it.
    keys.merge("controller.quorum.voters", ",2@127.0.0.1:" + FreePorts.free(), String::concat);
    BrokerConfig config = requireNonNull(KraftConfig.of(keys).raft());
    try (KraftNode node = KraftNode.start(config, (lane, cause) -> failures.add(cause))) {
      assertEquals(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, describeQuorumAs("alice"));
      assertEquals(ErrorCode.NONE, describeQuorumAs("root"));
      try (RawKafkaClient client = logInToController("alice")) {
        // A denial would stop an Apache Kafka node.
        Record fetch = BlankRequest.DEFAULTS.of(ApiKey.FETCH, 17, Uuid.ZERO);
        assertEquals(
            ErrorCode.UNKNOWN_SERVER_ERROR.code(),
            client.sendAndReceive(Fetch.Response.class, ApiKey.FETCH, 17, fetch).errorCode());
      }
      assertEquals("the controller quorum has no leader", node.reasonNotReady());
    }
  }

  private RawKafkaClient logInToController(String user) throws IOException {
    RawKafkaClient client =
        new RawKafkaClient(new InetSocketAddress(InetAddress.getLoopbackAddress(), controllerPort));
    client.sendAndReceive(
        SaslHandshake.Response.class, ApiKey.SASL_HANDSHAKE, 1, new SaslHandshake.Request("PLAIN"));
    client.sendAndReceive(
        SaslAuthenticate.Response.class,
        ApiKey.SASL_AUTHENTICATE,
        1,
        new SaslAuthenticate.Request(Bytes.wrap(("\0" + user + "\0p").getBytes(UTF_8))));
    return client;
  }

  private ErrorCode describeQuorumAs(String user) throws IOException {
    try (RawKafkaClient client = logInToController(user)) {
      var request =
          new DescribeQuorum.Request(
              List.of(
                  new DescribeQuorum.Request.Topic(
                      "__cluster_metadata", List.of(new DescribeQuorum.Request.Partition(0)))));
      return ErrorCode.forCode(
          client
              .sendAndReceive(DescribeQuorum.Response.class, ApiKey.DESCRIBE_QUORUM, 0, request)
              .errorCode());
    }
  }

  @Test
  void deletingAMissingTopicNeedsOnlyDescribe() throws Exception {
    keys.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    keys.put("allow.everyone.if.no.acl.found", "true");
    try (KafkaBroker broker = start();
        Admin admin = admin(broker)) {
      create(admin, "t").get();
      admin
          .createAcls(
              List.of(
                  new AclBinding(
                      new ResourcePattern(ResourceType.TOPIC, "t", PatternType.PREFIXED),
                      new AccessControlEntry(
                          "User:*", "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW))))
          .all()
          .get();
      assertRefused("TopicAuthorization", admin.deleteTopics(List.of("t")).all());
      assertRefused("UnknownTopic", admin.deleteTopics(List.of("t2")).all());
    }
  }

  private static Future<?> setQuota(Admin admin, double rate) {
    return admin
        .alterClientQuotas(
            List.of(
                new ClientQuotaAlteration(
                    new ClientQuotaEntity(Map.of("user", "u")),
                    List.of(new ClientQuotaAlteration.Op("producer_byte_rate", rate)))))
        .all();
  }

  /** Writes a record to the topic t, and returns its offset. */
  private long produce() throws Exception {
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", brokerAddress),
            new StringSerializer(),
            new StringSerializer())) {
      return producer.send(new ProducerRecord<>("t", "a")).get().offset();
    }
  }

  private static Future<?> create(Admin admin, String topic) {
    return admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all();
  }

  private static void assertRefused(String reason, Future<?> result) {
    String message =
        String.valueOf(assertThrows(ExecutionException.class, result::get).getMessage());
    assertTrue(message.contains(reason), message);
  }

  private static Admin admin(KafkaBroker broker) {
    return Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + broker.address(0).getPort()));
  }

  /** Returns the requests that the controller has had since the last start. */
  private <T> List<T> seen(Class<T> type) {
    return requests.stream().filter(type::isInstance).map(type::cast).toList();
  }

  private BrokerConfig config() throws Exception {
    keys.put("log.dirs", directory.resolve("logs").toString());
    return requireNonNull(new FirstStart(KraftConfig.of(keys)).prepare().raft());
  }

  private KafkaBroker start() throws Exception {
    return start(image -> image);
  }

  /** Starts a node whose broker sees the metadata through a function. */
  private KafkaBroker start(UnaryOperator<MetadataImage> view) throws Exception {
    requests.clear();
    BrokerLifecycle.Connector connector =
        (config, clients, logDirectory, resources) -> {
          KraftNode node =
              resources.add(KraftNode.start(config, (lane, cause) -> failures.add(cause)));
          KafkaApiHandlerRegistry handlers = requireNonNull(node.controllers().local());
          for (ApiKey api :
              List.of(ApiKey.ENVELOPE, ApiKey.BROKER_REGISTRATION, ApiKey.BROKER_HEARTBEAT)) {
            record(handlers, requireNonNull(handlers.find(api)).binding());
          }
          Object source =
              Proxy.newProxyInstance(
                  getClass().getClassLoader(),
                  new Class<?>[] {MetadataSource.class},
                  (proxy, method, arguments) ->
                      method.getName().equals("image")
                          ? view.apply(node.image())
                          : method.invoke(node, arguments));
          return new KraftBrokerLifecycle(
              config, (MetadataSource) source, clients, resources.startLane("controller"));
        };
    return KafkaBroker.start(
        config(), connector, Clock.SYSTEM, (lane, cause) -> failures.add(cause), () -> {});
  }

  private <Q extends Record, R extends Record> void record(
      KafkaApiHandlerRegistry handlers, KafkaApiHandlerBinding<Q, R> binding) {
    handlers.<Q, R>replace(
        binding.requestType(),
        (context, request, responder) -> {
          requests.add(request);
          binding.handler().handle(context, request, responder);
        });
  }
}
