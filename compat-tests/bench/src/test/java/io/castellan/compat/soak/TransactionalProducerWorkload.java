package io.castellan.compat.soak;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Runs transactions that each write one record to every partition, and aborts every third one.
 * After an error it creates a new producer with the same transactional id, as applications do.
 */
final class TransactionalProducerWorkload extends ProducerWorkload {
  private final Map<String, Object> config;
  private long number;
  private volatile long lastCommitted;

  TransactionalProducerWorkload(SoakCluster cluster, String topic) {
    super(topic, "transactional");
    config = cluster.clientConfig();
    config.put("transactional.id", name());
    config.put("compression.type", "lz4");
    // Some injected faults last longer than these timeouts, so the producer does not learn the
    // outcome of some transactions.
    config.put("transaction.timeout.ms", 10_000);
    config.put("max.block.ms", 10_000);
  }

  @Override
  void run() throws InterruptedException {
    while (!isDone()) {
      KafkaProducer<byte[], byte[]> producer =
          new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
      try {
        producer.initTransactions();
        while (!isDone()) {
          runTransaction(producer);
          TimeUnit.SECONDS.sleep(1);
        }
      } catch (KafkaException | IllegalStateException e) {
        System.err.println(
            "Replacing the transactional producer after transaction " + number + ": " + e);
      } finally {
        producer.close(Duration.ZERO);
      }
    }
  }

  /**
   * Returns whether the producer may stop. It stops only after an acknowledged commit, so that no
   * transaction is left open.
   */
  private boolean isDone() {
    return isStopping() && lastCommitted == number;
  }

  @SuppressWarnings("FutureReturnValueIgnored") // A failed send fails the commit.
  private void runTransaction(KafkaProducer<byte[], byte[]> producer) {
    number++;
    SequenceNumberedSoakRecord record =
        new SequenceNumberedSoakRecord(name(), number, lastCommitted, number % 3 == 0);
    producer.beginTransaction();
    for (int partition = 0; partition < SoakCluster.PARTITIONS; partition++) {
      producer.send(new ProducerRecord<>(topic(), partition, null, record.encode()));
    }
    if (record.aborted()) {
      // Flush first, so that the aborted records reach the log.
      producer.flush();
      producer.abortTransaction();
    } else {
      producer.commitTransaction();
      lastCommitted = number;
      countCompleted();
    }
  }

  @Override
  long lastAcknowledged() {
    return lastCommitted;
  }
}
