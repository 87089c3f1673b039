package io.castellan.compat.bench;

import io.castellan.compat.client.CatchUpReadBenchmarkClient;
import io.castellan.compat.client.EndToEndLatencyBenchmarkClient;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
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

/**
 * Measures how a cold reader affects the latency of a consumer at the log end. A cold reader is a
 * consumer that reads an uncached log from the beginning at full speed.
 *
 * <p>Each round evicts the log from the page cache. It then measures end-to-end latency for a few
 * seconds without the cold reader, and for equally long with it. The report shows the medians over
 * the rounds and the worst round.
 *
 * <p>In the early rounds, all processes share all CPUs. These results are noisy, because any disk
 * read can stall a virtual machine with a CPU quota for milliseconds. In the final rounds, the cold
 * reader is pinned to its own CPU, as if it ran on another machine.
 */
final class ColdReadBenchmark {
  private static final String TOPIC = "cold";
  private static final String SLOWDOWN_LABEL = "  slowdown factor";
  private static final String READER_THROUGHPUT_LABEL = "  cold reader throughput, MB/s";
  private static final int RECORDS = 3 << 20;
  private static final int RATE = 2_000;
  private static final int WARM_UP_ROUNDS = 3;
  private static final int SHARED_CPU_ROUNDS = 3;
  private static final int PINNED_ROUNDS = 9;
  private static final int FIRST_PINNED_ROUND = WARM_UP_ROUNDS + SHARED_CPU_ROUNDS;
  private static final int ROUNDS = FIRST_PINNED_ROUND + PINNED_ROUNDS;
  private static final int EVICTION_SECONDS = 2;
  private static final int MEASURED_SECONDS = 5;
  private static final int ROUND_SECONDS = EVICTION_SECONDS + 2 * MEASURED_SECONDS;

  private final BenchmarkLoadGenerator loadGenerator;

  ColdReadBenchmark(BenchmarkLoadGenerator loadGenerator) {
    this.loadGenerator = loadGenerator;
  }

  /**
   * The results of one benchmark round. Latencies are p99 values in microseconds, from a record's
   * scheduled send time to its consumption.
   *
   * @param readMegabytes the throughput in MB/s of the catch-up consumer, which reads old records
   *     from disk
   * @param stolenMs the CPU steal time while the catch-up consumer ran
   */
  private record RoundResult(
      double baseline, double withReader, double readMegabytes, long stolenMs) {}

  /**
   * The median results over several rounds, and the worst latency measured while another consumer
   * read the log from disk.
   */
  private record Summary(double baseline, double withReader, double worst, double readMegabytes) {
    static Summary of(List<RoundResult> rounds) {
      return new Summary(
          median(rounds, RoundResult::baseline),
          median(rounds, RoundResult::withReader),
          rounds.stream().mapToDouble(RoundResult::withReader).max().orElseThrow(),
          median(rounds, RoundResult::readMegabytes));
    }

    private static double median(List<RoundResult> rounds, ToDoubleFunction<RoundResult> value) {
      return rounds.stream().mapToDouble(value).sorted().toArray()[rounds.size() / 2];
    }

    double slowdown() {
      return withReader / baseline;
    }
  }

  void run(Consumer<BenchmarkResult> rows) {
    List<RoundResult> apacheRounds = runRounds("apache", BenchmarkMain::startApache);
    List<RoundResult> castellanRounds = runRounds("castellan", BenchmarkMain::startCastellan);
    Summary apache =
        Summary.of(apacheRounds.subList(SHARED_CPU_ROUNDS, SHARED_CPU_ROUNDS + PINNED_ROUNDS));
    Summary castellan =
        Summary.of(castellanRounds.subList(SHARED_CPU_ROUNDS, SHARED_CPU_ROUNDS + PINNED_ROUNDS));
    report(rows, "consumer latency at log end, p99 µs", apache, castellan);
    rows.accept(new BenchmarkResult(SLOWDOWN_LABEL, apache.slowdown(), castellan.slowdown()));
    // Also report the throughput of the consumer that reads from disk, to show whether low latency
    // at the log end is achieved by slowing that consumer down.
    rows.accept(
        new BenchmarkResult(
            READER_THROUGHPUT_LABEL, apache.readMegabytes, castellan.readMegabytes));

    apache = Summary.of(apacheRounds.subList(0, SHARED_CPU_ROUNDS));
    castellan = Summary.of(castellanRounds.subList(0, SHARED_CPU_ROUNDS));
    report(rows, "latency at log end, CPUs shared, p99 µs", apache, castellan);
    rows.accept(new BenchmarkResult(SLOWDOWN_LABEL, apache.slowdown(), castellan.slowdown()));
    rows.accept(
        new BenchmarkResult(
            READER_THROUGHPUT_LABEL, apache.readMegabytes, castellan.readMegabytes));
  }

  private static void report(
      Consumer<BenchmarkResult> rows, String description, Summary apache, Summary castellan) {
    rows.accept(new BenchmarkResult(description, apache.baseline, castellan.baseline));
    rows.accept(
        new BenchmarkResult(
            "  during a cold read from disk", apache.withReader, castellan.withReader));
    rows.accept(new BenchmarkResult("  in the worst round", apache.worst, castellan.worst));
  }

