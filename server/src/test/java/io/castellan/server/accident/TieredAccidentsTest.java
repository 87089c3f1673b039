package io.castellan.server.accident;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.balance.LoadSnapshot;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafka.broker.RawKafkaClient;
import io.castellan.server.kafka.broker.SampleKafkaRequests;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.testing.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZKUtil;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The accidents that only tiered storage has, and their remedies. */
@Tag("slow")
@SuppressWarnings("try") // ZooKeeper's close() may be interrupted.
class TieredAccidentsTest {
  private static final Map<String, String> SAME = Map.of();
  private static final Map<String, String> TYPO = Map.of("rsm.config.key.prefix", "typo-");
  private static final String METADATA = "__remote_log_metadata";

  /** The objects of one segment. */
  private static final int SEGMENT = 3;

  private Path root;

  @BeforeEach
  void name(@TempDir Path directory, TestInfo test) {
    root = directory.resolve(test.getTestMethod().orElseThrow().getName());
  }

  /** Starts a broker whose topic t has the remote records a and b. */
  private TieredSite start(boolean kraft) throws Exception {
    TieredSite tier =
        new TieredSite(
            new Site(root, false),
            site ->
                kraft
                    ? Layouts.isolatedKraft(site, 1, "a")
                    : Layouts.kafkaOnZooKeeper(site, 1, "a"));
    try {
      tier.start();
      tier.create("t", tier.broker);
      tier.upload("t", "a", "b");
      return tier;
    } catch (Exception | AssertionError e) {
      tier.close();
      throw e;
    }
  }

  @Test
  void balancingCountsOnlyTheLocalPartOfALog() throws Exception {
    try (TieredSite tier = start(true);
        ClusterClient client =
            new ClusterClient(
                () -> List.of(new HostPort("localhost", 0)),
                (address, id) -> tier.broker.broker().logCluster().client(tier.broker.id))) {
      assertEquals(0, new LoadSnapshot(client).load().partition(new PartitionId("t", 0)).bytes());
      assertEquals("0a 1b", tier.read("t"));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lostOrOlderFolderContinuesAfterTheRemoteEnd(boolean kraft) throws Exception {
    try (TieredSite tier = start(kraft)) {
      tier.broker.stop();
      Path backup = Files.move(tier.folder("t").path(), root.resolve("backup"));
      tier.start();
      tier.upload("t", "c");
      assertEquals("0a 1b 2c", tier.read("t"));

      tier.broker.stop();
      tier.folder("t").replaceWith(backup);
      tier.start(TYPO);
      tier.awaitProblem("The partition has no leader meanwhile");
      tier.restart(SAME);
      tier.upload("t", "d");
      assertEquals("0a 1b 2c 3d", tier.read("t"));

      tier.deleteRecords("t", 4);
      Await.strictly(() -> tier.objects("").isEmpty());
      tier.broker.stop();
      Volume.delete(tier.folder("t").path());
      tier.start();
      assertEquals(4, tier.write("t", "e"));
    }
  }

  @Test
  void wrongPrefixPostponesUploadsAndDeletions() throws Exception {
    try (TieredSite tier = start(false)) {
      tier.create("old", tier.broker);
      tier.upload("old", "x");
      tier.restart(TYPO);
      tier.create("new", tier.broker);
      tier.write("new", "y");
      tier.awaitProblem("lacks the segments that were uploaded earlier");
      try (var client =
          new RawKafkaClient(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), tier.broker.port("kafka")))) {
        // CORRUPT_MESSAGE would stop the consumer.
        var fetch = SampleKafkaRequests.fetch("old", Uuid.ZERO, 0, 0, -1, -1, 0);
        Await.strictly(() ->
            client
                    .sendAndReceive(Fetch.Response.class, ApiKey.FETCH, 12, fetch)
                    .responses()
                    .get(0)
                    .partitions()
                    .get(0)
                    .errorCode()
                == ErrorCode.UNKNOWN_SERVER_ERROR.code());
      }
      long records = metadataRecords(tier);
      tier.admin().deleteTopics(List.of("old")).all().get();
      tier.write("t", "c");
      tier.deleteRecords("t", 1);
      Await.strictly(() -> metadataRecords(tier) > records);

      tier.restart(SAME);
      tier.awaitOffset("t", OffsetSpec.earliestLocal(), 3);
      Await.strictly(
          () -> tier.objects("live-old").isEmpty() && tier.objects("live-t").size() == 2 * SEGMENT);
      assertEquals("1b 2c", tier.read("t"));
      assertEquals("0y", tier.read("new"));
      assertEquals(List.of(), tier.objects("typo-"));

      tier.broker.config.put("rsm.config.castellan.accept.loss", "true");
      tier.broker.stop();
      Volume.delete(tier.folder("t").path());
      tier.start(TYPO);
      tier.upload("t", "d");
      assertEquals(SEGMENT, tier.objects("typo-t").size());
    }
  }

