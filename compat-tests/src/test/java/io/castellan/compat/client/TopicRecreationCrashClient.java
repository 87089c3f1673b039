package io.castellan.compat.client;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Repeats five steps: create a single-partition topic, produce to it, delete its first records,
 * produce more, and delete the topic. The program kills process {@code PID} during or just after
 * step number {@code COUNT}. It then prints {@code partition offset value} for every acknowledged
 * record that must still exist. Arguments: {@code BOOTSTRAP TOPIC PID COUNT RUN}.
 *
 * <p>Each record value starts with {@code RUN}, then a number that changes whenever the topic is
 * re-created, and then a dash.
 */
public final class TopicRecreationCrashClient {
  private static final int RECORDS = 10;
  private static final int TIMEOUT_SECONDS = 120;

  private final Admin admin;
  private final KafkaProducer<byte[], byte[]> producer;
  private final TopicPartition partition;
  private final ProcessHandle server;
  private final int killAt;
  private final NavigableMap<Long, String> expectedRecords = new ConcurrentSkipListMap<>();
  private int steps;

  private TopicRecreationCrashClient(String[] args) {
    this.admin = Admin.create(Map.of("bootstrap.servers", args[0]));
    this.producer = ByteArrayProducerConsumerFactory.producer(args[0], Map.of("acks", "all"));
    this.partition = new TopicPartition(args[1], 0);
    this.server = ProcessHandle.of(Long.parseLong(args[2])).orElseThrow();
    this.killAt = Integer.parseInt(args[3]);
  }

  public static void main(String[] args) throws Exception {
    TopicRecreationCrashClient scenario = new TopicRecreationCrashClient(args);
    CompletableFuture<Void> failure = new CompletableFuture<>();
    Thread thread =
        new Thread(() -> {
          try {
            for (int i = 0; true; i++) {
              scenario.createFillAndDelete(args[4] + i + "-");
            }
          } catch (Exception e) {
            failure.completeExceptionally(e);
          }
        });
    thread.setDaemon(true);
    thread.start();
    try {
      CompletableFuture.anyOf(failure, scenario.server.onExit())
          .get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } finally {
      // close the clients without waiting, or they would keep retrying against the killed server
      scenario.producer.close(Duration.ZERO);
      scenario.admin.close(Duration.ZERO);
    }
    StringBuilder lines = new StringBuilder();
    scenario.expectedRecords.forEach(
        (offset, value) -> lines.append("0 " + offset + " " + value + "\n"));
    System.out.print(lines);
    System.out.flush();
  }

  private void createFillAndDelete(String valuePrefix) throws Exception {
    beginStep();
    create();
    beginStep();
    fill(valuePrefix, 0);
    beginStep();
    long until = RECORDS / 2;
    expectedRecords.headMap(until).clear();
    admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(until))).all().get();
    beginStep();
    fill(valuePrefix, RECORDS);
    beginStep();
    expectedRecords.clear();
    delete();
  }

  /**
   * Increments the count of workload steps. When the count reaches the command-line argument {@code
   * COUNT}, this method schedules a kill of the server process after a short random delay.
   */
  private void beginStep() {
    if (++steps == killAt) {
      int delayUs = new Random().nextInt(20_000);
      CompletableFuture.delayedExecutor(delayUs, TimeUnit.MICROSECONDS)
          .execute(server::destroyForcibly);
    }
  }

  /**
   * Creates the topic. If it still exists, because a deletion is in progress or an earlier run was
   * killed, this method deletes it and retries.
   */
  private void create() throws Exception {
    NewTopic topic = new NewTopic(partition.topic(), 1, (short) 1);
    while (!succeeds(admin.createTopics(List.of(topic)).all(), TopicExistsException.class)) {
      delete();
    }
  }

  private void delete() throws Exception {
    succeeds(
        admin.deleteTopics(List.of(partition.topic())).all(),
        UnknownTopicOrPartitionException.class);
  }

  private static boolean succeeds(KafkaFuture<Void> future, Class<? extends Exception> tolerated)
      throws Exception {
    try {
      future.get();
      return true;
    } catch (ExecutionException e) {
      if (tolerated.isInstance(e.getCause())) {
        return false;
      }
      throw e;
    }
  }

  private void fill(String valuePrefix, int from) throws Exception {
    List<Future<RecordMetadata>> sent = new ArrayList<>();
    for (int i = from; i < from + RECORDS; i++) {
      String value = valuePrefix + i;
      byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
      sent.add(
          producer.send(
              new ProducerRecord<>(partition.topic(), bytes),
              (record, e) -> {
                if (e == null) {
                  expectedRecords.put(record.offset(), value);
                }
              }));
    }
    for (Future<RecordMetadata> result : sent) {
      result.get();
    }
  }
}
