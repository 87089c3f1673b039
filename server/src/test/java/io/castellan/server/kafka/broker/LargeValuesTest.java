package io.castellan.server.kafka.broker;

import static io.castellan.server.kafka.broker.RequestEnlarger.FRESH;
import static io.castellan.server.kafka.broker.SampleKafkaRequests.TOPIC;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials.Request.ScramCredentialUpsertion;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.CreateDelegationToken;
import io.castellan.kafka.protocol.message.CreatePartitions;
import io.castellan.kafka.protocol.message.CreateTopics;
import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.FindCoordinator;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs.Request.AlterConfigsResource;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs.Request.AlterableConfig;
import io.castellan.kafka.protocol.message.JoinGroup;
import io.castellan.kafka.protocol.message.ListGroups;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.message.SaslAuthenticate;
import io.castellan.kafka.protocol.message.SaslHandshake;
import io.castellan.kafka.protocol.schema.FieldType;
import io.castellan.kafka.protocol.schema.MessageSchema;
import io.castellan.server.Node;
import io.castellan.server.config.Allowed;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigKey;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.DynamicBrokerConfigKeys;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.config.ValueType;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.kafka.log.BrokerLoggingCapture;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Sends large and extreme values to every API that a broker advertises and every dynamic key of the
 * config tables. Each request must get a response, nothing may log an error, and the node must
 * restart on what it stored. {@code -Dcastellan.seed} chooses the names and the order.
 */
@Tag("slow")
@Timeout(600)
class LargeValuesTest {
  private static final long SEED = Long.getLong("castellan.seed", 1);
  private static final int SET = 0;
  private static final int DELETE = 1;
  private static final int APPEND = 2;

  /** APIs that carry records, or the controller's orders, or that end the connection. */
  private static final Set<ApiKey> SKIPPED =
      Set.of(
          ApiKey.PRODUCE,
          ApiKey.LEADER_AND_ISR,
          ApiKey.STOP_REPLICA,
          ApiKey.UPDATE_METADATA,
          ApiKey.SASL_HANDSHAKE,
          ApiKey.SASL_AUTHENTICATE);

  private record Resource(int type, String name, ConfigTable table) {}

  private static final List<Resource> RESOURCES =
      List.of(
          new Resource(2, TOPIC, ConfigTable.topic()),
          new Resource(4, "0", ConfigTable.broker()),
          new Resource(16, "metrics", ConfigTable.clientMetrics()),
          new Resource(32, "modern", ConfigTable.group()),
          new Resource(32, "shared", ConfigTable.group()),
          new Resource(32, "streams", ConfigTable.group()));

  @TempDir Path directory;
  private final Random random = new Random(SEED);
  private final int port = FreePorts.free();
  private final int internalPort = FreePorts.free();
  private final int metadataPort = FreePorts.free();
  private final BrokerLoggingCapture log = new BrokerLoggingCapture("io.castellan");
  private final List<String> problems = new ArrayList<>();
  private Node node;
  private RawKafkaClient client;
  private SampleKafkaRequests samples;

  @AfterEach
  void stop() throws IOException {
    log.close();
    client.close();
    node.close();
  }

  @ParameterizedTest(name = "kraft={0}")
  @ValueSource(booleans = {false, true})
  void everyApi(boolean kraft) throws Exception {
    start(kraft);
    RequestEnlarger enlarger = new RequestEnlarger(random);
    var apis =
        new ArrayList<>(
            call(
                    ApiVersions.Response.class,
                    ApiKey.API_VERSIONS,
                    new ApiVersions.Request("test", "1", null, -1))
                .apiKeys());
    Collections.shuffle(apis, random);
    for (var advertised : apis) {
      ApiKey api =
          Stream.of(ApiKey.values())
              .filter(key -> key.id() == advertised.apiKey())
              .findFirst()
              .orElseThrow();
      int version = advertised.maxVersion();
      for (Record sample : SKIPPED.contains(api) ? List.<Record>of() : samplesOf(api, version)) {
        for (RequestEnlarger.Variant variant : enlarger.enlarge(sample, version)) {
          send(api + variant.change(), api, version, (Record) variant.value());
        }
      }
    }
    restart(kraft);
  }

  static List<Boolean> everyConfigKey() {
    return CompatibilityMatrix.isFull() ? List.of(false, true) : List.of(false);
  }