  @Test
  void lostTopicConfigExpiresNothing() throws Exception {
    try (TieredSite tier = start(false)) {
      tier.broker.stop();
      try (ZooKeeper client = zooKeeper(tier)) {
        client.setData(
            "/config/topics/t",
            "{\"version\":1,\"config\":{}}".getBytes(StandardCharsets.UTF_8),
            -1);
      }
      tier.start(Map.of("log.retention.ms", "1"));
      tier.awaitProblem("Restore the config");
      assertEquals("0a 1b", tier.read("t"));

      List<AlterConfigOp> config =
          Map.of("remote.storage.enable", "true", "retention.ms", "-1", "local.retention.ms", "1")
              .entrySet()
              .stream()
              .map(entry ->
                  new AlterConfigOp(
                      new ConfigEntry(entry.getKey(), entry.getValue()), AlterConfigOp.OpType.SET))
              .toList();
      tier.admin()
          .incrementalAlterConfigs(
              Map.of(new ConfigResource(ConfigResource.Type.TOPIC, "t"), config))
          .all()
          .get();
      tier.upload("t", "c");

      tier.restart(Map.of("log.cleanup.policy", "compact,delete"));
      tier.upload("t", "d");
      assertEquals("0a 1b 2c 3d", tier.read("t"));
    }
  }

  @Test
  void topicDeletedInZooKeeperWhileItsBrokerIsDownLeavesTheStore() throws Exception {
    try (TieredSite tier = start(false)) {
      tier.broker.stop();
      try (ZooKeeper client = zooKeeper(tier)) {
        client.create(
            "/admin/delete_topics/t",
            new byte[0],
            ZooDefs.Ids.OPEN_ACL_UNSAFE,
            CreateMode.PERSISTENT);
      }
      tier.start();
      Await.strictly(() -> tier.objects("").isEmpty());
    }
  }

  @Test
  void lostMetadataIsRebuiltAndItsObjectsAreNotRemovable() throws Exception {
    try (TieredSite tier = start(true)) {
      tier.admin().deleteTopics(List.of(METADATA)).all().get();
      Await.strictly(() -> tier.orphans(SAME, "--execute").contains("0 removed, 2 kept"));

      tier.restart(Map.of(TieredWorkload.REBUILD, "true"));
      assertEquals("0a 1b", tier.read("t"));
    }
  }

