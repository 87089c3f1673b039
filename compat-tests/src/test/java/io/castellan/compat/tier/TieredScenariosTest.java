package io.castellan.compat.tier;

import static io.castellan.compat.tier.Clients.TIMEOUT;
import static io.castellan.compat.tier.Clients.get;
import static io.castellan.compat.tier.RawRequests.fetch;
import static io.castellan.compat.tier.RawRequests.hasRecords;
import static io.castellan.compat.tier.TieredTopic.RECORD_BYTES;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.castellan.compat.harness.JmxClient;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaCluster.Voters;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.SeaweedServer;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FullMatrix;
import io.castellan.testing.ThirdParty;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import javax.management.JMException;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tiered storage as Apache's clients see it. The same scenarios run on Castellan with SeaweedFS, or
 * with a directory if that is not installed, and on Apache Kafka 4.4 with LocalTieredStorage.
 */
@ExtendWith(ProcessLeakCheck.class)
@ParameterizedClass(name = "{0}")
@MethodSource("subjects")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@RealProcesses("MBeans")
class TieredScenariosTest {
  private static final List<Integer> FIRST = List.of(1);
  private static final List<Integer> BOTH = List.of(1, 2);
  private static final long HOUR_MS = Duration.ofHours(1).toMillis();
  private static final List<String> SHARE_CONFIG =
      List.of(
          "share.coordinator.state.topic.num.partitions=1",
          "share.coordinator.state.topic.replication.factor=1",
          "share.coordinator.state.topic.min.isr=1",
          "group.share.min.heartbeat.interval.ms=200",
          "group.share.heartbeat.interval.ms=200");

  /** Settings of a tiered topic, each followed by the message that refuses them. */
  private static final String REFUSALS =
      """
      cleanup.policy=compact
      Remote log storage only supports topics with cleanup.policy=delete or cleanup.policy being an empty list.
      cleanup.policy=compact,delete
      Remote log storage only supports topics with cleanup.policy=delete or cleanup.policy being an empty list.
      retention.ms=1000 local.retention.ms=2000
      Invalid value 2000 for configuration local.retention.ms: Value must not be more than retention.ms property value: 1000
      retention.ms=1000 local.retention.ms=-1
      Invalid value -1 for configuration local.retention.ms: Value must not be -1 as retention.ms value is set as 1000.
      retention.bytes=1000 local.retention.bytes=2000
      Invalid value 2000 for configuration local.retention.bytes: Value must not be more than retention.bytes property value: 1000
      retention.bytes=1000 local.retention.bytes=-1
      Invalid value -1 for configuration local.retention.bytes: Value must not be -1 as retention.bytes value is set as 1000.
      local.retention.ms=-3
      Invalid value -3 for configuration local.retention.ms: Value must be at least -2
      remote.log.copy.disable=true local.retention.ms=5
      When `remote.log.copy.disable` is set to true, the `local.retention.ms` and `retention.ms` must be set to the identical value because there will be no more logs copied to the remote storage.
      remote.log.copy.disable=true local.retention.bytes=5
      When `remote.log.copy.disable` is set to true, the `local.retention.bytes` and `retention.bytes` must be set to the identical value because there will be no more logs copied to the remote storage.
      local.retention.ms=5 remote.copy.lag.ms=6
      Invalid value 6 for configuration remote.copy.lag.ms: Value must not exceed local.retention.ms (effective value: 5)
      retention.ms=5 remote.copy.lag.ms=6
      Invalid value 6 for configuration remote.copy.lag.ms: Value must not exceed local.retention.ms (effective value: 5)
      local.retention.bytes=5 remote.copy.lag.bytes=6
      Invalid value 6 for configuration remote.copy.lag.bytes: Value must not exceed local.retention.bytes (effective value: 5)
      remote.copy.lag.ms=-2
      Invalid value -2 for configuration remote.copy.lag.ms: Value must be at least -1
      """;

  /** Apache Kafka 3.9's message. */
  private static final String KRAFT_ONLY =
      "It is invalid to set `remote.log.delete.on.disable` or `remote.log.copy.disable` under Zookeeper's mode.";

  enum Subject {
    CASTELLAN,
    CASTELLAN_ZOOKEEPER,
    APACHE
  }

  @Parameter Subject subject;

  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private TempServerDirectories workspace;
  private Store store;
  private KafkaCluster brokers;
  private Clients clients;
  private int clocks;

