package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.ManageLogs;
import io.castellan.compat.harness.JmxView;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.ToolRun;
import io.castellan.compat.harness.ToolRunner;
import io.castellan.compat.harness.Waiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.management.JMException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Performs the same log operations on an Apache Kafka broker and a Castellan broker, each with two
 * log directories, and compares the responses, the log files byte for byte, and the MBeans.
 */
@ExtendWith(LeakCheck.class)
class LogsSideBySideTest {
  private static final int ATTEMPTS = 3;

  @Test
  void responsesLogFilesAndMBeansMatchApacheKafka(@TempDir Path root) throws Exception {
    Path theirs = root.resolve("stock");
    Path ours = Files.createDirectory(root.resolve("castellan"));
    try (ToolRunner client = ToolRunner.forLoad(StockRelease.KAFKA_3_9_2)) {
      Outcome expected = manageStock(client, theirs);
      Outcome found =
          manage(
              client,
              Pair::castellan,
              ours,
              told -> {
                requireKnown(expected.beans, told);
                requireCounted(expected.beans, told);
              });
      assertEquals(expected.answers, found.answers);
    }
    SortedMap<String, Path> original = files(theirs);
    SortedMap<String, Path> found = files(ours);
    assertEquals(original.keySet(), found.keySet());
    assertTrue(original.size() > 50, () -> "files: " + original.keySet());
    for (String name : original.keySet()) {
      assertArrayEquals(
          Files.readAllBytes(original.get(name)), Files.readAllBytes(found.get(name)), name);
    }
  }

  private record Outcome(List<String> answers, Map<String, String> beans) {}

  /**
   * Runs the scenario on Apache Kafka with retries, because its broker occasionally never finishes
   * a log move or does not close a directory's logs at shutdown.
   */
  private static Outcome manageStock(ToolRunner client, Path directory)
      throws IOException, JMException {
    for (int attempt = 1; ; attempt++) {
      try {
        Outcome outcome = manage(client, Pair::stock, Files.createDirectory(directory), told -> {});
        if (attempt == ATTEMPTS || (isClosed(directory, "a") && isClosed(directory, "b"))) {
          return outcome;
        }
      } catch (AssertionError e) {
        if (attempt == ATTEMPTS || !String.valueOf(e.getMessage()).contains("the move did not")) {
          throw e;
        }
      }
      Files.move(directory, directory.resolveSibling("stock-" + attempt));
    }
  }

  private static boolean isClosed(Path directory, String logDir) {
    return Files.exists(directory.resolve(logDir).resolve(".kafka_cleanshutdown"));
  }

  /** Matches MBeans that are newer than the Apache Kafka release under test. */
  private static final String LATER = ".*AddPartitionsToTxnManager.*";

  /** Checks that every Castellan MBean and attribute also exists in Apache Kafka. */
  private static void requireKnown(Map<String, String> stock, Map<String, String> ours) {
    Set<String> unknown = kinds(ours);
    unknown.removeAll(kinds(stock));
    unknown.removeIf(kind -> kind.matches(LATER));
    if (!unknown.isEmpty()) {
      throw new IllegalStateException("MBeans that Apache Kafka does not have: " + unknown);
    }
  }

  /**
   * Checks that the counts are equal. A log's MBeans may be registered slightly after the log, so
   * the caller retries.
   */
  private static void requireCounted(Map<String, String> stock, Map<String, String> ours) {
    int equal = 0;
    for (var one : ours.entrySet()) {
      String name = one.getKey();
      if (stock.containsKey(name)
          && name.matches(".*(name=LogEndOffset|ReplicasCount|MessagesInPerSec,type.*/Count).*")) {
        String expected = number(stock.get(name));
        if (!expected.equals(number(one.getValue()))) {
          throw new IllegalStateException(
              name + ": " + one.getValue() + " (expected: " + expected + ")");
        }
        equal++;
      }
    }
    if (equal <= 8) {
      throw new IllegalStateException("too few comparable MBeans: " + ours);
    }
  }

  /**
   * Returns the MBean names with request, version and topic replaced by wildcards. Castellan serves
   * newer requests than the Apache broker, and Apache Kafka loses the MBeans of a log that it has
   * moved to another directory, and occasionally those of the directory.
   */
  private static Set<String> kinds(Map<String, String> beans) {
    return beans.keySet().stream()
        .map(name -> name.replaceAll("(request|version|topic)=[^,/]+", "$1=*"))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static String number(@Nullable String told) {
    return String.valueOf(told).replaceFirst(".* ", "");
  }

  private static Outcome manage(
      ToolRunner client,
      BiFunction<Path, List<String>, Pair> start,
      Path directory,
      Consumer<Map<String, String>> settled)
      throws IOException, JMException {
    Path a = Files.createDirectories(directory.resolve("a"));
    Path b = Files.createDirectories(directory.resolve("b"));
    List<String> broker = List.of("log.dirs=" + a + "," + b, "log.retention.check.interval.ms=500");
    try (Pair servers = start.apply(directory, broker)) {
      List<String> arguments =
          new ArrayList<>(List.of(servers.bootstrap(), a.toString(), b.toString()));
      if (Matrix.isFull()) {
        arguments.add("retention");
      }
      ToolRun run = client.run(ManageLogs.class.getName(), arguments, List.of(), false);
      assertEquals(0, run.exitCode(), run::toString);
      try (JmxView beans = JmxView.of(servers.kafka().pid(), "kafka.*:*")) {
        Map<String, String> told = new TreeMap<>();
        Waiting.until(
            "the MBeans to match",
            Duration.ofSeconds(90),
            () -> {
              told.clear();
              told.putAll(beans.told());
              settled.accept(told);
              return told.size() > 100;
            });
        return new Outcome(run.lines(), told);
      }
    }
  }

  /** Returns the files of the logs with deterministic contents, from either log directory. */
  @SuppressWarnings("NullAway") // a file in a directory has a parent
  private static SortedMap<String, Path> files(Path directory) throws IOException {
    TreeMap<String, Path> found = new TreeMap<>();
    for (String dir : List.of("a", "b")) {
      try (Stream<Path> all = Files.walk(directory.resolve(dir))) {
        all.filter(Files::isRegularFile)
            .filter(file -> isCompared(file.getParent().getFileName().toString()))
            .filter(file -> !file.getFileName().toString().equals("partition.metadata"))
            .filter(file -> !file.toString().endsWith(".deleted"))
            .forEach(
                file -> found.put(file.getParent().getFileName() + "/" + file.getFileName(), file));
      }
    }
    return found;
  }

  /**
   * Returns whether a log's files are compared. The moved log is excluded because it is copied in
   * different chunks and so has other segment boundaries. The log trimmed by DeleteRecords is
   * excluded because Apache Kafka deletes its segments only at the next retention check.
   */
  private static boolean isCompared(String log) {
    return log.matches("(files-(gzip|snappy|lz4|zstd)|changed|kept)-0");
  }
}
