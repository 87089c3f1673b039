package io.castellan.compat.bench;

import io.castellan.compat.client.MeasureLatency;
import io.castellan.compat.client.ReadFromStart;
import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.ToolRunner;
import io.castellan.compat.harness.Workspace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Measures how a consumer that reads an uncached log from the beginning, at full speed, affects the
 * latency of a consumer at the log end.
 *
 * <p>One client produces and consumes at the log end throughout. Each round evicts the log from the
 * page cache, measures that client alone for a few seconds, and then measures it for the same time
 * while the cold reader runs. The medians over the rounds are compared, and the worst round is also
 * reported.
 *
 * <p>In production the cold reader would run on another machine. For the rounds that count toward
 * the goal it is therefore pinned to its own CPU, and the server and the other client use the rest.
 * Earlier rounds share all CPUs. They mostly characterize the machine: even a plain {@code dd} from
 * disk can stall a virtual machine with a CPU quota for milliseconds.
 */
final class ColdReader {
  private static final String TOPIC = "cold";
  private static final String TIMES = "  slowdown factor";
  private static final String SPEED = "  cold reader throughput, MB/s";
  private static final int RECORDS = 3 << 20;
  private static final int RATE = 2_000;
  private static final int WARM_UP_ROUNDS = 3;
  private static final int SHARING_ROUNDS = 3;
  private static final int APART_ROUNDS = 9;
  private static final int FIRST_APART = WARM_UP_ROUNDS + SHARING_ROUNDS;
  private static final int ROUNDS = FIRST_APART + APART_ROUNDS;
  private static final int FORGETTING_SECONDS = 2;
  private static final int MEASURED_SECONDS = 5;
  private static final int ROUND_SECONDS = FORGETTING_SECONDS + 2 * MEASURED_SECONDS;

  private final Loads loads;

  ColdReader(Loads loads) {
    this.loads = loads;
  }

  /**
   * The results of one round. Latencies are p99 values in microseconds, from a record's scheduled
   * send time to its consumption.
   *
   * @param readMegabytes the cold reader's throughput in MB/s
   * @param stolenMs the CPU steal time while the cold reader ran
   */
  private record Delays(double alone, double beside, double readMegabytes, long stolenMs) {}

  /** The medians over several rounds, and the worst latency measured while the cold reader ran. */
  private record Summary(double alone, double beside, double worst, double readMegabytes) {
    static Summary of(List<Delays> rounds) {
      return new Summary(
          median(rounds, Delays::alone),
          median(rounds, Delays::beside),
          rounds.stream().mapToDouble(Delays::beside).max().orElseThrow(),
          median(rounds, Delays::readMegabytes));
    }

    private static double median(List<Delays> rounds, ToDoubleFunction<Delays> value) {
      return rounds.stream().mapToDouble(value).sorted().toArray()[rounds.size() / 2];
    }

    double times() {
      return beside / alone;
    }
  }

  void run(Consumer<Row> rows) {
    List<Delays> stockRounds = rounds("apache", Bench::stock);
    List<Delays> ourRounds = rounds("castellan", Bench::ours);
    Summary stock = Summary.of(stockRounds.subList(SHARING_ROUNDS, SHARING_ROUNDS + APART_ROUNDS));
    Summary ours = Summary.of(ourRounds.subList(SHARING_ROUNDS, SHARING_ROUNDS + APART_ROUNDS));
    state(rows, "consumer latency at log end, p99 µs", stock, ours);
    rows.accept(Row.bounded(TIMES, stock.times(), ours.times(), 2));
    // shows the cost to the cold reader
    rows.accept(Row.stated(SPEED, stock.readMegabytes, ours.readMegabytes));

    stock = Summary.of(stockRounds.subList(0, SHARING_ROUNDS));
    ours = Summary.of(ourRounds.subList(0, SHARING_ROUNDS));
    state(rows, "latency at log end, CPUs shared, p99 µs", stock, ours);
    rows.accept(Row.stated(TIMES, stock.times(), ours.times()));
    rows.accept(Row.stated(SPEED, stock.readMegabytes, ours.readMegabytes));
  }

  private static void state(Consumer<Row> rows, String what, Summary stock, Summary ours) {
    rows.accept(Row.stated(what, stock.alone, ours.alone));
    rows.accept(Row.stated("  during a cold read from disk", stock.beside, ours.beside));
    rows.accept(Row.stated("  in the worst round", stock.worst, ours.worst));
  }

  private List<Delays> rounds(String name, Function<Path, Pair> start) {
    try (Workspace workspace = new Workspace("bench-cold")) {
      Path directory = workspace.directory(name);
      try (Pair servers = start.apply(directory);
          ToolRunner tail = ToolRunner.forLoad(StockRelease.KAFKA_3_9_2);
          ToolRunner reader = ToolRunner.forLoad(StockRelease.KAFKA_3_9_2)) {
        Subject subject = new Subject(name, servers);
        Bench.check(loads.createTopic(subject, TOPIC));
        Bench.check(loads.produce(subject, TOPIC, RECORDS, Loads.RECORD_SIZE, "1"));
        // the first eviction is slow, because all data must be flushed
        Machine.forget(files(directory));
        List<Delays> rounds = measure(servers, tail, reader, directory);
        rounds.forEach(round -> System.err.println(name + " " + round));
        return rounds;
      }
    }
  }

