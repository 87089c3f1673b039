package io.castellan.compat.client;

import java.lang.reflect.InvocationTargetException;
import java.time.Duration;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;

/** Calls {@code KafkaConsumer.poll} in a way that works with every client library from 0.9 on. */
final class CrossVersionConsumerPoller {
  private CrossVersionConsumerPoller() {}

  static ConsumerRecords<byte[], byte[]> poll(KafkaConsumer<byte[], byte[]> consumer, long ms) {
    try {
      return consumer.poll(Duration.ofMillis(ms));
    } catch (NoSuchMethodError before20) {
      return pollForMs(consumer, ms);
    }
  }

  // The cast is safe, because poll(long) in older Kafka clients also returns ConsumerRecords.
  @SuppressWarnings("unchecked")
  private static ConsumerRecords<byte[], byte[]> pollForMs(
      KafkaConsumer<byte[], byte[]> consumer, long ms) {
    try {
      return (ConsumerRecords<byte[], byte[]>)
          KafkaConsumer.class.getMethod("poll", long.class).invoke(consumer, ms);
    } catch (InvocationTargetException e) {
      throw new IllegalStateException(e.getCause());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }
}
