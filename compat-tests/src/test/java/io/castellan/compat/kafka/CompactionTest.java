package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.FillCompacted;
import io.castellan.compat.client.ReadRecords;
import io.castellan.compat.client.WriteRecords;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.ToolRun;
import io.castellan.compat.harness.ToolRunner;
import io.castellan.compat.harness.Waiting;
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
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compacts copies of one log directory, with transactions and every codec, on Apache Kafka and on
 * Castellan, and checks that the same segments, batches and records remain.
 */
@ExtendWith(LeakCheck.class)
class CompactionTest {
  private static final String TOPIC = "compacted";
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final ToolRunner CLIENT = ToolRunner.withOwnClients(StockRelease.KAFKA_3_4_1);

  /** Broker config that gives every topic small segments and compacts them immediately. */
  private static final List<String> CLEANED =
      List.of(
          "log.cleanup.policy=compact",
          "log.segment.bytes=4000",
          "log.cleaner.min.cleanable.ratio=0",
          "log.cleaner.backoff.ms=100");

  @AfterAll
  static void endClient() {
    CLIENT.close();
  }

  @Test
  void compactionResultMatchesApacheKafka(@TempDir Path root) throws Exception {
    String seed = Long.toString(System.nanoTime());
    Path original = Files.createDirectory(root.resolve("original"));
    try (Pair stock = Pair.stock(original, List.of("log.cleaner.enable=false"))) {
      run(stock, seed);
    }
    List<String> before = dump(partition(original));
    Path theirs = copy(original, root.resolve("stock"));
    Path ours = copy(original, root.resolve("castellan"));
    List<List<String>> expected = compactTwice(Pair::stock, theirs);
    List<List<String>> found = compactTwice(Pair::castellan, ours);
    assertEquals(expected.get(0), found.get(0), "first pass, seed " + seed);
    assertEquals(expected.get(1), found.get(1), "second pass, seed " + seed);
    assertTrue(found.get(0).size() < before.size() / 2, "most records were removed, seed " + seed);
    assertTrue(found.get(1).size() < found.get(0).size(), "tombstones were removed, seed " + seed);
  }

  /**
   * Covers the message formats that were kept for old consumers, which only brokers before 3.0 can
   * write.
   */
  @ParameterizedTest
  @ValueSource(strings = {"0.9.0", "0.10.2"})
  void compactionOfOldMessageFormatMatchesApacheKafka(String format, @TempDir Path root)
      throws Exception {
    Assumptions.assumeTrue(Matrix.isFull());
    BiFunction<Path, List<String>, Pair> keeper =
        (path, lines) -> {
          List<String> all = new ArrayList<>(lines);
          all.add("log.message.format.version=" + format);
          return Pair.stock(StockRelease.KAFKA_2_7_2, path, all);
        };
    List<String> uncleaned = new ArrayList<>(CLEANED);
    uncleaned.add("log.cleaner.enable=false");
    Path original = Files.createDirectory(root.resolve("original"));
    try (Pair stock = keeper.apply(original, uncleaned);
        ToolRunner old = ToolRunner.withOwnClients(StockRelease.KAFKA_0_10_2_2)) {
      for (int i = 0; i < 8; i++) {
        String codec = List.of("none", "gzip", "snappy", "lz4").get(i % 4);
        write(old, stock, codec);
      }
    }
    List<String> before = dump(partition(original));
    Path theirs = copy(original, root.resolve("stock"));
    Path ours = copy(original, root.resolve("castellan"));
    List<String> expected = compactAndRead(keeper, theirs);
    assertEquals(expected, compactAndRead(Pair::castellan, ours));
    assertTrue(recordCount(expected) < recordCount(before), "overwritten records were removed");
    assertEquals(
        expected, compactAndRead(keeper, ours), "after Apache Kafka reopened the directory");
  }

  private static void write(ToolRunner client, Pair servers, String codec) {
    ToolRun run =
        client.run(
            WriteRecords.class.getName(),
            List.of(servers.bootstrap(), "old", "30", "1700000000000", TOPIC + "=" + codec),
            List.of(),
            false);
    assertEquals(0, run.exitCode(), run::err);
  }

  private static long recordCount(List<String> dump) {
    return dump.stream().filter(line -> line.startsWith("  record")).count();
  }

  /** Compacts the log, then returns its contents on disk followed by what a consumer reads. */
  private static List<String> compactAndRead(
      BiFunction<Path, List<String>, Pair> start, Path directory) throws IOException {
    Path partition = partition(directory);
    try (Pair servers = start.apply(directory, CLEANED)) {
      awaitCompaction(partition);
      List<String> left = dump(partition);
      long count = recordCount(left);
      ToolRun read =
          CLIENT.run(
              ReadRecords.class.getName(),
              List.of(servers.bootstrap(), String.valueOf(count), TOPIC),
              List.of(),
              false);
      assertEquals(0, read.exitCode(), read::err);
      left.addAll(read.lines());
      return left;
    }
  }

  /**
   * Returns the log's contents after one cleaner pass, and after a second pass in which every
   * delete horizon has passed.
   */
  private static List<List<String>> compactTwice(
      BiFunction<Path, List<String>, Pair> start, Path directory) throws Exception {
    List<List<String>> left = new ArrayList<>();
    Path partition = partition(directory);
    try (Pair servers = start.apply(directory, List.of("log.cleaner.backoff.ms=100"))) {
      awaitCompaction(partition);
      left.add(dump(partition));
      run(servers, "roll");
      awaitCompaction(partition);
      left.add(dump(partition));
    }
    return left;
  }

  private static void run(Pair servers, String what) {
    ToolRun run =
        CLIENT.run(
            FillCompacted.class.getName(),
            List.of(servers.bootstrap(), TOPIC, what),
            List.of(),
            false);
    assertEquals(0, run.exitCode(), run::err);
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
    Waiting.until(
        "compaction of " + partition,
        LIMIT,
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

  /** Returns every field that a consumer can observe, except the exact delete horizon. */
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
