package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertFalse;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OldCoordinatorCacheTest {
  @Test
  void cachesOfEarlierReleasesAreDeletedUnread(@TempDir Path root) throws Exception {
    List<String> names =
        List.of(
            ".castellan_coordinators",
            ".castellan_coordinators.whole",
            ".castellan_transactions",
            ".castellan_transactions.wal.0");
    Path logDir = Files.createDirectory(root.resolve("kafka"));
    for (String name : names) {
      Files.writeString(logDir.resolve(name), "not a MapDB file");
    }
    try (SingleBrokerTestCluster cluster = new SingleBrokerTestCluster(root)) {
      names.forEach(name -> assertFalse(Files.exists(cluster.logDir().resolve(name)), name));
    }
  }
}
