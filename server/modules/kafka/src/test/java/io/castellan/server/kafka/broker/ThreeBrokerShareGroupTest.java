package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a share group whose group coordinator, share coordinator and partition leaders are
 * different brokers.
 */
class ThreeBrokerShareGroupTest {
  private static final String GROUP = "sharing";
  private static final String OFFSETS_TOPIC = "__consumer_offsets";
  private static final String STATE_TOPIC = "__share_group_state";
  private static final Map<String, String> BROKER_CONFIG =
      Map.of(
          "offsets.topic.num.partitions", "1",
          "share.coordinator.state.topic.num.partitions", "1",
          "group.share.min.heartbeat.interval.ms", "200",
          "group.share.heartbeat.interval.ms", "200");

  private final Set<Integer> written = new TreeSet<>();
  private final Set<Integer> delivered = new TreeSet<>();
  private final Set<Integer> acknowledged = new TreeSet<>();
  private ThreeBrokerTestCluster cluster;
  private Admin admin;

  @BeforeEach
  void start(@TempDir Path dir) throws Exception {
    cluster = new ThreeBrokerTestCluster(dir, BROKER_CONFIG);
    admin = cluster.admin();
    ThreeBrokerTestCluster.createTopic(admin, OFFSETS_TOPIC, 0);
    ThreeBrokerTestCluster.createTopic(admin, STATE_TOPIC, 1);
    ThreeBrokerTestCluster.createTopic(admin, "t", 0, 1, 2);
    cluster.awaitFullIsr(OFFSETS_TOPIC, STATE_TOPIC, "t");
    write();
    admin.alterShareGroupOffsets(GROUP, forAllPartitions(0)).all().get();
  }

  @AfterEach
  void stop() throws IOException {
    admin.close();
    cluster.close();
  }

  @Test
  @Tag("slow")
  void rollingRestartLosesNoRecordsAndNeverRedeliversAcknowledgedOnes() throws Exception {
    try (KafkaShareConsumer<Integer, Integer> member = member()) {
      readAll(member);
      for (int id = 0; id < 3; id++) {
        write();
        cluster.stop(id);
        write();
        readAll(member);
        cluster.start(id);
        cluster.awaitFullIsr(OFFSETS_TOPIC, STATE_TOPIC, "t");
      }
    }
    assertEquals(written, delivered);
    assertFalse(acknowledged.isEmpty());
  }

  @Test
  void listsAltersAndDeletesShareGroupOffsets() throws Exception {
    assertEquals(forAllPartitions(0), offsets());
    try (KafkaShareConsumer<Integer, Integer> member = member()) {
      readAll(member);
    }
    awaitNoMembers();

    admin.alterShareGroupOffsets(GROUP, forAllPartitions(100)).all().get();
    assertEquals(forAllPartitions(100), offsets());
    delivered.clear();
    acknowledged.clear();
    try (KafkaShareConsumer<Integer, Integer> member = member()) {
      readAll(member);
    }
    assertEquals(
        written.stream().skip(100L * ThreeBrokerTestCluster.PARTITIONS).toList(),
        List.copyOf(delivered));
    awaitNoMembers();

    admin.deleteShareGroupOffsets(GROUP, Set.of("t")).all().get();
    assertEquals(Map.of(), offsets());
  }

  private void write() throws Exception {
    try (KafkaProducer<Integer, Integer> producer = cluster.producer()) {
      ThreeBrokerTestCluster.produce(producer, written.size(), written);
    }
  }

  private KafkaShareConsumer<Integer, Integer> member() {
    KafkaShareConsumer<Integer, Integer> member =
        new KafkaShareConsumer<>(
            Map.of(
                "bootstrap.servers",
                cluster.bootstrap(),
                "group.id",
                GROUP,
                "fetch.max.wait.ms",
                "50"),
            new IntegerDeserializer(),
            new IntegerDeserializer());
    member.subscribe(List.of("t"));
    return member;
  }

  /** Consumes until the group's lag is zero. */
  private void readAll(KafkaShareConsumer<Integer, Integer> member) throws Exception {
    Await.strictly(() -> {
      readSome(member);
      return listOffsets(state -> state.lag().orElse(-1L)).equals(forAllPartitions(0));
    });
  }

  private void readSome(KafkaShareConsumer<Integer, Integer> member) {
    ConsumerRecords<Integer, Integer> records = member.poll(Duration.ofMillis(100));
    for (ConsumerRecord<Integer, Integer> record : records) {
      assertFalse(
          acknowledged.contains(record.value()),
          () -> "acknowledged record was redelivered: " + record);
      delivered.add(record.value());
    }
    member
        .commitSync()
        .forEach((partition, failure) -> {
          if (failure.isEmpty()) {
            records
                .records(partition.topicPartition())
                .forEach(consumed -> acknowledged.add(consumed.value()));
          }
        });
  }

  private void awaitNoMembers() throws Exception {
    Await.strictly(() ->
        admin.describeShareGroups(List.of(GROUP)).all().get().values().stream()
            .allMatch(group -> group.members().isEmpty()));
  }

  /** Returns the start offset of each partition for which the group has state. */
  private Map<TopicPartition, Long> offsets() throws Exception {
    return listOffsets(SharePartitionOffsetInfo::startOffset);
  }

  private Map<TopicPartition, Long> listOffsets(ToLongFunction<SharePartitionOffsetInfo> field)
      throws Exception {
    Map<TopicPartition, Long> values = new HashMap<>();
    ListShareGroupOffsetsSpec all =
        new ListShareGroupOffsetsSpec().topicPartitions(forAllPartitions(0).keySet());
    admin
        .listShareGroupOffsets(Map.of(GROUP, all))
        .partitionsToOffsetInfo(GROUP)
        .get()
        .forEach((partition, state) -> {
          if (state != null) {
            values.put(partition, field.applyAsLong(state));
          }
        });
    return values;
  }

  private static Map<TopicPartition, Long> forAllPartitions(long offset) {
    return IntStream.range(0, ThreeBrokerTestCluster.PARTITIONS)
        .boxed()
        .collect(
            Collectors.toMap(partition -> new TopicPartition("t", partition), partition -> offset));
  }
}
