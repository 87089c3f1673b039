package io.castellan.server.accident;

import static io.castellan.server.accident.BalanceSite.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Takes a cluster from three nodes to five and back, under transactional and AMQP load. */
@Tag("slow")
class ClusterGrowthTest {
  private static final String PAYMENTS = "payments";

  private final List<String> committed = new CopyOnWriteArrayList<>();
  private final Ledger confirmed = new Ledger();
  private volatile boolean loaded = true;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void growsAndShrinksWithoutLoss(boolean kraft, @TempDir Path root) throws Exception {
    CompatibilityMatrix.sample(kraft);
    try (BalanceSite cluster = new BalanceSite(root.resolve("growth"), kraft, 2)) {
      QueueWorkload queues =
          new QueueWorkload(cluster.site, Layouts.withAmqp(cluster.brokers).subList(0, 3));
      cluster.configure(
          kraft ? "broker.session.timeout.ms" : "zookeeper.session.timeout.ms", "30000");
      cluster.configure("controlled.shutdown.enable", "true");
      if (!kraft) {
        cluster.site.machines.get(0).config.put("maxSessionTimeout", "30000");
      }
      cluster.fill(40);
      cluster.admin.createTopics(List.of(new NewTopic(PAYMENTS, 6, (short) 3))).all().get();
      List<Future<?>> load =
          List.of(
              cluster.threads.submit(() -> transact(cluster)),
              cluster.threads.submit(() -> publish(queues)),
              cluster.threads.submit(() -> watchIsrs(cluster)));
      awaitWrites(load);
      cluster.run("drain 3 --execute").expect(1, "would leave 2");

      cluster.start(cluster.spares);
      cluster.run("rebalance --execute --throttle=4").expect(0, "is complete");
      cluster.expectEven();
      for (Machine spare : cluster.spares) {
        Await.eventually(
            () -> assertTrue(cluster.logs(spare).toString().contains("__amqp_quorum")));
      }
      awaitWrites(load);

      String drain = "drain " + cluster.spares.get(0).id + " " + cluster.spares.get(1).id;
      cluster.run(drain + " --execute --throttle=4").expect(0, "can be switched off");
      for (Machine spare : cluster.spares) {
        Await.eventually(() -> assertEquals(Map.of(), cluster.logs(spare)));
        spare.stop();
      }
      awaitWrites(load);
      loaded = false;
      for (Future<?> client : load) {
        client.get(2, TimeUnit.MINUTES);
      }

      cluster.awaitLiveBrokers();
      cluster.run(drain + " --check").expect(0, "has no replicas");
      cluster.run("drain 9 --check").expect(1, "may have AMQP's replicas");
      cluster.expectEven();
      cluster.expectAtRest();
      Await.eventually(
          () -> assertEquals(committed.stream().sorted().toList(), cluster.keys(PAYMENTS)));
      Await.eventually(() -> {
        Map<String, String> missing = confirmed.acknowledged();
        missing.entrySet().removeAll(queues.read().entrySet());
        assertEquals(Map.of(), missing);
      });
    } finally {
      loaded = false;
    }
  }

  private void awaitWrites(List<Future<?>> load) throws Exception {
    int records = committed.size();
    int messages = confirmed.acknowledged().size();
    Await.strictly("a transaction", () -> isRunning(load) && committed.size() > records);
    Await.strictly(
        "confirms",
        Duration.ofSeconds(70), // The publisher gives up first, and names the cause.
        () -> isRunning(load) && confirmed.acknowledged().size() > messages + 12);
  }

  /** Throws what has ended a client. */
  private static boolean isRunning(List<Future<?>> load) throws Exception {
    for (Future<?> client : load) {
      if (client.isDone()) {
        client.get();
        return false;
      }
    }
    return true;
  }

  /** Aborts every third transaction. */
  private void transact(BalanceSite cluster) {
    Map<String, Object> config = cluster.client();
    config.put("transactional.id", "payer");
    config.put("group.id", "payers");
    try (var producer =
            new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        var consumer =
            new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      producer.initTransactions();
      for (int i = 0; loaded; i++) {
        List<String> keys = List.of(i + "a", i + "b", i + "c");
        producer.beginTransaction();
        keys.forEach(key -> producer.send(new ProducerRecord<>(PAYMENTS, key, "value")));
        producer.sendOffsetsToTransaction(
            Map.of(new TopicPartition(TOPIC, 0), new OffsetAndMetadata(i)),
            consumer.groupMetadata());
        producer.flush();
        if (i % 3 == 2) {
          producer.abortTransaction();
        } else {
          producer.commitTransaction();
          committed.addAll(keys);
        }
        // Sleep to pace the load.
        LockSupport.parkNanos(50_000_000);
      }
    }
  }

  private Ledger publish(QueueWorkload queues) throws Exception {
    while (loaded) {
      Await.eventually(() -> queues.write(confirmed, 0));
      // Sleep to pace the load.
      LockSupport.parkNanos(200_000_000);
    }
    return confirmed;
  }

  private void watchIsrs(BalanceSite cluster) {
    while (loaded) {
      cluster
          .placements()
          .forEach(partition -> assertTrue(partition.isr().size() >= 3, partition::toString));
      // Sleep only briefly, because an ISR may be too small for just a moment.
      LockSupport.parkNanos(2_000_000);
    }
  }
}