  @Test
  void onlyTheOperatorRemovesWhatNoRecordDeletes() throws Exception {
    try (TieredSite tier = start(false)) {
      tier.create("forgotten", tier.broker);
      tier.upload("forgotten", "x");
      tier.broker.stop();
      try (ZooKeeper client = zooKeeper(tier)) {
        ZKUtil.deleteRecursive(client, "/brokers/topics/forgotten");
      }
      String name = "00000000000000000002-AAAAAAAAAAAAAAAAAAAAAg.rsm-manifest";
      Path ofClone = Files.writeString(tier.objects("live-t").get(0).resolveSibling(name), "{}");
      String foreignId = "AAAAAAAAAAAAAAAAAAAABA";
      Files.writeString(
          Files.createDirectories(tier.store.resolve("live-foreign-" + foreignId + "/0"))
              .resolve(name),
          "{}");
      List<Path> before = tier.objects("");
      tier.start();
      Await.strictly(() ->
          tier.problems().stream().filter(line -> line.contains("remote-orphans")).count() == 2);

      assertContains("2 removable, 1 kept", tier.orphans(SAME));
      assertContains("0 removed", tier.orphans(TYPO, "--execute"));
      assertContains("0 removed", tier.orphans(Map.of("rsm.config.key.prefix", "li"), "--execute"));
      assertContains(
          "exit 1",
          tier.orphans(
              Map.of("rlmm.config.remote.log.metadata.topic.num.partitions", "2"), "--execute"));
      assertContains("exit 2", tier.orphans(SAME, "--execute", "--dry-run"));
      assertEquals(before, tier.objects(""));

      assertContains("1 removed, 0 kept", tier.orphans(SAME, "--execute", "--topic", "t"));
      assertContains("1 removed, 1 kept", tier.orphans(SAME, "--execute"));
      assertContains(
          "1 removed, 0 kept", tier.orphans(SAME, "--execute", "--unknown-topic-id", foreignId));
      assertEquals(2 * SEGMENT, tier.objects("").size());
      assertEquals("0a 1b", tier.read("t"));

      Files.writeString(ofClone, "{}");
      tier.admin().deleteTopics(List.of("t")).all().get();
      tier.awaitProblem("did not list them");
      assertEquals(List.of(ofClone), tier.objects(""));
    }
  }

  @Test
  void uploadInFlightIsNoOrphanAndIsDeletedOnceAbandoned() throws Exception {
    try (TieredSite tier = start(false)) {
      List<Path> finished = tier.objects("");
      tier.restart(
          Map.of(
              "remote.log.manager.copy.max.bytes.per.second",
              "1",
              "remote.log.manager.copy.quota.window.num",
              "600"));
      tier.write("t", "c".repeat(10_000));
      Callable<List<Path>> started =
          () ->
              tier.objects("").stream()
                  .filter(file -> !finished.contains(file) && file.toString().endsWith(".log"))
                  .toList();
      Await.strictly(() -> !started.call().isEmpty());
      Path object = started.call().get(0);

      assertContains(": 3. Orphans: 0 removed, 0 kept", tier.orphans(SAME, "--execute"));

      tier.restart(SAME);
      Await.strictly(() -> Files.notExists(object) && tier.objects("").size() == 3 * SEGMENT);
      // As if a request that had timed out arrived now.
      Files.createFile(object);
      Await.strictly(() -> Files.notExists(object));
    }
  }

  /**
   * The second broker leads the metadata topic, and so sees the segments of a topic that its image
   * lacks.
   */
  @Test
  void frozenImageIsNoProofOfDeletionButTheControllersRecordIs() throws Exception {
    try (TieredSite tier =
        new TieredSite(new Site(root, true), site -> Layouts.isolatedKraft(site, 2, "a"))) {
      Machine controller = tier.site.withRole("controller").get(0);
      Machine frozen = tier.brokers.get(1);
      tier.site.machines.forEach(
          machine -> machine.config.put("broker.session.timeout.ms", "120000"));
      tier.start();
      tier.admin()
          .createTopics(List.of(new NewTopic(METADATA, Map.of(0, List.of(frozen.id)))))
          .all()
          .get();
      tier.create("seen", frozen);
      tier.upload("seen", "a");

      tier.site.network.hold(ends -> ends.containsAll(List.of(frozen, controller)));
      tier.create("t", tier.broker);
      tier.upload("t", "a");
      // Each upload takes the frozen broker a task interval, of which it waits four.
      tier.upload("seen", "b", "c", "d", "e", "f", "g", "h", "i");
      assertContains(
          "0 removed, 0 kept",
          tier.orphans(
              SAME, "--execute", "--bootstrap-server", Layouts.HOST + frozen.port("kafka")));
      tier.site.network.release();

      assertEquals("0a", tier.read("t"));
      assertEquals(
          List.of(),
          tier.problems().stream().filter(line -> line.contains("remote-orphans")).toList());

      tier.broker.stop();
      try (Admin admin =
          Admin.create(Map.of("bootstrap.servers", Layouts.HOST + frozen.port("kafka")))) {
        admin.unregisterBroker(tier.broker.id).all().get();
        admin.deleteTopics(List.of("t")).all().get();
      }
      Await.strictly(() -> tier.objects("live-t").isEmpty());
    }
  }

