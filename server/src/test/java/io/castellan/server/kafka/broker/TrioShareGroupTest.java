package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a share group whose group coordinator, share coordinator and partition leaders are
 * different brokers.
 */
class TrioShareGroupTest {
  private static final String GROUP = "sharing";
  private static final String MEMBERS = "__consumer_offsets";
  private static final String STATE = "__share_group_state";
  private static final Map<String, String> LINES =
      Map.of(
          "offsets.topic.num.partitions", "1",
          "share.coordinator.state.topic.num.partitions", "1",
          "group.share.min.heartbeat.interval.ms", "200",
          "group.share.heartbeat.interval.ms", "200");

  private final Set<Integer> written = new TreeSet<>();
  private final Set<Integer> delivered = new TreeSet<>();
  private final Set<Integer> acknowledged = new TreeSet<>();
  private BrokerTrio trio;
  private Admin admin;

  @BeforeEach
  void start(@TempDir Path dir) throws Exception {
    trio = new BrokerTrio(dir, LINES);
    admin = trio.admin();
    BrokerTrio.create(admin, MEMBERS, 0);
    BrokerTrio.create(admin, STATE, 1);
    BrokerTrio.create(admin, "t", 0, 1, 2);
    BrokerTrio.awaitWhole(admin, MEMBERS, STATE, "t");
    write();
    admin.alterShareGroupOffsets(GROUP, everywhere(0)).all().get();
  }

  @AfterEach
  void stop() throws IOException {
    admin.close();
    trio.close();
  }

  @Test
  void deliversAllRecordsAndNoAcknowledgedOneTwiceDuringRollingRestart() throws Exception {
    try (KafkaShareConsumer<Integer, Integer> member = member()) {
      readAll(member);
      for (int id = 0; id < 3; id++) {
        write();
        trio.stop(id);
        write();
        readAll(member);
        trio.start(id);
        BrokerTrio.awaitWhole(admin, MEMBERS, STATE, "t");
      }
    }
    assertEquals(written, delivered);
    assertFalse(acknowledged.isEmpty());
  }

  @Test
  void listsAltersAndDeletesShareGroupOffsets() throws Exception {
    assertEquals(everywhere(0), offsets());
    try (KafkaShareConsumer<Integer, Integer> member = member()) {
      readAll(member);
    }
    awaitNoMembers();

    admin.alterShareGroupOffsets(GROUP, everywhere(100)).all().get();
    assertEquals(everywhere(100), offsets());
    delivered.clear();
    acknowledged.clear();
    try (KafkaShareConsumer<Integer, Integer> member = member()) {
      readAll(member);
    }
    assertEquals(
        written.stream().skip(100L * BrokerTrio.PARTITIONS).toList(), List.copyOf(delivered));
    awaitNoMembers();

    admin.deleteShareGroupOffsets(GROUP, Set.of("t")).all().get();
    assertEquals(Map.of(), offsets());
  }

  private void write() throws Exception {
    try (KafkaProducer<Integer, Integer> producer = trio.producer()) {
      BrokerTrio.produce(producer, written.size(), written);
    }
  }

  private KafkaShareConsumer<Integer, Integer> member() {
    KafkaShareConsumer<Integer, Integer> member =
        new KafkaShareConsumer<>(
            Map.of(
                "bootstrap.servers",
                trio.bootstrap(),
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
    BrokerTrio.await(
        () -> {
          readSome(member);
          return listed(state -> state.lag().orElse(-1L)).equals(everywhere(0));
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
        .forEach(
            (partition, failure) -> {
              if (failure.isEmpty()) {
                records
                    .records(partition.topicPartition())
                    .forEach(one -> acknowledged.add(one.value()));
              }
            });
  }

  private void awaitNoMembers() throws Exception {
    BrokerTrio.await(
        () ->
            admin.describeShareGroups(List.of(GROUP)).all().get().values().stream()
                .allMatch(group -> group.members().isEmpty()));
  }

  /** Returns the start offset of each partition for which the group has state. */
  private Map<TopicPartition, Long> offsets() throws Exception {
    return listed(SharePartitionOffsetInfo::startOffset);
  }

  private Map<TopicPartition, Long> listed(ToLongFunction<SharePartitionOffsetInfo> figure)
      throws Exception {
    Map<TopicPartition, Long> figures = new HashMap<>();
    ListShareGroupOffsetsSpec all =
        new ListShareGroupOffsetsSpec().topicPartitions(everywhere(0).keySet());
    admin
        .listShareGroupOffsets(Map.of(GROUP, all))
        .partitionsToOffsetInfo(GROUP)
        .get()
        .forEach(
            (partition, state) -> {
              if (state != null) {
                figures.put(partition, figure.applyAsLong(state));
              }
            });
    return figures;
  }

  private static Map<TopicPartition, Long> everywhere(long offset) {
    return IntStream.range(0, BrokerTrio.PARTITIONS)
        .boxed()
        .collect(
            Collectors.toMap(partition -> new TopicPartition("t", partition), partition -> offset));
  }
}