  static List<Subject> subjects() {
    String only = System.getProperty("castellan.subject", "");
    if (!only.isEmpty()) {
      return List.of(only.equals("stock") ? Subject.APACHE : Subject.valueOf(only));
    }
    return CompatibilityMatrix.isFull() ? List.of(Subject.values()) : List.of(Subject.CASTELLAN);
  }

  @BeforeParameterizedClassInvocation
  void start() {
    workspace = own(new TempServerDirectories("tiered"));
    List<String> config =
        TierConfig.join(
            KafkaCluster.LIGHTWEIGHT_CONFIG, SHARE_CONFIG, TierConfig.prompt(2), startStore());
    Path directory = workspace.directory("cluster");
    if (subject == Subject.CASTELLAN_ZOOKEEPER) {
      brokers =
          own(
              KafkaCluster.zooKeeperMode(
                  directory,
                  TierConfig.join(List.of("controlled.shutdown.retry.backoff.ms=5000"), config)));
      brokers.add(Roles.COMBINED, 1).add(Roles.BROKER, 2);
      // A clean shutdown checks the logs.
      resources.push(brokers::stopAll);
      brokers.startAll(server());
    } else {
      brokers = own(KafkaCluster.kraft(directory, Voters.STATIC, config));
      brokers.add(Roles.COMBINED, 1).add(Roles.BROKER, 2);
      if (subject == Subject.APACHE) {
        // Apache logs errors whenever a partition is used before its remote metadata is loaded.
        brokers.allowError(".");
      }
      brokers.format(server());
      brokers.start(server(), 1, 2);
    }
    clients = own(new Clients(brokers.bootstrap()));
    clients.everyBroker().awaitBrokers(2);
  }

  /** Returns the lines that make a broker use the store. */
  private List<String> startStore() {
    Path root = workspace.directory("store");
    if (subject != Subject.APACHE
        && ThirdParty.check(SeaweedServer.isInstalled(), "SeaweedFS is not installed")) {
      SeaweedServer s3 = own(SeaweedServer.start(root));
      store = s3::objects;
      return TierConfig.join(TierConfig.AIVEN, TierConfig.s3(s3.port()));
    }
    store = Store.directory(root);
    return subject == Subject.APACHE
        ? TierConfig.localTieredStorage(root)
        : TierConfig.join(TierConfig.AIVEN, TierConfig.directory(root));
  }

  private KafkaServer server() {
    return subject == Subject.APACHE ? KafkaServer.APACHE_4_4 : KafkaServer.CASTELLAN;
  }

  private <T extends AutoCloseable> T own(T resource) {
    resources.push(resource);
    return resource;
  }

  @AfterParameterizedClassInvocation
  void stop() {
    List<Executable> closes = resources.stream().<Executable>map(each -> each::close).toList();
    resources.clear();
    assertAll(closes);
  }

  @Test
  void contradictorySettingsAreRefused() {
    create(clients, "untiered");
    List<String> lines = REFUSALS.lines().toList();
    for (int i = 0; i < lines.size(); i += 2) {
      String[] settings = ("remote.storage.enable=true " + lines.get(i)).split(" ", -1);
      String message =
          subject == Subject.CASTELLAN_ZOOKEEPER && lines.get(i).contains("disable")
              ? KRAFT_ONLY
              : lines.get(i + 1);
      assertRefused(message, () -> create(clients, "refused", settings));
      assertRefused(message, () -> clients.alter(ConfigResource.Type.TOPIC, "untiered", settings));
    }
    // The local retention of a topic without tiering is not checked.
    create(clients, "accepted", "retention.ms=1000", "local.retention.ms=2000");
  }

  @Test
  @FullMatrix
  void tieringNeedsTheSystemFlag() {
    assumeTrue(subject != Subject.CASTELLAN_ZOOKEEPER);
    String message =
        "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage."
            + (subject == Subject.APACHE ? "" : " remote.log.storage.system.enable is false.");
    try (KafkaCluster plain =
            KafkaCluster.kraft(
                    workspace.directory("plain"), Voters.STATIC, KafkaCluster.LIGHTWEIGHT_CONFIG)
                .add(Roles.COMBINED, 1);
        Clients other = new Clients(plain.bootstrap())) {
      plain.format(server());
      plain.startAll(server());
      assertRefused(message, () -> create(other, "t", "remote.storage.enable=true"));
      create(other, "t");
      assertRefused(
          message, () -> other.alter(ConfigResource.Type.TOPIC, "t", "remote.storage.enable=true"));
    }
  }

