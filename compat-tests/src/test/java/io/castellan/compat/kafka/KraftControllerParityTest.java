package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KraftServer.APACHE_4_4;

import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliTranscriptAssertions;
import io.castellan.compat.harness.FullMatrix;
import io.castellan.compat.harness.KraftCluster;
import io.castellan.compat.harness.KraftCluster.Roles;
import io.castellan.compat.harness.KraftCluster.Voters;
import io.castellan.compat.harness.KraftServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that admin requests have the same outcomes as in a cluster of Apache Kafka 4.4, whichever
 * of the controller and the forwarding brokers are Castellan's.
 */
@FullMatrix
@ExtendWith(ProcessLeakCheck.class)
class KraftControllerParityTest {
  private static final ApacheCliToolRunner TOOLS =
      new ApacheCliToolRunner(ApacheRelease.TOOLS_4_4_0).withSharedClassLoader();

  private static String expected = "";

  @BeforeAll
  static void runOnApache(@TempDir Path directory) throws Exception {
    expected = transcript(directory, APACHE_4_4, APACHE_4_4);
  }

  @AfterAll
  static void stopTools() {
    TOOLS.close();
  }

  @ParameterizedTest(name = "controller {0}, brokers {1}")
  @CsvSource({"CASTELLAN, CASTELLAN", "CASTELLAN, APACHE_4_4", "APACHE_4_4, CASTELLAN"})
  void outcomesMatchApacheKafka(
      KraftServer controller, KraftServer brokers, @TempDir Path directory) throws Exception {
    CliTranscriptAssertions.assertEqual("? ", expected, transcript(directory, controller, brokers));
  }

  private static String transcript(Path directory, KraftServer controller, KraftServer brokers)
      throws Exception {
    List<String> config = new ArrayList<>(KraftCluster.LIGHTWEIGHT_CONFIG);
    config.addAll(ScramClients.SERVER_CONFIG);
    config.add("auto.leader.rebalance.enable=false");
    try (KraftCluster cluster =
        new KraftCluster(directory, Voters.DYNAMIC, config)
            .add(Roles.CONTROLLER, 1)
            .add(Roles.BROKER, 2, 3)) {
      // Apache Kafka logs some of the requests that it rejects.
      cluster.allowError(
          "(ControllerApis|ConfigAdminManager) .*\\n.*(Authorization|Invalid\\w+|BrokerIdNotRegistered)Exception");
      int scramPort = cluster.addScramListener(2);
      cluster.addScramListener(3);
      cluster.format(
          controller, "--release-version=4.0", ScramClients.addScram(ControllerTestCases.USER));
      cluster.start(controller, 1);
      cluster.start(brokers, 2, 3);
      String transcript = ControllerTestCases.run(cluster, scramPort, TOOLS);
      if (System.getProperty("castellan.keep") != null) {
        System.err.print(transcript);
      }
      cluster.stopAll();
      return transcript;
    }
  }
}
