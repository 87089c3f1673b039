package io.castellan.compat.bench;

import io.castellan.compat.client.TimeFailovers;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;

/**
 * Measures three brokers with 10,000 partitions: topic creation, controller failover, and leader
 * failover after a broker other than the controller is killed.
 */
final class LargeCluster {
  private static final int PARTITIONS = Integer.getInteger("castellan.bench.partitions", 10_000);
  private static final int REPLICAS = 2;
  private static final List<String> LINES =
      List.of(
          "default.replication.factor=" + REPLICAS,
          "auto.leader.rebalance.enable=false",
          "controller.socket.timeout.ms=120000");

  /** The durations measured on one cluster, in seconds. */
  private record Measured(double creation, double controller, double kill) {}

  private final Loads loads;

  LargeCluster(Loads loads) {
    this.loads = loads;
  }

  void run(Consumer<Row> rows) {
    Measured ours = measure(false);
    Measured stock = measure(true);
    String many = String.format(Locale.ROOT, "%,d partitions: ", PARTITIONS);
    rows.accept(Row.atMost(many + "creation, s", stock.creation, ours.creation, 0.3));
    rows.accept(
        Row.atMost(many + "controller failover, s", stock.controller, ours.controller, 0.3));
    rows.accept(Row.atMost(many + "broker kill -9, s", stock.kill, ours.kill, 0.3));
  }

  private Measured measure(boolean stock) {
    try (Trio trio = new Trio(stock, "many", LINES)) {
      List<Double> seconds =
          loads
              .client(
                  TimeFailovers.class,
                  trio.bootstrap(),
                  Integer.toString(trio.zooKeeperPort()),
                  Integer.toString(PARTITIONS),
                  Long.toString(trio.broker(0).pid()),
                  Long.toString(trio.broker(1).pid()),
                  Long.toString(trio.broker(2).pid()))
              .lines()
              .map(Double::valueOf)
              .toList();
      return new Measured(seconds.get(0), seconds.get(1), seconds.get(2));
    }
  }
}