  @Test
  void refusedDeletionsAndListingsBlockNothing() throws Exception {
    try (RestrictedBucket bucket = new RestrictedBucket();
        TieredSite tier =
            new TieredSite(new Site(root, false), site -> Layouts.kafkaOnZooKeeper(site, 1, "a"))) {
      tier.broker.config.putAll(bucket.config());
      tier.start();
      tier.create("t", tier.broker);
      bucket.writable = false;
      tier.write("t", "a");
      Await.strictly(() -> bucket.refusedWrites.get() >= 5);
      assertEquals(2, metadataRecords(tier), "one attempt, however long the outage lasts");
      bucket.writable = true;
      tier.awaitOffset("t", OffsetSpec.earliestLocal(), 1);
      tier.upload("t", "b");

      long records = metadataRecords(tier);
      tier.deleteRecords("t", 1);
      Await.strictly(() -> metadataRecords(tier) > records);
      tier.broker.stop();
      Files.delete(tier.folder("t").path().resolveSibling("log-start-offset-checkpoint"));
      tier.start();
      tier.awaitOffset("t", OffsetSpec.earliest(), 1);
      assertEquals("1b", tier.read("t"));
    }
  }

  /** The broker's only copy of the metadata is cut between the start and the end of an upload. */
  @Test
  void completeUploadThatTheMetadataCallsUnfinishedIsKept() throws Exception {
    try (TieredSite tier = start(false)) {
      tier.restart(
          Map.of(
              "log.retention.check.interval.ms",
              "3600000",
              "log.roll.ms",
              "1",
              "log.initial.task.delay.ms",
              "3600000"));
      tier.write("t", "c");
      tier.write("t", "d");
      tier.awaitOffset("t", OffsetSpec.latestTiered(), 2);
      long records = metadataRecords(tier);
      tier.broker.stop();
      List<Path> before = tier.objects("");
      try (Stream<Path> files = Files.list(tier.folder(METADATA).path());
          FileChannel last =
              FileChannel.open(
                  files
                      .filter(file -> file.toString().endsWith(".log"))
                      .max(Path::compareTo)
                      .orElseThrow(),
                  StandardOpenOption.WRITE)) {
        last.truncate(last.size() - 1);
      }

      tier.start();
      // Two uploads, and the verdict on the earlier one.
      Await.strictly(() -> metadataRecords(tier) >= records + 4);
      tier.upload("t", "e");
      assertTrue(tier.objects("").containsAll(before));
      assertEquals("0a 1b 2c 3d 4e", tier.read("t"));
    }
  }

  private static long metadataRecords(TieredSite tier) throws Exception {
    TopicPartition partition = new TopicPartition(METADATA, 0);
    return tier.admin()
        .listOffsets(Map.of(partition, OffsetSpec.latest()))
        .partitionResult(partition)
        .get()
        .offset();
  }

  private static ZooKeeper zooKeeper(TieredSite tier) throws IOException {
    return new ZooKeeper(tier.broker.config.get("zookeeper.connect"), 30_000, event -> {});
  }

  private static void assertContains(String expected, String text) {
    assertTrue(text.contains(expected), text);
  }
}
