package io.castellan.compat.kafka;

import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.Workspace;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that the tools of several Kafka releases print the same output against Castellan as against
 * Apache Kafka.
 */
@ExtendWith(LeakCheck.class)
class ToolsTest {
  private static final Workspace WORKSPACE = new Workspace("tools");
  private static final List<Pair> PAIRS = new ArrayList<>();

  @BeforeAll
  static void startBoth() {
    // The default build and the full matrix compare with different releases, so that both are
    // covered.
    StockRelease stock = Matrix.isFull() ? StockRelease.KAFKA_3_9_2 : StockRelease.KAFKA_3_4_1;
    PAIRS.add(Pair.stock(stock, WORKSPACE.directory("stock"), List.of()));
    PAIRS.add(Pair.castellan(WORKSPACE.directory("ours"), List.of()));
  }

  @AfterAll
  static void stopBoth() {
    PAIRS.forEach(Pair::close);
    WORKSPACE.close();
  }

  @ParameterizedTest
  @MethodSource("io.castellan.compat.harness.StockRelease#kafka")
  void toolOutputMatchesApacheKafka(StockRelease release) {
    ToolSession.compare(release, PAIRS, ToolScript::play);
  }
}
