package io.castellan.compat.soak;

import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/**
 * Produces with acks=all and idempotence, and one compression type. It retries without a time
 * limit, so every record must eventually be acknowledged.
 */
final class IdempotentProducerWorkload extends ProducerWorkload {
  /** Enough records for several batches per partition, so that requests are pipelined. */
  private static final int RECORDS_PER_BURST = 40;

  private final Map<String, Object> config;
  private volatile long lastAcknowledged;

  IdempotentProducerWorkload(SoakCluster cluster, String topic, String compressionType) {
    super(topic, compressionType);
    config = cluster.clientConfig();
    config.put("acks", "all");
    config.put("enable.idempotence", true);
    config.put("compression.type", compressionType);
    config.put("linger.ms", 50);
    config.put("delivery.timeout.ms", Integer.MAX_VALUE);
    config.put("max.block.ms", Integer.MAX_VALUE);
  }

  @Override
  // The future from send() is ignored because the send callback receives the result.
  @SuppressWarnings("FutureReturnValueIgnored")
  void run() throws InterruptedException {
    long number = 0;
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
      while (!isStopping()) {
        for (int i = 0; i < RECORDS_PER_BURST; i++) {
          number++;
          byte[] value = new SequenceNumberedSoakRecord(name(), number, number - 1, false).encode();
          for (int partition = 0; partition < SoakCluster.PARTITIONS; partition++) {
            producer.send(
                new ProducerRecord<>(topic(), partition, null, value), this::onCompletion);
          }
        }
        TimeUnit.SECONDS.sleep(2);
      }
    }
    lastAcknowledged = number;
  }

  private void onCompletion(RecordMetadata metadata, @Nullable Exception error) {
    if (error == null) {
      countCompleted();
    } else {
      fail(error);
    }
  }

  @Override
  long lastAcknowledged() {
    return lastAcknowledged;
  }
}
