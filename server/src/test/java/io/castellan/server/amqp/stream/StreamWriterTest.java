package io.castellan.server.amqp.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Connection;
import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.server.amqp.AmqpTestCluster;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.relay.Sender.Verdict;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** A batch has the messages of several clients, and some are taken over before its retry. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class StreamWriterTest {
  private final Set<String> unwanted = ConcurrentHashMap.newKeySet();

  /** The messages that have been found unwanted. */
  private final Set<String> dropped = ConcurrentHashMap.newKeySet();

  private AmqpTestCluster cluster;
  private FaultyDisk followerDisk;
  private LeaderConnections leaders;
  private Queue queue;

  @BeforeAll
  void start(@TempDir Path root) throws Exception {
    cluster = new AmqpTestCluster(root, 1, Map.of());
    followerDisk = cluster.startOnFaultyDisk(1);
    try (Connection connection = cluster.connect(0)) {
      connection.createChannel().queueDeclare("q", true, false, false, null);
    }
    AmqpBroker broker = cluster.server(0).broker();
    queue = requireNonNull(broker.definitions().queue("/", "q"));
    leaders = broker.call(worker -> completedFuture(new LeaderConnections(worker))).join();
  }

  @AfterAll
  void stop() {
    leaders.worker.loop().submit(leaders::close).syncUninterruptibly();
    cluster.close();
  }

  @Test
  void retryOfABatchThatWasNotWrittenLeavesOutWhatIsNoLongerWanted() throws Exception {
    create(new NewTopic("leaderless", Map.of(0, List.of(0))));
    StreamWriter writer = new StreamWriter(leaders, () -> () -> true, queue, "leaderless", 1);
    var batch = write(writer, "old 1", "kept 1", "old 2", "kept 2");
    takeOver("old 1");
    takeOver("old 2");
    addPartition("leaderless");

    assertFalse(batch.get(0).get(60, SECONDS));
    assertTrue(batch.get(1).get(60, SECONDS));
    assertTrue(write(writer, "last").get(0).get(60, SECONDS));
    assertEquals(List.of("kept 1", "kept 2", "last"), read("leaderless", 1));
  }

  @Test
  void retryOfABatchThatWasWrittenAddsNoDuplicate() throws Exception {
    create(new NewTopic("held", Map.of(0, List.of(0, 1))));
    StreamWriter writer = new StreamWriter(leaders, () -> () -> true, queue, "held", 0);
    assertTrue(write(writer, "first").get(0).get(60, SECONDS));
    var append =
        SimulatedFileOperation.of(SimulatedFileOperation.Kind.WRITE, ".log")
            .and(SimulatedFileOperation.below(cluster.logDir(1).resolve("held-0")));
    followerDisk.clearOperations();
    followerDisk.hangWhen(append);
    var batch = write(writer, "written", "kept");
    try {
      Await.until("the follower has fetched the batch", () -> followerDisk.count(append) > 0);
      unwanted.add("written");
      leaders.disconnect();
      Await.until("the batch is retried", () -> dropped.contains("written"));
    } finally {
      followerDisk.heal();
    }

    assertTrue(batch.get(1).get(60, SECONDS));
    assertTrue(write(writer, "last").get(0).get(60, SECONDS));
    assertEquals(List.of("first", "written", "kept", "last"), read("held", 0));
  }

  @Test
  void batchIsCheckedAgainIfTheLeaseLapsesBeforeItLeaves() throws Exception {
    create(new NewTopic("paused", Map.of(0, List.of(0))));
    AtomicBoolean pauses = new AtomicBoolean(true);
    BooleanSupplier holds =
        () -> {
          unwanted.add("before the pause");
          return !pauses.getAndSet(false);
        };
    StreamWriter writer = new StreamWriter(leaders, () -> holds, queue, "paused", 0);
    var batch = write(writer, "before the pause", "last");

    assertFalse(batch.get(0).get(60, SECONDS));
    assertEquals(List.of("last"), read("paused", 0));
  }

  /** Adds the messages in one task, so that they share a batch. */
  private List<CompletableFuture<Boolean>> write(StreamWriter writer, String... bodies) {
    List<CompletableFuture<Boolean>> stored = new ArrayList<>();
    Runnable add =
        () -> {
          for (String body : bodies) {
            CompletableFuture<Boolean> result = new CompletableFuture<>();
            Confirm confirm = new Confirm(delayed -> verdict(body, delayed), result::complete);
            writer.add(Message.of("", "q", BasicProperties.EMPTY, body.getBytes(UTF_8)), confirm);
            confirm.done(true);
            stored.add(result);
          }
        };
    leaders.worker.loop().submit(add).syncUninterruptibly();
    return stored;
  }

  private Verdict verdict(String body, boolean delayed) {
    if (delayed && unwanted.contains(body)) {
      dropped.add(body);
      return Verdict.DROP;
    }
    return Verdict.SEND;
  }

  private void takeOver(String body) {
    unwanted.add(body);
    Await.until("the batch is retried", () -> dropped.contains(body));
  }

  private Map<String, Object> bootstrap() {
    return Map.of("bootstrap.servers", "127.0.0.1:" + cluster.broker(0).address(0).getPort());
  }

  private void create(NewTopic topic) throws Exception {
    try (Admin admin = Admin.create(bootstrap())) {
      admin.createTopics(List.of(topic)).all().get();
    }
    Await.until("the topic has a leader", () -> leaders.leader(topic.name(), 0) == 0);
  }

  private void addPartition(String topic) throws Exception {
    try (Admin admin = Admin.create(bootstrap())) {
      admin
          .createPartitions(Map.of(topic, NewPartitions.increaseTo(2, List.of(List.of(0)))))
          .all()
          .get();
    }
  }

  /** Returns the values up to the one that is called "last". */
  private List<String> read(String topic, int partition) {
    List<String> values = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(bootstrap(), new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(new TopicPartition(topic, partition)));
      consumer.seekToBeginning(consumer.assignment());
      Await.until(
          "the last record",
          () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
            return values.contains("last");
          });
    }
    return values;
  }
}
