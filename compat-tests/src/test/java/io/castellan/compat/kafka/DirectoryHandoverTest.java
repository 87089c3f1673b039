package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.FillTopics;
import io.castellan.compat.client.ListRecords;
import io.castellan.compat.client.WriteRecords;
import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.ToolRun;
import io.castellan.compat.harness.ToolRunner;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that ZooKeeper and broker data directories can move between Apache and Castellan in both
 * directions with the same records and committed offsets.
 */
@ExtendWith(LeakCheck.class)
class DirectoryHandoverTest {
  private static final List<String> TOPICS =
      List.of("plain", "gzipped", "lz4-ed", "zstd-ed", "snappy-ed");

  /** Each codec name is also used as a topic name. */
  private static final List<String> OLD_CODECS = List.of("none", "gzip", "snappy", "lz4");

  private static final int RECORDS = 1_500;

  /** Gives each partition several segments, and expires a killed broker's session quickly. */
  private static final List<String> BROKER =
      List.of("log.segment.bytes=50000", "zookeeper.session.timeout.ms=4000");

  private static final ToolRunner CLIENT = ToolRunner.withOwnClients(StockRelease.KAFKA_3_4_1);

  @AfterAll
  static void endClient() {
    CLIENT.close();
  }

  @Test
  void opensApacheDirectoriesAndApacheReopensThem(@TempDir Path directory) {
    createTopics(Pair::stock, directory);
    String written = fillAndList(Pair::stock, directory);
    assertEquals(written, list(Pair::castellan, directory));
    String more = fillAndList(Pair::castellan, directory);
    assertEquals(more, list(Pair::stock, directory));
    assertEquals(
        2L * TOPICS.size() * RECORDS,
        more.lines().filter(line -> line.contains(" epoch ")).count());
  }

  /**
   * Returns the Apache releases to test. Another test already covers 3.4.1 in the default build.
   */
  static List<StockRelease> receivers() {
    return Matrix.isFull()
        ? List.of(StockRelease.KAFKA_2_7_2, StockRelease.KAFKA_3_4_1)
        : List.of(StockRelease.KAFKA_2_7_2);
  }

  @ParameterizedTest
  @MethodSource("receivers")
  void apacheKafkaOpensDirectoriesCreatedByCastellan(
      StockRelease release, @TempDir Path directory) {
    BiFunction<Path, List<String>, Pair> stock = (path, lines) -> Pair.stock(release, path, lines);
    createTopics(Pair::castellan, directory);
    String written = fillAndList(Pair::castellan, directory);
    assertEquals(written, list(stock, directory));
    String more = fillAndList(stock, directory);
    assertEquals(more, list(Pair::castellan, directory));
    assertTrue(more.contains("plain-2 end 1000 committed 216 'by fill'"), more::toString);
  }

  /** All acknowledged records must be present, and partial writes must not prevent startup. */
  @Test
  void opensDirectoriesAfterUncleanShutdown(@TempDir Path directory) {
    if (Matrix.isFull()) {
      createTopics(Pair::stock, directory);
      String written = fillAndKill(Pair::stock, directory);
      assertEquals(written, list(Pair::castellan, directory));
      String more = fillAndKill(Pair::castellan, directory);
      assertEquals(more, list(Pair::stock, directory));
      assertEquals(more, list(Pair::castellan, directory));
    }
  }

  /**
   * Only brokers before 3.0 write these formats. Castellan appends batches in the current format
   * after them.
   */
  @ParameterizedTest
  @CsvSource({"0.9.0, false", "0.9.0, true", "0.10.2, false", "0.10.2, true"})
  void swapsOldMessageFormatsInEveryCodec(String format, boolean killed, @TempDir Path directory) {
    Assumptions.assumeTrue(Matrix.isFull());
    List<String> old = new ArrayList<>(BROKER);
    old.add("log.message.format.version=" + format);
    BiFunction<Path, List<String>, Pair> stock =
        (path, lines) -> Pair.stock(StockRelease.KAFKA_2_7_2, path, old);
    String written = writeOldCodecs(stock, directory, killed);
    assertEquals(written, list(Pair::castellan, directory, OLD_CODECS));
    String more = writeOldCodecs(Pair::castellan, directory, killed);
    assertEquals(more, list(stock, directory, OLD_CODECS));
    assertTrue(more.contains("lz4-0 end " + 2 * RECORDS), more::toString);
  }

