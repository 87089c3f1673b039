package io.castellan.compat.tier;

import static io.castellan.compat.harness.KafkaServer.CASTELLAN;
import static io.castellan.compat.tier.Clients.TIMEOUT;
import static io.castellan.compat.tier.Clients.get;
import static java.util.Objects.requireNonNull;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_FINISHED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaCluster.Voters;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.S3FaultProxy;
import io.castellan.compat.harness.S3FaultProxy.Fault;
import io.castellan.compat.harness.SeaweedServer;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.kafka.AckedRecordDurabilityVerifier;
import io.castellan.compat.kafka.VerifyingConsumer;
import io.castellan.compat.kafka.VerifyingTransactionalProducer;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.RealTimers;
import java.io.File;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Three brokers tier to SeaweedFS through a proxy that fails some requests in every way that it
 * can, while brokers are killed and leaders move under idempotent and transactional load. By
 * default three events happen; the full matrix adds random ones for three minutes.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealTimers
@RealProcesses("SIGKILL and SIGSTOP")
class TieredFaultsTest {
  private static final Duration RANDOM_EVENTS =
      Duration.ofSeconds(
          Integer.getInteger("castellan.seconds", CompatibilityMatrix.isFull() ? 180 : 0));
  private static final double FAULT_RATE = 0.015;
  private static final List<Integer> BROKERS = List.of(1, 2, 3);

  /** Its segments are large enough for multipart uploads. The other topics roll by time. */
  private static final TopicPartition LARGE = new TopicPartition("large", 0);

  private static final TopicPartition SMALL = new TopicPartition("small", 0);
  private static final List<TopicPartition> PARTITIONS =
      List.of(LARGE, SMALL, new TopicPartition("tx", 0), new TopicPartition("tx", 1));
  private static final List<String> TOPICS = List.of("large", "small", "tx");

  private static final List<String> CONFIG =
      List.of(
          "min.insync.replicas=2",
          "broker.session.timeout.ms=4000",
          "broker.heartbeat.interval.ms=500",
          "rsm.config.chunk.size=1048576",
          "rsm.config.storage.s3.multipart.upload.part.size=5242880",
          "rsm.config.storage.s3.api.call.timeout=" + Await.scaledTimeout(6).toMillis(),
          "rsm.config.storage.s3.api.call.attempt.timeout=" + Await.scaledTimeout(2).toMillis());

  private enum Event {
    KILL_DURING_UPLOAD,
    MOVE_LEADERS,
    OUTAGE,
    KILL,
    STOP,
    PAUSE_DURING_UPLOAD
  }

  private final long seed = Long.getLong("castellan.seed", System.nanoTime());
  private final Random random = new Random(seed);
  private final List<Event> history = new ArrayList<>();
  private final TempServerDirectories workspace = new TempServerDirectories("tiered-faults");
  private final SeaweedServer s3 = SeaweedServer.start(workspace.directory("s3"));
  private final S3FaultProxy proxy = new S3FaultProxy(s3.port(), seed);
  private final KafkaCluster cluster =
      KafkaCluster.kraft(
              workspace.directory("cluster"),
              Voters.STATIC,
              TierConfig.join(
                  KafkaCluster.LIGHTWEIGHT_CONFIG,
                  TierConfig.prompt(BROKERS.size()),
                  TierConfig.AIVEN,
                  TierConfig.s3(proxy.port()),
                  CONFIG))
          .add(Roles.COMBINED, 1, 2, 3);
  private final Clients clients = new Clients(cluster.bootstrap());

  @AfterEach
  void stop() {
    try (workspace;
        s3;
        proxy;
        cluster) {
      clients.close();
    }
  }

  @Test
  void nothingIsLostAndNothingIsLeftBehind() {
    cluster.format(CASTELLAN);
    cluster.startAll(CASTELLAN);
    createTopics();
    try {
      injectStoreFaults();
      runLoad();
      proxy.heal();
      assertEquals(Set.of(Fault.values()), proxy.injected().keySet());
      Await.eventually("the bucket to match the metadata", TIMEOUT, this::assertBucketMatches);
      deleteTopicsWithCrash();
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError("seed " + seed + ", " + history + ", " + proxy.injected(), e);
    }
  }

