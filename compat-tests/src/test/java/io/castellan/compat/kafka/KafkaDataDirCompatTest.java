package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.SampleRecordProducer;
import io.castellan.compat.client.TopicRecordAndOffsetPrinter;
import io.castellan.compat.client.TopicTestDataWriter;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.harness.ZkNodeLauncher;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.EveryBroker;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import io.castellan.testing.RealTimers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that ZooKeeper and broker data directories can move between Apache and Castellan in both
 * directions with the same records and committed offsets.
 */
@ExtendWith(ProcessLeakCheck.class)
@ZooKeeperOnly
@RealProcesses("SIGKILL")
class KafkaDataDirCompatTest {
  private static final List<String> TOPICS =
      List.of("plain", "gzipped", "lz4-ed", "zstd-ed", "snappy-ed");

  /**
   * The compression codecs to test with old message formats. Each codec's records go to a topic
   * named after the codec.
   */
  private static final List<String> OLD_CODECS = List.of("none", "gzip", "snappy", "lz4");

  private static final int RECORDS = 1_500;

  /**
   * Broker config with small segments, so that each partition has several, and a short ZooKeeper
   * session timeout, so that a killed broker's session expires quickly.
   */
  private static final List<String> BROKER_CONFIG =
      List.of("log.segment.bytes=50000", "zookeeper.session.timeout.ms=4000");

  private static final ApacheCliToolRunner CLIENT =
      ApacheCliToolRunner.withTestClients(ApacheRelease.KAFKA_3_4_1).withSharedClassLoader();

  @AfterAll
  static void closeClient() {
    CLIENT.close();
  }

  /**
   * The brokers take turns, first after clean shutdowns and then after kills. Each must start
   * despite partial writes, and must have every acknowledged record.
   */
  @ParameterizedTest(name = "apacheFirst={0}")
  @ValueSource(booleans = {false, true})
  @RealTimers
  void castellanAndApacheTakeOverEachOthersDataDirs(boolean apacheFirst, @TempDir Path directory)
      throws Exception {
    CompatibilityMatrix.sample(!apacheFirst);
    BiFunction<Path, List<String>, SingleBroker> first =
        apacheFirst ? SingleBroker::apache : SingleBroker::castellan;
    BiFunction<Path, List<String>, SingleBroker> second =
        apacheFirst ? SingleBroker::castellan : SingleBroker::apache;
    String written = takeTurn(first, directory, "", Exit.STOP);
    written = takeTurn(second, directory, written, Exit.STOP);
    written = takeTurn(first, directory, written, Exit.KILL);
    written = takeTurn(second, directory, written, Exit.KILL);

    assertEquals(written, list(first, directory));
    if (apacheFirst) {
      assertEquals(written, list(second, directory));
    }
    assertEquals(
        4L * TOPICS.size() * RECORDS,
        written.lines().filter(line -> line.contains(" epoch ")).count());
  }

  @ParameterizedTest
  @EnumSource(names = {"KAFKA_2_7_2", "KAFKA_3_4_1"})
  @FullMatrix
  void apacheKafkaOpensDirectoriesCreatedByCastellan(ApacheRelease release, @TempDir Path directory)
      throws Exception {
    BiFunction<Path, List<String>, SingleBroker> apache =
        (path, lines) -> SingleBroker.apache(release, path, lines);
    String written = takeTurn(SingleBroker::castellan, directory, "", Exit.STOP);
    String afterSecondWrite = takeTurn(apache, directory, written, Exit.STOP);
    assertEquals(afterSecondWrite, list(SingleBroker::castellan, directory));
    assertTrue(
        afterSecondWrite.contains("plain-2 end 1000 committed 216 'by fill'"),
        afterSecondWrite::toString);
  }

  /**
   * Uses an Apache Kafka release before 3.0 to write logs in message formats v0 and v1, because
   * later releases cannot. Castellan appends format v2 batches to those logs.
   */
  @ParameterizedTest
  @CsvSource({"0.9.0, false", "0.9.0, true", "0.10.2, false", "0.10.2, true"})
  @FullMatrix
  void castellanAndApacheReadEachOthersOldFormatLogsInEveryCompressionCodec(
      String format, boolean killed, @TempDir Path directory) {
    List<String> old = new ArrayList<>(BROKER_CONFIG);
    old.add("log.message.format.version=" + format);
    BiFunction<Path, List<String>, SingleBroker> apache =
        (path, lines) -> SingleBroker.apache(ApacheRelease.KAFKA_2_7_2, path, old);
    String written = writeOldCodecs(apache, directory, killed);
    assertEquals(written, list(SingleBroker::castellan, directory, OLD_CODECS));
    String afterSecondWrite = writeOldCodecs(SingleBroker::castellan, directory, killed);
    assertEquals(afterSecondWrite, list(apache, directory, OLD_CODECS));
    assertTrue(afterSecondWrite.contains("lz4-0 end " + 2 * RECORDS), afterSecondWrite::toString);
  }