  /** Runs all rounds and returns the results of those after the warm-up. */
  private static List<Delays> measure(
      Pair servers, ToolRunner tail, ToolRunner reader, Path directory) {
    long readerPid = reader.pid();
    List<Long> others = List.of(servers.kafka().pid(), servers.zooKeeper().pid(), tail.pid());
    Path trace = directory.resolve("latencies");
    long begun = System.nanoTime();
    long[] readsAt = new long[ROUNDS];
    Arrays.setAll(readsAt, round -> begun + nanos((round + 1) * ROUND_SECONDS - MEASURED_SECONDS));
    CompletableFuture<String> traced = beside(tail, MeasureLatency.class, toTrace(servers, trace));
    CompletableFuture<String> read = beside(reader, ReadFromStart.class, toRead(servers, readsAt));
    long[] stolenMs = new long[ROUNDS];
    long[] diskBytes = new long[ROUNDS];
    for (int round = 0; round < ROUNDS; round++) {
      if (round == FIRST_APART) {
        Machine.setApart(readerPid, others);
      }
      Machine.forget(files(directory));
      if (round >= WARM_UP_ROUNDS && System.nanoTime() > readsAt[round] - nanos(MEASURED_SECONDS)) {
        throw new IllegalStateException(
            "Round " + round + ": the log was not evicted from the page cache in time");
      }
      Bench.restUntil(readsAt[round]);
      stolenMs[round] = -Machine.stolenMs();
      diskBytes[round] = -Machine.bytesFromDisk(servers.kafka().pid());
      Bench.restUntil(readsAt[round] + nanos(MEASURED_SECONDS));
      stolenMs[round] += Machine.stolenMs();
      diskBytes[round] += Machine.bytesFromDisk(servers.kafka().pid());
    }
    List<String> reads = read.join().lines().toList();
    traced.join();
    LongBuffer latencies = load(trace);
    return IntStream.range(WARM_UP_ROUNDS, ROUNDS)
        .mapToObj(round -> delays(latencies, reads.get(round), diskBytes[round], stolenMs[round]))
        .toList();
  }

  private static List<Object> toTrace(Pair servers, Path trace) {
    return List.of(servers.bootstrap(), TOPIC, RATE, ROUNDS * ROUND_SECONDS, 0, "1", trace);
  }

  private static List<Object> toRead(Pair servers, long[] readsAt) {
    List<Object> arguments =
        new ArrayList<>(List.of(servers.bootstrap(), TOPIC, RECORDS, MEASURED_SECONDS));
    Arrays.stream(readsAt).forEach(arguments::add);
    return arguments;
  }

  private static CompletableFuture<String> beside(
      ToolRunner runner, Class<?> client, List<Object> arguments) {
    String[] words = arguments.stream().map(String::valueOf).toArray(String[]::new);
    return CompletableFuture.supplyAsync(
        () -> Loads.run(runner, client, words), task -> new Thread(task).start());
  }

  /**
   * Computes the results of one round.
   *
   * @param read a line of output from {@link ReadFromStart}
   */
  private static Delays delays(LongBuffer latencies, String read, long diskBytes, long stolenMs) {
    long[] words = Arrays.stream(read.split(" ", -1)).mapToLong(Long::parseLong).toArray();
    long from = words[0];
    long until = words[1];
    double bytes = (double) words[2] * Loads.RECORD_SIZE;
    if ((double) diskBytes < 0.9 * bytes) {
      throw new IllegalStateException(
          "The read was not cold; bytes read from disk: "
              + diskBytes
              + " (expected: about "
              + (long) bytes
              + ", the bytes consumed)");
    }
    return new Delays(
        p99Micros(latencies, from - nanos(MEASURED_SECONDS), from),
        p99Micros(latencies, from, until),
        Math.rint(bytes * 1e3 / (double) (until - from)),
        stolenMs);
  }

  /** Returns the p99 latency of the records scheduled in a time range, or NaN if there are none. */
  private static double p99Micros(LongBuffer latencies, long from, long until) {
    long[] sorted =
        IntStream.range(0, latencies.limit() / 2)
            .filter(i -> latencies.get(2 * i) >= from && latencies.get(2 * i) < until)
            .mapToLong(i -> latencies.get(2 * i + 1))
            .sorted()
            .toArray();
    return sorted.length == 0 ? Double.NaN : Math.rint(sorted[sorted.length * 99 / 100] / 1e3);
  }

  private static long nanos(int seconds) {
    return TimeUnit.SECONDS.toNanos(seconds);
  }

  private static LongBuffer load(Path trace) {
    try {
      return ByteBuffer.wrap(Files.readAllBytes(trace)).asLongBuffer();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the topic's segment and index files. */
  private static List<Path> files(Path directory) {
    try (Stream<Path> files = Files.walk(directory)) {
      return files
          .filter(file -> file.toString().matches(".*/" + TOPIC + "-0/[0-9]+\\.(log|index)"))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
