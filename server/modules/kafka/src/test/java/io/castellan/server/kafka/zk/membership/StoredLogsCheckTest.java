package io.castellan.server.kafka.zk.membership;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.fault.Fault;
import io.castellan.server.kafka.common.BrokerClusterJoinException;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.BrokerLoggingCapture;
import io.castellan.server.kafka.log.dir.DirectoryState;
import io.castellan.server.kafka.log.dir.LogDirectoryReport;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.zk.controller.BrokerMembershipConfig;
import io.castellan.server.kafka.zk.controller.BrokerMembershipTestBase;
import io.castellan.server.kafka.zk.store.BrokerZnodeAclPolicy;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.server.storage.StateFile;
import io.castellan.server.storage.TextChecksum;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.zk.protocol.KeeperError;
import java.net.InetAddress;
import java.net.ServerSocket;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares a broker's log directories with ZooKeeper. */
class StoredLogsCheckTest extends BrokerMembershipTestBase {
  private static final String ZNODE = "/cluster/castellan_starts_" + BROKER;
  private static final String SEGMENT = "t-0/00000000000000000000.log";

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

      String backup = read(ZNODE);
      broker.checkDirectories();
      broker.recordStart();
      String current = read(ZNODE);

      put(ZNODE, backup);
      zookeeper.expireAllExcept(toolClient.sessionId());
      Await.strictly(() -> !lines.containing("does not register again").isEmpty());
      assertEquals(KeeperError.NO_NODE, exists("/brokers/ids/" + BROKER));
      long epoch = broker.controllerClient().brokerEpoch();
      put(ZNODE, current);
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
  void aDamagedStateFileMakesEveryAbsentLogCountAsLost() throws Exception {
    ZkBrokerLifecycle broker = brokerWithTopic();
    Files.write(dir.resolve(StateFile.NAME), new byte[43]);
    run(broker, "");
    assertEquals(Set.of(new TopicPartition("t", 0)), new DirectoryState(dir).lostLogs());
  }

  @Test
  void anOlderZooKeeperIsRefusedOnlyIfItLacksATopicOrARetention() throws Exception {
    ZkBrokerLifecycle broker = brokerWithTopic();
    run(broker, "a");
    String backup = read(ZNODE);
    run(broker, "b");
    put(ZNODE, backup);
    run(broker, "c");
    put(ZNODE, backup);
    put("/config/topics/t", "{\"version\":1,\"config\":{\"retention.ms\":\"1\"}}");
    assertRefused(broker, Fault.METADATA_OLDER);
    put("/config/topics/t", "{\"version\":1,\"config\":{}}");
    Files.move(dir.resolve("t-0"), dir.resolve("later-0"));
    assertRefused(broker, Fault.METADATA_OLDER);
  }

  @Test
  void aCopyIsCurrentIfItHasTheLastRecordsAndAnAcceptanceCountsOnce() throws Exception {
    ZkBrokerLifecycle broker = brokerWithTopic();
    Path state = dir.resolve(StateFile.NAME);
    run(broker, "a");
    byte[] backup = Files.readAllBytes(state);
    run(broker, "b");
    Files.write(state, backup);
    run(broker, "c");
    for (int time = 0; time < 2; time++) {
      Files.write(state, backup);
      Files.writeString(dir.resolve(SEGMENT), "a");
      assertRefused(broker, Fault.LOGS_OLDER);
      LogDirectoryReport.of(dir).losses().get(0).accept().run();
      run(broker, "d");
      assertEquals(List.of(), LogDirectoryReport.of(dir).losses());
    }
  }

