package io.castellan.compat.soak;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Reads a topic with read_committed, and passes every record to a {@link
 * ExactlyOnceInOrderChecker}.
 */
final class ConsumerWorkload extends SoakClientWorkload {
  /** How a consumer follows the topic. */
  enum Mode {
    /** Reads records as soon as they are committed, and fails if they are later truncated. */
    TAIL,
    /**
     * Joins a group, reads from the committed offsets for a while, and leaves again. It therefore
     * reads records that have been through a fault since they were acknowledged.
     */
    INTERMITTENT_GROUP,
    /** Reads the tiered topic, each record only after it has left its leader's disk. */
    REMOTE
  }

  private static final Duration POLL_TIMEOUT = Duration.ofMillis(500);
  private static final Duration MEMBERSHIP = Duration.ofSeconds(15);
  private static final Duration ABSENCE = Duration.ofSeconds(25);
  private static final Duration REMOTE_ABSENCE = Duration.ofSeconds(8);

  private final SoakCluster cluster;
  private final Mode mode;
  private final Map<String, Object> config;
  private final ExactlyOnceInOrderChecker checker = new ExactlyOnceInOrderChecker();

  /** For each partition, the offset after the last checked record. */
  private final Map<Integer, Long> checkedOffsets = new HashMap<>();

  /** For each partition, the last offset whose commit was acknowledged. */
  private final Map<Integer, Long> committedOffsets = new HashMap<>();

  ConsumerWorkload(SoakCluster cluster, Mode mode) {
    super(
        switch (mode) {
          case TAIL -> "consumer-tail";
          case INTERMITTENT_GROUP -> "consumer-group";
          case REMOTE -> "consumer-remote";
        });
    this.cluster = cluster;
    this.mode = mode;
    config = cluster.clientConfig();
    config.put("isolation.level", "read_committed");
    config.put("enable.auto.commit", false);
    config.put("max.poll.records", 10_000);
    if (mode != Mode.INTERMITTENT_GROUP) {
      config.put("auto.offset.reset", "none");
    } else {
      config.put("auto.offset.reset", "earliest");
      config.put("group.id", name());
      config.put("session.timeout.ms", 10_000);
      config.put("default.api.timeout.ms", 10_000);
    }
  }

  String topic() {
    return mode == Mode.REMOTE ? SoakCluster.TIERED_TOPIC : SoakCluster.TOPIC;
  }

  @Override
  void run() throws InterruptedException {
    while (!isStopping()) {
      try (KafkaConsumer<byte[], byte[]> consumer =
          new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
        switch (mode) {
          case TAIL -> tail(consumer);
          case INTERMITTENT_GROUP -> readAsGroupMember(consumer);
          case REMOTE -> readRemotePart(consumer);
        }
      }
      Duration absence = mode == Mode.REMOTE ? REMOTE_ABSENCE : ABSENCE;
      for (long i = 0; i < absence.toSeconds() && !isStopping(); i++) {
        TimeUnit.SECONDS.sleep(1);
      }
    }
  }

  private void tail(KafkaConsumer<byte[], byte[]> consumer) {
    List<TopicPartition> partitions =
        IntStream.range(0, SoakCluster.PARTITIONS)
            .mapToObj(i -> new TopicPartition(SoakCluster.TOPIC, i))
            .toList();
    consumer.assign(partitions);
    partitions.forEach(partition -> consumer.seek(partition, 0));
    while (!isStopping()) {
      consumer.poll(POLL_TIMEOUT).forEach(this::check);
    }
  }

  private void readRemotePart(KafkaConsumer<byte[], byte[]> consumer) throws InterruptedException {
    for (int index = 0; index < SoakCluster.PARTITIONS; index++) {
      TopicPartition partition = new TopicPartition(topic(), index);
      long localStart = cluster.localStart(partition);
      long next = checkedOffsets.getOrDefault(index, 0L);
      consumer.assign(List.of(partition));
      consumer.seek(partition, next);
      while (next < localStart && !isStopping()) {
        ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL_TIMEOUT);
        records.records(partition).stream()
            .filter(record -> record.offset() < localStart)
            .forEach(this::check);
        // Unlike position(), this does not block while the leader is unknown.
        OffsetAndMetadata after = records.nextOffsets().get(partition);
        next = after == null ? next : after.offset();
      }
    }
  }

  private void readAsGroupMember(KafkaConsumer<byte[], byte[]> consumer)
      throws InterruptedException {
    consumer.subscribe(List.of(SoakCluster.TOPIC));
    long endNanos = System.nanoTime() + MEMBERSHIP.toNanos();
    while (!isStopping() && System.nanoTime() < endNanos) {
      ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL_TIMEOUT);
      for (ConsumerRecord<byte[], byte[]> record : records) {
        if (record.offset() < committedOffsets.getOrDefault(record.partition(), 0L)) {
          throw new AssertionError(
              "An offset commit was lost: received offset "
                  + record.offset()
                  + " of partition "
                  + record.partition()
                  + " after committing "
                  + committedOffsets);
        }
        // A group receives records again if their offsets were not committed.
        if (record.offset() >= checkedOffsets.getOrDefault(record.partition(), 0L)) {
          check(record);
        }
      }
      commit(consumer, records);
      TimeUnit.MILLISECONDS.sleep(POLL_TIMEOUT.toMillis());
    }
  }

  private void commit(
      KafkaConsumer<byte[], byte[]> consumer, ConsumerRecords<byte[], byte[]> records) {
    try {
      consumer.commitSync(records.nextOffsets());
      records
          .nextOffsets()
          .forEach((partition, next) -> committedOffsets.put(partition.partition(), next.offset()));
    } catch (RetriableException | CommitFailedException | RebalanceInProgressException e) {
      System.err.println("Offset commit failed: " + e);
    }
  }

  private void check(ConsumerRecord<byte[], byte[]> record) {
    checker.accept(record.partition(), SequenceNumberedSoakRecord.decode(record.value()));
    checkedOffsets.put(record.partition(), record.offset() + 1);
    countCompleted();
  }

  /** Waits until this consumer has received all records of a producer that has stopped. */
  void verifyAllReceived(ProducerWorkload producer) {
    await(
        "to receive the last acknowledged record of " + producer.name(),
        () -> checker.hasReceived(producer.name(), producer.lastAcknowledged()));
    checker.checkPartitionsAgree(producer.name());
  }
}