  @ParameterizedTest(name = "kraft={0}")
  @MethodSource
  void everyConfigKey(boolean kraft) throws Exception {
    start(kraft);
    Set<String> stored = new HashSet<>();
    for (Resource resource : RESOURCES) {
      List<ConfigKey> keys = new ArrayList<>(resource.table.keys());
      keys.removeIf(key -> key.isReadOnly() && DynamicBrokerConfigKeys.isReadOnly(key.name()));
      keys.removeIf(
          key -> resource.table == ConfigTable.group() && !resource.name.equals(groupOf(key)));
      Collections.shuffle(keys, random);
      Map<String, String> largest = new LinkedHashMap<>();
      for (ConfigKey key : keys) {
        tryValues(resource, key).ifPresent(value -> largest.put(key.name(), value));
      }
      // With it the topic refuses the records that put the other keys to use.
      largest.remove(TopicConfig.COPY_KEY);
      for (var entry : largest.entrySet()) {
        if (alter(resource, entry.getKey(), SET, entry.getValue())) {
          stored.add(entry.getKey());
        }
      }
      use("all keys of " + resource.name);
      send(
          "describe " + resource.name,
          ApiKey.DESCRIBE_CONFIGS,
          4,
          new DescribeConfigs.Request(
              List.of(
                  new DescribeConfigs.Request.Resource((byte) resource.type, resource.name, null)),
              true,
              true));
    }
    restart(kraft);
    assertTrue(
        stored.containsAll(
            List.of(
                "leader.replication.throttled.replicas",
                "segment.ms",
                "log.cleaner.backoff.ms",
                "metrics",
                "match")),
        stored::toString);
  }

  /** Returns the group of the sample requests to which a key applies. */
  private static String groupOf(ConfigKey key) {
    return key.name().startsWith("consumer.")
        ? "modern"
        : key.name().startsWith("streams.") ? "streams" : "shared";
  }

  /** Sets, uses and deletes a key, and returns the last value that was accepted. */
  private Optional<String> tryValues(Resource resource, ConfigKey key) throws IOException {
    Optional<String> accepted = Optional.empty();
    List<String> values = new ArrayList<>(valuesOf(key));
    // A broker's lowest limits would lock the test out.
    if (resource.table != ConfigTable.broker()) {
      values.add(
          0,
          key.allowed() instanceof Allowed.NumberRange range
              ? range.min().toString()
              : Long.toString(Long.MIN_VALUE));
    }
    for (String value : values) {
      if (alter(resource, key.name(), SET, value)) {
        accepted = Optional.of(value);
        if (key.type() == ValueType.LIST) {
          alter(resource, key.name(), APPEND, value.replace(":1", ":7"));
        }
        if (resource.table != ConfigTable.broker()) {
          use("%s=%.30s".formatted(key.name(), value));
        }
      }
    }
    alter(resource, key.name(), DELETE, "");
    return accepted;
  }

  /** Returns large values of the key's type. */
  private static List<String> valuesOf(ConfigKey key) {
    String usual = Objects.requireNonNullElse(key.defaultText(), "1");
    return switch (key.type()) {
      case BOOLEAN -> List.of(usual + " ".repeat(10_000));
      case SHORT, INT, LONG, DOUBLE ->
          Stream.of(
                  usual + "00",
                  key.allowed() instanceof Allowed.NumberRange range ? range.max() : null,
                  Integer.MAX_VALUE,
                  Long.MAX_VALUE,
                  Double.MAX_VALUE)
              .filter(Objects::nonNull)
              .map(String::valueOf)
              .toList();
      case STRING, CLASS, PASSWORD ->
          List.of(
              "x".repeat(Short.MAX_VALUE),
              "by_duration:PT" + Long.MAX_VALUE + "S",
              listOf(i -> i + ":1"));
      case LIST ->
          List.of(
              "x".repeat(Short.MAX_VALUE),
              listOf(i -> usual),
              listOf(i -> "client_id=app" + i),
              listOf(i -> i + ":1"));
    };
  }

  /** Returns the longest list that a request can hold. */
  private static String listOf(IntFunction<String> element) {
    StringBuilder list = new StringBuilder();
    for (int i = 0; list.length() <= Short.MAX_VALUE; i++) {
      list.append(element.apply(i)).append(',');
    }
    return list.substring(0, list.lastIndexOf(",", Short.MAX_VALUE));
  }

  private boolean alter(Resource resource, String key, int operation, String value)
      throws IOException {
    var change = new AlterableConfig(key, (byte) operation, value);
    return send(
                "%s=%.30s".formatted(key, value),
                ApiKey.INCREMENTAL_ALTER_CONFIGS,
                1,
                new IncrementalAlterConfigs.Request(
                    List.of(
                        new AlterConfigsResource(
                            (byte) resource.type, resource.name, List.of(change))),
                    false))
            instanceof IncrementalAlterConfigs.Response response
        && response.responses().get(0).errorCode() == 0;
  }

