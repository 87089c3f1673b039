package io.castellan.server;

import static io.castellan.server.KraftTestCluster.COMBINED;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.kafka.log.BrokerLoggingCapture;
import io.castellan.server.kafka.log.dir.DirectoryState;
import io.castellan.server.storage.DirectoryReport;
import io.castellan.server.storage.StateFile;
import io.castellan.server.tool.inspect.InspectCommand;
import io.castellan.testing.Await;
import io.castellan.testing.RealTimers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Starts a broker without a log, or on one of unknown origin, with its metadata in KRaft and in
 * ZooKeeper. The package {@code accident} has whole disks.
 */
@Tag("slow")
@Timeout(180)
class LostLogsTest {
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

  @TempDir Path directory;

  private static Map<String, String> config(String quorum) {
    return Map.of(
        KraftConfig.QUORUM_TYPE,
        quorum,
        "cluster.id",
        "lost-logs",
        "controlled.shutdown.enable",
        "true");
  }

  @ParameterizedTest
  @CsvSource({"raft,orders-0", "zookeeper,orders-0", "zookeeper,orders-0/00000000000000000000.log"})
  void aSingleReplicaWithoutItsLogContinuesAtItsOffsetInANewEpoch(String quorum, String lost)
      throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      cluster.define(1, COMBINED, config(quorum));
      cluster.start(1);
      create(cluster, 1);
      produce(cluster, "a", "b");
      int epoch = read(cluster, 1).get(0).leaderEpoch().orElseThrow();
      try (Admin admin = cluster.admin()) {
        admin.deleteRecords(Map.of(ORDERS, RecordsToDelete.beforeOffset(1))).all().get();
      }
      cluster.stop(1);
      Files.move(cluster.logDir(1).resolve(lost), directory.resolve("lost"));
      cluster.start(1);
      produce(cluster, "c");
      var first = read(cluster, 1).get(0);
      assertEquals(2, first.offset());
      assertTrue(first.leaderEpoch().orElseThrow() > epoch);
    }
  }

  @ParameterizedTest
  @CsvSource({"raft,''", "raft,3.6", "zookeeper,''"})
  void anAddedDiskNeedsNothingAndARemovedOneIsWaitedFor(String quorum, String release)
      throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1);
        var lines = new BrokerLoggingCapture()) {
      Map<String, String> config = cluster.define(1, COMBINED, config(quorum));
      if (!release.isEmpty()) {
        cluster.format(1, "-t", "lost-logs", "--release-version", release);
      }
      cluster.start(1);
      try (Admin admin = cluster.admin()) {
        admin.createTopics(List.of(new NewTopic("first", 1, (short) 1))).all().get();
      }
      cluster.stop(1);
      Path disk = directory.resolve("added");
      config.put("log.dirs", cluster.logDir(1) + "," + disk);
      cluster.start(1);
      create(cluster, 1);
      produce(cluster, "a");
      cluster.stop(1);
      assertTrue(Files.exists(disk.resolve("orders-0")));
      assertEquals(List.of(), lines.containing("lacks the logs"));

      config.put("log.dirs", cluster.logDir(1).toString());
      cluster.start(1);
      String refusal = lines.containing("ERROR", "orders-0", "fault=ONLY_LOG_LOST").get(0);
      assertFalse(Files.exists(cluster.logDir(1).resolve("orders-0")));
      acceptLoss(refusal);
      produce(cluster, "b");
      assertEquals(List.of("b"), values(cluster, 1));
    }
  }

  @Test
  void aLossThatTwoDirectoriesListIsAcceptedInEither() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      Map<String, String> config = cluster.define(1, COMBINED, config("raft"));
      config.put("metadata.log.dir", directory.resolve("metadata").toString());
      cluster.start(1);
      create(cluster, 1);
      produce(cluster, "a");
      cluster.stop(1);
      config.put("log.dirs", directory.resolve("a") + "," + directory.resolve("b"));
      cluster.start(1);
      acceptLoss(DirectoryReport.acceptCommand(List.of(directory.resolve("b"))));
      produce(cluster, "b");
      assertEquals(List.of("b"), values(cluster, 1));
    }
  }

  @Test
  void aLogWithoutTopicIdIsAdoptedOnlyByAReplicaThatKnewTheTopic() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      cluster.define(1, COMBINED, config("raft"));
      cluster.define(2, "broker", config("raft"));
      cluster.start(1, 2);
      Path log = cluster.logDir(2).resolve("orders-0");
      create(cluster, 2);
      produce(cluster, "deleted");
      cluster.stop(2);
      Files.delete(log.resolve("partition.metadata"));
      cluster.start(2);
      assertEquals(List.of("deleted"), values(cluster, 1));
      produce(cluster, "deleted too");

      cluster.stop(2);
      Files.delete(log.resolve("partition.metadata"));
      try (Admin admin = cluster.admin()) {
        admin.deleteTopics(List.of("orders")).all().get();
      }
      create(cluster, 1, 2);
      produce(cluster, "a", "b", "c");
      cluster.start(2);
      String segment = "orders-0/00000000000000000000.log";
      Await.strictly(
          "the leader's records",
          () ->
              Files.exists(cluster.logDir(2).resolve(segment))
                  && Files.mismatch(
                          cluster.logDir(1).resolve(segment), cluster.logDir(2).resolve(segment))
                      < 0);
    }
  }

  @Test
  void aLogThatOlderMetadataLacksComesBackWithTheCurrentMetadata() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      Map<String, String> config = cluster.define(1, COMBINED, config("raft"));
      Path current = directory.resolve("current");
      Path backup = directory.resolve("backup");
      config.put("metadata.log.dir", current.toString());
      cluster.start(1);
      cluster.stop(1);
      copy(current, backup);
      cluster.start(1);
      create(cluster, 1);
      produce(cluster, "a");
      cluster.kill(1);
      config.put("metadata.log.dir", backup.toString());
      acceptLoss(assertThrows(StartException.class, () -> cluster.start(1)).toString());
      cluster.start(1);
      create(cluster, 1);
      produce(cluster, "meanwhile");
      cluster.kill(1);
      config.put("castellan.accept.loss", "always");
      config.put("metadata.log.dir", current.toString());
      cluster.start(1);
      assertEquals(List.of("a"), values(cluster, 1));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"raft", "zookeeper"})
  void aBackupOfTheOnlyReplicaIsRefusedUntilItIsAcceptedAndThenLeadsANewEpoch(String quorum)
      throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      Map<String, String> config = cluster.define(1, COMBINED, config(quorum));
      config.putAll(
          Map.of(
              "metadata.log.dir",
              directory.resolve("metadata").toString(),
              "controlled.shutdown.enable",
              "false"));
      cluster.start(1);
      create(cluster, 1);
      produce(cluster, "a");
      cluster.stop(1);
      Path backup = directory.resolve("backup");
      copy(cluster.logDir(1), backup);
      cluster.start(1);
      produce(cluster, "lost");
      int epoch = read(cluster, 2).get(1).leaderEpoch().orElseThrow();
      cluster.stop(1);
      config.put("log.dirs", backup.toString());
      assertThrows(StartException.class, () -> cluster.start(1));
      String refusal = assertThrows(StartException.class, () -> cluster.start(1)).toString();
      acceptLoss(refusal);
      cluster.start(1);
      produce(cluster, "b");
      assertTrue(read(cluster, 2).get(1).leaderEpoch().orElseThrow() > epoch);
    }
  }

  /** Apache Kafka leaves none of Castellan's files. */
  @ParameterizedTest
  @CsvSource({"castellan,castellan", "apache,castellan", "castellan,apache"})
  void aDirectoryThatIsPutBackBesideItsHiddenFilesStarts(String savedBy, String replacedRun)
      throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      cluster.define(1, COMBINED, config("raft"));
      Path saved = saveAndRunAgain(cluster);
      if (savedBy.equals("apache")) {
        shell("find . -name '*castellan*' -delete", saved);
      }
      if (replacedRun.equals("apache")) {
        shell("rm .castellan*", cluster.logDir(1));
      }
      shell("rm -r *; cp -a ../saved/* .", cluster.logDir(1));

      cluster.start(1);

      produce(cluster, "b");
      assertEquals(List.of("a", "b"), values(cluster, 2));
    }
  }

  @Test
  void hiddenFilesOfTheLastRunDoNotMakeABackupCurrent() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      cluster
          .define(1, COMBINED, config("raft"))
          .put("metadata.log.dir", directory.resolve("metadata").toString());
      saveAndRunAgain(cluster);
      shell("rm -r *; cp -a ../saved/* .", cluster.logDir(1));

      String refusal = assertThrows(StartException.class, () -> cluster.start(1)).toString();

      assertTrue(refusal.contains("fault=LOGS_OLDER"), refusal);
    }
  }

  private Path saveAndRunAgain(KraftTestCluster cluster) throws Exception {
    cluster.start(1);
    create(cluster, 1);
    produce(cluster, "a");
    cluster.stop(1);
    copy(cluster.logDir(1), directory.resolve("saved"));
    cluster.start(1);
    produce(cluster, "later");
    cluster.stop(1);
    return directory.resolve("saved");
  }

  private static void shell(String line, Path in) throws Exception {
    assertEquals(
        0, new ProcessBuilder("sh", "-ec", line).directory(in.toFile()).start().waitFor(), line);
  }

  @ParameterizedTest
  @ValueSource(strings = {"raft", "zookeeper"})
  void aDiskThatReturnsDoesNotLeadInPlaceOfItsNewerCopy(String quorum) throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      cluster.define(1, COMBINED, config(quorum));
      cluster.define(3, "broker", config(quorum));
      Map<String, String> config = cluster.define(2, "broker", config(quorum));
      config.put("controlled.shutdown.max.retries", "1");
      cluster.start(1);
      cluster.start(2, 3);
      awaitIsr(cluster, 3, 0);
      create(cluster, 3, 2);
      produce(cluster, "a");
      cluster.stop(2);
      config.put("log.dirs", directory.resolve("mount-point").toString());
      cluster.start(2);
      awaitIsr(cluster, 3, 2);
      produce(cluster, "b");
      cluster.stop(3);
      cluster.stop(2);
      config.put("log.dirs", cluster.logDir(2).toString());
      String refusal = assertThrows(StartException.class, () -> cluster.start(2)).toString();
      assertTrue(refusal.contains("no other replica is in sync"), refusal);
    }
  }

  @ParameterizedTest
  @CsvSource({"raft,1", "raft,2", "zookeeper,1", "zookeeper,2"})
  void logsWithLaterEpochsThanTheMetadataAreLedInAStillLaterOne(String quorum, int replicas)
      throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      int[] ids = IntStream.rangeClosed(1, replicas).toArray();
      for (int id : ids) {
        cluster.define(id, id == 1 ? COMBINED : "broker", config(quorum));
      }
      cluster.start(ids);
      awaitIsr(cluster, replicas, 0);
      create(cluster, IntStream.of(ids).boxed().toArray(Integer[]::new));
      produce(cluster, "a");
      for (int id = replicas; id > 0; id--) {
        cluster.stop(id);
        Path segment = cluster.logDir(id).resolve("orders-0/00000000000000000000.log");
        Files.write(
            segment,
            ByteBuffer.wrap(Files.readAllBytes(segment))
                .putInt(Long.BYTES + Integer.BYTES, 30)
                .array());
        Files.delete(segment.resolveSibling("leader-epoch-checkpoint"));
      }
      cluster.start(ids);
      produce(cluster, "b");
      awaitIsr(cluster, replicas, replicas);
      assertTrue(read(cluster, 2).get(1).leaderEpoch().orElseThrow() > 30);
    }
  }

  @Test
  void aRestoredControllerHandsOutNoProducerIdThatALogKnows() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      Map<String, String> config = cluster.define(1, COMBINED, config("raft"));
      config.put("metadata.log.dir", directory.resolve("current").toString());
      cluster.start(1);
      create(cluster, 1);
      cluster.stop(1);
      copy(directory.resolve("current"), directory.resolve("backup"));
      cluster.start(1);
      produce(cluster, "a");
      cluster.stop(1);
      config.put("metadata.log.dir", directory.resolve("backup").toString());

      cluster.start(1);
      produce(cluster, "b");
      assertEquals(List.of("a", "b"), values(cluster, 2));
    }
  }

  /**
   * The restored controller uses the same epoch again, so the broker's log looks like a prefix or
   * an uncommitted tail.
   */
  @ParameterizedTest
  @ValueSource(ints = {0, 50})
  void aBrokerKeepsTheCommittedMetadataThatARestoredControllerLacks(int laterPartitions)
      throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      Map<String, String> config = cluster.define(1, COMBINED, config("raft"));
      cluster.define(2, "broker", config("raft"));
      cluster.start(1);
      cluster.stop(1);
      copy(cluster.logDir(1), directory.resolve("backup"));
      cluster.start(1, 2);
      create(cluster, 2);
      produce(cluster, "a");
      cluster.kill(2);
      cluster.stop(1);
      Path segment = cluster.logDir(2).resolve("__cluster_metadata-0/00000000000000000000.log");
      byte[] before = Files.readAllBytes(segment);
      config.put("log.dirs", directory.resolve("backup").toString());
      cluster.start(1);
      if (laterPartitions > 0) {
        try (Admin admin = cluster.admin()) {
          admin
              .createTopics(List.of(new NewTopic("later", laterPartitions, (short) 1)))
              .all()
              .get();
        }
      }
      String refusal = assertThrows(StartException.class, () -> cluster.start(2)).toString();
      assertTrue(refusal.contains("lacks records that were committed"), refusal);
      assertArrayEquals(before, Files.readAllBytes(segment));
      acceptLoss(refusal);
      assertFalse(Files.exists(segment));
      cluster.start(2);
    }
  }

  @Test
  void aBrokerThatApacheKafkaHasMigratedKeepsItsMetaProperties() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      cluster.define(1, "controller", config("raft"));
      cluster.define(2, "broker", config("raft"));
      cluster.start(1, 2);
      create(cluster, 2);
      produce(cluster, "a");
      cluster.stop(2);
      Path meta = cluster.logDir(2).resolve("meta.properties");
      String migrated =
          Files.readString(meta).replace("version=1", "version=0").replace("node.id", "broker.id");
      Files.writeString(meta, migrated);
      cluster.start(2);
      assertEquals(List.of("a"), values(cluster, 1));
      assertEquals(migrated, Files.readString(meta));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"raft", "zookeeper"})
  void aBrokerWithoutVolumeGoesOnWhileItIsAlone(String quorum) throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1);
        var lines = new BrokerLoggingCapture()) {
      cluster.define(1, "controller", config(quorum));
      cluster.define(3, "broker", config(quorum));
      Map<String, String> config = cluster.define(2, "broker", config(quorum));
      config.put("castellan.accept.loss", "alone");
      cluster.start(1, 2);
      create(cluster, 2);
      produce(cluster, "a");
      cluster.stop(2);
      config.put("log.dirs", directory.resolve("second").toString());
      cluster.start(2);
      produce(cluster, "b");
      assertEquals(List.of("b"), values(cluster, 1));

      cluster.start(3);
      cluster.stop(3);
      cluster.stop(2);
      config.put("log.dirs", directory.resolve("third").toString());
      cluster.start(2);
      Await.strictly(() -> !lines.containing("fault=ONLY_LOG_LOST").isEmpty());
    }
  }

  /** Starts a controller, and the brokers 2 and 3 with a replica each. Returns the configs. */
  private static List<Map<String, String>> startPair(KraftTestCluster cluster, String quorum)
      throws Exception {
    var configs =
        IntStream.rangeClosed(1, 3)
            .mapToObj(id -> cluster.define(id, id == 1 ? "controller" : "broker", config(quorum)))
            .toList();
    configs.forEach(config -> config.put("controlled.shutdown.max.retries", "1"));
    cluster.start(1, 2, 3);
    cluster.everyBroker().awaitBrokers(2);
    create(cluster, 2, 3);
    produce(cluster, "a");
    return configs;
  }

  @ParameterizedTest
  @CsvSource({"raft,true", "raft,false", "zookeeper,true", "zookeeper,false"})
  @RealTimers
  void anOlderIsrIsRefusedOnlyIfAMemberCannotKnowThatItFellBehind(String quorum, boolean killed)
      throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      var configs = startPair(cluster, quorum);
      try (Admin admin = cluster.admin()) {
        // KRaft records the clean stop only of a broker that leads something.
        admin.createTopics(List.of(new NewTopic("led", Map.of(0, List.of(3, 2))))).all().get();
      }
      cluster.everyBroker().awaitInSync("led");
      copy(cluster.logDir(1), directory.resolve("backup"));
      if (killed) {
        cluster.kill(3);
      } else {
        cluster.stop(3);
      }
      produce(cluster, "b");
      cluster
          .everyBroker()
          .awaitPartitions("orders", "ISR [2]", all -> all.get(0).isrNodes().equals(List.of(2)));
      cluster.stop(2);
      cluster.stop(1);

      configs.get(0).put("log.dirs", directory.resolve("backup").toString());
      cluster.start(1);
      if (killed) {
        String refusal = assertThrows(StartException.class, () -> cluster.start(2)).toString();
        assertTrue(refusal.contains("fault=METADATA_"), refusal);
        return;
      }
      // This start fails after the broker has compared its metadata, and before it registers.
      Path file = cluster.logDir(3).resolve(StateFile.NAME);
      byte[] intact = Files.readAllBytes(file);
      DirectoryState state = new DirectoryState(cluster.logDir(3));
      state.adoptRun(state.run().directories().keySet().iterator().next(), Integer.MAX_VALUE);
      state.sync();
      assertThrows(StartException.class, () -> cluster.start(3));
      Files.write(file, intact);

      cluster.start(2);
      cluster.start(3);
      produce(cluster, "c");
      assertEquals(List.of("a", "b"), values(cluster, 2).subList(0, 2));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"raft", "zookeeper"})
  void aShortLeaderSkipsTheLaterEpochsOfAFollowerAndFetchesItsRecords(String quorum)
      throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      startPair(cluster, quorum);
      String name = "orders-0/00000000000000000000.log";
      Path segment = cluster.logDir(2).resolve(name);
      byte[] first = Files.readAllBytes(segment);
      produce(cluster, "b");
      cluster.stop(2);
      cluster.stop(3);
      Files.write(cluster.logDir(3).resolve(name), first);
      Files.write(
          segment,
          ByteBuffer.wrap(Files.readAllBytes(segment))
              .putInt(first.length + Long.BYTES + Integer.BYTES, 12)
              .array());
      Files.delete(segment.resolveSibling("leader-epoch-checkpoint"));

      cluster.start(2, 3);
      produce(cluster, "c");
      assertEquals(List.of("a", "b"), values(cluster, 2).subList(0, 2));
    }
  }

  /** Follows the runbook with the directory that a log line names. */
  private static void acceptLoss(String line) {
    String path = line.replaceFirst(".*\"castellan accept-loss (.*?)\".*", "$1");
    for (String command : List.of("accept-loss", "inspect", "accept-loss --execute")) {
      List<String> output = new ArrayList<>();
      int exitCode =
          InspectCommand.run(
              List.of((command + " " + path).split(" ")), Map.of(), Map.of(), output::add);
      assertEquals(command.equals("inspect") ? 3 : 0, exitCode, output::toString);
      assertTrue(output.get(0).startsWith(path + ": "), output::toString);
    }
  }

  @Test
  @RealTimers
  void anOlderIsrWillDoAfterARunWithoutWrites() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      var configs = startPair(cluster, "raft");
      cluster.stop(2);
      cluster.start(2);
      awaitIsr(cluster, 2, 2);
      copy(cluster.logDir(1), directory.resolve("backup"));
      cluster.kill(3);
      awaitIsr(cluster, 1, 1);
      cluster.stop(2);
      cluster.stop(1);
      configs.get(0).put("log.dirs", directory.resolve("backup").toString());

      cluster.start(1, 2, 3);

      assertEquals(List.of("a"), values(cluster, 1));
    }
  }

  private static void awaitIsr(KraftTestCluster cluster, int brokers, int size) throws Exception {
    try (Admin admin = cluster.admin()) {
      Await.strictly(
          "the brokers and the ISR",
          () ->
              admin.describeCluster().nodes().get().size() == brokers
                  && (size == 0
                      || requireNonNull(
                                  admin
                                      .describeTopics(List.of("orders"))
                                      .allTopicNames()
                                      .get()
                                      .get("orders"))
                              .partitions()
                              .get(0)
                              .isr()
                              .size()
                          == size));
    }
  }

  /** Segments go last, so that no running log ends before its copied commit offset. */
  private static void copy(Path from, Path to) throws IOException {
    Comparator<Path> segmentsLast = Comparator.comparing(file -> file.toString().endsWith(".log"));
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.sorted(segmentsLast).toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }

  private static void create(KraftTestCluster cluster, Integer... replicas) throws Exception {
    try (Admin admin = cluster.admin()) {
      admin.createTopics(List.of(new NewTopic("orders", Map.of(0, List.of(replicas))))).all().get();
    }
  }

  private static void produce(KraftTestCluster cluster, String... values) throws Exception {
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", cluster.bootstrapServers()),
            new StringSerializer(),
            new StringSerializer())) {
      for (String value : values) {
        producer.send(new ProducerRecord<>("orders", value)).get();
      }
    }
  }

  private static List<String> values(KraftTestCluster cluster, int count) throws Exception {
    return read(cluster, count).stream().map(ConsumerRecord::value).toList();
  }

  private static List<ConsumerRecord<String, String>> read(KraftTestCluster cluster, int count)
      throws Exception {
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(
            Map.of("bootstrap.servers", cluster.bootstrapServers(), "fetch.max.wait.ms", "20"),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.assign(Set.of(ORDERS));
      consumer.seekToBeginning(Set.of(ORDERS));
      Await.strictly(
          "the records",
          () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(records::add);
            return records.size() >= count;
          });
    }
    return records;
  }
}