  private static String writeOldCodecs(
      BiFunction<Path, List<String>, Pair> start, Path directory, boolean killed) {
    try (Pair servers = start.apply(directory, BROKER);
        ToolRunner old = ToolRunner.withOwnClients(StockRelease.KAFKA_0_10_2_2)) {
      List<String> words = new ArrayList<>(List.of(servers.bootstrap(), "old"));
      words.addAll(List.of(Integer.toString(RECORDS), Long.toString(System.currentTimeMillis())));
      OLD_CODECS.forEach(codec -> words.add(codec + "=" + codec));
      ToolRun run = old.run(WriteRecords.class.getName(), words, List.of(), false);
      assertEquals(0, run.exitCode(), run::err);
      String listed = run(ListRecords.class, servers, OLD_CODECS);
      if (killed) {
        kill(servers, directory);
      }
      return listed;
    }
  }

  /** Such offsets exist in clusters that never finished an upgrade from 0.10. */
  @Test
  void loadsCommittedOffsetsInPre011MessageFormat(@TempDir Path directory) {
    if (Matrix.isFull()) {
      List<String> old =
          List.of("inter.broker.protocol.version=0.10.2", "log.message.format.version=0.10.2");
      BiFunction<Path, List<String>, Pair> stock =
          (path, lines) -> Pair.stock(StockRelease.KAFKA_2_7_2, path, old);
      createTopics(stock, directory);
      try (Pair servers = stock.apply(directory, old)) {
        run(FillTopics.class, servers, "0");
      }
      String known = list(Pair::castellan, directory);
      assertTrue(known.contains("plain-2 end 0 committed 2 'by fill'"), known::toString);
    }
  }

  private static void createTopics(BiFunction<Path, List<String>, Pair> start, Path directory) {
    try (Pair servers = start.apply(directory, BROKER)) {
      for (String topic : TOPICS) {
        ToolRun created =
            CLIENT.run(
                StockTool.TOPICS,
                "--bootstrap-server",
                servers.bootstrap(),
                "--create",
                "--topic",
                topic,
                "--partitions",
                "3");
        assertEquals(0, created.exitCode(), created::err);
      }
    }
  }

  private static String fillAndList(BiFunction<Path, List<String>, Pair> start, Path directory) {
    try (Pair servers = start.apply(directory, BROKER)) {
      run(FillTopics.class, servers, Integer.toString(RECORDS));
      return run(ListRecords.class, servers);
    }
  }

  private static String fillAndKill(BiFunction<Path, List<String>, Pair> start, Path directory) {
    try (Pair servers = start.apply(directory, BROKER)) {
      run(FillTopics.class, servers, Integer.toString(RECORDS));
      String listed = run(ListRecords.class, servers);
      kill(servers, directory);
      return listed;
    }
  }

  /**
   * Kills both servers, then runs ZooKeeper until the broker's session expires, because no broker
   * with that id can start before then.
   */
  private static void kill(Pair servers, Path directory) {
    servers.kafka().kill();
    servers.zooKeeper().kill();
    int port = Ports.free();
    try (ServerProcess alone =
        CastellanProcess.zooKeeper(
            directory.resolve("zookeeper"), port, "minSessionTimeout=1000")) {
      MixedCluster.awaitUnregistered(port, 0);
      alone.stop();
    }
  }

  private static String list(BiFunction<Path, List<String>, Pair> start, Path directory) {
    return list(start, directory, TOPICS);
  }

  private static String list(
      BiFunction<Path, List<String>, Pair> start, Path directory, List<String> topics) {
    try (Pair servers = start.apply(directory, BROKER)) {
      return run(ListRecords.class, servers, topics);
    }
  }

  private static String run(Class<?> client, Pair servers, String... arguments) {
    return run(client, servers, TOPICS, arguments);
  }

  private static String run(
      Class<?> client, Pair servers, List<String> topics, String... arguments) {
    List<String> all = new ArrayList<>(List.of(servers.bootstrap()));
    all.addAll(List.of(arguments));
    all.addAll(topics);
    ToolRun run = CLIENT.run(client.getName(), all, List.of(), false);
    assertEquals(0, run.exitCode(), run::err);
    return run.out();
  }
}
