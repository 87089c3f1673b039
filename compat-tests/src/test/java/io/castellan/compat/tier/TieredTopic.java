package io.castellan.compat.tier;

import static io.castellan.compat.tier.Clients.TIMEOUT;
import static io.castellan.compat.tier.Clients.get;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.testing.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;

/**
 * A topic of one partition that remembers what was written to it. Three records fill a segment, and
 * unless the test says otherwise, only the active segment stays local.
 */
final class TieredTopic {
  /** Apache's minimum. */
  static final int SEGMENT_BYTES = 1 << 20;

  static final int RECORD_BYTES = 300_000;

  private static final String DEFAULTS =
      "remote.storage.enable=true retention.ms=-1 local.retention.bytes=1 segment.bytes="
          + SEGMENT_BYTES;

  private final Clients clients;
  private final TopicPartition partition;
  private final Uuid id;
  private final Random random;

  /** The hash code of each value, by offset. */
  private final NavigableMap<Long, Integer> written = new TreeMap<>();

  /** Creates the topic, and waits until its first replica leads it. */
  TieredTopic(Clients clients, String name, List<Integer> replicas, String... settings) {
    this.clients = clients;
    partition = new TopicPartition(name, 0);
    random = new Random(name.hashCode());
    Map<String, String> config = Clients.parse(DEFAULTS.split(" ", -1));
    config.putAll(Clients.parse(settings));
    NewTopic topic = new NewTopic(name, Map.of(0, replicas)).configs(config);
    id = get(clients.admin().createTopics(List.of(topic)).topicId(name));
    clients.everyBroker().awaitTopic(name);
    Await.until("a leader of " + name, TIMEOUT, () -> end() == 0);
  }

  String name() {
    return partition.topic();
  }

  TopicPartition partition() {
    return partition;
  }

  Uuid id() {
    return id;
  }

