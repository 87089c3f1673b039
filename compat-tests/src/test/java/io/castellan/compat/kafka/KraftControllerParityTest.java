package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.APACHE_4_4;

import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaCluster.Voters;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.Recordings;
import io.castellan.testing.CompatibilityMatrix;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that admin requests have the same outcomes as in a cluster of Apache Kafka 4.4, whichever
 * of the controller and the forwarding brokers are Castellan's.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealProcesses("a heap that has no room for 100,000 partitions")
class KraftControllerParityTest {
  private static final ApacheCliToolRunner TOOLS =
      new ApacheCliToolRunner(ApacheRelease.TOOLS_4_4_0).withSharedClassLoader();

  private static String expected = "";

  private static String onApache(Path directory) throws Exception {
    if (expected.isEmpty()) {
      expected = transcript(directory.resolve("apache"), APACHE_4_4, APACHE_4_4);
    }
    return expected;
  }

  @AfterAll
  static void stopTools() {
    TOOLS.close();
  }

  @ParameterizedTest(name = "controller {0}, brokers {1}")
  @CsvSource({"CASTELLAN, CASTELLAN", "CASTELLAN, APACHE_4_4", "APACHE_4_4, CASTELLAN"})
  void outcomesMatchApacheKafka(
      KafkaServer controller, KafkaServer brokers, @TempDir Path directory) throws Exception {
    CompatibilityMatrix.sample(controller == brokers);
    Recordings.assertMatch(
        "kafka/controller-4.4.0",
        "? ",
        () -> onApache(directory),
        () -> transcript(directory, controller, brokers));
  }

  private static String transcript(Path directory, KafkaServer controller, KafkaServer brokers)
      throws Exception {
    List<String> config = new ArrayList<>(KafkaCluster.LIGHTWEIGHT_CONFIG);
    config.addAll(ScramClients.SERVER_CONFIG);
    config.add("auto.leader.rebalance.enable=false");
    try (KafkaCluster cluster =
        KafkaCluster.kraft(directory, Voters.DYNAMIC, config)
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
      return controller == KafkaServer.CASTELLAN ? withApachesOutcomes(transcript) : transcript;
    }
  }

  /**
   * Replaces exactly those outcomes of Castellan's controller that docs/reference/kraft.md lists as
   * differences.
   */
  private static String withApachesOutcomes(String transcript) {
    String refusal =
        "$1org.apache.kafka.common.errors.PolicyViolationException:"
            + " Excessively large number of partitions per request.";
    return transcript
        .replaceFirst("(validate 10,001 partitions\n)done", refusal)
        .replaceFirst("(after unregistering broker 3\n[^?]*solo-0 .* ELR )\\[]", "$1[3]")
        .replaceFirst("(?m)(^.*\"group.version\",\"featureLevel\":1}}\n){1,2}", "$1$1");
  }
}
