package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.CompactedTopicTestDataWriter;
import io.castellan.compat.client.RecordPrintingConsumer;
import io.castellan.compat.client.SampleRecordProducer;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.Await;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compacts copies of one log directory, with transactions and every codec, on Apache Kafka and on
 * Castellan, and checks that the same segments, batches and records remain. The log is random, so
 * Apache's result cannot be recorded.
 */
@ExtendWith(ProcessLeakCheck.class)
class CompactionParityTest {
  private static final String TOPIC = "compacted";
  private static final String TRANSACTION_PARTITIONS = "transaction.state.log.num.partitions=1";
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final ApacheCliToolRunner CLIENT =
      ApacheCliToolRunner.withTestClients(ApacheRelease.KAFKA_3_4_1);

  /** Broker config that gives every topic small segments and compacts them immediately. */
  private static final List<String> COMPACTION_CONFIG =
      List.of(
          "log.cleanup.policy=compact",
          "log.segment.bytes=4000",
          "log.cleaner.min.cleanable.ratio=0",
          "log.cleaner.backoff.ms=100");

  @AfterAll
  static void closeClient() {
    CLIENT.close();
  }

  @Test
  void compactionResultMatchesApacheKafka(@TempDir Path root) throws Exception {
    String seed = Long.toString(Long.getLong("castellan.seed", System.nanoTime()));
    Path original = Files.createDirectory(root.resolve("original"));
    try (SingleBroker apache =
        SingleBroker.apache(
            original, List.of("log.cleaner.enable=false", TRANSACTION_PARTITIONS))) {
      run(apache, seed);
    }
    List<String> before = dump(partition(original));
    Path once = copy(original, root.resolve("castellan"));
    List<String> first = compact(SingleBroker::castellan, once, false);
    assertIterableEquals(
        compact(CompactionParityTest::apache, original, false), first, "first pass, seed " + seed);
    // The second pass starts from one directory too. A recompressed batch may differ by a few bytes
    // between the servers, as its delete horizon does, and sizes decide which segments are merged.
    Path twice = copy(once, root.resolve("castellan-again"));
    List<String> second = compact(SingleBroker::castellan, twice, true);
    assertIterableEquals(
        compact(CompactionParityTest::apache, once, true), second, "second pass, seed " + seed);
    assertTrue(first.size() < before.size() / 2, "most records were removed, seed " + seed);
    List<String> tombstones = tombstonesWithDeleteHorizon(first);
    assertFalse(tombstones.isEmpty(), "the first pass kept tombstones, seed " + seed);
    assertEquals(
        List.of(),
        tombstones.stream().filter(second::contains).toList(),
        "tombstones left after the second pass, seed " + seed);
  }

  /** Releases before 3.9.1 drop the last batch of a pass if it has no records left. */
  private static SingleBroker apache(Path directory, List<String> lines) {
    return SingleBroker.apache(ApacheRelease.KAFKA_3_9_2, directory, lines);
  }

  /** Returns the lines of a dump for the tombstones that the next cleaner pass must remove. */
  private static List<String> tombstonesWithDeleteHorizon(List<String> dump) {
    List<String> tombstones = new ArrayList<>();
    boolean hasHorizon = false;
    for (String line : dump) {
      if (line.startsWith(" batch ")) {
        hasHorizon = line.contains(" horizon true ");
      } else if (hasHorizon && line.endsWith(" = null")) {
        tombstones.add(line);
      }
    }
    return tombstones;
  }

  /**
   * Tests compaction of message formats v0 and v1. Operators kept these formats to support old
   * consumers, and only brokers before Kafka 3.0 can write them.
   */
  @ParameterizedTest
  @ValueSource(strings = {"0.9.0", "0.10.2"})
  @ZooKeeperOnly
  @FullMatrix
  void compactionOfOldMessageFormatMatchesApacheKafka(String format, @TempDir Path root)
      throws Exception {
    BiFunction<Path, List<String>, SingleBroker> oldFormatBroker =
        (path, lines) -> {
          List<String> all = new ArrayList<>(lines);
          all.add("log.message.format.version=" + format);
          return SingleBroker.apache(ApacheRelease.KAFKA_2_7_2, path, all);
        };
    List<String> uncleaned = new ArrayList<>(COMPACTION_CONFIG);
    uncleaned.add("log.cleaner.enable=false");
    Path original = Files.createDirectory(root.resolve("original"));
    try (SingleBroker apache = oldFormatBroker.apply(original, uncleaned);
        ApacheCliToolRunner oldClient =
            ApacheCliToolRunner.withTestClients(ApacheRelease.KAFKA_0_10_2_2)) {
      for (int i = 0; i < 8; i++) {
        String codec = List.of("none", "gzip", "snappy", "lz4").get(i % 4);
        write(oldClient, apache, codec);
      }
    }
    List<String> before = dump(partition(original));
    Path apacheDir = copy(original, root.resolve("apache"));
    Path castellanDir = copy(original, root.resolve("castellan"));
    List<String> expected = compactAndRead(oldFormatBroker, apacheDir);
    assertEquals(expected, compactAndRead(SingleBroker::castellan, castellanDir));
    assertTrue(recordCount(expected) < recordCount(before), "overwritten records were removed");
    assertEquals(
        expected,
        compactAndRead(oldFormatBroker, castellanDir),
        "after Apache Kafka reopened the directory");
  }