  @Test
  void configsAreDescribedWithoutThePlugInsValues() {
    topic("described", FIRST, "remote.copy.lag.ms=5");
    Config topic = describe(ConfigResource.Type.TOPIC, "described");
    Clients.parse(
            "remote.storage.enable=true",
            "local.retention.bytes=1",
            "local.retention.ms=-2",
            "remote.log.copy.disable=false",
            "remote.log.delete.on.disable=false",
            "remote.copy.lag.ms=5")
        .forEach((key, value) -> assertEquals(value, topic.get(key).value(), key));
    Config broker = describe(ConfigResource.Type.BROKER, "1");
    assertEquals("true", broker.get("remote.log.storage.system.enable").value());
    assertEquals("500", broker.get("remote.fetch.max.wait.ms").value());
    List<ConfigEntry> plugIn =
        broker.entries().stream().filter(entry -> entry.name().startsWith("rsm.config.")).toList();
    assertFalse(plugIn.isEmpty());
    for (ConfigEntry entry : plugIn) {
      assertTrue(entry.isSensitive() && entry.isReadOnly(), entry::toString);
      assertNull(entry.value(), entry.name());
    }
  }

  @Test
  void offsetsBeforeAnyUpload() {
    TieredTopic plain = topic("plain", FIRST, "remote.storage.enable=false");
    plain.write(4);
    assertEquals("start=0 local=0 tiered=-1 pending=-1 end=4", offsets(plain));

    TieredTopic topic = topic("young", FIRST);
    assertEquals("start=0 local=0 tiered=-1 pending=-1 end=0", offsets(topic));
    topic.write(1);
    awaitOffsets(topic, "start=0 local=0 tiered=-1 pending=0 end=1");
  }

  @Test
  void uploadedSegmentsStayLocalUntilLocalRetention() {
    TieredTopic topic = topic("kept", BOTH, "local.retention.bytes=-2");
    topic.write(10);
    awaitOffsets(topic, "start=0 local=0 tiered=8 pending=9 end=10");
    topic.alter("local.retention.bytes=" + 4 * RECORD_BYTES);
    awaitOffsets(topic, "start=0 local=6 tiered=8 pending=9 end=10");
    for (int broker : BOTH) {
      Await.until(
          "four records on broker " + broker,
          TIMEOUT,
          () -> topic.localBytes(broker) / RECORD_BYTES == 4);
    }
    store.awaitSegments(topic, 0, 3, 6);
    topic.assertReadable(0);
  }

  @Test
  void offsetsAreListedWithTheirLeaderEpochsInBothTiers() {
    TieredTopic topic = topic("epochs", BOTH);
    long base = System.currentTimeMillis() - HOUR_MS;
    long[] times =
        LongStream.of(10, 20, 30, 25, 50, 40, 60, 70, 80, 90, 100).map(t -> base + t).toArray();
    for (int i = 0; i < times.length; i++) {
      if (i == 4) {
        topic.moveTo(2, 1);
      } else if (i == 9) {
        topic.moveTo(1, 2);
      }
      topic.writeAt(times[i]);
    }
    awaitOffsets(topic, "start=0 local=9 tiered=8 pending=9 end=11");
    List<ConsumerRecord<byte[], byte[]>> records = topic.read(0, "read_uncommitted");
    topic.assertRecords(0, records);
    assertEquals(3, records.stream().map(ConsumerRecord::leaderEpoch).distinct().count());

    assertFound(records.get(0), topic.list(OffsetSpec.earliest()));
    assertFound(records.get(8), topic.list(OffsetSpec.latestTiered()));
    assertFound(records.get(9), topic.list(OffsetSpec.earliestLocal()));
    assertFound(records.get(9), topic.list(OffsetSpec.earliestPendingUpload()));
    assertFound(records.get(10), topic.list(OffsetSpec.maxTimestamp()));
    assertEquals(records.get(10).leaderEpoch(), topic.list(OffsetSpec.latest()).leaderEpoch());
    for (long time = base; time <= base + 100; time += 5) {
      long from = time;
      ConsumerRecord<byte[], byte[]> first =
          records.stream().filter(record -> record.timestamp() >= from).findFirst().orElseThrow();
      ListOffsetsResultInfo found = topic.list(OffsetSpec.forTimestamp(time));
      assertFound(first, found);
      assertEquals(first.timestamp(), found.timestamp());
    }
    assertEquals(-1, topic.list(OffsetSpec.forTimestamp(base + 101)).offset());
  }

