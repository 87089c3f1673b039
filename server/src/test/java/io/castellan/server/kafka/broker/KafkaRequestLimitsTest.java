package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.CreateTopics;
import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.FindCoordinator;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.OffsetCommit;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.kafka.protocol.message.UpdateMetadata;
import io.castellan.server.kafka.broker.OversizedKafkaRequestBuilder.ArrayTarget;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends requests with very many entries, in each array of each API, to a broker process with a 256
 * MB heap. With {@code -Dcastellan.matrix=full} the arrays are filled up to the default limits; the
 * normal build lowers the limits to save time.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
class KafkaRequestLimitsTest {
  private static final boolean FULL = CompatibilityMatrix.isFull();
  private static final int MAX_ENTRIES = FULL ? 250_000 : 1500;
  private static final String TOPIC = SampleKafkaRequests.TOPIC;

  /**
   * The APIs between the controller and the brokers, which this test skips. Their size limits
   * cannot be lowered for testing, and test requests to these APIs would fence the running
   * controller.
   */
  private static final Set<ApiKey> CONTROL_PLANE =
      Set.of(
          ApiKey.LEADER_AND_ISR,
          ApiKey.STOP_REPLICA,
          ApiKey.UPDATE_METADATA,
          ApiKey.ALTER_PARTITION,
          ApiKey.CONTROLLED_SHUTDOWN);

  /**
   * The APIs for which this test accepts a closed connection as well as an error response. An
   * oversized request to these APIs may hit another limit before the limit on array entries, such
   * as the limit on response size or on the number of changes.
   */
  private static final Set<ApiKey> MAY_REACH_OTHER_LIMITS =
      Set.of(
          ApiKey.CREATE_TOPICS,
          ApiKey.DESCRIBE_CONFIGS,
          ApiKey.ALTER_REPLICA_LOG_DIRS,
          ApiKey.DESCRIBE_GROUPS,
          ApiKey.CONSUMER_GROUP_DESCRIBE,
          ApiKey.SHARE_GROUP_DESCRIBE,
          ApiKey.STREAMS_GROUP_DESCRIBE);

  private Process server;
  private Path log;
  private InetSocketAddress address;
  private SampleKafkaRequests samples;

