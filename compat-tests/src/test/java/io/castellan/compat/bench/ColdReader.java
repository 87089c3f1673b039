package io.castellan.compat.bench;

import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.ToolRun;
import io.castellan.compat.harness.ToolRunner;
import io.castellan.compat.harness.Workspace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Who consumes at a log's end must not notice that another one reads the log from its beginning,
 * which is in no memory any more. That one's own work is not the server's, and would be done on
 * another machine: it gets the processors only when nobody else wants them.
 */
final class ColdReader {
  private static final String TOPIC = "cold";
  private static final int RECORDS = 3 << 20;
  private static final int RATE = 2_000;
  private static final int MEASURED_SECONDS = 8;

  /** How long before the measurement the reader starts, so that it is under way by then. */
  private static final int HEAD_START_SECONDS = 3;

  private final Loads loads;

  ColdReader(Loads loads) {
    this.loads = loads;
  }

  /**
   * Microseconds from when a record was due until its consumer had it.
   *
   * @param readMegabytes a second, by the other reader
   */
  private record Delays(double alone, double beside, double readMegabytes) {
    double times() {
      return beside / alone;
    }
  }

  void run(Consumer<Row> rows) {
    Delays stock = delays("stock", Bench::stock);
    Delays ours = delays("ours", Bench::ours);
    rows.accept(Row.stated("p99 at a log's end, µs", stock.alone, ours.alone));
    rows.accept(Row.stated("  while it is read from the disk", stock.beside, ours.beside));
    rows.accept(
        Row.stated("  at MB/s, from first to last", stock.readMegabytes, ours.readMegabytes));
    rows.accept(Row.bounded("  times that of before", stock.times(), ours.times(), 2));
  }

  private Delays delays(String name, Function<Path, Pair> start) {
    try (Workspace workspace = new Workspace("bench-cold")) {
      Path directory = workspace.directory(name);
      try (Pair servers = start.apply(directory);
          ToolRunner reader = ToolRunner.forLoad(StockRelease.KAFKA_3_9_2).yielding()) {
        Subject subject = new Subject(name, servers);
        Bench.check(loads.createTopic(subject, TOPIC));
        Bench.check(loads.produce(subject, TOPIC, RECORDS, Loads.RECORD_SIZE, "1"));
        Bench.check(Loads.consume(reader, subject, TOPIC, RECORDS / 10));
        forget(directory); // before both: to write it would disturb as much as to read it
        double alone = p99(subject);
        CompletableFuture<Double> beside = CompletableFuture.supplyAsync(() -> p99(subject));
        Bench.rest(Duration.ofSeconds(EndToEnd.WARM_UP_SECONDS - HEAD_START_SECONDS));
        long begun = System.nanoTime();
        double bytes = 0;
        while (!beside.isDone()) {
          Bench.check(Loads.consume(reader, subject, TOPIC, RECORDS));
          bytes += (double) RECORDS * Loads.RECORD_SIZE;
          forget(directory);
        }
        return new Delays(alone, beside.join(), bytes * 1e3 / (double) (System.nanoTime() - begun));
      }
    }
  }

  private double p99(Subject subject) {
    int warmUp = EndToEnd.WARM_UP_SECONDS;
    ToolRun run =
        Bench.check(loads.latency(subject, TOPIC, RATE, warmUp + MEASURED_SECONDS, warmUp));
    return Double.parseDouble(run.out().strip().split(" ", -1)[1]);
  }

  /** Take the segments out of the system's memory: on the disk first, for only that can go. */
  private static void forget(Path directory) {
    List<String> segments;
    try (Stream<Path> files = Files.walk(directory)) {
      segments =
          files
              .map(Path::toString)
              .filter(file -> file.endsWith(".log") && file.contains("/" + TOPIC + "-"))
              .collect(Collectors.toList());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    List<String> sync = new ArrayList<>(List.of("sync"));
    sync.addAll(segments);
    run(sync);
    for (String segment : segments) {
      run(List.of("dd", "if=" + segment, "iflag=nocache", "count=0", "status=none"));
    }
  }

  private static void run(List<String> command) {
    try {
      int status = new ProcessBuilder(command).inheritIO().start().waitFor();
      if (status != 0) {
        throw new IllegalStateException(command + ": exit code " + status);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while " + command.get(0) + " ran", e);
    }
  }
}
