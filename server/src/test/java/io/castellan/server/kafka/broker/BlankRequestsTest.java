package io.castellan.server.kafka.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.FindCoordinator;
import io.castellan.kafka.protocol.message.SaslAuthenticate;
import io.castellan.kafka.protocol.message.SaslHandshake;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Sends each {@link BlankRequest} of every API at its first and last version, or at all of them in
 * the full matrix, and expects a response that explains itself.
 */
@Tag("slow")
@Tag("both-modes")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class BlankRequestsTest {
  private final int superUserPort = FreePorts.free();
  private final int saslPort = FreePorts.free();
  private SingleBrokerTestCluster cluster;
  private Admin admin;

  @BeforeAll
  void start(@TempDir Path root) throws Exception {
    Map<String, String> config = new HashMap<>();
    config.put(
        "listeners",
        "PLAINTEXT://127.0.0.1:%d,SASL_PLAINTEXT://127.0.0.1:%d"
            .formatted(superUserPort, saslPort));
    config.put("sasl.enabled.mechanisms", "PLAIN");
    config.put(
        "listener.name.sasl_plaintext.plain.sasl.jaas.config",
        "org.apache.kafka.common.security.plain.PlainLoginModule required user_admin=\"p\" user_nobody=\"p\";");
    config.put("authorizer.class.name", "kafka.security.authorizer.AclAuthorizer");
    config.put("super.users", "User:ANONYMOUS;User:admin");
    config.put("delegation.token.secret.key", "secret");
    config.put("auto.create.topics.enable", "false");
    for (String topic : List.of("transaction.state.log", "share.coordinator.state.topic")) {
      for (String key : List.of(".num.partitions", ".replication.factor", ".min.isr")) {
        config.put(topic + key, "1");
      }
    }
    cluster = new SingleBrokerTestCluster(root, config);
    admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + superUserPort));
    try (RawKafkaClient client = connect(superUserPort)) {
      for (byte type = 0; type < 3; type++) {
        var find = new FindCoordinator.Request("", type, List.of("group:" + new Uuid(1, 1) + ":0"));
        Await.strictly(() ->
            client
                    .sendAndReceive(
                        FindCoordinator.Response.class, ApiKey.FIND_COORDINATOR, 6, find)
                    .coordinators()
                    .get(0)
                    .errorCode()
                == 0);
      }
    }
  }

  @AfterAll
  void stop() {
    admin.close();
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"nobody", "admin"})
  void brokerResponds(String user) throws Exception {
    sendAll(() -> logIn(user));
  }

  @Test
  void controllerResponds() throws Exception {
    assumeTrue(SingleBrokerTestCluster.KRAFT);
    sendAll(() -> connect(cluster.controllerPort()));
  }

  @Test
  void requestsBetweenBrokersNeedClusterAction() throws Exception {
    try (RawKafkaClient client = logIn("nobody")) {
      for (ApiKey api :
          SingleBrokerTestCluster.KRAFT
              ? List.of(ApiKey.WRITE_SHARE_GROUP_STATE)
              : List.of(ApiKey.WRITE_SHARE_GROUP_STATE, ApiKey.STOP_REPLICA)) {
        assertError(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, client, api);
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"LEADER_AND_ISR", "UPDATE_METADATA", "STOP_REPLICA"})
  void deniedControllerIsDisconnectedSoThatItRetries(ApiKey api) throws Exception {
    assumeFalse(SingleBrokerTestCluster.KRAFT);
    try (RawKafkaClient client = logIn("nobody")) {
      assertError(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, client, api);
      int id = client.send(api, 0, "1001", BlankRequest.DEFAULTS.of(api, 0, Uuid.ZERO));
      assertInstanceOf(
          EOFException.class,
          assertThrows(AssertionError.class, () -> client.receive(api, 0, id)).getCause());
    }
  }

  @Test
  void zeroTopicIdIsUnknown() throws Exception {
    try (RawKafkaClient client = connect(superUserPort)) {
      assertError(ErrorCode.UNKNOWN_TOPIC_ID, client, ApiKey.PRODUCE);
    }
  }

  @Test
  void requestDuringAuthenticationIsRefusedBeforeTheConnectionCloses() throws Exception {
    try (RawKafkaClient client = connect(saslPort)) {
      call(client, ApiKey.SASL_HANDSHAKE, 1, new SaslHandshake.Request("PLAIN"));
      assertError(ErrorCode.ILLEGAL_SASL_STATE, client, ApiKey.API_VERSIONS);
      assertInstanceOf(
          EOFException.class,
          assertThrows(AssertionError.class, () -> client.receive(ApiKey.API_VERSIONS, 0, 0))
              .getCause());
    }
  }

  private static void assertError(ErrorCode error, RawKafkaClient client, ApiKey api)
      throws Exception {
    String response =
        call(
            client,
            api,
            api.maxVersion(),
            BlankRequest.ZERO_IDS.of(api, api.maxVersion(), Uuid.ZERO));
    assertTrue(response.contains("errorCode=" + error.code()), response);
  }

  private void sendAll(Callable<RawKafkaClient> connector) throws Exception {
    Uuid topicId = topicId();
    List<String> problems = new ArrayList<>();
    for (ApiKey api : advertisedApis(connector)) {
      String what = api.name();
      try (RawKafkaClient client = connector.call()) {
        int step =
            CompatibilityMatrix.isFull() ? 1 : Math.max(1, api.maxVersion() - api.minVersion());
        for (int version = api.minVersion(); version <= api.maxVersion(); version += step) {
          for (BlankRequest blank : BlankRequest.values()) {
            what = api + " v" + version + " " + blank;
            String response = call(client, api, version, blank.of(api, version, topicId));
            if (response.contains("rrorCode=-1")
                || response.contains("refused the forwarded request")) {
              problems.add(what + ": " + response);
            }
          }
        }
      } catch (IOException | AssertionError e) {
        problems.add(what + ": " + e);
      }
    }
    assertEquals("", String.join("\n", problems));
  }

  /**
   * Puts the deletion of the topic last. Leaves out SaslHandshake, whose refusal ends the
   * connection.
   */
  private static List<ApiKey> advertisedApis(Callable<RawKafkaClient> connector) throws Exception {
    try (RawKafkaClient client = connector.call()) {
      return client
          .sendAndReceive(
              ApiVersions.Response.class,
              ApiKey.API_VERSIONS,
              3,
              new ApiVersions.Request("test", "1", null, -1))
          .apiKeys()
          .stream()
          .map(key -> requireNonNull(ApiKey.forId(key.apiKey())))
          .filter(api -> api != ApiKey.SASL_HANDSHAKE)
          .sorted(Comparator.comparing(api -> api == ApiKey.DELETE_TOPICS))
          .toList();
    }
  }

  /** Creates the topic, unless an earlier test has left it. */
  private Uuid topicId() throws Exception {
    String name = SampleKafkaRequests.TOPIC;
    Await.strictly(() -> {
      admin
          .createTopics(List.of(new NewTopic(name, 1, (short) 1)))
          .all()
          .toCompletionStage()
          .exceptionally(exists -> null)
          .toCompletableFuture()
          .get();
      return admin.listTopics().names().get().contains(name);
    });
    var id =
        admin
            .describeTopics(List.of(name))
            .allTopicNames()
            .get()
            .values()
            .iterator()
            .next()
            .topicId();
    return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
  }

  private RawKafkaClient logIn(String user) throws IOException {
    RawKafkaClient client = connect(saslPort);
    call(client, ApiKey.SASL_HANDSHAKE, 1, new SaslHandshake.Request("PLAIN"));
    call(
        client,
        ApiKey.SASL_AUTHENTICATE,
        1,
        new SaslAuthenticate.Request(Bytes.wrap(("\0" + user + "\0p").getBytes(UTF_8))));
    return client;
  }

  private static RawKafkaClient connect(int port) throws IOException {
    return new RawKafkaClient(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
  }

  private static String call(RawKafkaClient client, ApiKey api, int version, Record request)
      throws IOException {
    return client.receive(api, version, client.sendAsIs(api, version, request)).toString();
  }
}