  private static void write(ApacheCliToolRunner client, SingleBroker servers, String codec) {
    CliToolResult run =
        client.run(
            SampleRecordProducer.class.getName(),
            List.of(servers.bootstrap(), "old", "30", "1700000000000", TOPIC + "=" + codec),
            List.of(),
            false);
    assertEquals(0, run.exitCode(), run::err);
  }

  private static long recordCount(List<String> dump) {
    return dump.stream().filter(line -> line.startsWith("  record")).count();
  }

  /**
   * Compacts the log. Returns a text dump of the segment files, followed by the records that a
   * consumer reads from the log.
   */
  private static List<String> compactAndRead(
      BiFunction<Path, List<String>, SingleBroker> start, Path directory) throws IOException {
    Path partition = partition(directory);
    try (SingleBroker servers = start.apply(directory, COMPACTION_CONFIG)) {
      awaitCompaction(partition);
      List<String> remaining = dump(partition);
      long count = recordCount(remaining);
      CliToolResult read =
          CLIENT.run(
              RecordPrintingConsumer.class.getName(),
              List.of(servers.bootstrap(), String.valueOf(count), TOPIC),
              List.of(),
              false);
      assertEquals(0, read.exitCode(), read::err);
      remaining.addAll(read.lines());
      return remaining;
    }
  }

  /**
   * Returns the log's contents after one cleaner pass.
   *
   * @param roll whether to roll the active segment first, so that a compacted log is dirty again
   */
  private static List<String> compact(
      BiFunction<Path, List<String>, SingleBroker> start, Path directory, boolean roll)
      throws Exception {
    Path partition = partition(directory);
    try (SingleBroker servers =
        start.apply(directory, List.of("log.cleaner.backoff.ms=100", TRANSACTION_PARTITIONS))) {
      if (roll) {
        run(servers, "roll");
      }
      awaitCompaction(partition);
      return dump(partition);
    }
  }

  private static void run(SingleBroker servers, String command) throws Exception {
    CompactedTopicTestDataWriter.main(new String[] {servers.bootstrap(), TOPIC, command});
  }

  private static Path partition(Path directory) {
    return directory.resolve("kafka").resolve("logs").resolve(TOPIC + "-0");
  }

  /**
   * Waits until the cleaner checkpoint reaches the active segment's base offset, at which point all
   * older segments are clean.
   */
  private static void awaitCompaction(Path partition) {
    Path checkpoint = partition.resolveSibling("cleaner-offset-checkpoint");
    Await.until(
        "compaction of " + partition,
        TIMEOUT,
        () -> {
          List<Path> segments = segments(partition);
          String active = segments.get(segments.size() - 1).getFileName().toString();
          long base = Long.parseLong(active.substring(0, active.indexOf('.')));
          return Files.readAllLines(checkpoint).contains(TOPIC + " 0 " + base);
        });
  }

  private static List<Path> segments(Path partition) throws IOException {
    try (Stream<Path> files = Files.list(partition)) {
      return files.filter(file -> file.toString().endsWith(".log")).sorted().toList();
    }
  }

  /**
   * Returns the batches and records in a partition's segment files as text. It includes every field
   * that a consumer can observe, except the value of the delete horizon.
   */
  private static List<String> dump(Path partition) throws IOException {
    List<String> lines = new ArrayList<>();
    for (Path segment : segments(partition)) {
      lines.add(segment.getFileName().toString());
      try (FileRecords records = FileRecords.open(segment.toFile())) {
        for (RecordBatch batch : records.batches()) {
          batch.ensureValid();
          lines.add(
              " batch %d to %d count %d producer %d epoch %d sequence %d to %d%s%s horizon %s %s %s"
                  .formatted(
                      batch.baseOffset(),
                      batch.lastOffset(),
                      batch.countOrNull(),
                      batch.producerId(),
                      batch.producerEpoch(),
                      batch.baseSequence(),
                      batch.lastSequence(),
                      batch.isTransactional() ? " transactional" : "",
                      batch.isControlBatch() ? " control" : "",
                      batch.deleteHorizonMs().isPresent(),
                      batch.compressionType(),
                      batch.maxTimestamp()));
          for (Record record : batch) {
            lines.add(
                "  record %d at %d %s = %s"
                    .formatted(
                        record.offset(),
                        record.timestamp(),
                        text(record.key()),
                        text(record.value())));
          }
        }
      }
    }
    return lines;
  }

  private static String text(ByteBuffer bytes) {
    return bytes == null ? "null" : StandardCharsets.ISO_8859_1.decode(bytes).toString();
  }

  private static Path copy(Path from, Path to) throws IOException {
    try (Stream<Path> all = Files.walk(from)) {
      for (Path file : all.toList()) {
        Files.copy(file, to.resolve(from.relativize(file).toString()));
      }
    }
    return to;
  }
}
