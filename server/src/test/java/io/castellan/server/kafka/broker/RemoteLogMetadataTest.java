package io.castellan.server.kafka.broker;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.kafka.log.LeaderEpochFileCache.Entry;
import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.server.kafka.tier.metadata.MetadataConfig;
import io.castellan.server.kafka.tier.metadata.RemoteLogMetadata;
import io.castellan.server.kafka.tier.metadata.RemotePartition;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.kafka.tier.metadata.RemoteSegment.State;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.LogCluster;
import io.castellan.testing.Await;
import java.lang.reflect.Proxy;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the client of the metadata topic against a broker. Each instance stands for one broker's.
 */
@Tag("slow")
@Tag("both-modes")
class RemoteLogMetadataTest {
  private static final String TOPIC = "__remote_log_metadata";
  private static final String PREFIX = "rlmm.config.remote.log.metadata.";
  private static final RemotePartition PARTITION = new RemotePartition("t", new Uuid(1, 2), 0);

  private static SingleBrokerTestCluster cluster;

  private final List<AutoCloseable> opened = new ArrayList<>();
  private final List<Throwable> laneFailures = new CopyOnWriteArrayList<>();

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {
    cluster = new SingleBrokerTestCluster(dir);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @AfterEach
  void reset() throws Exception {
    for (AutoCloseable each : opened) {
      each.close();
    }
    deleteTopic();
    assertEquals(List.of(), laneFailures);
  }

  @Test
  void sharesSegmentsBetweenBrokers() throws Exception {
    RemoteLogMetadata leader = open(Map.of());
    assertNull(leader.segments(PARTITION));
    leader.watch(PARTITION);
    RemoteSegment first = segment(0);
    RemoteSegment second = segment(10);
    done(leader.add(first));
    assertEquals(List.of(first), all(leader));
    done(leader.update(first.withCustomMetadata(Bytes.wrap(new byte[3])), State.COPY_FINISHED));
    RemoteSegment finished = requireNonNull(requireNonNull(leader.segments(PARTITION)).find(0, 9));
    assertEquals(Bytes.wrap(new byte[3]), finished.customMetadata());
    done(leader.add(second));
    assertEquals(2, cluster.logCluster().partitions(TOPIC).size());

    // The new leader deletes the unfinished upload, which the old one must not take as finished.
    RemoteLogMetadata successor = open(Map.of());
    done(successor.catchUp(PARTITION));
    assertEquals(List.of(finished, second), all(successor));
    done(successor.update(second, State.DELETE_STARTED));
    assertFails(leader.update(second, State.COPY_FINISHED), "its state is DELETE_STARTED");
    done(successor.update(second, State.DELETE_FINISHED));
    done(leader.catchUp(PARTITION));
    assertEquals(List.of(finished), all(leader));

    assertEquals(List.of(PARTITION), successor.ledPartitions());
    done(successor.update(first, State.DELETE_STARTED));
    done(successor.update(first, State.DELETE_FINISHED));
    assertEquals(List.of(), successor.ledPartitions());
    assertNull(leader.problem());
  }

  @Test
  void badRecordMakesItsPartitionUnavailableUntilTopicIsReplaced() throws Exception {
    RemoteLogMetadata metadata = open(Map.of("topic.num.partitions", "1"));
    metadata.watch(PARTITION);
    done(metadata.add(segment(0)));
    Map<String, Object> config =
        Map.of("bootstrap.servers", cluster.bootstrap(), "enable.idempotence", false);
    try (var producer =
        new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
      producer.send(new ProducerRecord<>(TOPIC, new byte[] {1, 9, 0})).get();
    }

    assertFails(metadata.catchUp(PARTITION), TOPIC + "-0: the record at offset 1", "type 9");
    assertNull(metadata.segments(PARTITION));
    Await.strictly(() -> String.valueOf(metadata.problem()).contains("offset 1"));

    done(cluster.logCluster().deleteTopic(TOPIC, cluster.logCluster().topicId(TOPIC)));
    Await.strictly(() -> metadata.segments(PARTITION) != null && metadata.problem() == null);
    assertEquals(List.of(), all(metadata));
  }

  @Test
  void namesTheKeyToChange() throws Exception {
    RemoteLogMetadata tooMany =
        open(Map.of("topic.replication.factor", "3", "consume.wait.ms", "300"));
    assertFails(
        tooMany.add(segment(0)),
        SingleBrokerTestCluster.KRAFT ? "only 1 broker(s) are registered" : "larger than available",
        PREFIX + "topic.replication.factor");

    done(open(Map.of()).catchUp(PARTITION));
    RemoteLogMetadata other = open(Map.of("topic.num.partitions", "1", "consume.wait.ms", "0"));
    assertFails(other.catchUp(PARTITION), "has 2 partitions", PREFIX + "topic.num.partitions is 1");

    String message =
        assertThrows(ConfigException.class, () -> open(Map.of("topic.min.isr", "x"))).toString();
    assertTrue(message.contains(PREFIX + "topic.min.isr"), message);
  }

  @Test
  void reportsAndRetriesRefusedWrite() throws Exception {
    RemoteLogMetadata metadata = open(Map.of());
    done(metadata.catchUp(PARTITION));
    done(cluster.logCluster().configure(TOPIC, Map.of("max.message.bytes", "1")));
    // The log takes its config from the metadata a moment later.
    List<CompletableFuture<Void>> writes = new ArrayList<>();
    Await.strictly(() -> {
      if (writes.stream().allMatch(CompletableFuture::isDone)) {
        writes.add(metadata.add(segment(0)));
      }
      return String.valueOf(metadata.problem()).contains("MESSAGE_TOO_LARGE");
    });

    done(cluster.logCluster().configure(TOPIC, Map.of("max.message.bytes", "")));
    done(writes.get(writes.size() - 1));
    Await.strictly(() -> metadata.problem() == null);

    metadata.close();
    assertFails(metadata.catchUp(PARTITION), "shutting down");
  }

  @Test
  void followsTheLeaderOfItsMetadataPartition(@TempDir Path dir) throws Exception {
    try (ThreeBrokerTestCluster three = new ThreeBrokerTestCluster(dir, Map.of())) {
      Map<String, String> config =
          Map.of("topic.num.partitions", "1", "topic.replication.factor", "3");
      LogCluster any = three.broker(0).logCluster();
      RemoteLogMetadata first = open(any, config);
      done(first.add(segment(0)));
      int leader = any.partitions(TOPIC).get(0).leader();
      first.close();

      RemoteLogMetadata survivor = open(three.broker((leader + 1) % 3).logCluster(), config);
      survivor.watch(PARTITION);
      done(survivor.catchUp(PARTITION));
      assertEquals(List.of(), survivor.ledPartitions());
      three.stop(leader);
      done(survivor.add(segment(10)));
      assertEquals(List.of(segment(0), segment(10)), all(survivor));
      survivor.close();
    }
  }

  @Test
  void loadsAgainAfterTheTopicHasLostRecords() throws Exception {
    RemoteLogMetadata metadata = open(acrossRestarts(), Map.of("topic.num.partitions", "1"));
    metadata.watch(PARTITION);
    done(metadata.add(segment(0)));
    long size = Files.size(firstSegment(cluster.logDir()));
    done(metadata.add(segment(10)));

    cluster.restartAsIfKilled(logDir -> {
      try (FileChannel file = FileChannel.open(firstSegment(logDir), StandardOpenOption.WRITE)) {
        file.truncate(size);
      }
    });

    // This record gets the offset of the lost one.
    done(metadata.add(segment(20)));
    assertEquals(List.of(segment(0), segment(20)), all(metadata));
  }

  private static Path firstSegment(Path logDir) {
    return SegmentFiles.path(logDir.resolve(TOPIC + "-0"), 0, SegmentFiles.LOG);
  }

  /** Returns a view that outlives the broker, as that of another broker would. */
  private static LogCluster acrossRestarts() {
    KafkaSender client =
        new KafkaSender() {
          @Override
          public <T> CompletableFuture<T> send(KafkaCall<?, T> call) {
            KafkaSender once = cluster.logCluster().client(0);
            return once.send(call)
                .orTimeout(5, SECONDS)
                .whenComplete((result, failure) -> once.close());
          }

          @Override
          public void close() {}
        };
    return (LogCluster)
        Proxy.newProxyInstance(
            LogCluster.class.getClassLoader(),
            new Class<?>[] {LogCluster.class},
            (proxy, method, args) ->
                method.getName().equals("client")
                    ? client
                    : method.invoke(cluster.logCluster(), args));
  }

  private RemoteLogMetadata open(Map<String, String> overrides) {
    return open(cluster.logCluster(), overrides);
  }

  private RemoteLogMetadata open(LogCluster broker, Map<String, String> overrides) {
    Map<String, String> properties = new HashMap<>();
    properties.put("zookeeper.connect", "unused");
    properties.put(PREFIX + "topic.num.partitions", "2");
    properties.put(PREFIX + "topic.replication.factor", "1");
    overrides.forEach((key, value) -> properties.put(PREFIX + key, value));
    MetadataConfig config = MetadataConfig.of(BrokerConfig.of(properties).settings());
    Lane lane = new Lane("test-metadata", 1024, Clock.SYSTEM, (failed, e) -> laneFailures.add(e));
    lane.start();
    RemoteLogMetadata metadata = new RemoteLogMetadata(config, broker, lane);
    opened.add(metadata);
    opened.add(lane);
    return metadata;
  }

  private static void deleteTopic() throws Exception {
    done(cluster.logCluster().deleteTopic(TOPIC, cluster.logCluster().topicId(TOPIC)));
    Await.strictly(() -> cluster.logCluster().topicId(TOPIC).isEmpty());
  }

  private static List<RemoteSegment> all(RemoteLogMetadata metadata) {
    return requireNonNull(metadata.segments(PARTITION)).all();
  }

  private static RemoteSegment segment(long start) {
    return new RemoteSegment(
        PARTITION,
        new Uuid(7, start),
        start,
        start + 9,
        0,
        1,
        2,
        List.of(new Entry(0, start)),
        100,
        null,
        State.COPY_STARTED,
        true);
  }

  private static void done(CompletableFuture<Void> result) throws Exception {
    result.get(60, SECONDS);
  }

  private static void assertFails(CompletableFuture<Void> result, String... parts) {
    String message = assertThrows(ExecutionException.class, () -> done(result)).toString();
    for (String part : parts) {
      assertTrue(message.contains(part), message);
    }
  }
}
