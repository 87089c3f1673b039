package io.castellan.server.accident;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.lifecycle.Closer;
import io.castellan.testing.HarmlessOperation;
import io.castellan.testing.RealTimers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the cells, which are named {@code column/row/victim} or {@code column/harmless/operation}:
 * the quick ones, all in the full matrix, or those that match the regular expression in {@code
 * -Dcastellan.cells}. Each leaves its log in {@code target/accidents}.
 */
@Tag("slow")
@RealTimers
class AccidentTableTest {
  private static final List<String> QUICK =
      List.of(
          "tiered-zk-1/wiped/broker",
          "tiered-kraft-isolated-1/wrong-setting/broker-compact",
          "zookeeper-1/missing/zk-txnlog",
          "zookeeper-1/backup-started/zk-txnlog",
          "zookeeper-3/wiped/zk-data",
          "zookeeper-3/restored-two-start-first/zk",
          "registry-1/restored/node-b",
          "registry-1/wrong-setting/node-topic",
          "registry-3/wiped/broker",
          "registry-3/wiped/zk",
          "kafka-zk-1/missing/broker",
          "kafka-zk-1/clone-of-sibling/broker-a",
          "kafka-zk-1/wiped/zk",
          "kraft-1/restored/node-a",
          "kraft-1/wiped/node-a",
          "kraft-isolated-1/missing/broker",
          "kraft-isolated-1/restored/controller",
          "kafka-zk-3/backup-started/zk",
          "kafka-zk-3/link-cut/broker-broker2",
          "kraft-3/wrong-setting/node-second-dir-only",
          "kraft-3/power-cut/node",
          "amqp-1/part-deleted/rabbit-version-2",
          "amqp-3/missing/rabbit",
          "amqp-3/link-cut/rabbit-rabbit1",
          "amqp-kraft-3/power-cut/node",
          "kafka-zk-1/harmless/copied-without-state",
          "kafka-zk-1/harmless/first-from-earlier-run",
          "kraft-1/harmless/last-from-earlier-run",
          "kraft-isolated-1/harmless/copied-in-two-passes",
          "kraft-isolated-1/harmless/last-from-earlier-run",
          "kraft-isolated-1/harmless/snapshots-in-order",
          "amqp-1/harmless/crash-loop");

  /** Cells mostly wait for timeouts, so several run at once. */
  private final ExecutorService runners =
      Executors.newFixedThreadPool(Integer.getInteger("castellan.cells.parallel", 4));

  private final Closer logging = TrialLog.install();

  @TempDir Path directory;

  @TestFactory
  Stream<DynamicTest> cells() {
    Map<String, Runnable> cells = new LinkedHashMap<>();
    for (Deployment column : Deployment.values()) {
      Site plan = new Site(directory, false);
      var _ = column.define.apply(plan);
      for (Accident row : Accident.values()) {
        for (String victim : row.victims.apply(plan).map(Victim::name).toList()) {
          add(
              cells,
              column,
              row + "/" + victim,
              row.needsProxies(),
              trial ->
                  trial.run(
                      row,
                      row.victims
                          .apply(trial.site)
                          .filter(one -> one.name().equals(victim))
                          .findAny()
                          .orElseThrow()));
        }
      }
      for (HarmlessOperation row : HarmlessOperation.values()) {
        if (column.name().matches("(KAFKA_ZK|KRAFT|AMQP)_[13]|KRAFT_ISOLATED_1")) {
          add(cells, column, "harmless/" + row, false, trial -> trial.run(row));
        }
      }
    }
    QUICK.forEach(name -> assertTrue(cells.containsKey(name), name));

    String selected = System.getProperty("castellan.cells", String.join("|", QUICK));
    List<DynamicTest> tests = new ArrayList<>();
    cells.forEach((name, cell) -> {
      if (name.matches(selected)) {
        tests.add(DynamicTest.dynamicTest(name, runners.submit(cell)::get));
      }
    });
    assertFalse(tests.isEmpty(), () -> "No cell matches. There are " + cells.keySet());
    return tests.stream();
  }

  private void add(
      Map<String, Runnable> cells,
      Deployment column,
      String row,
      boolean proxied,
      ThrowingConsumer<Trial> script) {
    String name = (column + "/" + row).toLowerCase(Locale.ROOT).replace('_', '-');
    cells.put(name, () -> run(name.replace('/', '.'), column, proxied, script));
  }

  private void run(
      String name, Deployment column, boolean proxied, ThrowingConsumer<Trial> script) {
    Site site = new Site(directory.resolve(name), proxied);
    Path logFile = Path.of("target", "accidents", name + ".log");
    try (Closer afterwards = new Closer()) {
      afterwards.<AutoCloseable>add(() -> site.log.save(logFile));
      script.accept(new Trial(site, column.define.apply(site)));
    } catch (Throwable e) {
      throw new AssertionError(e.getMessage() + "; see " + logFile, e);
    }
  }

  @AfterEach
  void stop() {
    runners.shutdownNow();
    logging.close();
  }
}
