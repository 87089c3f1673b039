package io.castellan.server;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.kraft.KraftConfig;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(60)
final class RegistrationTimeoutTest {
  private static final String KEY = "initial.broker.registration.timeout.ms";

  @Test
  void aBrokerWithoutAQuorumGivesUpAfterTheTimeThatIsSet(@TempDir Path directory) throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      assertGivesUp(cluster); // A new node asks the controllers for their cluster.
      cluster.define(1, "controller", Map.of(KraftConfig.QUORUM_TYPE, "raft"));
      cluster.define(2, "broker", Map.of(KraftConfig.QUORUM_TYPE, "raft", KEY, "60000"));
      cluster.start(1, 2);
      cluster.stop(2);
      cluster.stop(1);
      assertGivesUp(cluster);
    }
  }

  private static void assertGivesUp(KraftTestCluster cluster) {
    cluster.define(2, "broker", Map.of(KraftConfig.QUORUM_TYPE, "raft", KEY, "200"));
    String failure = assertThrows(Exception.class, () -> cluster.start(2)).toString();
    assertTrue(failure.contains("within " + KEY + " (200)"), failure);
  }
}
