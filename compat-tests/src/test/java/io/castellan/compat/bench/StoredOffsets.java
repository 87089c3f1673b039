package io.castellan.compat.bench;

import io.castellan.compat.client.AwaitOffsets;
import io.castellan.compat.client.FillOffsets;
import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.Workspace;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Measures how long the group coordinator takes to load committed offsets after a restart, in
 * Castellan and Apache Kafka 3.4.1. The two cases are a million distinct offsets, and millions of
 * commits to a few offsets.
 */
final class StoredOffsets {
  private static final int RESTARTS = 3;
  private static final int PARTITIONS = 1_000;
  private static final int GROUPS = 1_000;

  /** The number of partition offsets that one group commits before the broker is killed. */
  private static final int COMMITS = Integer.getInteger("castellan.bench.commits", 2_000_000);

  /** Disables the log cleaner, so that the result does not depend on when it last ran. */
  private static final List<String> UNCLEANED = List.of("log.cleaner.enable=false");

  /**
   * Allows for Castellan's checkpoint of coordinator state, which is written a minute after the
   * state has grown. Real commits would not accumulate this quickly.
   */
  private static final Duration REST = Duration.ofSeconds(90);

  private final Loads loads;

  StoredOffsets(Loads loads) {
    this.loads = loads;
  }

  /**
   * Runs both cases. The time for the same groups with minimal offsets is subtracted, to exclude
   * startup and the offset requests themselves.
   */
  void run(Consumer<Row> rows) {
    rows.accept(
        Row.atMost(
            "loading 1,000,000 offsets, s",
            loadSeconds("apache", Bench::stock),
            loadSeconds("castellan", Bench::ours),
            0.2));
    rows.accept(
        Row.atMost(
            String.format(Locale.ROOT, "loading %,d commits after kill -9, s", COMMITS),
            killedSeconds("apache", StoredOffsets::stock),
            killedSeconds(
                "castellan", directory -> Pair.castellan(directory, UNCLEANED, List.of())),
            0.2));
  }

  private static Pair stock(Path directory) {
    return Pair.stock(
        StockRelease.KAFKA_3_4_1, directory, UNCLEANED, Bench.ZOOKEEPER_JVM, Bench.KAFKA_JVM);
  }

  private double loadSeconds(String name, Function<Path, Pair> start) {
    try (Workspace workspace = new Workspace("bench-offsets")) {
      Path directory = workspace.directory(name);
      try (Pair servers = start.apply(directory)) {
        loads.timeCreation(new Subject(name, servers), "t", PARTITIONS);
        fill(servers, 1, GROUPS, 1);
      }
      double without = restartSeconds(directory, start, GROUPS, servers -> {});
      try (Pair servers = start.apply(directory)) {
        fill(servers, PARTITIONS, GROUPS, 1);
      }
      return restartSeconds(directory, start, GROUPS, servers -> {}) - without;
    }
  }

  private double killedSeconds(String name, Function<Path, Pair> start) {
    try (Workspace workspace = new Workspace("bench-commits")) {
      Path directory = workspace.directory(name);
      try (Pair servers = start.apply(directory)) {
        loads.timeCreation(new Subject(name, servers), "t", PARTITIONS);
        fill(servers, PARTITIONS, 1, 1);
        LargeLogs.kill(servers);
      }
      double without = restartSeconds(directory, start, 1, LargeLogs::kill);
      try (Pair servers = start.apply(directory)) {
        fill(servers, PARTITIONS, 1, COMMITS / PARTITIONS);
        Bench.rest(REST);
        LargeLogs.kill(servers);
      }
      return restartSeconds(directory, start, 1, LargeLogs::kill) - without;
    }
  }

  private void fill(Pair servers, int partitions, int groups, int times) {
    loads.client(
        FillOffsets.class,
        servers.bootstrap(),
        "t",
        Integer.toString(partitions),
        Integer.toString(groups),
        Integer.toString(times));
  }

  /**
   * Returns the time from process start until every group can fetch a committed offset.
   *
   * @param end kills the servers after each start, or does nothing for a clean shutdown
   */
  private double restartSeconds(
      Path directory, Function<Path, Pair> start, int groups, Consumer<Pair> end) {
    double least = Double.MAX_VALUE;
    for (int i = 0; i < RESTARTS; i++) {
      try (Pair servers = start.apply(directory)) {
        double seconds =
            Subject.seconds(servers.startTime())
                + Double.parseDouble(
                    loads.client(
                        AwaitOffsets.class, servers.bootstrap(), "t", Integer.toString(groups)));
        least = Math.min(least, seconds);
        end.accept(servers);
      }
    }
    return least;
  }
}