  @Test
  void largestTimestampIsFoundInTheRemotePart() {
    TieredTopic topic = topic("largest", FIRST);
    long base = System.currentTimeMillis() - HOUR_MS;
    topic.writeAt(LongStream.of(1, 2, 3, 4, 99, 5, 6, 7, 8, 9).map(t -> base + t).toArray());
    topic.awaitTiered();
    ListOffsetsResultInfo found = topic.list(OffsetSpec.maxTimestamp());
    // Apache looks only at the local segments (KAFKA-17552).
    assertEquals(
        subject == Subject.APACHE ? List.of(9L, base + 9) : List.of(4L, base + 99),
        List.of(found.offset(), found.timestamp()));
  }

  @Test
  void smallCompressedBatchesAreReadFromAnyOffset() {
    TieredTopic topic = topic("small", FIRST);
    try (var producer = clients.newProducer("compression.type=gzip", "batch.size=3000")) {
      topic.write(producer, 5000, 500);
    }
    topic.awaitTiered();
    long local = topic.localStart();
    assertTrue(local > 3000, "local start " + local);
    LongStream.of(0, 1, 1234, 2999, local - 1, local).forEach(topic::assertReadable);
  }

  @Test
  void oneFetchServesSeveralRemotePartitions() {
    List<TieredTopic> topics =
        IntStream.range(0, 3).mapToObj(i -> topic("several-" + i, FIRST)).toList();
    topics.forEach(topic -> topic.write(7));
    topics.forEach(TieredTopic::awaitTiered);
    Await.until(
        "a response with records of every partition",
        TIMEOUT,
        () -> fetch(1, topics).stream().filter(RawRequests::hasRecords).count() == 3);

    Map<String, List<ConsumerRecord<byte[], byte[]>>> read = new HashMap<>();
    topics.forEach(topic -> read.put(topic.name(), new ArrayList<>()));
    // The limit is less than one batch, which the first partition with data gets anyway.
    try (KafkaConsumer<byte[], byte[]> consumer = clients.newConsumer("fetch.max.bytes=100000")) {
      consumer.assign(topics.stream().map(TieredTopic::partition).toList());
      consumer.seekToBeginning(List.of());
      Await.until(
          "all records",
          TIMEOUT,
          () -> {
            consumer
                .poll(Duration.ofMillis(100))
                .forEach(record -> requireNonNull(read.get(record.topic())).add(record));
            return read.values().stream().allMatch(records -> records.size() >= 7);
          });
    }
    topics.forEach(topic -> topic.assertRecords(0, requireNonNull(read.get(topic.name()))));
  }

  @Test
  void abortedRecordsAreSkippedWhereverTheirMarkerIs() {
    TieredTopic topic = topic("aborts", BOTH);
    try (var aborter = transactional("aborter");
        var committer = transactional("committer")) {
      topic.write(1);
      // This marker is two segments after the transaction's first record.
      aborter.beginTransaction();
      topic.forget(topic.write(aborter, 6, RECORD_BYTES));
      aborter.abortTransaction();
      committer.beginTransaction();
      topic.write(committer, 2, RECORD_BYTES);
      aborter.beginTransaction();
      topic.write(aborter, 1, RECORD_BYTES);
      aborter.commitTransaction();
      // This one stays in the active segment, while the records move to the store.
      aborter.beginTransaction();
      topic.forget(topic.write(aborter, 1, RECORD_BYTES));
      topic.write(committer, 1, RECORD_BYTES);
      committer.commitTransaction();
      topic.write(4);
      aborter.abortTransaction();
    }
    topic.awaitTiered();
    assertEquals(16, topic.read(0, "read_uncommitted").size());
    LongStream.of(0, 2, 4, 8, 12, topic.localStart() - 1).forEach(topic::assertReadable);
  }

  @Test
  void openTransactionHoldsBackUploads() {
    TieredTopic topic = topic("open", FIRST);
    try (var producer = transactional("open")) {
      topic.write(4);
      producer.beginTransaction();
      topic.write(producer, 1, RECORD_BYTES);
      topic.write(5);
      assertSettlesAt(topic, "start=0 local=3 tiered=2 pending=3 end=10");
      producer.commitTransaction();
    }
    awaitOffsets(topic, "start=0 local=9 tiered=8 pending=9 end=11");
    topic.assertReadable(0);
  }