  /** Runs a broker until standard input is closed, and fails if a lane failed. */
  static final class BrokerProcess {
    public static void main(String[] arguments) throws Exception {
      Path dir = Path.of(arguments[0]);
      try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir)) {
        Files.move(
            Files.writeString(dir.resolve("new"), broker.bootstrap()), dir.resolve("address"));
        System.in.readAllBytes();
      }
      System.exit(0);
    }
  }

  @BeforeAll
  void start(@TempDir Path dir) throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-Dcastellan.metadata=" + System.getProperty("castellan.metadata", ""),
                "-XX:TieredStopAtLevel=1",
                "-XX:+ExitOnOutOfMemoryError",
                // Disable log rate limiting, so that one test cannot suppress the line that the
                // next one expects.
                "-Dcastellan.log.burst=0",
                "-Dcastellan.request.max.entries=" + MAX_ENTRIES));
    if (!FULL) {
      command.addAll(
          List.of(
              "-Dcastellan.request.max.changes=20",
              "-Dcastellan.request.max.new.partitions=20",
              "-Dcastellan.response.max.bytes=2000000"));
    }
    command.addAll(
        List.of(
            "-cp",
            System.getProperty("java.class.path"),
            BrokerProcess.class.getName(),
            dir.toString()));
    log = dir.resolve("log");
    server =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    Await.strictly(() -> !server.isAlive() || Files.exists(dir.resolve("address")));
    assertTrue(server.isAlive(), Files.readString(log));
    address =
        new InetSocketAddress(
            InetAddress.getLoopbackAddress(),
            Integer.parseInt(Files.readString(dir.resolve("address")).split(":", 2)[1]));
    samples = new SampleKafkaRequests(create(TOPIC, 2).topicId());
    Await.strictly(() -> {
      sendAndReceive(
          ApiKey.FIND_COORDINATOR,
          0,
          new FindCoordinator.Request(SampleKafkaRequests.GROUP, (byte) 0, List.of()));
      return sendAndReceive(
                  ApiKey.OFFSET_FETCH,
                  5,
                  new OffsetFetch.Request(SampleKafkaRequests.GROUP, List.of(), List.of(), false))
              instanceof OffsetFetch.Response offsets
          && offsets.errorCode() == 0;
    });
  }

  @AfterAll
  void stop() throws Exception {
    try {
      server.getOutputStream().close();
      assertTrue(server.waitFor(2, TimeUnit.MINUTES));
      assertEquals(0, server.exitValue());
    } finally {
      server.destroyForcibly();
    }
  }

  /**
   * Sends a request on a new connection and returns the response, or null if the broker closed the
   * connection.
   */
  private @Nullable Record sendAndReceive(ApiKey api, int version, Record request)
      throws IOException {
    try (RawKafkaClient client = new RawKafkaClient(address)) {
      int id = client.sendAsIs(api, version, request);
      try {
        return client.receive(api, version, id);
      } catch (AssertionError e) {
        if (e.getCause() instanceof EOFException) {
          return null;
        }
        throw e;
      }
    }
  }

  private CreateTopics.Response.CreatableTopicResult create(String topic, int partitions)
      throws IOException {
    CreateTopics.Request request =
        new CreateTopics.Request(
            List.of(
                new CreateTopics.Request.CreatableTopic(
                    topic, partitions, (short) 1, List.of(), List.of())),
            10_000,
            false);
    return ((CreateTopics.Response)
            Objects.requireNonNull(sendAndReceive(ApiKey.CREATE_TOPICS, 7, request)))
        .topics()
        .get(0);
  }

  private static void assertRejected(@Nullable Record response) {
    Stream<Short> errors =
        response instanceof OffsetFetch.Response offsets
            ? offsets.groups().stream().map(group -> group.errorCode())
            : assertInstanceOf(DescribeConfigs.Response.class, response).results().stream()
                .map(result -> result.errorCode());
    assertEquals(List.of(ErrorCode.INVALID_REQUEST.code()), errors.distinct().toList());
  }

  private void assertLogged(String text) throws Exception {
    Await.strictly(() -> Files.readString(log).contains(text));
  }

  private void assertHealthy() throws IOException {
    assertNotNull(
        sendAndReceive(ApiKey.METADATA, 4, new Metadata.Request(List.of(), false, false, false)));
    assertEquals(
        List.of(),
        Files.readAllLines(log).stream()
            .filter(line ->
                line.matches(
                    ".*(Unexpected error while handling|error in the request handler|Failed to"
                        + " encode the response|cannot be written|OutOfMemoryError).*"))
            .toList());
  }

  @TestFactory
  Stream<DynamicTest> everyArrayInEveryRequestHasMaximumLength() throws IOException {
    ApiVersions.Response apiVersions =
        (ApiVersions.Response)
            Objects.requireNonNull(
                sendAndReceive(
                    ApiKey.API_VERSIONS, 3, new ApiVersions.Request("test", "1.0", null, -1)));
    return apiVersions.apiKeys().stream()
        .map(key -> Objects.requireNonNull(ApiKey.forId(key.apiKey())))
        .filter(api -> !CONTROL_PLANE.contains(api))
        .flatMap(api -> arrayTargets(api, apiVersions).stream())
        .map(target -> DynamicTest.dynamicTest(target.toString(), () -> check(target)));
  }

  private Collection<ArrayTarget> arrayTargets(ApiKey api, ApiVersions.Response served) {
    int version =
        served.apiKeys().stream()
            .filter(key -> key.apiKey() == api.id())
            .findFirst()
            .orElseThrow()
            .maxVersion();
    return OversizedKafkaRequestBuilder.of(api, version, samples.of(api, version));
  }

  private void check(ArrayTarget target) throws Exception {
    for (boolean distinct : new boolean[] {false, true}) {
      Record request = target.request(MAX_ENTRIES - 100, distinct);
      Record response = sendAndReceive(target.api(), target.version(), request);
      if (response == null) {
        assertTrue(
            MAY_REACH_OTHER_LIMITS.contains(target.api()),
            "the connection was closed below the entry limit");
        assertLogged("connectionClosed=true request=[" + target.api().displayName() + " ");
      }
    }
    Record rejected =
        sendAndReceive(target.api(), target.version(), target.request(MAX_ENTRIES + 100, false));
    if (rejected != null) {
      assertEquals(
          ErrorCode.INVALID_REQUEST.code(),
          rejected.getClass().getMethod("errorCode").invoke(rejected));
    }
    assertLogged(
        "more than "
            + MAX_ENTRIES
            + " entries. Split it, or raise -Dcastellan.request.max.entries");
    assertHealthy();
  }

  @Test
  void rejectsRequestIfResponseExceedsSizeLimit() throws Exception {
    DescribeConfigs.Request.Resource broker =
        new DescribeConfigs.Request.Resource((byte) 4, "0", null);
    assertRejected(
        sendAndReceive(
            ApiKey.DESCRIBE_CONFIGS,
            4,
            new DescribeConfigs.Request(Collections.nCopies(MAX_ENTRIES, broker), true, true)));
    assertLogged("raise -Dcastellan.response.max.bytes");
    DescribeConfigs.Response served =
        (DescribeConfigs.Response)
            Objects.requireNonNull(
                sendAndReceive(
                    ApiKey.DESCRIBE_CONFIGS,
                    4,
                    new DescribeConfigs.Request(Collections.nCopies(20, broker), true, true)));
    assertEquals(20, served.results().size());
    assertEquals(served.results().get(0), served.results().get(19));
    assertHealthy();
  }

  @Test
  void limitsResponseSizeWhenRequestRepeatsSameEntry() throws Exception {
    // Use a separate topic, because the oversized DeleteTopics requests of another test delete the
    // shared topic.
    String topic = "large-offsets";
    assertEquals(0, create(topic, 1).errorCode());
    OffsetCommit.Request.Partition offset =
        new OffsetCommit.Request.Partition(0, 1, -1, -1, "m".repeat(4000));
    OffsetCommit.Request commit =
        new OffsetCommit.Request(
            "large",
            -1,
            "",
            null,
            -1,
            List.of(new OffsetCommit.Request.Topic(topic, Uuid.ZERO, List.of(offset))));
    OffsetCommit.Response committed =
        (OffsetCommit.Response)
            Objects.requireNonNull(sendAndReceive(ApiKey.OFFSET_COMMIT, 8, commit));
    assertEquals(0, committed.topics().get(0).partitions().get(0).errorCode());
    IntFunction<OffsetFetch.Request> repeated =
        times ->
            new OffsetFetch.Request(
                "",
                List.of(),
                Collections.nCopies(times, new OffsetFetch.Request.Group("large", null, -1, null)),
                false);
    assertEquals(
        200,
        ((OffsetFetch.Response)
                Objects.requireNonNull(sendAndReceive(ApiKey.OFFSET_FETCH, 8, repeated.apply(200))))
            .groups()
            .size());
    assertRejected(sendAndReceive(ApiKey.OFFSET_FETCH, 8, repeated.apply(400)));
    assertLogged("Name each entry once");
  }

  @Test
  void rejectsTooManyNewPartitions() throws IOException {
    CreateTopics.Response.CreatableTopicResult result = create("many", 50_000);
    if (SingleBrokerTestCluster.KRAFT) {
      assertEquals(ErrorCode.POLICY_VIOLATION.code(), result.errorCode());
      assertEquals("Excessively large number of partitions per request.", result.errorMessage());
    } else {
      assertEquals(ErrorCode.INVALID_PARTITIONS.code(), result.errorCode());
    }
    // The full matrix keeps the default limit, which is above Apache Kafka's.
    if (!FULL) {
      assertTrue(
          String.valueOf(create("some", 50).errorMessage())
              .contains("-Dcastellan.request.max.new.partitions"));
    }
  }

  @Test
  void rejectsOffsetFetchWithHugeGroupIdAndManyPartitions() throws Exception {
    List<OffsetFetch.Request.Topic> topics =
        List.of(new OffsetFetch.Request.Topic(TOPIC, IntStream.range(0, 1000).boxed().toList()));
    OffsetFetch.Response response =
        (OffsetFetch.Response)
            Objects.requireNonNull(
                sendAndReceive(
                    ApiKey.OFFSET_FETCH,
                    7,
                    new OffsetFetch.Request("g".repeat(30_000), topics, List.of(), true)));
    assertEquals(ErrorCode.INVALID_REQUEST.code(), response.errorCode());
    assertLogged("counting its group id once per entry");
  }

  /**
   * The request carries a stale controller epoch, so the broker rejects it without changing any
   * state. The error response proves that the broker decoded the request.
   */
  @Test
  @NeedsZooKeeper
  void decodesUpdateMetadataWith200000Partitions() throws IOException {
    List<Integer> replicas = List.of(1001, 1002, 1003);
    UpdateMetadata.Request.PartitionState state =
        new UpdateMetadata.Request.PartitionState(
            "", 0, 0, 1001, 0, replicas, 0, replicas, List.of());
    UpdateMetadata.Request.TopicState topic =
        new UpdateMetadata.Request.TopicState("t", Uuid.ZERO, Collections.nCopies(200_000, state));
    UpdateMetadata.Request stale =
        new UpdateMetadata.Request(5, false, (byte) 0, 0, -1, List.of(), List.of(topic), List.of());
    assertEquals(
        new UpdateMetadata.Response(ErrorCode.STALE_CONTROLLER_EPOCH.code()),
        sendAndReceive(ApiKey.UPDATE_METADATA, 7, stale));
  }
}
