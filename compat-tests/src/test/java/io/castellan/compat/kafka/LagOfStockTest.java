package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.ToolRun;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that {@code castellan lag} also works against Apache Kafka brokers. */
@ExtendWith(LeakCheck.class)
class LagOfStockTest {
  static List<StockRelease> releases() {
    return Matrix.isFull()
        ? List.of(StockRelease.KAFKA_2_7_2, StockRelease.KAFKA_3_4_1, StockRelease.KAFKA_3_9_2)
        : List.of(StockRelease.KAFKA_2_7_2);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void reportsConsumerGroupLag(StockRelease release, @TempDir Path directory) {
    try (Pair stock = Pair.stock(release, directory, List.of());
        Clerk clerk = new Clerk()) {
      clerk.createTopic(stock.bootstrap(), "t", 1);
      clerk.write(stock.bootstrap(), "t", 10);
      clerk.run(
          StockTool.CONSUMER_GROUPS,
          stock.bootstrap(),
          "--reset-offsets --topic t --execute --group slow --to-offset 2");
      ToolRun told = CastellanProcess.tool("lag", "--bootstrap-server", stock.bootstrap());
      assertEquals(0, told.exitCode(), told::toString);
      assertEquals(
          List.of("GROUP TOPIC LAG", "slow t 8"),
          told.lines().stream().map(line -> line.strip().replaceAll("\\s+", " ")).toList(),
          told::toString);
    }
  }
}
