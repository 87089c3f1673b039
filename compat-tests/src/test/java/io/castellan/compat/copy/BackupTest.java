package io.castellan.compat.copy;

import static io.castellan.compat.copy.CopyLoad.ORDERS;
import static io.castellan.compat.copy.CopyLoad.TIMEOUT;
import static io.castellan.compat.copy.CopyLoad.expect;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SeaweedServer;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FullMatrix;
import io.castellan.testing.ThirdParty;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Backs up a cluster under load, and restores it into one of another size and into itself. */
@ExtendWith(ProcessLeakCheck.class)
class BackupTest {
  @TempDir Path root;

  @Test
  @FullMatrix
  void throughADirectory() throws Exception {
    backUpAndRestore(Files.createDirectory(root.resolve("backups")).toString(), 2, 1);
  }

  @Test
  void throughS3() throws Exception {
    ThirdParty.require(SeaweedServer.isInstalled(), "SeaweedFS is not installed");
    try (SeaweedServer s3 = SeaweedServer.start(Files.createDirectory(root.resolve("s3")))) {
      Path config =
          Files.write(
              root.resolve("s3.properties"),
              s3.brokerConfig().entrySet().stream().map(Object::toString).toList());
      String store = "s3://" + SeaweedServer.BUCKET + "/nightly/ --store-config " + config;
      backUpAndRestore(store, 1, 2);
      String key = s3.objects().tailMap("nightly/data/").firstKey();
      s3.put(key, new byte[s3.get(key).length]);
      assertFalse(
          expect("backup verify --from " + store, 1, key).contains(SeaweedServer.SECRET_KEY));
    }
  }

  /** A topic that is compacted every second can outrun a backup, which then advises this. */
  private static void delayCompaction(Admin admin) throws Exception {
    var lag = new AlterConfigOp(new ConfigEntry("min.compaction.lag.ms", "4000"), OpType.SET);
    admin
        .incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.TOPIC, CopyLoad.STATE), List.of(lag)))
        .all()
        .get();
  }

  private void backUpAndRestore(String store, int brokers, int newBrokers) throws Exception {
    try (KafkaCluster cluster = CopyLoad.cluster(root.resolve("old"), brokers);
        KafkaCluster fresh = CopyLoad.cluster(root.resolve("new"), newBrokers);
        Admin admin = cluster.admin()) {
      cluster.startAll(KafkaServer.CASTELLAN);
      String backup = "backup --to " + store + " --bootstrap-server " + cluster.bootstrap();
      String restore = "restore --from " + store + " --bootstrap-server ";
      try (CopyLoad load = new CopyLoad(cluster.bootstrap(), brokers)) {
        delayCompaction(admin);
        Set<CopyLoad.Entry> consumed = CopyLoad.consume(cluster.bootstrap());
        expect(backup, 0, "is complete");
        load.awaitMore();
        Set<CopyLoad.Entry> visible = CopyLoad.read(cluster.bootstrap(), ORDERS);
        load.speedUp();
        expect(backup, 0, "Backup 2 of");
        load.awaitMore();
        fresh.startAll(KafkaServer.CASTELLAN);
        fresh.everyBroker().awaitBrokers(newBrokers);
        for (int i = 0; i < 5; i++) {
          load.awaitMore();
        }
        load.stop();
        try (TestServer killed =
            CastellanLauncher.startTool(root, (backup + " --throttle 0.001").split(" "))) {
          Await.until("its progress", TIMEOUT, () -> killed.output().contains("Lag: "));
          killed.kill();
        }
        assertFalse(
            expect("backup verify --from " + store, 0, "Nothing is damaged").contains("Backup 3"));

        expect(
            restore + fresh.bootstrap() + " --replication-factor " + newBrokers,
            0,
            "Restored 2 topics");
        Set<CopyLoad.Entry> restored = CopyLoad.read(fresh.bootstrap(), ORDERS);
        assertTrue(restored.containsAll(visible) && load.committed(ORDERS).containsAll(restored));
        assertTrue(restored.removeAll(consumed));
        assertEquals(restored, CopyLoad.consume(fresh.bootstrap()));

        expect(backup, 0, "Backup 3 of");
        expect("backup prune --keep-last 1 --from " + store, 0, "Removed 2 backups");
        admin.deleteTopics(List.of(CopyLoad.STATE)).all().get();
        cluster.everyBroker().awaitNoTopic(CopyLoad.STATE);
        expect(restore + cluster.bootstrap() + " --topic " + CopyLoad.STATE, 0, "Restored 1 topic");
        load.expectIn(cluster.bootstrap());
      }
    }
  }
}
