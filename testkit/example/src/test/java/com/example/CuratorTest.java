package com.example;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testkit.CastellanTest;
import io.castellan.testkit.EmbeddedCastellan;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryNTimes;
import org.junit.jupiter.api.Test;

@CastellanTest(nodes = 3, zooKeeperOnly = true)
class CuratorTest {
  @Test
  void lockSurvivesTheLossOfAServer(EmbeddedCastellan castellan) throws Exception {
    try (CuratorFramework first = connect(castellan);
        CuratorFramework second = connect(castellan)) {
      InterProcessMutex held = new InterProcessMutex(first, "/lock");
      InterProcessMutex wanted = new InterProcessMutex(second, "/lock");
      held.acquire();

      castellan.node(3).kill();

      assertFalse(wanted.acquire(1, SECONDS));
      held.release();
      assertTrue(wanted.acquire(60, SECONDS));
    }
  }

  private static CuratorFramework connect(EmbeddedCastellan castellan) {
    CuratorFramework client =
        CuratorFrameworkFactory.newClient(castellan.zooKeeperConnect(), new RetryNTimes(300, 100));
    client.start();
    return client;
  }
}