  @Test
  void retentionBySizeCountsBothTiers() {
    TieredTopic topic = tieredTopic("size", BOTH);
    topic.alter("retention.bytes=" + (4 * RECORD_BYTES - 1000));
    store.awaitSegments(topic, 6);
    assertSettlesAt(topic, "start=6 local=9 tiered=8 pending=9 end=10");
    topic.assertReadable(6);
  }

  @Test
  void retentionByTimeCoversBothTiers() {
    TieredTopic topic = topic("time", BOTH);
    long old = System.currentTimeMillis() - 2 * HOUR_MS;
    topic.writeAt(old, old, old, old, old);
    topic.write(5);
    topic.awaitTiered();
    topic.alter("retention.ms=" + HOUR_MS);
    store.awaitSegments(topic, 3, 6);
    assertSettlesAt(topic, "start=3 local=9 tiered=8 pending=9 end=10");
    topic.assertReadable(3);

    topic.alter("retention.ms=1");
    Await.until("an empty log", TIMEOUT, () -> topic.start() == 10);
    store.awaitSegments(topic);
  }

  @Test
  void deleteRecordsReachesIntoTheRemotePart() throws IOException {
    TieredTopic topic = tieredTopic("trimmed", BOTH);
    assertEquals(4, topic.deleteBefore(4));
    assertEquals("start=4 local=9 tiered=8 pending=9 end=10", offsets(topic));
    assertEquals(Errors.OFFSET_OUT_OF_RANGE, Errors.forCode(fetch(3, topic).errorCode()));
    assertEquals(4, topic.list(OffsetSpec.forTimestamp(0)).offset());
    store.awaitSegments(topic, 3, 6);
    topic.assertReadable(4);

    topic.moveTo(2, 1);
    assertEquals(4, topic.start());
    topic.assertReadable(4);

    assertEquals(10, topic.deleteBefore(10));
    store.awaitSegments(topic);
    assertEquals(List.of(10L, 10L), List.of(topic.start(), topic.localStart()));
  }

  @Test
  @FullMatrix
  void bothStartOffsetsSurviveARestart() {
    TieredTopic whole = tieredTopic("restarted", List.of(2));
    TieredTopic trimmed = tieredTopic("restarted-trimmed", List.of(2));
    trimmed.deleteBefore(4);
    brokers.swap(2, server());
    awaitOffsets(whole, "start=0 local=9 tiered=8 pending=9 end=10");
    awaitOffsets(trimmed, "start=4 local=9 tiered=8 pending=9 end=10");
    whole.write(3);
    store.awaitSegments(whole, 0, 3, 6, 9);
    whole.assertReadable(0);
    trimmed.assertReadable(4);
  }

  @Test
  void deletingATopicEmptiesItsPartOfTheStore() {
    TieredTopic topic = tieredTopic("deleted", BOTH);
    store.awaitSegments(topic, 0, 3, 6);
    assertEquals(
        List.of(
            "0-2 COPY_SEGMENT_FINISHED", "3-5 COPY_SEGMENT_FINISHED", "6-8 COPY_SEGMENT_FINISHED"),
        segments(topic).stream()
            .map(segment ->
                segment.startOffset() + "-" + segment.endOffset() + " " + segment.state())
            .toList());
    topic.delete();
    store.awaitSegments(topic);
    Await.until(
        "the deletions to be recorded",
        TIMEOUT,
        () ->
            segments(topic).stream()
                .allMatch(each -> each.state() == RemoteLogSegmentState.DELETE_SEGMENT_FINISHED));

    TieredTopic namesake = topic("deleted", BOTH);
    assertEquals("start=0 local=0 tiered=-1 pending=-1 end=0", offsets(namesake));
  }