  private void createTopics() {
    cluster.everyBroker().awaitBrokers(BROKERS.size());
    List<NewTopic> topics = new ArrayList<>();
    for (String name : TOPICS) {
      String roll = name.equals(LARGE.topic()) ? "segment.bytes=6000000" : "segment.ms=1000";
      topics.add(
          new NewTopic(name, name.equals("tx") ? 2 : 1, (short) 3)
              .configs(
                  Clients.parse("remote.storage.enable=true", "local.retention.bytes=1", roll)));
    }
    get(clients.admin().createTopics(topics).all());
    awaitInSync();
  }

  private void injectStoreFaults() {
    proxy.inject(FAULT_RATE, Fault.values());
    // A short run has too few requests to meet each fault by chance.
    Set<Fault> seen = proxy.injected().keySet();
    Stream.of(Fault.values())
        .filter(fault -> !seen.contains(fault))
        .forEach(fault -> proxy.injectOnce(fault.name().endsWith("BODY") ? "^GET" : "^PUT", fault));
  }

  private void runLoad() {
    String bootstrap = cluster.bootstrap();
    try (var large = new AckedRecordDurabilityVerifier(bootstrap, LARGE.topic(), 1);
        var small = new AckedRecordDurabilityVerifier(bootstrap, SMALL.topic(), 1);
        var transactions = new VerifyingTransactionalProducer(bootstrap, "tx", 2);
        var reader = new VerifyingConsumer(bootstrap, SMALL.topic(), 1);
        var transactionReader = new VerifyingConsumer(bootstrap, "tx", 2)) {
      large.throttle(Duration.ofSeconds(1));
      large.pad(50_000);
      small.throttle(Duration.ofMillis(250));
      transactions.throttle(Duration.ofMillis(250));
      transactions.awaitCommit();
      List<Event> events =
          new ArrayList<>(List.of(Event.KILL_DURING_UPLOAD, Event.MOVE_LEADERS, Event.OUTAGE));
      long endNanos = System.nanoTime() + RANDOM_EVENTS.toNanos();
      while (!events.isEmpty() || System.nanoTime() < endNanos) {
        Event event =
            events.isEmpty()
                ? Event.values()[random.nextInt(Event.values().length)]
                : events.remove(0);
        history.add(event);
        cause(event);
        small.awaitMore(1 + random.nextInt(100));
        transactions.awaitCommit();
        awaitInSync();
      }
      // So that most of what is verified comes from the store, and has been through the events.
      Map<TopicPartition, Long> ends = new HashMap<>();
      PARTITIONS.forEach(partition -> ends.put(partition, offset(partition, OffsetSpec.latest())));

      ends.forEach((partition, end) ->
          Await.until(
              "the records of " + partition + " to leave the leader",
              TIMEOUT,
              () -> offset(partition, OffsetSpec.earliestLocal()) >= end * 0.7));
      large.stopAndVerify();
      reader.stopAndVerify(small.stopAndVerify());
      transactionReader.stopAndVerify(transactions.stopAndVerify());
    }
  }

