package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertAll;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliTranscriptAssertions;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.MetadataMode;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.Recordings;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Checks that every field of Castellan's responses matches Apache Kafka's, in every API version. It
 * covers Produce, Fetch, ListOffsets, OffsetForLeaderEpoch, DeleteRecords, DescribeLogDirs,
 * DescribeConfigs and the classic group APIs.
 */
@ExtendWith(ProcessLeakCheck.class)
class KafkaResponseFieldsParityTest {
  private static final List<String> BROKER_CONFIG =
      List.of("group.max.size=3", "transaction.state.log.num.partitions=1");

  /**
   * The highest version of any group API. The test runs one round of group requests per version,
   * from 0 up to this one.
   */
  private static final int ROUNDS = 10;

  private static @Nullable TempServerDirectories workspace;
  private static @Nullable SingleBroker apache;
  private static @Nullable SingleBroker castellan;

  @BeforeAll
  static void start() throws IOException {
    workspace = new TempServerDirectories("fields");

    castellan = SingleBroker.castellan(workspace.directory("castellan"), BROKER_CONFIG);
  }

  private static SingleBroker apache() {
    if (apache == null) {
      apache =
          SingleBroker.apache(
              ApacheRelease.KAFKA_3_9_2, workspace.directory("apache"), BROKER_CONFIG);
    }
    return apache;
  }

  @AfterAll
  static void stop() throws Exception {
    for (AutoCloseable resource : Arrays.asList(castellan, apache, workspace)) {
      if (resource != null) {
        resource.close();
      }
    }
  }

  @Test
  void produceAndFetchResponsesMatchApacheKafka39() throws Exception {
    assertMatch("produce-fetch", servers -> runProduceAndFetch(servers, 0, 11, 0, 17));
  }

  /** In KRaft mode, groups behave as {@link #responsesMatchApacheKafka44 in Kafka 4.4}. */
  @Test
  @ZooKeeperOnly
  void groupResponsesMatchApacheKafka39() throws Exception {
    assertMatch("group", servers -> runGroupScenarios(servers, apacheVersions(), true));
  }

  @Test
  void listOffsetsDeleteRecordsAndOtherLogResponsesMatchApacheKafka39() throws Exception {
    assertMatch("log", servers -> runLogScenarios(servers, apacheVersions()));
  }

  @Test
  void describeConfigsResponsesMatchApacheKafka39() throws Exception {
    assertMatch("config", servers -> runConfigScenarios(servers, apacheVersions()));
  }

  private interface Scenario {
    String run(SingleBroker servers) throws Exception;
  }

  private static void assertMatch(String name, Scenario scenario) throws Exception {
    Recordings.assertMatch(
        "kafka/" + name + "-responses-3.9.2",
        "? ",
        () -> abbreviate(scenario.run(apache())),
        () -> abbreviate(scenario.run(castellan)));
  }

  /** Leaves out the records' class names, and the fields that have their most common value. */
  private static String abbreviate(String transcript) {
    return transcript
        .replaceAll("\\b[A-Z]\\w+\\[", "[")
        .replaceAll("(throttleTimeMs=0|oldStyleOffsets=\\[]|timestamp=-1), ", "");
  }

  private static Map<ApiKey, ApiVersions.Response.ApiVersion> apacheVersions() throws Exception {
    return parseVersions(Recordings.lines("kafka/api-versions-3.9.2", () -> versions(apache())));
  }

