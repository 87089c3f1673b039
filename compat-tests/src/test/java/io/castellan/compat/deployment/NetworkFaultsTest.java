package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.deployment.FirewalledCluster.Partition;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.testing.Await;
import io.castellan.testing.RealTimers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests early failover with real firewalls. The sessions outlast the test, so every leader that
 * moves was moved early.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealTimers
class NetworkFaultsTest {
  private static final String REFUSE = "tcp flags syn reject with tcp reset";
  private static final String IS_RUNNING = "it is running, because it is connected to this node";
  private static final String OWN_FAULT = "the fault may be its own";

  @TempDir Path directory;

  @Test
  void inZooKeeperModeOnlyAKilledBrokerLosesItsLeaders() throws IOException {
    try (FirewalledCluster cluster = new FirewalledCluster(directory)) {
      cluster.startWithZooKeeper();
      List<Partition> before = cluster.partitions();
      int controller = cluster.controller();

      // A proxy in front of all brokers restarts.
      FirewalledCluster.NODES.forEach(
          id -> cluster.filter(id, "input", "tcp dport 9092 " + REFUSE));
      cluster.reset(FirewalledCluster.NODES, "sport = :9092");
      FirewalledCluster.NODES.forEach(id -> cluster.awaitLog(id, OWN_FAULT));
      cluster.heal();
      assertEquals(leaders(before), leaders(cluster.partitions()));

      // The controller's firewall rejects its calls to the brokers. Only it drops out of ISRs.
      cluster.filter(controller, "output", "tcp dport 9092 reject");
      Await.until(
          "the controller to find the others running",
          () -> {
            cluster.reset(List.of(controller), "dport = :9092");
            return cluster.log(controller).contains(IS_RUNNING);
          });
      cluster.writeToEveryPartition();
      assertEquals(leaders(before), leaders(cluster.partitions()));
      assertEquals(controller, cluster.controller());
      cluster.heal();

      cluster.kill(controller);
      cluster.writeToEveryPartition();
      cluster.assertNothingIsLost();
    }
  }

  @Test
  void inKraftModeARestartingProxyMovesOnlyItsOwnBrokersLeaders() throws IOException {
    try (FirewalledCluster cluster = new FirewalledCluster(directory)) {
      cluster.startWithKraft();
      List<Partition> before = cluster.partitions();
      int controller = cluster.controller();
      int epoch = cluster.quorumEpoch(controller);
      int victim = controller % 3 + 1;

      cluster.filter(victim, "input", REFUSE);
      cluster.filter(victim, "output", REFUSE);
      cluster.reset(List.of(victim), "");
      cluster.awaitLog(controller, "its port refuses connections broker=" + victim);
      cluster.writeToEveryPartition();
      cluster.heal();
      assertEquals(epoch, cluster.quorumEpoch(victim), "the victim has deposed the controller");
      List<Partition> after = cluster.partitions();
      for (int i = 0; i < before.size(); i++) {
        assertEquals(
            before.get(i).leader() == victim, before.get(i).leader() != after.get(i).leader());
      }

      cluster.kill(controller);
      cluster.writeToEveryPartition();
      cluster.assertNothingIsLost();
    }
  }

  private static List<Integer> leaders(List<Partition> partitions) {
    return partitions.stream().map(Partition::leader).toList();
  }
}
