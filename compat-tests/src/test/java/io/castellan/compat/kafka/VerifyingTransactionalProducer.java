package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.LongSerializer;

/**
 * A producer that runs numbered transactions and then verifies what a read_committed consumer sees.
 * Each transaction writes its number to every partition, and every third one is aborted. The
 * consumer must find the same numbers, in order, in all partitions. It must find every committed
 * transaction, and may also find those whose commit got no response.
 *
 * <p>After any error, this class creates a new producer with the same transactional id, as
 * applications do. That completes any transaction that the old producer left open.
 */
public final class VerifyingTransactionalProducer implements AutoCloseable {
  private final String bootstrap;
  private final String topic;
  private final int partitions;
  private final Set<Long> commitRequested = new ConcurrentSkipListSet<>();
  private final Set<Long> committed = new ConcurrentSkipListSet<>();
  private final Thread writer = new Thread(this::write, "transactions");
  private volatile boolean stopping;
  private volatile boolean closed;
  private volatile Duration pause = Duration.ZERO;
  private volatile String lastError = "none";

  /** The number of the next transaction. Used only by the writer thread. */
  private long number;

  /** Creates the producer and starts writing transactions on a background thread. */
  public VerifyingTransactionalProducer(String bootstrap, String topic, int partitions) {
    this.bootstrap = bootstrap;
    this.topic = topic;
    this.partitions = partitions;
    writer.start();
  }

  private void write() {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers", bootstrap,
            "transactional.id", "counts-in-" + topic,
            // the transaction timeout is shorter than some injected faults on purpose, so that
            // transactions can time out
            "transaction.timeout.ms", "10000",
            "request.timeout.ms", "5000",
            "max.block.ms", "10000");
    while (!isDone()) {
      KafkaProducer<Long, Long> producer =
          new KafkaProducer<>(config, new LongSerializer(), new LongSerializer());
      try {
        producer.initTransactions();
        while (!isDone()) {
          runTransaction(producer, number++);
          LockSupport.parkNanos(pause.toNanos());
        }
      } catch (KafkaException | IllegalStateException e) {
        lastError = e.toString();
      } finally {
        producer.close(Duration.ZERO);
      }
    }
  }

  /**
   * Returns whether the producer loop should exit. After a stop request, the loop continues until a
   * commit is acknowledged, so that no transaction is left open or with an unknown outcome.
   */
  private boolean isDone() {
    return closed || (stopping && committed.contains(number - 1));
  }

  private void runTransaction(KafkaProducer<Long, Long> producer, long value) {
    producer.beginTransaction();
    for (int partition = 0; partition < partitions; partition++) {
      producer.send(new ProducerRecord<>(topic, partition, null, value));
    }
    if (value % 3 == 2) {
      producer.flush(); // flush before aborting, so that the aborted records reach the log
      producer.abortTransaction();
      return;
    }
    commitRequested.add(value);
    producer.commitTransaction();
    committed.add(value);
  }

  /** Pauses after each transaction from now on, to leave CPU time to servers that are starting. */
  public void throttle(Duration pause) {
    this.pause = pause;
  }

  /** Waits until a transaction that starts after this call has been committed. */
  public void awaitCommit() {
    int target = committed.size() + 2;
    try {
      Await.until("a commit", Duration.ofSeconds(90), () -> committed.size() >= target);
    } catch (IllegalStateException timeout) {
      throw new AssertionError("no commit; the last error was " + lastError, timeout);
    }
  }

  /**
   * Stops producing and asserts that exactly the committed transactions are visible.
   *
   * @return for each partition, a map from offset to the transaction number in that record's value
   */
  public List<Map<Long, Long>> stopAndVerify() {
    stopping = true;
    Await.until("the final commit", Duration.ofSeconds(90), () -> !writer.isAlive());
    List<Map<Long, Long>> contents = new ArrayList<>();
    // poll for the last commit, because the coordinator writes transaction markers only after it
    // has responded to the commit
    Await.until(
        "the last commit in every partition",
        Duration.ofSeconds(60),
        () -> {
          contents.clear();
          IntStream.range(0, partitions)
              .forEach(partition ->
                  contents.add(AckedRecordDurabilityVerifier.read(bootstrap, topic, partition)));
          long last = new TreeSet<>(committed).last();
          return contents.stream().allMatch(found -> found.containsValue(last));
        });
    TreeSet<Long> visible = new TreeSet<>(contents.get(0).values());
    for (int partition = 0; partition < partitions; partition++) {
      assertEquals(
          List.copyOf(visible),
          List.copyOf(contents.get(partition).values()),
          topic + "-" + partition);
    }
    committed.forEach(value -> assertTrue(visible.contains(value), "committed but lost: " + value));
    visible.forEach(value ->
        assertTrue(commitRequested.contains(value), "visible but never committed: " + value));
    return contents;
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
