package io.castellan.compat.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/**
 * {@code BOOTSTRAP TOPIC RECORDS SECONDS BEGIN_NANOS…}: at each of these moments of {@link
 * System#nanoTime}, reads a topic of one partition from its beginning, as fast as it can, until it
 * has so many records or the seconds are over. Prints a line for each time: when it began, when it
 * ended, and how many records it has read.
 */
public final class ReadFromStart {
  /** As kafka-consumer-perf-test.sh has it. */
  private static final Map<String, String> SETTINGS =
      Map.of(
          "enable.auto.commit", "false", "receive.buffer.bytes", "2097152", "check.crcs", "false");

  private ReadFromStart() {}

  /** Ends after the last time. */
  public static void main(String[] args) {
    TopicPartition partition = new TopicPartition(args[1], 0);
    long wanted = Long.parseLong(args[2]);
    long mostNanos = Duration.ofSeconds(Long.parseLong(args[3])).toNanos();
    try (KafkaConsumer<byte[], byte[]> consumer = KafkaClients.consumer(args[0], SETTINGS)) {
      consumer.assign(List.of(partition));
      for (int i = 4; i < args.length; i++) {
        long due = Long.parseLong(args[i]);
        for (long now = System.nanoTime(); now < due; now = System.nanoTime()) {
          LockSupport.parkNanos(due - now);
        }
        long begun = System.nanoTime();
        consumer.seek(partition, 0);
        long records = 0;
        while (records < wanted && System.nanoTime() - due < mostNanos) {
          records += consumer.poll(Duration.ofMillis(100)).count();
        }
        System.out.println(begun + " " + System.nanoTime() + " " + records);
      }
    }
  }
}