  private List<RoundResult> runRounds(String name, Function<Path, SingleBroker> start) {
    try (TempServerDirectories workspace = new TempServerDirectories("bench-cold")) {
      Path directory = workspace.directory(name);
      try (SingleBroker servers = start.apply(directory);
          ApacheCliToolRunner tail = ApacheCliToolRunner.forLoad(ApacheRelease.KAFKA_3_9_2);
          ApacheCliToolRunner reader = ApacheCliToolRunner.forLoad(ApacheRelease.KAFKA_3_9_2)) {
        BenchmarkTarget target = new BenchmarkTarget(name, servers);
        BenchmarkMain.requireSuccess(loadGenerator.createTopic(target, TOPIC));
        BenchmarkMain.requireSuccess(
            loadGenerator.produce(target, TOPIC, RECORDS, BenchmarkLoadGenerator.RECORD_SIZE, "1"));
        // Evict the log from the page cache once before measuring. The first eviction is slow,
        // because all data must be flushed to disk.
        LinuxBenchmarkEnvironment.evictFromPageCache(directory, TOPIC);
        List<RoundResult> rounds = measure(servers, tail, reader, directory);
        rounds.forEach(round -> System.err.println(name + " " + round));
        return rounds;
      }
    }
  }

  /** Runs all benchmark rounds and returns their results, leaving out the warm-up. */
  private static List<RoundResult> measure(
      SingleBroker servers, ApacheCliToolRunner tail, ApacheCliToolRunner reader, Path directory) {
    long readerPid = reader.pid();
    List<Long> otherPids = List.of(servers.kafka().pid(), servers.zooKeeper().pid(), tail.pid());
    Path trace = directory.resolve("latencies");
    long startNanos = System.nanoTime();
    long[] readsAt = new long[ROUNDS];
    Arrays.setAll(
        readsAt, round -> startNanos + nanos((round + 1) * ROUND_SECONDS - MEASURED_SECONDS));
    CompletableFuture<String> traced =
        runAsync(
            tail, EndToEndLatencyBenchmarkClient.class, latencyClientArguments(servers, trace));
    CompletableFuture<String> readerOutput =
        runAsync(reader, CatchUpReadBenchmarkClient.class, readerArguments(servers, readsAt));
    long[] stolenMs = new long[ROUNDS];
    long[] diskBytes = new long[ROUNDS];
    for (int round = 0; round < ROUNDS; round++) {
      if (round == FIRST_PINNED_ROUND) {
        LinuxBenchmarkEnvironment.pinToDedicatedCpu(readerPid, otherPids);
      }
      LinuxBenchmarkEnvironment.evictFromPageCache(directory, TOPIC);
      if (round >= WARM_UP_ROUNDS && System.nanoTime() > readsAt[round] - nanos(MEASURED_SECONDS)) {
        throw new IllegalStateException(
            "Round " + round + ": the log was not evicted from the page cache in time");
      }
      BenchmarkMain.sleepUntil(readsAt[round]);
      stolenMs[round] = -LinuxBenchmarkEnvironment.cpuStealMs();
      diskBytes[round] = -LinuxBenchmarkEnvironment.diskReadBytes(servers.kafka().pid());
      BenchmarkMain.sleepUntil(readsAt[round] + nanos(MEASURED_SECONDS));
      stolenMs[round] += LinuxBenchmarkEnvironment.cpuStealMs();
      diskBytes[round] += LinuxBenchmarkEnvironment.diskReadBytes(servers.kafka().pid());
    }
    List<String> reads = readerOutput.join().lines().toList();
    traced.join();
    LongBuffer latencies = readLatencyTrace(trace);
    return IntStream.range(WARM_UP_ROUNDS, ROUNDS)
        .mapToObj(
            round -> roundResult(latencies, reads.get(round), diskBytes[round], stolenMs[round]))
        .toList();
  }

  private static List<Object> latencyClientArguments(SingleBroker servers, Path trace) {
    return List.of(servers.bootstrap(), TOPIC, RATE, ROUNDS * ROUND_SECONDS, 0, "1", trace);
  }

  private static List<Object> readerArguments(SingleBroker servers, long[] readsAt) {
    List<Object> arguments =
        new ArrayList<>(List.of(servers.bootstrap(), TOPIC, RECORDS, MEASURED_SECONDS));
    Arrays.stream(readsAt).forEach(arguments::add);
    return arguments;
  }

  private static CompletableFuture<String> runAsync(
      ApacheCliToolRunner runner, Class<?> client, List<Object> arguments) {
    String[] args = arguments.stream().map(String::valueOf).toArray(String[]::new);
    return CompletableFuture.supplyAsync(
        () -> BenchmarkLoadGenerator.run(runner, client, args), task -> new Thread(task).start());
  }

  /**
   * Computes the latency and throughput results of one benchmark round.
   *
   * @param readerLine a line of output from {@link CatchUpReadBenchmarkClient}
   */
  private static RoundResult roundResult(
      LongBuffer latencies, String readerLine, long diskBytes, long stolenMs) {
    long[] fields = Arrays.stream(readerLine.split(" ", -1)).mapToLong(Long::parseLong).toArray();
    long from = fields[0];
    long until = fields[1];
    double bytes = (double) fields[2] * BenchmarkLoadGenerator.RECORD_SIZE;
    if ((double) diskBytes < 0.9 * bytes) {
      throw new IllegalStateException(
          "The read was not cold; bytes read from disk: "
              + diskBytes
              + " (expected: about "
              + (long) bytes
              + ", the bytes consumed)");
    }
    return new RoundResult(
        p99Micros(latencies, from - nanos(MEASURED_SECONDS), from),
        p99Micros(latencies, from, until),
        Math.rint(bytes * 1e3 / (double) (until - from)),
        stolenMs);
  }

  /**
   * Returns the p99 latency of the records whose scheduled send time lies in the given range, or
   * NaN if there are none.
   */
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

  private static LongBuffer readLatencyTrace(Path trace) {
    try {
      return ByteBuffer.wrap(Files.readAllBytes(trace)).asLongBuffer();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
