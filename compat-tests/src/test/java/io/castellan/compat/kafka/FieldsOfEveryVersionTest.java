package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertAll;

import io.castellan.compat.harness.Jvm;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.Transcripts;
import io.castellan.compat.harness.Workspace;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Checks that every response field of every API version matches Apache Kafka, for Produce, Fetch,
 * the classic group APIs, the log APIs and DescribeConfigs.
 */
@ExtendWith(LeakCheck.class)
@SuppressWarnings("NullAway") // the fields are set in @BeforeAll
class FieldsOfEveryVersionTest {
  private static final List<String> LINES = List.of("group.max.size=3");

  /** The highest version of any group API. The default build runs only three of the rounds. */
  private static final int ROUNDS = 10;

  private static @Nullable Workspace workspace;
  private static @Nullable Pair stock;
  private static @Nullable Pair ours;

  @BeforeAll
  static void start() throws IOException {
    workspace = new Workspace("fields");
    stock = Pair.stock(StockRelease.KAFKA_3_9_2, workspace.directory("stock"), LINES);
    ours = Pair.castellan(workspace.directory("ours"), LINES);
  }

  @AfterAll
  static void end() throws Exception {
    for (AutoCloseable one : Arrays.asList(ours, stock, workspace)) {
      if (one != null) {
        one.close();
      }
    }
  }

  @Test
  void produceAndFetchResponsesMatchKafka392() throws Exception {
    Transcripts.assertEqual("? ", ask(stock, 0, 11, 0, 17), ask(ours, 0, 11, 0, 17));
  }

  @Test
  void groupResponsesMatchKafka392() throws Exception {
    Map<ApiKey, ApiVersions.Response.ApiVersion> known = versions(stock);
    Transcripts.assertEqual(
        "? ", askAsMembers(stock, known, true), askAsMembers(ours, known, true));
  }

  @Test
  void logApiResponsesMatchKafka392() throws Exception {
    Map<ApiKey, ApiVersions.Response.ApiVersion> known = versions(stock);
    Transcripts.assertEqual("? ", askOfLogs(stock, known), askOfLogs(ours, known));
  }

  @Test
  void describeConfigsResponsesMatchKafka392() throws Exception {
    Map<ApiKey, ApiVersions.Response.ApiVersion> known = versions(stock);
    Transcripts.assertEqual("? ", askForSettings(stock, known), askForSettings(ours, known));
  }

  /** Kafka 4.4.0 runs in KRaft mode and no longer supports the oldest API versions. */
  @Test
  void responsesMatchKafka440() throws Exception {
    Assumptions.assumeTrue(Matrix.isFull());
    try (Workspace newest = new Workspace("fields-4.4");
        Pair kraft = Pair.kraft(StockRelease.KAFKA_4_4_0, newest.directory("stock"), Jvm.LIGHT);
        Pair fresh = Pair.castellan(newest.directory("ours"), List.of())) {
      Map<ApiKey, ApiVersions.Response.ApiVersion> known = versions(kraft);
      assertAll(
          () ->
              Transcripts.assertEqual(
                  "? ",
                  withoutEndpoints(ask(kraft, 3, 13, 4, 18)),
                  withoutEndpoints(ask(fresh, 3, 13, 4, 18))),
          () ->
              Transcripts.assertEqual(
                  "? ",
                  asIn392(askAsMembers(kraft, known, false)),
                  asIn392(askAsMembers(fresh, known, false))),
          () ->
              Transcripts.assertEqual(
                  "? ", asIn392(askOfLogs(kraft, known)), asIn392(askOfLogs(fresh, known))));
    }
  }

  /**
   * Removes the places where 4.4.0 differs from 3.9.2. In 4.4.0, groups have config operations,
   * show the previous member state during a rebalance, and are reported as missing on a commit by
   * an unknown member; and a partition listed twice gets one response.
   */
  private static String asIn392(String told) {
    return told.replace("perations=3400", "perations=328")
        .replaceAll("(Rebalance type=.*) members=.*", "$1")
        .replaceAll(
            "(?s)\\? (unknown group, commit of a member|ListOffsets, the same partition twice)\n"
                + ".*?(?=\\? )",
            "");
  }