  private void cause(Event event) {
    int anyBroker = BROKERS.get(random.nextInt(BROKERS.size()));
    switch (event) {
      case KILL_DURING_UPLOAD -> {
        int leader = awaitStuckUpload();
        cluster.kill(leader);
        proxy.heal();
        injectStoreFaults();
        cluster.start(CASTELLAN, leader);
      }
      case PAUSE_DURING_UPLOAD -> {
        // The old leader wakes up with half an upload, after its successor has made its own.
        int leader = awaitStuckUpload();
        long tiered = offset(LARGE, OffsetSpec.latestTiered());
        cluster.process(leader).pause();
        try {
          proxy.heal();
          injectStoreFaults();
          Await.until(
              "an upload by the next leader",
              TIMEOUT,
              () -> localSegments(leader % 3 + 1, LARGE).first() > tiered + 1);
        } finally {
          cluster.process(leader).resume();
        }
      }
      case KILL -> {
        cluster.kill(anyBroker);
        cluster.start(CASTELLAN, anyBroker);
      }
      case STOP -> cluster.swap(anyBroker, CASTELLAN);
      case MOVE_LEADERS -> moveLeaders();
      case OUTAGE -> {
        proxy.setDown(true);
        checkOutage();
        proxy.setDown(false);
      }
    }
  }

  /** Waits until the last part of a multipart upload hangs, and returns the uploading broker. */
  private int awaitStuckUpload() {
    List<String> earlier = s3.unfinishedUploads();
    for (int attempt = 0; attempt < 10; attempt++) {
      proxy.injectOnce("partNumber=2", Fault.HANG);
    }
    Await.until("a multipart upload", TIMEOUT, () -> !earlier.containsAll(s3.unfinishedUploads()));
    return describe(LARGE).leader().id();
  }

  private void moveLeaders() {
    for (TopicPartition partition : PARTITIONS) {
      int next = describe(partition).leader().id() % 3 + 1;
      List<Integer> replicas = List.of(next, next % 3 + 1, (next + 1) % 3 + 1);
      get(
          clients
              .admin()
              .alterPartitionReassignments(
                  Map.of(partition, Optional.of(new NewPartitionReassignment(replicas))))
              .all());
      Await.until(
          "broker " + next + " to lead " + partition,
          TIMEOUT,
          () -> {
            get(
                clients
                    .admin()
                    .electLeaders(ElectionType.PREFERRED, Set.of(partition))
                    .partitions());
            return describe(partition).leader().id() == next;
          });
    }
  }

  /** Follows one partition's end for three segments, with a consumer that also wants the store. */
  private void checkOutage() {
    int leader = describe(SMALL).leader().id();
    long start = offset(SMALL, OffsetSpec.latest());
    try (KafkaConsumer<byte[], byte[]> consumer = clients.newConsumer()) {
      consumer.assign(List.of(LARGE, SMALL));
      consumer.seek(LARGE, 0);
      consumer.seek(SMALL, start);
      long deadline = System.nanoTime() + Await.scaledTimeout(90).toNanos();
      // The consumer throws if an offset is out of range.
      while (localSegments(leader, SMALL).subSet(start, consumer.position(SMALL)).size() < 3) {
        assertTrue(System.nanoTime() < deadline, "writes or reads stopped with the store");
        consumer.poll(Duration.ofMillis(100));
      }
    }
    List<RemoteLogSegmentMetadata> segments = MetadataTopic.segments(clients);
    for (TopicPartition partition : PARTITIONS) {
      long uploaded = uploadedPrefix(segments, partition);
      for (int broker : BROKERS) {
        long first = localSegments(broker, partition).first();
        assertTrue(
            first <= uploaded,
            "%s starts at %d on broker %d, but is uploaded to %d"
                .formatted(partition, first, broker, uploaded));
      }
    }
  }

  /** Returns the first offset that no finished segment has. */
  private static long uploadedPrefix(
      List<RemoteLogSegmentMetadata> segments, TopicPartition partition) {
    long next = 0;
    for (RemoteLogSegmentMetadata segment : segments) {
      if (segment.topicIdPartition().topicPartition().equals(partition)
          && segment.state() == COPY_SEGMENT_FINISHED
          && segment.startOffset() <= next) {
        next = Math.max(next, segment.endOffset() + 1);
      }
    }
    return next;
  }

