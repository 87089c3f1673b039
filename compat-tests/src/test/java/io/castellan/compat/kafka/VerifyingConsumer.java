package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.testing.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.jspecify.annotations.Nullable;

/**
 * Consumes a topic while it is being written, and verifies that every record it received is still
 * in the log at the end. Consumers must only see committed records.
 */
public final class VerifyingConsumer implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  private final String bootstrap;
  private final List<TopicPartition> partitions;
  private final List<Map<Long, Long>> consumed = new ArrayList<>();
  private final AtomicBoolean stopping = new AtomicBoolean();
  private final AtomicReference<@Nullable String> failure = new AtomicReference<>();
  private final Thread thread = new Thread(this::read, "live-reader");

  /** Creates the consumer and starts reading the topic on a background thread. */
  public VerifyingConsumer(String bootstrap, String topic, int partitions) {
    this.bootstrap = bootstrap;
    this.partitions =
        IntStream.range(0, partitions).mapToObj(i -> new TopicPartition(topic, i)).toList();
    this.partitions.forEach(partition -> consumed.add(new ConcurrentSkipListMap<>()));
    thread.start();
  }

  private void read() {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers", bootstrap,
            "isolation.level", "read_committed",
            "enable.auto.commit", "false",
            // Fail instead of resetting the offset, because an out-of-range offset means that
            // records already consumed were truncated.
            "auto.offset.reset", "none");
    try (KafkaConsumer<Long, Long> consumer =
        new KafkaConsumer<>(config, new LongDeserializer(), new LongDeserializer())) {
      consumer.assign(partitions);
      partitions.forEach(partition -> consumer.seek(partition, 0));
      while (!stopping.get()) {
        for (ConsumerRecord<Long, Long> record : consumer.poll(Duration.ofMillis(200))) {
          if (consumed.get(record.partition()).put(record.offset(), record.value()) != null) {
            throw new IllegalStateException("record consumed twice: " + record);
          }
        }
      }
    } catch (RuntimeException e) {
      failure.set(e.toString());
    }
  }

  /**
   * Waits until the consumer has caught up, and asserts that it received exactly the given records.
   */
  public void stopAndVerify(List<Map<Long, Long>> expected) {
    long count = expected.stream().mapToLong(Map::size).sum();
    Await.until(
        "a consumer to read " + count + " records",
        TIMEOUT,
        () -> failure.get() != null || consumed.stream().mapToLong(Map::size).sum() >= count);
    close();
    assertEquals(null, failure.get());
    for (int partition = 0; partition < expected.size(); partition++) {
      assertEquals(
          expected.get(partition), consumed.get(partition), partitions.get(partition).toString());
    }
  }

  @Override
  public void close() {
    stopping.set(true);
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