  /** Returns requests of an API. Those that are written out here succeed every time. */
  private List<? extends Record> samplesOf(ApiKey api, int version) throws ClassNotFoundException {
    Bytes salt = Bytes.wrap(new byte[32]);
    List<? extends Record> known =
        switch (api) {
          case CREATE_TOPICS -> List.of(newTopic(FRESH));
          case CREATE_PARTITIONS ->
              List.of(
                  new CreatePartitions.Request(
                      List.of(new CreatePartitions.Request.Topic(TOPIC, 1, null)), 10_000, false));
          case JOIN_GROUP ->
              List.of(
                  new JoinGroup.Request(
                      FRESH,
                      10_000,
                      10_000,
                      "",
                      "instance",
                      "consumer",
                      List.of(new JoinGroup.Request.Protocol("range", salt)),
                      null));
          case CREATE_DELEGATION_TOKEN ->
              List.of(
                  new CreateDelegationToken.Request(
                      "User",
                      "a",
                      List.of(new CreateDelegationToken.Request.CreatableRenewers("User", "b")),
                      100_000));
          case ALTER_USER_SCRAM_CREDENTIALS ->
              List.of(
                  new AlterUserScramCredentials.Request(
                      List.of(),
                      List.of(new ScramCredentialUpsertion(FRESH, (byte) 1, 4096, salt, salt))));
          case STREAMS_GROUP_HEARTBEAT ->
              List.of(
                  StreamsGroupRequestSamples.join(FRESH),
                  StreamsGroupRequestSamples.heartbeats().get(0),
                  StreamsGroupRequestSamples.heartbeats().get(1));
          case FETCH, LIST_OFFSETS -> samples.of(api, version).subList(0, 1);
          case DELETE_TOPICS -> samples.of(api, version).subList(1, 2);
          default -> samples.of(api, version);
        };
    Class<? extends Record> type =
        Class.forName(ApiVersions.class.getPackageName() + "." + api.displayName() + "$Request")
            .asSubclass(Record.class);
    return known.isEmpty()
        ? List.of(
            (Record)
                RequestEnlarger.sampleOf(new FieldType.Struct(MessageSchema.of(type, version))))
        : known;
  }

  private static CreateTopics.Request newTopic(String name) {
    return new CreateTopics.Request(
        List.of(
            new CreateTopics.Request.CreatableTopic(
                name,
                1,
                (short) 1,
                List.of(),
                List.of(new CreateTopics.Request.CreatableTopicConfig("retention.ms", "-1")))),
        15_000,
        false);
  }

  private @Nullable Record send(String what, ApiKey api, int version, Record request)
      throws IOException {
    try {
      Record response = client.receive(api, version, client.send(api, version, request));
      if (isUnexplained(response)) {
        problems.add("%s: %.200s".formatted(what, response));
      }
      return response;
    } catch (IOException | AssertionError e) {
      problems.add(what + ": " + e);
      assertNull(node.failure().toCompletableFuture().getNow(null), problems::toString);
      client.close();
      connect();
      return null;
    }
  }

  private static boolean isUnexplained(Record response) {
    String text = response.toString();
    return text.contains("errorCode=-1") || text.contains("refused the forwarded request");
  }

  private <R extends Record> R call(Class<R> type, ApiKey api, Record request) throws IOException {
    return client.sendAndReceive(type, api, api.maxVersion(), request);
  }

  /** Makes the log and the groups use their configs. */
  private void use(String what) throws IOException {
    for (ApiKey api :
        List.of(
            ApiKey.PRODUCE,
            ApiKey.FETCH,
            ApiKey.CONSUMER_GROUP_HEARTBEAT,
            ApiKey.SHARE_GROUP_HEARTBEAT,
            ApiKey.SHARE_FETCH,
            ApiKey.STREAMS_GROUP_HEARTBEAT)) {
      send(api + " after " + what, api, api.maxVersion(), samples.of(api, api.maxVersion()).get(0));
    }
  }

