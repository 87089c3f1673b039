package io.castellan.server.kafka.zk.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.common.BrokerClusterJoinException;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.BrokerLoggingCapture;
import io.castellan.server.kafka.log.LogCheckpointOffsets;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.zk.controller.BrokerMembershipTestBase;
import io.castellan.server.kafka.zk.store.BrokerZnodeAclPolicy;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.testing.Await;
import io.castellan.zk.protocol.KeeperError;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

/** Compares a broker's log directories with ZooKeeper. */
class StoredLogsCheckTest extends BrokerMembershipTestBase {
  @Test
  void aUsedDirectoryFoundsNoClusterUnderAWrongChroot() throws Exception {
    try (LogDirectories directories = LogDirectories.open(List.of(dir))) {
      directories.verifyAndWriteMetaProperties(BROKER, "first", List.of(), 0);
      ZkBrokerLifecycle broker = newBroker("/typo");
      broker.onDirectoriesOpened(directories);
      String refusal =
          assertThrows(
                  ExecutionException.class, broker.resolveIdentity(OptionalInt.of(BROKER))::get)
              .toString();
      assertTrue(refusal.contains("cluster.id first"), refusal);
      assertEquals(KeeperError.NO_NODE, exists("/typo"));
    }
  }

  @Test
  void aRunningBrokerDoesNotRejoinAnOlderZooKeeper() throws Exception {
    try (LogDirectories directories = LogDirectories.open(List.of(dir));
        var lines = new BrokerLoggingCapture()) {
      ZkBrokerLifecycle broker = joinedBroker("");
      broker.onDirectoriesOpened(directories);
      broker.checkDirectories();
      broker.recordStart();
      String path = "/cluster/castellan_starts_" + BROKER;
      String backup = read(path);
      broker.checkDirectories();
      broker.recordStart();
      String current = read(path);

      put(path, backup);
      zookeeper.expireAllExcept(toolClient.sessionId());
      Await.strictly(() -> !lines.containing("does not register again").isEmpty());
      assertEquals(KeeperError.NO_NODE, exists("/brokers/ids/" + BROKER));
      long epoch = broker.controllerClient().brokerEpoch();
      put(path, current);
      zookeeper.expireAllExcept(toolClient.sessionId());
      Await.strictly(() -> broker.controllerClient().brokerEpoch() > epoch);
    }
  }

  @Test
  void aLogWithoutIdIsSuspectIfItIsOlderThanItsTopic() throws Exception {
    createTopic(joinedBroker(""), "t", new TreeMap<>(Map.of(0, List.of(BROKER))));
    for (int partition = 0; partition < 2; partition++) {
      Path segment =
          Files.createFile(
              Files.createDirectory(dir.resolve("t-" + partition))
                  .resolve("00000000000000000000.log"));
      Files.setLastModifiedTime(
          segment, FileTime.from(Instant.now().plusSeconds(partition == 0 ? -3600 : 3600)));
    }
    try (LogDirectories directories = LogDirectories.open(List.of(dir))) {
      assertEquals(
          Set.of(new TopicPartition("t", 0)),
          LogsWithoutId.olderThanTopic(
              directories,
              new RetryingZkClient(toolClient, new BrokerZnodeAclPolicy(false)),
              toolLane));
    }
  }

  @Test
  void aZeroedStartsFileIsLoggedAndAMissingOneIsNot() throws Exception {
    try (LogDirectories directories = LogDirectories.open(List.of(dir));
        var lines = new BrokerLoggingCapture()) {
      ZkBrokerLifecycle broker = joinedBroker("");
      broker.onDirectoriesOpened(directories);
      broker.checkDirectories();
      assertEquals(0, lines.containing("Ignoring a damaged file").size());
      Files.write(dir.resolve(".castellan_starts"), new byte[43]);
      broker.checkDirectories();
      assertEquals(1, lines.containing("Ignoring a damaged file").size());
    }
  }

  @Test
  void aBackupOfZooKeeperFromTheLastRunIsNoticed() throws Exception {
    try (LogDirectories directories = LogDirectories.open(List.of(dir))) {
      ZkBrokerLifecycle broker = joinedBroker("");
      broker.onDirectoriesOpened(directories);
      broker.checkDirectories();
      broker.recordStart();
      String path = "/cluster/castellan_starts_" + BROKER;
      String backup = read(path);
      broker.recordStop();
      broker.checkDirectories();
      put(path, backup);
      assertThrows(BrokerClusterJoinException.class, broker::checkDirectories);
    }
  }

  @Test
  void aCopyFromACleanStopIsCurrentUntilALogChanges() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(BROKER))));
    awaitImage(broker, image -> image.partition("t", 0) != null);
    Files.createDirectory(dir.resolve("t-0"));
    Path starts = dir.resolve(".castellan_starts");
    runUntil(broker, 10);
    byte[] backup = Files.readAllBytes(starts);
    runUntil(broker, 10);

    Files.write(starts, backup);
    runUntil(broker, 11);

    Files.write(starts, backup);
    assertThrows(BrokerClusterJoinException.class, () -> runUntil(broker, 11));
  }

  private void runUntil(ZkBrokerLifecycle broker, long endOffset) throws Exception {
    try (LogDirectories directories = LogDirectories.open(List.of(dir))) {
      broker.onDirectoriesOpened(directories);
      broker.checkDirectories();
      broker.recordStart();
      var log = new LogCheckpointOffsets(new TopicPartition("t", 0), endOffset, 0, endOffset, -1);
      directories.online().get(0).checkpoints().writeRecoveryPointsAndStartOffsets(List.of(log));
      directories.online().get(0).markCleanShutdown();
      broker.recordStop();
    }
  }

  @Test
  void aDirectoryThatIsForgottenAtTheFirstStartAfterApacheKafkaIsNoticed() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(BROKER))));
    awaitImage(broker, image -> image.partition("t", 0) != null);
    Files.createFile(dir.resolve(".kafka_cleanshutdown"));
    try (LogDirectories directories = LogDirectories.open(List.of(dir))) {
      broker.onDirectoriesOpened(directories);
      broker.checkDirectories();
      assertEquals(
          Set.of(new TopicPartition("t", 0)), directories.online().get(0).lostLogs().partitions());
    }
  }
}
