package io.castellan.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ZooCfg;
import io.castellan.testing.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a broker stays in its existing cluster when the zookeeper.connect line ends in a
 * comment, which Apache Kafka reads as part of the chroot path.
 */
class ChrootWithTrailingCommentTest {
  private final int port = FreePorts.free();

  @TempDir Path dir;

  @Test
  void brokerUsesExistingChrootWhoseNameIncludesTrailingComment() throws Exception {
    Map<String, String> zooCfg =
        Map.of(
            "dataDir", dir.resolve("zk").toString(),
            "clientPort", String.valueOf(port),
            "clientPortAddress", "127.0.0.1");
    Node zooKeeper = Node.start(ZooCfg.of(zooCfg, Map.of()), null);
    try {
      String intended = clusterId("a", "/kafka # our zk");
      String literal = clusterId("b", "/kafka \\# our zk");
      assertNotEquals(intended, literal);

      assertEquals(literal, clusterId("b", "/kafka # our zk"), "an existing broker");
      assertEquals(literal, clusterId("c", "/kafka # our zk"), "a new broker of that cluster");
      assertEquals(intended, clusterId("a", "/kafka # our zk"), "a broker of the other cluster");
      assertEquals(
          intended, clusterId("d", "/kafka\t# 数据"), "the literal chroot is not a valid path");
    } finally {
      zooKeeper.close();
    }
  }

  /** Starts and stops a broker, and returns the id of the cluster that it joined. */
  private String clusterId(String logDir, String chroot) throws Exception {
    Path file =
        Files.writeString(
            dir.resolve("server.properties"),
            """
            listeners=PLAINTEXT://127.0.0.1:0
            log.dirs=%s
            zookeeper.connect=127.0.0.1:%d%s
            """
                .formatted(dir.resolve(logDir), port, chroot));
    BrokerConfig config = BrokerConfig.load(file, List.of());
    Node.start(null, config).close();
    return Objects.requireNonNull(config.storedClusterId());
  }
}
