package io.castellan.compat.bench;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Eight producers of keyed 1 KiB records at a fixed rate, and two groups of two consumers. */
final class SteadyLoad implements AutoCloseable {
  private static final int PRODUCERS = 8;
  private static final int GROUPS = 2;
  private static final int MEMBERS = 2;
  private static final long TIMEOUT_SECONDS = 120;

  private final String topic;
  private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
  private final List<Thread> consumers = new ArrayList<>();
  private final BlockingQueue<Long> latencyNanos = new LinkedBlockingQueue<>();
  private volatile boolean closed;

  SteadyLoad(String bootstrap, String topic) {
    this.topic = topic;
    for (int i = 0; i < GROUPS * MEMBERS; i++) {
      Map<String, Object> config =
          Map.of(
              "bootstrap.servers",
              bootstrap,
              "group.id",
              topic + "-" + i % GROUPS,
              "auto.offset.reset",
              "earliest");
      consumers.add(new Thread(() -> consume(config), "consumer-" + i));
    }
    // A benchmark that has failed must exit.
    consumers.forEach(consumer -> consumer.setDaemon(true));
    consumers.forEach(Thread::start);
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "linger.ms", 5);
    for (int i = 0; i < PRODUCERS; i++) {
      producers.add(
          new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer()));
    }
  }

  private void consume(Map<String, Object> config) {
    try (KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (!closed) {
        for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofSeconds(1))) {
          latencyNanos.add(System.nanoTime() - ByteBuffer.wrap(record.value()).getLong());
        }
      }
    }
  }

  /**
   * Sends records and waits until both groups have them all. Returns the p99 in milliseconds from
   * the time at which a record was due, so a stall counts for every record that it delays.
   */
  double run(int records, int perSecond) {
    long startNanos = System.nanoTime();
    for (int i = 0; i < records; i++) {
      long dueNanos = startNanos + i * 1_000_000_000L / perSecond;
      BenchmarkMain.sleepUntil(dueNanos);
      byte[] key = ByteBuffer.allocate(Integer.BYTES).putInt(i).array();
      byte[] value =
          ByteBuffer.allocate(BenchmarkLoadGenerator.RECORD_SIZE).putLong(dueNanos).array();
      producers.get(i % PRODUCERS).send(new ProducerRecord<>(topic, key, value));
    }
    long[] nanos = new long[records * GROUPS];
    Arrays.setAll(nanos, _ -> nextLatency());
    Arrays.sort(nanos);
    return nanos[(int) (nanos.length * 0.99)] / 1e6;
  }

  private long nextLatency() {
    try {
      Long nanos = latencyNanos.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      if (nanos == null) {
        throw new IllegalStateException("A record did not arrive in " + TIMEOUT_SECONDS + " s");
      }
      return nanos;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while waiting for a record", e);
    }
  }

  @Override
  public void close() {
    closed = true;
    producers.forEach(KafkaProducer::close);
    try {
      for (Thread consumer : consumers) {
        consumer.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
