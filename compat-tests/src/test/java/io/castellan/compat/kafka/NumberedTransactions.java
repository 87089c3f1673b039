package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.Waiting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.LongSerializer;

/**
 * Runs numbered transactions that each write their number to every partition, aborting every third
 * one. Afterwards it verifies that a read_committed consumer finds the same numbers in all
 * partitions and in order: every committed one, and no others except those whose commit got no
 * response.
 *
 * <p>After any error it does what applications do: it creates a new producer with the same
 * transactional id, which completes any transaction that the old one left open.
 */
final class NumberedTransactions implements AutoCloseable {
  private final String bootstrap;
  private final String topic;
  private final int partitions;
  private final Set<Long> askedToCommit = new ConcurrentSkipListSet<>();
  private final Set<Long> committed = new ConcurrentSkipListSet<>();
  private final Thread writer = new Thread(this::write, "transactions");
  private volatile boolean ending;
  private volatile boolean closed;
  private volatile String lastError = "none";

  /** The number of the next transaction. Used only by the writer thread. */
  private long number;

  /** Starts producing. */
  NumberedTransactions(String bootstrap, String topic, int partitions) {
    this.bootstrap = bootstrap;
    this.topic = topic;
    this.partitions = partitions;
    writer.start();
  }

  private void write() {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers", bootstrap,
            "transactional.id", "counts-in-" + topic,
            "transaction.timeout.ms", "10000", // some faults last longer
            "request.timeout.ms", "5000",
            "max.block.ms", "10000");
    while (!isDone()) {
      KafkaProducer<Long, Long> producer =
          new KafkaProducer<>(settings, new LongSerializer(), new LongSerializer());
      try {
        producer.initTransactions();
        while (!isDone()) {
          transact(producer, number++);
        }
      } catch (KafkaException | IllegalStateException e) {
        lastError = e.toString();
      } finally {
        producer.close(Duration.ZERO);
      }
    }
  }

  /**
   * Returns whether to stop. The last transaction must be an acknowledged commit, so that none is
   * open or in doubt.
   */
  private boolean isDone() {
    return closed || (ending && committed.contains(number - 1));
  }

  private void transact(KafkaProducer<Long, Long> producer, long own) {
    producer.beginTransaction();
    for (int partition = 0; partition < partitions; partition++) {
      producer.send(new ProducerRecord<>(topic, partition, null, own));
    }
    if (own % 3 == 2) {
      producer.flush(); // so that the aborted records reach the log
      producer.abortTransaction();
      return;
    }
    askedToCommit.add(own);
    producer.commitTransaction();
    committed.add(own);
  }

  /** Waits until a transaction that starts after this call has been committed. */
  void awaitCommit() {
    int wanted = committed.size() + 2;
    try {
      Waiting.until("a commit", Duration.ofSeconds(90), () -> committed.size() >= wanted);
    } catch (IllegalStateException none) {
      throw new AssertionError("no commit; the last error was " + lastError, none);
    }
  }

  /**
   * Stops producing and asserts that exactly the committed transactions are visible.
   *
   * @return for each partition, the numbers by offset
   */
  List<Map<Long, Long>> endAndCheck() {
    ending = true;
    Waiting.until("the final commit", Duration.ofSeconds(90), () -> !writer.isAlive());
    List<Map<Long, Long>> held = new ArrayList<>();
    Waiting.until( // markers are written after the commit response
        "the last commit in every partition",
        Duration.ofSeconds(60),
        () -> {
          held.clear();
          IntStream.range(0, partitions)
              .forEach(partition -> held.add(NumberedRecords.read(bootstrap, topic, partition)));
          long last = new TreeSet<>(committed).last();
          return held.stream().allMatch(found -> found.containsValue(last));
        });
    TreeSet<Long> shown = new TreeSet<>(held.get(0).values());
    for (int partition = 0; partition < partitions; partition++) {
      assertEquals(
          List.copyOf(shown), List.copyOf(held.get(partition).values()), topic + "-" + partition);
    }
    committed.forEach(own -> assertTrue(shown.contains(own), "committed but lost: " + own));
    shown.forEach(
        own -> assertTrue(askedToCommit.contains(own), "visible but never committed: " + own));
    return held;
  }

  @Override
  public void close() {
    closed = true;
    try {
      writer.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
