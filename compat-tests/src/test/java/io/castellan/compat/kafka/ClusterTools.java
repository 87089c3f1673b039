package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.KafkaCluster;
import java.util.List;

/**
 * Runs the tools of one Apache release against a cluster, and returns their output. Every run must
 * succeed. Options are separated by spaces, without quoting.
 */
final class ClusterTools implements AutoCloseable {
  private final KafkaCluster cluster;
  private final ApacheCliToolRunner runner;

  ClusterTools(KafkaCluster cluster, ApacheRelease release) {
    this.cluster = cluster;
    this.runner = new ApacheCliToolRunner(release);
  }

  String run(int broker, ApacheCliTool tool, String options) {
    return run(broker, tool, List.of(), options);
  }

  String run(int broker, ApacheCliTool tool, List<String> input, String options) {
    return run(tool, input, "--bootstrap-server 127.0.0.1:" + cluster.port(broker) + " " + options);
  }

  /** Runs a tool whose options already say where to connect. */
  String run(ApacheCliTool tool, List<String> input, String options) {
    CliToolResult run = runner.runWithInput(tool, input, options.split(" "));
    assertEquals(0, run.exitCode(), run::toString);
    return run.out();
  }

  @Override
  public void close() {
    runner.close();
  }
}
