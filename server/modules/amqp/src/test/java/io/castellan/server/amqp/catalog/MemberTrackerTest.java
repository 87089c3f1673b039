package io.castellan.server.amqp.catalog;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.logging.LoggerCapture;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class MemberTrackerTest {
  private final CatalogCluster cluster = new CatalogCluster(new Random(0));

  @AfterEach
  void stop() {
    cluster.close();
  }

  private ShardHealth after(int seconds) {
    cluster.pass(seconds);
    return cluster.nodes.get(1).members.checkShards();
  }

  @Test
  void aStalledLeaderIsAnOutageAndAColdFollowerIsNot() {
    cluster.nodes.get(0).warm = false;
    assertTrue(after(1).served());
    cluster.nodes.get(0).stalled = true;
    try (LoggerCapture log = new LoggerCapture(MemberTracker.class)) {
      assertFalse(after(1).served());
      assertEquals(0, log.lines().size());
      after(60);
      after(1);
      assertEquals(1, log.lines().size());
    }
  }

  @Test
  void aSilentNodeWithOnlyTransientQueuesIsAnOutage() {
    assertTrue(after(1).served());
    cluster.nodes.get(2).paused = true;
    assertFalse(after(1).served());
  }

  @Test
  void anElectionIsNoticed() {
    long epochs = after(1).epochs();
    cluster.elect(2);
    assertNotEquals(epochs, after(1).epochs());
  }
}