  @Test
  void tieringIsTurnedOnPausedAndTurnedOff() {
    TieredTopic topic = topic("switched", BOTH, "remote.storage.enable=false");
    topic.write(7);
    assertSettlesAt(topic, "start=0 local=0 tiered=-1 pending=-1 end=7");
    topic.alter("remote.storage.enable=true");
    awaitOffsets(topic, "start=0 local=6 tiered=5 pending=6 end=7");

    if (subject == Subject.CASTELLAN_ZOOKEEPER) {
      assertRefused(KRAFT_ONLY, () -> topic.alter("remote.log.delete.on.disable=true"));
      return;
    }
    topic.alter("remote.log.copy.disable=true", "local.retention.bytes");
    awaitTasks();
    topic.write(3);
    assertSettlesAt(topic, "start=0 local=6 tiered=5 pending=6 end=10");
    topic.assertReadable(0);

    String message =
        "It is invalid to disable remote storage without deleting remote data. If you want to keep the remote data and turn to read only, please set `remote.storage.enable=true,remote.log.copy.disable=true`. If you want to disable remote storage and delete all remote data, please set `remote.storage.enable=false,remote.log.delete.on.disable=true`.";
    assertRefused(message, () -> topic.alter("remote.storage.enable=false"));
    assertRefused(message, () -> topic.alter("remote.storage.enable"));
    topic.alter("remote.storage.enable=false", "remote.log.delete.on.disable=true");
    store.awaitSegments(topic);
    awaitOffsets(topic, "start=6 local=6 tiered=-1 pending=-1 end=10");

    topic.alter("remote.storage.enable=true", "remote.log.copy.disable", "local.retention.bytes=1");
    awaitOffsets(topic, "start=6 local=9 tiered=8 pending=9 end=10");
    store.awaitSegments(topic, 6);
    topic.assertReadable(6);
  }

  @Test
  void idleActiveSegmentIsRolledAndUploaded() {
    TieredTopic topic = topic("idle", BOTH, "local.retention.bytes=-2");
    topic.write(2);
    topic.alter("local.retention.ms=1");
    awaitOffsets(topic, "start=0 local=2 tiered=1 pending=-1 end=2");
    topic.assertReadable(0);
  }

  @Test
  void copyLagDelaysUploads() {
    TieredTopic topic =
        topic("lagging", FIRST, "local.retention.bytes=-2", "remote.copy.lag.ms=" + HOUR_MS);
    long old = System.currentTimeMillis() - 2 * HOUR_MS;
    topic.writeAt(old, old, old);
    topic.write(7);
    assertSettlesAt(topic, "start=0 local=0 tiered=2 pending=3 end=10");
    topic.alter("remote.copy.lag.bytes=" + 4 * RECORD_BYTES);
    assertSettlesAt(topic, "start=0 local=0 tiered=5 pending=6 end=10");
  }

  @Test
  void newReplicaCopiesOnlyTheLocalPartAndTakesOver() throws IOException {
    TieredTopic topic = topic("moved", FIRST);
    RawRequests.startProducer(topic);
    topic.write(10);
    topic.awaitTiered();
    // Without a local retention, the new replica would keep whatever it copied.
    topic.alter("local.retention.bytes=-2");
    topic.moveTo(2);
    awaitOffsets(topic, "start=0 local=10 tiered=9 pending=10 end=11");
    assertEquals(1, topic.localBytes(2) / RECORD_BYTES);
    assertEquals(Optional.of(0), topic.list(OffsetSpec.earliest()).leaderEpoch());
    // Apache 4.4 discards the producer snapshot that it has fetched.
    if (subject != Subject.APACHE) {
      RawRequests.assertProducerKnown(topic);
    }

    topic.alter("local.retention.bytes=1");
    topic.write(3);
    topic.awaitTiered();
    store.awaitSegments(topic, 0, 4, 7, 10);
    topic.assertReadable(0);
  }