  /**
   * Removes the node endpoints, which 4.4.0 omits when the responding broker is the leader and
   * 3.9.2 does not.
   */
  private static String withoutEndpoints(String told) {
    return told.replaceAll("nodeEndpoints=\\[NodeEndpoint\\[[^]]*\\]\\]", "nodeEndpoints=[]");
  }

  private static String ask(
      Pair servers, int firstProduce, int lastProduce, int firstFetch, int lastFetch)
      throws IOException {
    try (MessageSession session = new MessageSession(servers.kafkaPort())) {
      FieldQuestions questions = new FieldQuestions(session);
      for (int version = firstProduce; version <= lastProduce; version++) {
        questions.produce(version);
      }
      for (int version = firstFetch; version <= lastFetch; version++) {
        questions.fetch(version);
      }
      return questions.told();
    }
  }

  private static String askAsMembers(
      Pair servers, Map<ApiKey, ApiVersions.Response.ApiVersion> known, boolean threeAtMost)
      throws IOException {
    try (GroupQuestions questions = new GroupQuestions(servers.kafkaPort(), threeAtMost)) {
      for (int round = 0; round <= ROUNDS; round += Matrix.isFull() ? 1 : 5) {
        questions.ask(round, nearest(round, known));
      }
      return questions.told();
    }
  }

  private static String askOfLogs(Pair servers, Map<ApiKey, ApiVersions.Response.ApiVersion> known)
      throws IOException {
    try (MessageSession session = new MessageSession(servers.kafkaPort())) {
      LogQuestions questions = new LogQuestions(session);
      each(known.get(ApiKey.LIST_OFFSETS), questions::listOffsets);
      each(known.get(ApiKey.OFFSET_FOR_LEADER_EPOCH), questions::offsetsForLeaderEpochs);
      each(known.get(ApiKey.DESCRIBE_LOG_DIRS), questions::logDirs);
      each(known.get(ApiKey.DELETE_RECORDS), questions::deleteRecords);
      return questions.told();
    }
  }

  private static String askForSettings(
      Pair servers, Map<ApiKey, ApiVersions.Response.ApiVersion> known) throws IOException {
    try (MessageSession session = new MessageSession(servers.kafkaPort())) {
      SettingsQuestions questions = new SettingsQuestions(session);
      each(known.get(ApiKey.DESCRIBE_CONFIGS), questions::describe);
      return questions.told();
    }
  }

  /** Runs scenarios with one API version. */
  private interface Questions {
    void ask(int version) throws IOException;
  }

  private static void each(ApiVersions.Response.ApiVersion versions, Questions questions)
      throws IOException {
    for (int version = versions.minVersion(); version <= versions.maxVersion(); version++) {
      questions.ask(version);
    }
  }

  /** Returns the API versions that a broker supports. */
  private static Map<ApiKey, ApiVersions.Response.ApiVersion> versions(Pair servers)
      throws IOException {
    try (MessageSession session = new MessageSession(servers.kafkaPort())) {
      Map<ApiKey, ApiVersions.Response.ApiVersion> known = new HashMap<>();
      session
          .ask(
              ApiKey.API_VERSIONS,
              0,
              new ApiVersions.Request("", "", null, -1),
              ApiVersions.Response.class)
          .apiKeys()
          .forEach(api -> known.put(ApiKey.forId(api.apiKey()), api));
      return known;
    }
  }

  private static ToIntFunction<ApiKey> nearest(
      int version, Map<ApiKey, ApiVersions.Response.ApiVersion> known) {
    return api ->
        Math.max(known.get(api).minVersion(), Math.min(version, known.get(api).maxVersion()));
  }
}
