package io.castellan.compat.kafka;

import io.castellan.compat.client.TransactionalTopicCopier;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.libraries.ExternalProgramRunner;
import io.castellan.testing.ThirdParty;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Starts consume-transform-produce clients of one client library, each in its own process. */
@FunctionalInterface
interface ConsumeTransformProduceLauncher {
  /**
   * Starts a client.
   *
   * @param arguments the arguments of {@link TransactionalTopicCopier}
   * @param directory the client's working and log directory
   */
  TestServer start(List<String> arguments, Path directory);

  /** Returns a launcher for Apache Kafka's Java client. */
  static ConsumeTransformProduceLauncher of(ApacheRelease release) {
    return (arguments, directory) ->
        ApacheServerLauncher.startProgram(
            release, TransactionalTopicCopier.class, arguments, directory);
  }

  /**
   * Returns a launcher for librdkafka through its Python binding. Skips the test if that is not
   * installed.
   */
  static ConsumeTransformProduceLauncher librdkafka() throws Exception {
    String python =
        ExternalProgramRunner.firstThatRuns(
                "python3", "/usr/bin/python3", "-c", "import confluent_kafka")
            .orElse("");
    ThirdParty.require(
        !python.isEmpty(), "no librdkafka for Python (Debian: python3-confluent-kafka)");
    String script = ExternalProgramRunner.script("copy_in_transactions.py");
    return (arguments, directory) -> {
      List<String> command = new ArrayList<>(List.of(python, script));
      command.addAll(arguments);
      return TestServer.start(
          "librdkafka", command, directory, Map.of(), () -> true, Duration.ofSeconds(60));
    };
  }
}