  @Test
  @Tag("slow")
  void aPeerThatIsRegisteredButDoesNotRespondCannotReplaceTheLaterRecords() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    // A peer that has crashed, and waits in its own start guard.
    try (var peer = new ServerSocket(FreePorts.free(), 50, InetAddress.getLoopbackAddress())) {
      put(
          "/brokers/ids/9",
          """
          {"version":4,"endpoints":["PLAINTEXT://127.0.0.1:%d"],
          "listener_security_protocol_map":{"PLAINTEXT":"PLAINTEXT"}}\
          """
              .formatted(peer.getLocalPort()));
      awaitImage(broker, image -> image.broker(9) != null);
      createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(BROKER, 9))));
      awaitImage(broker, image -> leads(image, "t", 0));
      run(broker, "a");
      byte[] backup = Files.readAllBytes(dir.resolve(StateFile.NAME));
      run(broker, "b");
      Files.write(dir.resolve(StateFile.NAME), backup);
      Files.writeString(dir.resolve(SEGMENT), "a");

      var replica =
          broker.store().topics().assignedTo(BROKER).get().get(new TopicPartition("t", 0));
      assertEquals(1, requireNonNull(replica).registeredPeers().size());
      try (var lines = new BrokerLoggingCapture()) {
        assertRefused(broker, Fault.LOGS_OLDER);
        lines.assertOne("waits for the other in-sync replicas", "partitions=1");
      }
    }
  }

  @Test
  void theCountsOfRelease04StillShowABackupAlsoAfterARollback() throws Exception {
    ZkBrokerLifecycle broker = brokerWithTopic();
    Path starts = dir.resolve(".castellan_starts");
    Files.createDirectory(dir.resolve("t-0"));
    for (String id : List.of("upgrade", "rollback")) {
      put(ZNODE, id + " 7 true false false -;absent 9 false false false -;");
      Files.writeString(starts, TextChecksum.append(id + " 5 5 -\n"));
      assertRefused(broker, Fault.LOGS_OLDER);
      assertTrue(Files.exists(starts), "0.4 must refuse it too");
      Files.writeString(starts, TextChecksum.append(id + " 6 7 -\n"));
      run(broker, "a");
      assertFalse(Files.exists(starts));
      assertFalse(read(ZNODE).contains(" "), "0.4 must find no entry");
    }
  }

  @Test
  void aBrokerIsNotAloneIfAStoppedApacheBrokerSharesItsPartitions() throws Exception {
    Map<String, String> config = properties("");
    config.put("castellan.accept.loss", "alone");
    ZkBrokerLifecycle broker = newBroker(BrokerMembershipConfig.of(BrokerConfig.of(config)), null);
    broker.resolveIdentity(OptionalInt.empty()).get();
    broker.join(stateChangeApplier, () -> ENDPOINTS, () -> false).get();
    for (List<Integer> replicas : List.of(List.of(BROKER), List.of(BROKER, 9))) {
      String topic = "t" + replicas.size();
      createTopic(broker, topic, new TreeMap<>(Map.of(0, replicas)));
      awaitImage(broker, image -> leads(image, topic, 0));
      try (LogDirectories directories = LogDirectories.open(List.of(dir))) {
        broker.onDirectoriesOpened(directories);
        broker.checkDirectories();
        assertEquals(replicas.size() == 1, directories.acceptsLoss());
      }
    }
  }

  private ZkBrokerLifecycle brokerWithTopic() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(BROKER))));
    awaitImage(broker, image -> image.partition("t", 0) != null);
    return broker;
  }

  private void assertRefused(ZkBrokerLifecycle broker, Fault fault) {
    String refusal =
        assertThrows(BrokerClusterJoinException.class, () -> run(broker, "")).toString();
    assertTrue(refusal.endsWith("fault=" + fault), refusal);
  }

  private void run(ZkBrokerLifecycle broker, String records) throws Exception {
    try (LogDirectories directories = LogDirectories.open(List.of(dir))) {
      broker.onDirectoriesOpened(directories);
      broker.checkDirectories();
      broker.recordStart();
      directories.online().get(0).state().setRetention("0");
      if (!records.isEmpty()) {
        Files.createDirectories(dir.resolve("t-0"));
        Files.writeString(dir.resolve(SEGMENT), records);
      }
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
          Set.of(new TopicPartition("t", 0)), directories.online().get(0).state().lostLogs());
    }
  }
}
