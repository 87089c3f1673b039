package io.castellan.compat.release;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.release.SingleNode.Layout;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import java.io.InputStream;
import java.net.URI;
import java.net.URL;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that this version reads the data that a release stored, and that a rollback works. */
@ExtendWith(ProcessLeakCheck.class)
@RealProcesses("SIGKILL")
class ReleaseUpgradeAndRollbackTest {
  @TempDir Path directory;

  @ParameterizedTest(name = "{0} {1} killed={2}")
  @MethodSource("io.castellan.compat.release.SingleNode#brokers")
  void recordsOffsetsTransactionsAndZnodesSurviveUpgradeAndRollback(
      ReleasedCastellanBuild release, Layout layout, boolean killed) throws Exception {
    CompatibilityMatrix.sample(
        release == ReleasedCastellanBuild.LAST && (killed || layout != Layout.ZOOKEEPER));
    try (SingleNode node = new SingleNode(directory, layout)) {
      node.create(release);
      node.write("before");
      if (layout == Layout.KRAFT) {
        node.kafka.writeOldTransactions("old");
      }
      List<String> before = node.read();
      node.stop(killed);

      node.start(ReleasedCastellanBuild.currentClasses());
      assertIterableEquals(before, node.read());
      node.write("after");
      List<String> after = node.read();
      node.stop(killed);

      node.start(release.classPath());
      assertIterableEquals(after, node.read());
    }
  }

  @ParameterizedTest
  @EnumSource(from = "SECOND")
  void consoleShowsHistory(ReleasedCastellanBuild release) throws Exception {
    CompatibilityMatrix.sample(release == ReleasedCastellanBuild.LAST);
    Path history = directory.resolve("history");
    ConsoleHistory.write(release, history, System.currentTimeMillis());
    String console = "127.0.0.1:" + FreePorts.free();
    List<String> config =
        List.of(
            "castellan.console.listener=" + console, "castellan.console.history.dir=" + history);
    URL chart = URI.create("http://" + console + "/api/v1/history/live_brokers?range=7d").toURL();

    try (SingleBroker current = SingleBroker.castellan(directory, config)) {
      Await.until(
          "the stored samples of " + current.bootstrap() + " in " + chart,
          Duration.ofSeconds(30),
          () -> {
            try (InputStream json = chart.openStream()) {
              return new String(json.readAllBytes(), UTF_8)
                  .matches("(?s).*\\b7\\.0,.*\\b5\\.0\\b.*");
            }
          });
    }
  }
}