  private static String writeOldCodecs(
      BiFunction<Path, List<String>, SingleBroker> start, Path directory, boolean killed) {
    try (SingleBroker servers = start.apply(directory, BROKER_CONFIG);
        ApacheCliToolRunner oldClient =
            ApacheCliToolRunner.withTestClients(ApacheRelease.KAFKA_0_10_2_2)) {
      List<String> arguments = new ArrayList<>(List.of(servers.bootstrap(), "old"));
      arguments.addAll(
          List.of(Integer.toString(RECORDS), Long.toString(System.currentTimeMillis())));
      OLD_CODECS.forEach(codec -> arguments.add(codec + "=" + codec));
      CliToolResult run =
          oldClient.run(SampleRecordProducer.class.getName(), arguments, List.of(), false);
      assertEquals(0, run.exitCode(), run::err);
      String listed = run(TopicRecordAndOffsetPrinter.class, servers, OLD_CODECS);
      if (killed) {
        kill(servers, directory);
      }
      return listed;
    }
  }

  /**
   * A cluster that never finished its upgrade from Kafka 0.10 still stores committed offsets in
   * message format v1, so Castellan must be able to load them.
   */
  @Test
  @FullMatrix
  void loadsCommittedOffsetsStoredInMessageFormatV1(@TempDir Path directory) throws Exception {
    List<String> old =
        List.of("inter.broker.protocol.version=0.10.2", "log.message.format.version=0.10.2");
    BiFunction<Path, List<String>, SingleBroker> apache =
        (path, lines) -> SingleBroker.apache(ApacheRelease.KAFKA_2_7_2, path, old);

    try (SingleBroker servers = apache.apply(directory, old)) {
      createTopics(servers);
      run(TopicTestDataWriter.class, servers, "0");
    }
    String listing = list(SingleBroker::castellan, directory);
    assertTrue(listing.contains("plain-2 end 0 committed 2 'by fill'"), listing::toString);
  }

  private static void createTopics(SingleBroker servers) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers.bootstrap()))) {
      admin
          .createTopics(TOPICS.stream().map(name -> new NewTopic(name, 3, (short) 1)).toList())
          .all()
          .get();
    }
  }

  private enum Exit {
    STOP,
    KILL
  }

  /**
   * Starts the servers, checks their contents, and writes more.
   *
   * @param expected the contents after the last turn, or empty for a new directory
   * @return the new contents
   */
  private static String takeTurn(
      BiFunction<Path, List<String>, SingleBroker> start,
      Path directory,
      String expected,
      Exit exit)
      throws Exception {
    try (SingleBroker servers = start.apply(directory, BROKER_CONFIG)) {
      if (expected.isEmpty()) {
        createTopics(servers);
      } else {
        assertEquals(expected, run(TopicRecordAndOffsetPrinter.class, servers));
      }
      run(TopicTestDataWriter.class, servers, Integer.toString(RECORDS));
      String contents = run(TopicRecordAndOffsetPrinter.class, servers);
      if (exit == Exit.KILL) {
        kill(servers, directory);
      }
      return contents;
    }
  }

  /**
   * Kills the broker and ZooKeeper, then restarts ZooKeeper alone until the broker's session has
   * expired. A broker with the same id cannot start until then.
   */
  private static void kill(SingleBroker servers, Path directory) {
    servers.kafka().kill();
    servers.zooKeeper().kill();
    int port = FreePorts.free();
    try (TestServer zooKeeper =
        CastellanLauncher.zooKeeper(
            directory.resolve("zookeeper"), port, "minSessionTimeout=1000")) {
      ZkNodeLauncher.awaitUnregistered(port, 0);
      zooKeeper.stop();
    }
  }

  private static String list(BiFunction<Path, List<String>, SingleBroker> start, Path directory) {
    return list(start, directory, TOPICS);
  }

  private static String list(
      BiFunction<Path, List<String>, SingleBroker> start, Path directory, List<String> topics) {
    try (SingleBroker servers = start.apply(directory, BROKER_CONFIG)) {
      return run(TopicRecordAndOffsetPrinter.class, servers, topics);
    }
  }

  private static String run(Class<?> client, SingleBroker servers, String... arguments) {
    return run(client, servers, TOPICS, arguments);
  }

  private static String run(
      Class<?> client, SingleBroker servers, List<String> topics, String... arguments) {
    topics.forEach(EveryBroker.of(servers.bootstrap())::awaitTopic);
    List<String> all = new ArrayList<>(List.of(servers.bootstrap()));
    all.addAll(List.of(arguments));
    all.addAll(topics);
    CliToolResult run = CLIENT.run(client.getName(), all, List.of(), false);
    assertEquals(0, run.exitCode(), run::err);
    return run.out();
  }
}
