package io.castellan.server.balance;

import static io.castellan.server.text.NumberAndTimeFormatter.bytes;
import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static io.castellan.server.text.NumberAndTimeFormatter.duration;
import static io.castellan.server.text.NumberAndTimeFormatter.number;

import io.castellan.server.balance.core.ClusterLoad;
import io.castellan.server.balance.core.ClusterLoad.Share;
import io.castellan.server.balance.core.Disk;
import io.castellan.server.balance.core.DiskChange;
import io.castellan.server.balance.core.Move;
import io.castellan.server.balance.core.MoveScheduler;
import io.castellan.server.lane.Clock;
import io.castellan.server.logging.LogMessageEscaper;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Prints a plan, and the progress of its run. */
final class PlanPrinter implements BalanceRun.Listener {
  private static final long PROGRESS_INTERVAL_MS = 5_000;

  private final PrintStream out;
  private String lastProgress = "";
  private long nextProgressMs = Long.MIN_VALUE;

  PlanPrinter(PrintStream out) {
    this.out = out;
  }

  void print(BalancePlan plan, BalanceOptions options) {
    ClusterLoad cluster = plan.cluster();
    List<Move> moves = plan.moves();
    if (options.listsMoves && !moves.isEmpty()) {
      List<List<String>> rows =
          new ArrayList<>(List.of(List.of("PARTITION", "REPLICAS", "TO COPY", "TO DIRECTORY")));
      for (Move move : moves) {
        rows.add(
            List.of(
                move.partition().toString(),
                change(move.from(), move.to(), List::toString),
                bytes(cluster.bytesToCopy(List.of(move))),
                directories(move)));
      }
      table(rows);
    }
    List<DiskChange> disks = DiskChange.of(cluster, moves);
    printBrokers(cluster, moves, disks);
    printDisks(cluster, disks);
    plan.warnings().forEach(this::onNotice);
    long leaderless =
        cluster.partitions().values().stream().filter(partition -> partition.leader() < 0).count();
    if (leaderless > 0) {
      onNotice("The plan leaves out " + count(leaderless, "partition") + " without a leader.");
    }
    if (!plan.resumed().isEmpty()) {
      onNotice(
          "An earlier run is still moving "
              + count(plan.resumed().size(), "partition")
              + ", which the table counts as moved.");
    }
    long rate = options.bytesPerSecond();
    moves.stream()
        .filter(move ->
            cluster.partition(move.partition()).bytesPerSecond()
                    * Math.max(move.adding().size(), move.relocating().isEmpty() ? 0 : 1)
                >= rate)
        .limit(1)
        .forEach(move ->
            onNotice(
                move.partition()
                    + " has lately been written faster than the throttle allows. Raise --throttle, or it may never catch up."));
    if (!moves.isEmpty()) {
      onNotice(
          "The plan changes %s and copies %s, which takes at least %s at %s/s for each broker."
              .formatted(
                  count(moves.size(), "partition"),
                  bytes(cluster.bytesToCopy(moves)),
                  duration(Math.max(1000, MoveScheduler.durationMs(cluster, moves, rate))),
                  bytes(rate)));
    }
  }

  private void printBrokers(ClusterLoad cluster, List<Move> moves, List<DiskChange> disks) {
    Map<Integer, Share> planned = cluster.after(moves).shares();
    List<List<String>> rows = new ArrayList<>();
    rows.add(List.of("BROKER", "RACK", "DISK", "FULL", "WRITES/S", "REPLICAS", "LEADERS"));
    cluster
        .shares()
        .forEach((id, before) -> {
          Share after = planned.getOrDefault(id, Share.NONE);
          ClusterLoad.Broker broker = cluster.brokers().get(id);

          rows.add(
              List.of(
                  id + (broker == null ? " (down)" : ""),
                  broker == null || broker.rack() == null
                      ? "-"
                      : LogMessageEscaper.escape(broker.rack()),
                  change(before, after, share -> bytes(share.bytes())),
                  fullest(disks.stream().filter(disk -> disk.broker() == id).toList()),
                  change(before, after, share -> bytes(share.bytesPerSecond())),
                  change(before, after, share -> number(share.replicas())),
                  change(before, after, share -> number(share.leaders()))));
        });
    table(rows);
  }

  private void printDisks(ClusterLoad cluster, List<DiskChange> disks) {
    List<List<String>> rows = new ArrayList<>();
    rows.add(List.of("BROKER", "DIRECTORY", "SIZE", "OTHER FILES", "LOGS", "FULL"));
    for (DiskChange each : disks) {
      Disk disk = each.disk();
      rows.add(
          List.of(
              Integer.toString(each.broker()),
              LogMessageEscaper.escape(disk.name()) + (disk.isOpen() ? "" : " (cordoned)"),
              disk.hasSize() ? bytes(disk.totalBytes()) : "-",
              disk.hasSize() ? bytes(Math.max(0, disk.foreignBytes())) : "-",
              change(each.bytesBefore(), each.bytesAfter(), size -> bytes(size)),
              fullest(List.of(each))));
    }
    for (ClusterLoad.Broker broker : cluster.brokers().values()) {
      for (String path : broker.offlinePaths()) {
        rows.add(
            List.of(
                Integer.toString(broker.id()),
                LogMessageEscaper.escape(path) + " (offline)",
                "-",
                "-",
                "-",
                "-"));
      }
    }
    table(rows);
  }

  private static String fullest(List<DiskChange> disks) {
    double before = -1;
    double after = -1;
    for (DiskChange each : disks) {
      if (each.disk().hasSize()) {
        before = Math.max(before, each.disk().use(each.bytesBefore()));
        after = Math.max(after, each.disk().use(each.bytesAfter()));
      }
    }
    return before < 0 ? "-" : change(before, after, use -> Math.round(100 * use) + "%");
  }

  private static String directories(Move move) {
    return move.directories().isEmpty()
        ? "-"
        : move.directories().entrySet().stream()
            .map(each -> each.getKey() + ":" + LogMessageEscaper.escape(each.getValue()))
            .collect(Collectors.joining(" "));
  }

  private static <T> String change(T before, T after, Function<T, String> format) {
    return Stream.of(before, after).map(format).distinct().collect(Collectors.joining(" -> "));
  }

  private void table(List<List<String>> rows) {
    String format =
        IntStream.range(0, rows.get(0).size())
            .mapToObj(i ->
                "%-" + rows.stream().mapToInt(row -> row.get(i).length()).max().orElseThrow() + "s")
            .collect(Collectors.joining("  "));
    rows.forEach(row -> out.println(format.formatted(row.toArray()).stripTrailing()));
    out.println();
  }

  @Override
  public void onProgress(RunProgress progress) {
    long nowMs = Clock.SYSTEM.monotonicMs();
    boolean due = nowMs >= nextProgressMs || progress.doneMoves() == progress.totalMoves();
    if (due
        && !progress.toString().equals(lastProgress)
        && (progress.totalMoves() > 0 || progress.waitingFor() != null)) {
      nextProgressMs = nowMs + PROGRESS_INTERVAL_MS;
      lastProgress = progress.toString();
      onNotice(lastProgress);
    }
  }

  @Override
  public void onNotice(String sentence) {
    out.println(LogMessageEscaper.escape(sentence));
    out.flush();
  }
}