  /**
   * Compares responses with Kafka 4.4.0 in KRaft mode. The oldest API versions are skipped, because
   * that release no longer supports them.
   */
  @Test
  @FullMatrix
  void responsesMatchApacheKafka44() throws Exception {
    try (TempServerDirectories newest = new TempServerDirectories("fields-4.4");
        SingleBroker kraft =
            SingleBroker.kraft(
                ApacheRelease.KAFKA_4_4_0,
                newest.directory("apache"),
                JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
        SingleBroker fresh = SingleBroker.castellan(newest.directory("castellan"), List.of())) {
      Map<ApiKey, ApiVersions.Response.ApiVersion> supported = parseVersions(versions(kraft));
      assertAll(
          () ->
              CliTranscriptAssertions.assertEqual(
                  "? ",
                  withoutEndpoints(runProduceAndFetch(kraft, 3, 13, 4, 18)),
                  withoutEndpoints(runProduceAndFetch(fresh, 3, 13, 4, 18))),
          () ->
              CliTranscriptAssertions.assertEqual(
                  "? ",
                  normalizeTo392(runGroupScenarios(kraft, supported, false)),
                  normalizeTo392(runGroupScenarios(fresh, supported, false))),
          () ->
              CliTranscriptAssertions.assertEqual(
                  "? ",
                  normalizeTo392(runLogScenarios(kraft, supported)),
                  normalizeTo392(runLogScenarios(fresh, supported))));
    }
  }

  /**
   * Removes from a response transcript the four known differences between Kafka 4.4.0 and 3.9.2. In
   * 4.4.0, a group's authorized operations include config operations. During a rebalance,
   * DescribeGroups shows the members' previous state. An offset commit by a member of an unknown
   * group reports that the group is missing. A partition that is listed twice in ListOffsets gets
   * only one response. In KRaft mode, Castellan has the first and the third too, so they stay.
   */
  private static String normalizeTo392(String transcript) {
    String common =
        without("ListOffsets, the same partition twice", transcript)
            .replaceAll("(Rebalance type=.*) members=.*", "$1");
    if (MetadataMode.isKraft()) {
      return common;
    }
    return without("unknown group, commit of a member", common)
        .replace("perations=3400", "perations=328")
        // Joins the two ranges of versions that differed only in those operations.
        .replaceAll("(v\\d)(?:-5)?(: .*perations=328.*\n) +v6-10\\2", "$1-10$2");
  }

  private static String without(String step, String transcript) {
    return transcript.replaceAll("(?s)\\? " + step + "\n.*?(?=\\? )", "");
  }

  /**
   * Removes the node endpoints from a response transcript. If the responding broker is the
   * partition leader, Kafka 4.4.0 omits them, whereas Kafka 3.9.2 includes them.
   */
  private static String withoutEndpoints(String transcript) {
    return transcript.replaceAll("nodeEndpoints=\\[NodeEndpoint\\[[^]]*\\]\\]", "nodeEndpoints=[]");
  }

  private static String runProduceAndFetch(
      SingleBroker servers, int firstProduce, int lastProduce, int firstFetch, int lastFetch)
      throws IOException {
    try (RawKafkaConnection connection = new RawKafkaConnection(servers.kafkaPort())) {
      ProduceFetchTestCases scenarios = new ProduceFetchTestCases(connection);
      for (int version = firstProduce; version <= lastProduce; version++) {
        scenarios.produce(version);
      }
      for (int version = firstFetch; version <= lastFetch; version++) {
        scenarios.fetch(version);
      }
      return scenarios.transcript();
    }
  }

  private static String runGroupScenarios(
      SingleBroker servers,
      Map<ApiKey, ApiVersions.Response.ApiVersion> supported,
      boolean groupMaxSizeIsThree)
      throws IOException {
    try (ClassicGroupRequestTestCases scenarios =
        new ClassicGroupRequestTestCases(servers.kafkaPort(), groupMaxSizeIsThree)) {
      for (int round = 0; round <= ROUNDS; round++) {
        scenarios.runRound(round, nearestVersion(round, supported));
      }
      return scenarios.transcript();
    }
  }

  private static String runLogScenarios(
      SingleBroker servers, Map<ApiKey, ApiVersions.Response.ApiVersion> supported)
      throws IOException {
    try (RawKafkaConnection connection = new RawKafkaConnection(servers.kafkaPort())) {
      PartitionLogApiTestCases scenarios = new PartitionLogApiTestCases(connection);
      forEachVersion(supported.get(ApiKey.LIST_OFFSETS), scenarios::listOffsets);
      forEachVersion(
          supported.get(ApiKey.OFFSET_FOR_LEADER_EPOCH), scenarios::offsetsForLeaderEpochs);
      forEachVersion(supported.get(ApiKey.DESCRIBE_LOG_DIRS), scenarios::logDirs);
      forEachVersion(supported.get(ApiKey.DELETE_RECORDS), scenarios::deleteRecords);
      return scenarios.transcript();
    }
  }

  private static String runConfigScenarios(
      SingleBroker servers, Map<ApiKey, ApiVersions.Response.ApiVersion> supported)
      throws IOException {
    try (RawKafkaConnection connection = new RawKafkaConnection(servers.kafkaPort())) {
      DescribeConfigsTestCases scenarios = new DescribeConfigsTestCases(connection);
      forEachVersion(supported.get(ApiKey.DESCRIBE_CONFIGS), scenarios::describe);
      return scenarios.transcript();
    }
  }

  /** A set of test requests that can be sent with any given API version. */
  private interface VersionedScenario {
    void run(int version) throws IOException;
  }

  private static void forEachVersion(
      ApiVersions.Response.ApiVersion versions, VersionedScenario scenarios) throws IOException {
    for (int version = versions.minVersion(); version <= versions.maxVersion(); version++) {
      scenarios.run(version);
    }
  }

  /** Returns a line for each API of a broker, with its key and its lowest and highest version. */
  private static List<String> versions(SingleBroker servers) throws IOException {
    try (RawKafkaConnection connection = new RawKafkaConnection(servers.kafkaPort())) {
      return connection
          .sendAndReceive(
              ApiKey.API_VERSIONS,
              0,
              new ApiVersions.Request("", "", null, -1),
              ApiVersions.Response.class)
          .apiKeys()
          .stream()
          .map(api -> api.apiKey() + " " + api.minVersion() + " " + api.maxVersion())
          .toList();
    }
  }

  private static Map<ApiKey, ApiVersions.Response.ApiVersion> parseVersions(List<String> lines) {
    Map<ApiKey, ApiVersions.Response.ApiVersion> supported = new HashMap<>();
    for (String line : lines) {
      List<Short> fields = Arrays.stream(line.split(" ")).map(Short::valueOf).toList();
      supported.put(
          ApiKey.forId(fields.get(0)),
          new ApiVersions.Response.ApiVersion(fields.get(0), fields.get(1), fields.get(2)));
    }
    return supported;
  }

  private static ToIntFunction<ApiKey> nearestVersion(
      int version, Map<ApiKey, ApiVersions.Response.ApiVersion> supported) {
    return api ->
        Math.max(
            supported.get(api).minVersion(), Math.min(version, supported.get(api).maxVersion()));
  }
}
