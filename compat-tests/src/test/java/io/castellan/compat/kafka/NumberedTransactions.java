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
 * A producer that counts in transactions, each of which puts its number into every partition, and
 * of which every third is aborted; and what a reader of committed records must find afterwards: the
 * same numbers in all partitions, in their order, every one that was committed, and no other but
 * those whose commit was asked for and never answered.
 *
 * <p>After any error it does what applications do: a new producer takes the transactional id, and
 * so ends what the old one has left open.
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

  /** Of the next transaction; the writer's. */
  private long number;

  /** Begins to write. */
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

  /** The last one is a commit that was answered: then nothing is open, and nothing in doubt. */
  private boolean isDone() {
    return closed || (ending && committed.contains(number - 1));
  }

  private void transact(KafkaProducer<Long, Long> producer, long own) {
    producer.beginTransaction();
    for (int partition = 0; partition < partitions; partition++) {
      producer.send(new ProducerRecord<>(topic, partition, null, own));
    }
    if (own % 3 == 2) {
      producer.flush(); // or there would be nothing to hide
      producer.abortTransaction();
      return;
    }
    askedToCommit.add(own);
    producer.commitTransaction();
    committed.add(own);
  }

  /** Waits until a transaction that begins from now on has been committed. */
  void awaitCommit() {
    int wanted = committed.size() + 2;
    try {
      Waiting.until("a commit", Duration.ofSeconds(90), () -> committed.size() >= wanted);
    } catch (IllegalStateException none) {
      throw new AssertionError("no commit; the last error was " + lastError, none);
    }
  }

  /**
   * Stops writing, and fails unless the topic holds what it must.
   *
   * @return what it shows: the numbers by their offsets, by partition
   */
  List<Map<Long, Long>> endAndCheck() {
    ending = true;
    Waiting.until("a last commit", Duration.ofSeconds(90), () -> !writer.isAlive());
    List<Map<Long, Long>> held = new ArrayList<>();
    Waiting.until( // markers are written after the commit has been answered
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
    committed.forEach(own -> assertTrue(shown.contains(own), "committed and lost: " + own));
    shown.forEach(own -> assertTrue(askedToCommit.contains(own), "shown, not committed: " + own));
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