  @Test
  void shareConsumerReadsTheRemotePart() {
    TieredTopic topic = tieredTopic("shared", FIRST);
    clients.alter(ConfigResource.Type.GROUP, "sharers", "share.auto.offset.reset=earliest");
    Map<Long, ConsumerRecord<byte[], byte[]>> read = new TreeMap<>();
    try (KafkaShareConsumer<byte[], byte[]> consumer =
        new KafkaShareConsumer<>(
            clients.config("group.id=sharers", "fetch.max.wait.ms=100"),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer())) {
      consumer.subscribe(List.of(topic.name()));
      Await.until(
          "ten records",
          TIMEOUT,
          () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(each -> read.put(each.offset(), each));
            return read.size() == 10;
          });
    }
    topic.assertRecords(0, List.copyOf(read.values()));
  }

  @Test
  void copyQuotaHoldsBackUploads() {
    String quota = "remote.log.manager.copy.max.bytes.per.second";
    TieredTopic topic = topic("copy-quota", List.of(2));
    setQuota("2", quota);
    try {
      topic.write(10);
      awaitTasks();
      // The segment that exhausts the quota may be uploaded.
      assertTrue(topic.lastTiered() <= 2, offsets(topic));
    } finally {
      clients.alter(ConfigResource.Type.BROKER, "2", quota);
    }
    awaitOffsets(topic, "start=0 local=9 tiered=8 pending=9 end=10");
  }

  @Test
  void fetchQuotaHoldsBackOnlyRemoteReads() throws IOException {
    String quota = "remote.log.manager.fetch.max.bytes.per.second";
    TieredTopic topic = tieredTopic("fetch-quota", FIRST);
    setQuota("1", quota);
    try {
      Await.until(
          "three fetches in a row without records",
          TIMEOUT,
          () ->
              Stream.of(fetch(0, topic), fetch(0, topic), fetch(0, topic))
                  .noneMatch(RawRequests::hasRecords));
      PartitionData throttled = fetch(0, topic);
      assertEquals(Errors.NONE, Errors.forCode(throttled.errorCode()));
      assertFalse(hasRecords(throttled));
      assertTrue(hasRecords(fetch(9, topic)));
    } finally {
      clients.alter(ConfigResource.Type.BROKER, "1", quota);
    }
    topic.assertReadable(0);
  }

  @Test
  void metricsHaveApachesNames() throws IOException, JMException {
    TieredTopic topic = tieredTopic("measured", FIRST);
    long bytes = segments(topic).stream().mapToLong(each -> each.segmentSizeInBytes()).sum();
    topic.assertReadable(0);
    Map<String, Long> ofTopic =
        Map.of(
            "RemoteCopyBytesPerSec", bytes,
            "RemoteCopyRequestsPerSec", 3L,
            "RemoteCopyLagBytes", 0L,
            "RemoteCopyLagSegments", 0L,
            "RemoteLogSizeBytes", bytes,
            "RemoteLogMetadataCount", 3L);
    try (JmxClient jmx = JmxClient.attach(brokers.process(1).pid(), "*:name=*Remote*,*")) {
      Await.until(
          "the topic's metrics",
          TIMEOUT,
          () -> {
            Map<String, String> beans = jmx.describe();
            Map<String, Long> found = new HashMap<>();
            ofTopic.keySet().forEach(name -> found.put(name, metric(beans, name, "measured")));
            if (!found.equals(ofTopic)) {
              throw new IllegalStateException("They are " + found + " instead of " + ofTopic);
            }
            return true;
          });
      Map<String, String> beans = jmx.describe();
      assertTrue(metric(beans, "RemoteFetchBytesPerSec", "measured") >= bytes);
      assertTrue(metric(beans, "RemoteFetchRequestsPerSec", "measured") >= 3);
      List<String> expected = new ArrayList<>();
      for (String meter :
          List.of(
              "RemoteCopyBytes",
              "RemoteCopyRequests",
              "RemoteCopyErrors",
              "RemoteFetchBytes",
              "RemoteFetchRequests",
              "RemoteFetchErrors",
              "RemoteDeleteRequests",
              "RemoteDeleteErrors",
              "BuildRemoteLogAuxStateRequests",
              "BuildRemoteLogAuxStateErrors")) {
        expected.add("kafka.server:name=" + meter + "PerSec,type=BrokerTopicMetrics/OneMinuteRate");
      }
      for (String gauge :
          List.of(
              "CopyLagBytes",
              "CopyLagSegments",
              "DeleteLagBytes",
              "DeleteLagSegments",
              "LogSizeBytes",
              "LogMetadataCount",
              "LogSizeComputationTime")) {
        expected.add("kafka.server:name=Remote" + gauge + ",type=BrokerTopicMetrics/Value");
      }
      expected.addAll(
          List.of(
              "kafka.log.remote:name=RemoteLogManagerTasksAvgIdlePercent,type=RemoteLogManager/Value",
              "kafka.log.remote:name=RemoteLogReaderFetchRateAndTimeMs,type=RemoteLogManager/99thPercentile",
              "kafka.log.remote:name=RemoteLogReaderAvgIdlePercent,type=RemoteStorageThreadPool/Value",
              "kafka.log.remote:name=RemoteLogReaderTaskQueueSize,type=RemoteStorageThreadPool/Value"));
      expected.removeAll(beans.keySet());
      assertEquals(List.of(), expected, "missing");
    }
  }

  /** Returns a meter's count or a gauge's value. */
  private static long metric(Map<String, String> beans, String name, String topic) {
    String key =
        "kafka.server:name=%s,topic=%s,type=BrokerTopicMetrics/%s"
            .formatted(name, topic, name.endsWith("PerSec") ? "Count" : "Value");
    String typeAndValue = requireNonNull(beans.get(key), key);
    return Long.parseLong(typeAndValue.substring(typeAndValue.indexOf(' ') + 1));
  }

  private TieredTopic topic(String name, List<Integer> replicas, String... settings) {
    return new TieredTopic(clients, name, replicas, settings);
  }

  /** Returns a topic with three remote segments and the local offset 9. */
  private TieredTopic tieredTopic(String name, List<Integer> replicas) {
    TieredTopic topic = topic(name, replicas);
    topic.write(10);
    topic.awaitTiered();
    return topic;
  }

  private static void create(Clients clients, String name, String... settings) {
    NewTopic topic = new NewTopic(name, 1, (short) 1).configs(Clients.parse(settings));
    get(clients.admin().createTopics(List.of(topic)).all());
    clients.everyBroker().awaitTopic(name);
  }

  private Config describe(ConfigResource.Type type, String name) {
    ConfigResource resource = new ConfigResource(type, name);
    return requireNonNull(
        get(clients.admin().describeConfigs(List.of(resource)).all()).get(resource));
  }

  /** Sets a quota to one byte a second. */
  private void setQuota(String broker, String key) {
    clients.alter(ConfigResource.Type.BROKER, broker, key + "=1");
    Await.until(
        key,
        TIMEOUT,
        () -> describe(ConfigResource.Type.BROKER, broker).get(key).value().equals("1"));
  }

  private KafkaProducer<byte[], byte[]> transactional(String id) {
    KafkaProducer<byte[], byte[]> producer =
        clients.newProducer("transactional.id=" + id, "transaction.timeout.ms=600000");
    producer.initTransactions();
    return producer;
  }

  /** Returns the topic's segments in the metadata topic. */
  private List<RemoteLogSegmentMetadata> segments(TieredTopic topic) {
    return MetadataTopic.segments(clients).stream()
        .filter(segment -> segment.topicIdPartition().topicId().equals(topic.id()))
        .toList();
  }

  private static String offsets(TieredTopic topic) {
    return "start=%d local=%d tiered=%d pending=%d end=%d"
        .formatted(
            topic.start(),
            topic.localStart(),
            topic.lastTiered(),
            topic.list(OffsetSpec.earliestPendingUpload()).offset(),
            topic.end());
  }

  private static void awaitOffsets(TieredTopic topic, String expected) {
    Await.until(
        topic.name() + " to have " + expected,
        TIMEOUT,
        () -> {
          String actual = offsets(topic);
          if (!actual.equals(expected)) {
            throw new IllegalStateException("It has " + actual);
          }
          return true;
        });
  }

  /** Asserts that a topic reaches these offsets, and that further rounds of tasks leave them. */
  private void assertSettlesAt(TieredTopic topic, String expected) {
    awaitOffsets(topic, expected);
    awaitTasks();
    assertEquals(expected, offsets(topic));
  }

  /** Waits until broker 1 has rolled, uploaded and deleted the segments of a new topic. */
  private void awaitTasks() {
    TieredTopic clock = topic("clock-" + clocks++, FIRST, "local.retention.ms=1");
    for (int end = 1; end <= 2; end++) {
      long expected = end;
      clock.write(clients.producer(), 1, 10);
      Await.until("a round of tasks", TIMEOUT, () -> clock.localStart() == expected);
    }
  }

  private static void assertFound(ConsumerRecord<?, ?> record, ListOffsetsResultInfo found) {
    assertEquals(
        List.of(record.offset(), record.leaderEpoch()),
        List.of(found.offset(), found.leaderEpoch()));
  }

  private static void assertRefused(String message, Executable request) {
    String actual =
        String.valueOf(assertThrows(InvalidConfigurationException.class, request).getMessage());
    // In ZooKeeper mode, a value that is out of range is reported with its resource.
    assertEquals(message, actual.replaceFirst("^Invalid config value for resource .*?\\): ", ""));
  }
}