  private void restart(boolean kraft) throws Exception {
    assertNull(node.failure().toCompletableFuture().getNow(null));
    client.close();
    node.close();
    start(kraft);
    use("the restart");
    // Whatever was stored must fit into the responses that list it.
    for (ApiKey api :
        List.of(
            ApiKey.METADATA,
            ApiKey.LIST_GROUPS,
            ApiKey.LIST_TRANSACTIONS,
            ApiKey.LIST_CONFIG_RESOURCES,
            ApiKey.DESCRIBE_ACLS,
            ApiKey.DESCRIBE_CLIENT_QUOTAS,
            ApiKey.DESCRIBE_USER_SCRAM_CREDENTIALS,
            ApiKey.DESCRIBE_DELEGATION_TOKEN)) {
      send(
          api + " after the restart",
          api,
          api.maxVersion(),
          samples.of(api, api.maxVersion()).get(0));
    }
    log.containing("ERROR ").stream()
        .filter(line -> line.startsWith("ERROR"))
        .forEach(line -> problems.add("%.200s".formatted(line)));

    assertEquals(List.of(), problems, "seed " + SEED);
    assertEquals(
        0,
        call(CreateTopics.Response.class, ApiKey.CREATE_TOPICS, newTopic("last"))
            .topics()
            .get(0)
            .errorCode());
    assertEquals(
        0,
        call(Produce.Response.class, ApiKey.PRODUCE, samples.of(ApiKey.PRODUCE, 0).get(0))
            .responses()
            .get(0)
            .partitionResponses()
            .get(0)
            .errorCode());
  }

  private void start(boolean kraft) throws Exception {
    Map<String, String> config = new HashMap<>();
    config.put("log.dirs", directory.resolve("kafka").toString());
    config.put(
        "listeners",
        "SASL_PLAINTEXT://127.0.0.1:%d,PLAINTEXT://127.0.0.1:%d".formatted(port, internalPort));
    config.put("sasl.enabled.mechanisms", "PLAIN");
    config.put(
        "listener.name.sasl_plaintext.plain.sasl.jaas.config",
        "org.apache.kafka.common.security.plain.PlainLoginModule required user_admin=\"secret\";");
    config.put("super.users", "User:admin;User:ANONYMOUS");
    config.put("delegation.token.secret.key", "secret");
    config.put("group.initial.rebalance.delay.ms", "0");
    for (String topic :
        List.of("offsets.topic", "transaction.state.log", "share.coordinator.state.topic")) {
      config.put(topic + ".num.partitions", "1");
      config.put(topic + ".replication.factor", "1");
    }
    config.put("transaction.state.log.min.isr", "1");
    config.put("share.coordinator.state.topic.min.isr", "1");
    if (kraft) {
      config.put("node.id", "0");
      config.put("process.roles", "broker,controller");
      config.merge("listeners", ",CONTROLLER://127.0.0.1:" + metadataPort, String::concat);
      config.put(
          "listener.security.protocol.map",
          "SASL_PLAINTEXT:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT");
      config.put("controller.listener.names", "CONTROLLER");
      config.put("controller.quorum.voters", "0@127.0.0.1:" + metadataPort);
      config.put(
          "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
      config.put("metadata.log.max.record.bytes.between.snapshots", "200000");
      node = Node.start(KraftConfig.of(config));
    } else {
      config.put("broker.id", "0");
      config.put("zookeeper.connect", "127.0.0.1:" + metadataPort);
      config.put("authorizer.class.name", "kafka.security.authorizer.AclAuthorizer");
      node =
          Node.start(
              ZooCfg.of(
                  Map.of(
                      "dataDir",
                      directory.resolve("zk").toString(),
                      "clientPort",
                      Integer.toString(metadataPort),
                      "clientPortAddress",
                      "127.0.0.1",
                      "admin.enableServer",
                      "false"),
                  Map.of()),
              BrokerConfig.of(config));
    }
    connect();
    if (samples == null) {
      samples =
          new SampleKafkaRequests(
              call(CreateTopics.Response.class, ApiKey.CREATE_TOPICS, newTopic(TOPIC))
                  .topics()
                  .get(0)
                  .topicId());
    }
    for (byte type = 0; type < 3; type++) {
      var find =
          new FindCoordinator.Request("", type, List.of("group:" + samples.topicId() + ":0"));
      Await.strictly(() ->
          call(FindCoordinator.Response.class, ApiKey.FIND_COORDINATOR, find)
                  .coordinators()
                  .get(0)
                  .errorCode()
              == 0);
    }
    Await.strictly(() ->
        call(
                    ListGroups.Response.class,
                    ApiKey.LIST_GROUPS,
                    new ListGroups.Request(List.of(), List.of()))
                .errorCode()
            == 0);
  }

  private void connect() throws IOException {
    client = new RawKafkaClient(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    call(SaslHandshake.Response.class, ApiKey.SASL_HANDSHAKE, new SaslHandshake.Request("PLAIN"));
    call(
        SaslAuthenticate.Response.class,
        ApiKey.SASL_AUTHENTICATE,
        new SaslAuthenticate.Request(Bytes.wrap("\0admin\0secret".getBytes(UTF_8))));
  }
}
