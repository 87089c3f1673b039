package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.LongSerializer;
import org.jspecify.annotations.Nullable;

/**
 * Runs one idempotent acks=all producer per partition. Each writes increasing numbers and continues
 * through broker failures. Afterwards this class verifies that every acknowledged number is stored
 * at the offset that the broker returned, in order and without duplicates.
 *
 * <p>The producers run at full speed during {@link #awaitMore} and for a moment after it, so a
 * fault that follows that call hits requests in flight. Otherwise they leave the CPU to the
 * servers. In the full matrix they only slow down, so that ten minutes of records fit in the heap.
 */
public final class AckedRecordDurabilityVerifier implements AutoCloseable {
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration BURST = Duration.ofMillis(300);
  private static final Duration PAUSE = Duration.ofMillis(CompatibilityMatrix.isFull() ? 25 : 500);

  private final String bootstrap;
  private final String topic;
  private final int keyCount;
  private final List<Map<Long, Long>> acknowledged = new ArrayList<>();
  private final List<Thread> writers = new ArrayList<>();
  private final AtomicBoolean stopping = new AtomicBoolean();
  private final AtomicReference<Exception> failure = new AtomicReference<>();
  private volatile @Nullable Duration fixedPause;
  private volatile long burstEndNanos = System.nanoTime();
  private volatile List<Header> padding = List.of();

  /** Creates the verifier and starts producing records without keys to the topic. */
  public AckedRecordDurabilityVerifier(String bootstrap, String topic, int partitions) {
    this(bootstrap, topic, partitions, 0);
  }

  /**
   * Starts producing to a topic that may be compacted.
   *
   * @param keyCount the number of distinct keys to cycle through; only the last record of each key
   *     must survive. If 0, the records have no keys and all must survive
   */
  AckedRecordDurabilityVerifier(String bootstrap, String topic, int partitions, int keyCount) {
    this.bootstrap = bootstrap;
    this.topic = topic;
    this.keyCount = keyCount;
    for (int partition = 0; partition < partitions; partition++) {
      int writerPartition = partition;
      Map<Long, Long> offsets = new ConcurrentSkipListMap<>();
      acknowledged.add(offsets);
      Thread writer =
          new Thread(() -> write(writerPartition, offsets), "writer-" + writerPartition);
      writers.add(writer);
      writer.start();
    }
  }

  private void write(int partition, Map<Long, Long> offsets) {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers", bootstrap,
            "acks", "all",
            "linger.ms", "2",
            "batch.size", "1000",
            "request.timeout.ms", "5000",
            "delivery.timeout.ms", Long.toString(Await.scaledTimeout(120).toMillis()));
    try (KafkaProducer<Long, Long> producer =
        new KafkaProducer<>(config, new LongSerializer(), new LongSerializer())) {
      for (long number = 0; !stopping.get(); number++) {
        long sent = number;
        producer.send(
            new ProducerRecord<Long, Long>(
                topic, partition, keyCount == 0 ? null : sent % keyCount, sent, padding),
            (record, e) -> {
              if (e == null) {
                offsets.put(sent, record.offset());
              } else {
                failure.compareAndSet(null, e);
              }
            });
        if (number % 20 == 0) {
          // flush often, so that the records are spread over many small requests and an injected
          // fault is likely to hit between two of them
          producer.flush();
          LockSupport.parkNanos(pause().toNanos());
        }
      }
    } catch (RuntimeException e) {
      failure.compareAndSet(null, e);
    }
  }

  private Duration pause() {
    Duration fixed = fixedPause;
    if (fixed != null) {
      return fixed;
    }
    return System.nanoTime() - burstEndNanos < 0 ? Duration.ZERO : PAUSE;
  }

  /** Pauses for this long after every flush from now on, also in {@link #awaitMore}. */
  public void throttle(Duration pause) {
    fixedPause = pause;
  }

  /** Gives each record a header of this size from now on, to fill large segments. */
  public void pad(int bytes) {
    byte[] filler = new byte[bytes];
    new Random(bytes).nextBytes(filler);
    padding = List.of(new RecordHeader("padding", filler));
  }

  /** Returns the number of records acknowledged so far. */
  long count() {
    return acknowledged.stream().mapToLong(Map::size).sum();
  }

  /**
   * Waits until this many more records are acknowledged, or a send fails. The failure is reported
   * by {@link #stopAndVerify}.
   */
  public void awaitMore(long more) {
    long target = count() + more;
    if (fixedPause == null) {
      burstEndNanos = System.nanoTime() + BURST.toNanos();
      writers.forEach(LockSupport::unpark);
    }
    Await.until(
        more + " more records",
        Duration.ofSeconds(60),
        () -> {
          burstEndNanos = System.nanoTime() + BURST.toNanos();
          return failure.get() != null || count() >= target;
        });
  }

  /** Waits for another acknowledged record without a burst, or until a send fails. */
  void awaitOne() {
    long before = count();
    Await.until("another record", () -> failure.get() != null || count() > before);
  }

  /**
   * Stops producing and asserts that the topic contains every acknowledged record.
   *
   * @return for each partition, a map from offset to the number in that record's value
   */
  public List<Map<Long, Long>> stopAndVerify() {
    stop();
    assertEquals(null, failure.get(), "a send failed");
    List<Map<Long, Long>> contents = new ArrayList<>();
    for (int partition = 0; partition < acknowledged.size(); partition++) {
      contents.add(verifyPartition(partition, new TreeMap<>(acknowledged.get(partition))));
    }
    return contents;
  }

  private Map<Long, Long> verifyPartition(int partition, Map<Long, Long> acked) {
    String name = topic + "-" + partition;
    if (keyCount > 0) {
      acked.keySet().removeIf(number -> acked.containsKey(number + keyCount));
    }
    Map<Long, Long> found = read(bootstrap, topic, partition);
    long last = -1;
    for (long number : found.values()) {
      long before = last;
      assertTrue(number > before, () -> name + ": " + number + " after " + before);
      last = number;
    }
    acked.forEach((number, offset) ->
        assertEquals(number, found.get(offset), name + " at " + offset + " of " + found.size()));
    return found;
  }

  /**
   * Reads a partition with read_committed, and returns a map from each offset to the number in that
   * record's value, in offset order.
   */
  static Map<Long, Long> read(String bootstrap, String topic, int partition) {
    TopicPartition assigned = new TopicPartition(topic, partition);
    Map<Long, Long> found = new TreeMap<>();
    try (KafkaConsumer<Long, Long> consumer =
        new KafkaConsumer<>(
            // Closing the consumer waits for its last fetch.
            Map.of(
                "bootstrap.servers",
                bootstrap,
                "isolation.level",
                "read_committed",
                "fetch.max.wait.ms",
                20),
            new LongDeserializer(),
            new LongDeserializer())) {
      consumer.assign(List.of(assigned));
      consumer.seekToBeginning(List.of(assigned));
      long end = consumer.endOffsets(List.of(assigned)).getOrDefault(assigned, -1L);
      long deadline = System.nanoTime() + READ_TIMEOUT.toNanos();
      while (consumer.position(assigned) < end) {
        assertTrue(
            System.nanoTime() < deadline, () -> assigned + " was not read up to offset " + end);
        for (ConsumerRecord<Long, Long> record : consumer.poll(Duration.ofMillis(200))) {
          found.put(record.offset(), record.value());
        }
      }
    }
    return found;
  }

  private void stop() {
    stopping.set(true);
    writers.forEach(LockSupport::unpark);
    for (Thread writer : writers) {
      try {
        writer.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  @Override
  public void close() {
    stop();
  }
}
