package io.castellan.compat.tools;

import io.castellan.compat.harness.KraftServer;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the everyday commands on a secured Apache Kafka, and reads back what they write with
 * Apache's clients. The tests share the broker, so each uses names of its own.
 */
class SecuredCommandsTest implements AdminCommandScenarios {
  private static SecuredCluster cluster;

  @BeforeAll
  static void start(@TempDir Path directory) {
    cluster = new SecuredCluster(KraftServer.APACHE_4_4, directory);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  // Topics, groups and access

  @Override
  public SecuredCluster cluster() {
    return cluster;
  }

  // Records and schemas

  // Health
}
