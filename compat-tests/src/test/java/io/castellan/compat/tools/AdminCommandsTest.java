package io.castellan.compat.tools;

import io.castellan.compat.harness.KafkaServer;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/** Runs on Castellan what {@link SecuredCommandsTest} runs on Apache Kafka. */
class AdminCommandsTest implements AdminCommandScenarios, ClusterCommandScenarios {
  private static SecuredCluster cluster;

  @BeforeAll
  static void start(@TempDir Path directory) {
    cluster = new SecuredCluster(KafkaServer.CASTELLAN, directory);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Override
  public SecuredCluster cluster() {
    return cluster;
  }

  @Override
  public String software() {
    return "Castellan";
  }
}