  private void assertBucketMatches() {
    List<RemoteLogSegmentMetadata> segments = MetadataTopic.segments(clients);
    Map<String, Long> objects = new HashMap<>(s3.objects());
    for (RemoteLogSegmentMetadata segment : segments) {
      if (segment.state() != DELETE_SEGMENT_FINISHED) {
        assertEquals(COPY_SEGMENT_FINISHED, segment.state(), segment::toString);
        String key = key(segment);
        assertEquals(segment.segmentSizeInBytes(), objects.getOrDefault(key + ".log", -1L), key);
        for (String suffix : List.of(".log", ".indexes", ".rsm-manifest")) {
          assertTrue(objects.remove(key + suffix) != null, "missing: " + key + suffix);
        }
      }
    }
    assertEquals(Map.of(), objects, "orphans");
    assertEquals(List.of(), s3.unfinishedUploads());
    for (TopicPartition partition : PARTITIONS) {
      long active = localSegments(describe(partition).leader().id(), partition).last();
      assertTrue(uploadedPrefix(segments, partition) >= active, "a gap in " + partition);
      assertEquals(0, offset(partition, OffsetSpec.earliest()));
    }
  }

  /** Returns the key of a segment's objects in Aiven's layout, without the suffix. */
  private static String key(RemoteLogSegmentMetadata segment) {
    TopicIdPartition partition = segment.topicIdPartition();
    return "%s-%s/%d/%020d-%s"
        .formatted(
            partition.topic(),
            partition.topicId(),
            partition.partition(),
            segment.startOffset(),
            segment.remoteLogSegmentId().id());
  }

  /**
   * Kills a leader when some of the objects have been deleted, and leaves it down. The full matrix
   * kills and restarts every broker, after which the deletion resumes only 20 seconds later.
   */
  private void deleteTopicsWithCrash() {
    int before = s3.objects().size();
    int leader = describe(SMALL).leader().id();
    proxy.delay(Duration.ofMillis(200));
    proxy.injectOnce("^DELETE|\\?delete", Fault.HANG);
    get(clients.admin().deleteTopics(TOPICS).all());
    Await.until("a deletion", TIMEOUT, () -> s3.objects().size() < before);
    proxy.setDown(true);
    (CompatibilityMatrix.isFull() ? BROKERS : List.of(leader)).forEach(cluster::kill);
    assertFalse(s3.objects().isEmpty(), "the deletion was over before the crash");
    proxy.delay(Duration.ZERO);
    proxy.heal();
    if (CompatibilityMatrix.isFull()) {
      cluster.startAll(CASTELLAN);
    }
    Await.eventually(
        "an empty bucket",
        TIMEOUT,
        () -> {
          assertEquals(Map.of(), s3.objects());
          assertEquals(List.of(), s3.unfinishedUploads());
          MetadataTopic.segments(clients)
              .forEach(each -> assertEquals(DELETE_SEGMENT_FINISHED, each.state(), each::toString));
        });
  }

  /** Returns the base offsets of the segments in a broker's directory. */
  private NavigableSet<Long> localSegments(int broker, TopicPartition partition) {
    File directory = cluster.directory(broker).resolve("logs/" + partition).toFile();
    NavigableSet<Long> offsets = new TreeSet<>();
    Arrays.stream(requireNonNull(directory.list()))
        .filter(name -> name.matches("\\d{20}\\.log"))
        .forEach(name -> offsets.add(Long.parseLong(name.substring(0, 20))));
    return offsets;
  }

  private long offset(TopicPartition partition, OffsetSpec spec) {
    return get(clients.admin().listOffsets(Map.of(partition, spec)).partitionResult(partition))
        .offset();
  }

  private TopicPartitionInfo describe(TopicPartition partition) {
    var topics = get(clients.admin().describeTopics(List.of(partition.topic())).allTopicNames());
    return requireNonNull(topics.get(partition.topic())).partitions().get(partition.partition());
  }

  /** Waits until no replica of any topic is missing, so that the next event takes only one. */
  private void awaitInSync() {
    TOPICS.forEach(cluster.everyBroker()::awaitInSync);
    cluster.everyBroker().awaitInSync(MetadataTopic.NAME);
  }
}
