package io.castellan.compat.client;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicExistsException;

/**
 * Produces to the topics {@code one} and {@code two} on broker 0, and prints which of them the
 * broker still serves. The topics are in different log directories, and are created if needed. The
 * program first waits until the number of offline log directories is {@code FAILED}. Arguments:
 * {@code BOOTSTRAP FAILED}.
 */
// map lookups never return null, because each admin result is read only with the keys that were
// requested
@SuppressWarnings("NullAway")
public final class LogDirFailureTestProducer {
  private static final List<String> TOPICS = List.of("one", "two");
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(50);

  private final Admin admin;
  private final String bootstrap;

  private LogDirFailureTestProducer(Admin admin, String bootstrap) {
    this.admin = admin;
    this.bootstrap = bootstrap;
  }

  public static void main(String[] args) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", args[0]))) {
      LogDirFailureTestProducer scenario = new LogDirFailureTestProducer(admin, args[0]);
      for (String topic : TOPICS) {
        // A restarted Apache broker lists no topics at first.
        try {
          admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
        } catch (ExecutionException e) {
          if (!(e.getCause() instanceof TopicExistsException)) {
            throw e;
          }
        }
      }
      int failed = Integer.parseInt(args[1]);
      long deadline = System.nanoTime() + TIMEOUT_NANOS;
      // write first, because the broker detects a failed log directory only when it performs I/O on
      // it
      scenario.write();
      while (!admin.listTopics().names().get().containsAll(TOPICS)
          || scenario.failedLogDirs() != failed
          || scenario.topicsWithLeader().size() != TOPICS.size() - failed) {
        if (System.nanoTime() > deadline) {
          throw new IllegalStateException(
              "Offline log directories: "
                  + scenario.failedLogDirs()
                  + ", topics with a leader: "
                  + scenario.topicsWithLeader());
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
      }
      System.out.println("written " + scenario.write());
      for (String topic : scenario.topicsWithLeader()) {
        System.out.println(topic + ": " + scenario.firstRecord(topic));
      }
    }
  }

  private long failedLogDirs() throws Exception {
    return admin.describeLogDirs(List.of(0)).allDescriptions().get().get(0).values().stream()
        .filter(directory -> directory.error() != null)
        .count();
  }

  /** Writes a record to each topic and returns the topics that accepted it. */
  private List<String> write() throws InterruptedException {
    Map<String, String> config =
        Map.of(
            "acks",
            "all",
            "max.block.ms",
            "3000",
            "delivery.timeout.ms",
            "3000",
            "request.timeout.ms",
            "2000",
            "linger.ms",
            "0");
    List<String> written = new ArrayList<>();
    try (KafkaProducer<byte[], byte[]> producer =
        ByteArrayProducerConsumerFactory.producer(bootstrap, config)) {
      for (String topic : TOPICS) {
        byte[] value = topic.getBytes(StandardCharsets.UTF_8);
        try {
          producer.send(new ProducerRecord<>(topic, 0, null, value)).get();
          written.add(topic);
        } catch (ExecutionException error) {
          // The write failed, or was never sent because the partition has no leader.
        }
      }
    }
    return written;
  }

  private List<String> topicsWithLeader() throws Exception {
    Map<String, TopicDescription> described = admin.describeTopics(TOPICS).allTopicNames().get();
    return TOPICS.stream()
        .filter(
            topic -> {
              Node leader = described.get(topic).partitions().get(0).leader();
              return leader != null && !leader.isEmpty();
            })
        .toList();
  }

  private String firstRecord(String topic) {
    TopicPartition partition = new TopicPartition(topic, 0);
    try (KafkaConsumer<byte[], byte[]> consumer =
        ByteArrayProducerConsumerFactory.consumer(bootstrap, Map.of())) {
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      long deadline = System.nanoTime() + TIMEOUT_NANOS;
      while (System.nanoTime() < deadline) {
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          return record.offset() + " " + new String(record.value(), StandardCharsets.UTF_8);
        }
      }
      return "none";
    }
  }
}
