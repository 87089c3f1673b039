package io.castellan.compat.bench;

import io.castellan.compat.client.MeasureGap;
import java.util.List;
import java.util.function.Consumer;

/**
 * Measures how long a producer stalls when its partition leader is killed, on three brokers with
 * default timeouts.
 */
final class KilledLeader {
  private static final String TOPIC = "replicated";
  private static final int PARTITIONS = 3;

  /** The broker to kill. Broker 0 is the controller, whose failure is a different scenario. */
  private static final int VICTIM = 2;

  private static final List<String> LINES =
      List.of("default.replication.factor=3", "min.insync.replicas=2");

  private final Loads loads;

  KilledLeader(Loads loads) {
    this.loads = loads;
  }

  void run(Consumer<Row> rows) {
    double stock = gapSeconds(true);
    double ours = gapSeconds(false);
    rows.accept(Row.atMost("producer stall after leader kill -9, s", stock, ours, 0.5));
  }

  /**
   * Returns the time from the kill to the next acknowledgement. No record may fail in the meantime.
   */
  private double gapSeconds(boolean stock) {
    try (Trio trio = new Trio(stock, "killed", LINES)) {
      Bench.check(loads.createTopic(trio.bootstrap(), TOPIC, PARTITIONS));
      return Double.parseDouble(
          loads.client(
              MeasureGap.class,
              trio.bootstrap(),
              TOPIC,
              Integer.toString(VICTIM),
              Long.toString(trio.broker(VICTIM).pid())));
    }
  }
}