  /** Changes the config, and waits until every broker has the values that were set. */
  void alter(String... settings) {
    clients.alter(ConfigResource.Type.TOPIC, name(), settings);
    ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, name());
    Stream.of(settings)
        .map(setting -> setting.split("=", 2))
        .filter(pair -> pair.length == 2)
        .forEach(pair -> clients.everyBroker().awaitConfig(topic, pair[0], pair[1]));
  }

  void write(int count) {
    write(clients.producer(), count, RECORD_BYTES);
  }

  /** Returns the offsets of the new records. */
  List<Long> write(Producer<byte[], byte[]> producer, int count, int bytes) {
    long now = System.currentTimeMillis();
    return write(producer, bytes, LongStream.generate(() -> now).limit(count).toArray());
  }

  void writeAt(long... timestamps) {
    write(clients.producer(), RECORD_BYTES, timestamps);
  }

  private List<Long> write(Producer<byte[], byte[]> producer, int bytes, long[] timestamps) {
    List<Future<RecordMetadata>> sends = new ArrayList<>();
    List<Integer> hashes = new ArrayList<>();
    for (long timestamp : timestamps) {
      byte[] value = new byte[bytes];
      random.nextBytes(value);
      hashes.add(Arrays.hashCode(value));
      sends.add(producer.send(new ProducerRecord<>(name(), 0, timestamp, null, value)));
    }
    List<Long> offsets = sends.stream().map(send -> get(send).offset()).toList();
    for (int i = 0; i < offsets.size(); i++) {
      written.put(offsets.get(i), hashes.get(i));
    }
    return offsets;
  }

  /** Notes a record that was written in another way. */
  void expect(long offset, byte[] value) {
    written.put(offset, Arrays.hashCode(value));
  }

  /** Notes that records were aborted. */
  void forget(List<Long> offsets) {
    offsets.forEach(written::remove);
  }

  /** Reads from an offset to the log end. */
  List<ConsumerRecord<byte[], byte[]>> read(long from, String isolation) {
    long end = end();
    List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
    try (KafkaConsumer<byte[], byte[]> consumer =
        clients.newConsumer("isolation.level=" + isolation)) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, from);
      long deadline = System.nanoTime() + Await.scaledTimeout(90).toNanos();
      while (consumer.position(partition) < end) {
        if (System.nanoTime() > deadline) {
          throw new AssertionError(partition + " is stuck at " + consumer.position(partition));
        }
        consumer.poll(Duration.ofMillis(20)).forEach(records::add);
      }
    }
    return records;
  }

  /** Asserts that a read_committed consumer gets what was written from an offset on. */
  void assertReadable(long from) {
    assertRecords(from, read(from, "read_committed"));
  }

  /** Asserts that these are the records from an offset on, each once and in order. */
  void assertRecords(long from, List<ConsumerRecord<byte[], byte[]>> records) {
    assertEquals(
        List.copyOf(written.tailMap(from).entrySet()),
        records.stream()
            .map(record -> Map.entry(record.offset(), Arrays.hashCode(record.value())))
            .toList(),
        partition + " from offset " + from);
  }

  ListOffsetsResultInfo list(OffsetSpec spec) {
    return get(clients.admin().listOffsets(Map.of(partition, spec)).partitionResult(partition));
  }

  long start() {
    return list(OffsetSpec.earliest()).offset();
  }

  long localStart() {
    return list(OffsetSpec.earliestLocal()).offset();
  }

  long lastTiered() {
    return list(OffsetSpec.latestTiered()).offset();
  }

  long end() {
    return list(OffsetSpec.latest()).offset();
  }

  /** Returns the size that DescribeLogDirs gives for a replica. */
  long localBytes(int broker) {
    return get(clients.admin().describeLogDirs(List.of(broker)).allDescriptions()).values().stream()
        .flatMap(directories -> directories.values().stream())
        .flatMap(directory -> Optional.ofNullable(directory.replicaInfos().get(partition)).stream())
        .findFirst()
        .orElseThrow()
        .size();
  }

  /** Waits until no replica has more than its active segment. */
  void awaitTiered() {
    Await.until(
        "the closed segments of " + partition + " to leave the brokers",
        TIMEOUT,
        () -> describe().replicas().stream().allMatch(n -> localBytes(n.id()) <= SEGMENT_BYTES));
  }

  Node leader() {
    return requireNonNull(describe().leader());
  }

  private TopicPartitionInfo describe() {
    return requireNonNull(
            get(clients.admin().describeTopics(List.of(name())).allTopicNames()).get(name()))
        .partitions()
        .get(0);
  }

  /** Reassigns the partition, and waits until all replicas are in sync and the first one leads. */
  void moveTo(Integer... replicas) {
    List<Integer> target = List.of(replicas);
    get(
        clients
            .admin()
            .alterPartitionReassignments(
                Map.of(partition, Optional.of(new NewPartitionReassignment(target))))
            .all());
    Await.until(
        partition + " to move to " + target,
        TIMEOUT,
        () -> {
          TopicPartitionInfo now = describe();
          if (!now.replicas().stream().map(Node::id).toList().equals(target)
              || now.isr().size() < target.size()) {
            return false;
          }
          if (now.leader().id() != replicas[0]) {
            get(clients.admin().electLeaders(ElectionType.PREFERRED, Set.of(partition)).all());
            return false;
          }
          return true;
        });
    clients
        .everyBroker()
        .awaitPartitions(
            name(),
            "leader " + replicas[0],
            all ->
                all.get(0).leaderId() == replicas[0] && all.get(0).replicaNodes().equals(target));
  }

  /** Returns the new log start offset. */
  long deleteBefore(long offset) {
    var result =
        clients.admin().deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(offset)));
    return get(requireNonNull(result.lowWatermarks().get(partition))).lowWatermark();
  }

  void delete() {
    get(clients.admin().deleteTopics(List.of(name())).all());
    clients.everyBroker().awaitNoTopic(name());
  }
}
