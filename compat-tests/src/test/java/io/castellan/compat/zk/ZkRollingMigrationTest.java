package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.history.ZkConsistencyWorkload;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkSession;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Migrates an Apache ZooKeeper ensemble to Castellan and back, one server at a time on the same
 * data directories, while clients and an Apache Kafka broker keep writing.
 */
@ExtendWith(ProcessLeakCheck.class)
class ZkRollingMigrationTest {
  private static final ApacheRelease APACHE_RELEASE = ApacheRelease.ZOOKEEPER_3_6_3;
  private static final int CLIENTS = 6;
  private static final int PAUSE_MICROS = 1000;
  private static final int PROGRESS = 200;
  private static final List<String> RECORDS =
      IntStream.range(0, 100).mapToObj(i -> "record " + i).toList();

  private final List<String> topics = new ArrayList<>();

  @Test
  void rollingMigrationAndRollbackLoseNoWriteOrSession(@TempDir Path directory) {
    int brokerPort = FreePorts.free();
    String bootstrap = "127.0.0.1:" + brokerPort;
    try (ZkEnsemble ensemble = new ZkEnsemble(directory, 3, 0)) {
      ensemble.start(ensemble.ids(), APACHE_RELEASE);
      ensemble.awaitLeader();
      try (TestServer broker =
              ApacheServerLauncher.kafka(
                  ApacheRelease.KAFKA_3_4_1,
                  ensemble.serverDirectory(0),
                  brokerPort,
                  ensemble.connect());
          ZkConsistencyWorkload load =
              new ZkConsistencyWorkload(ensemble.ports(), CLIENTS, PAUSE_MICROS)) {
        String registration = registration(ensemble);
        write(bootstrap);
        for (ApacheRelease next : new @Nullable ApacheRelease[] {null, APACHE_RELEASE}) {
          for (int id : ensemble.ids()) {
            replaceServer(ensemble, load, id, next);
            write(bootstrap);
          }
        }
        load.stop();
        load.check();
        assertEquals(0, load.expirations());
        assertEquals(registration, registration(ensemble), "the broker kept its ZooKeeper session");
        read(bootstrap);
        broker.stop();
      }
    }
  }

  private static void replaceServer(
      ZkEnsemble ensemble, ZkConsistencyWorkload load, int id, @Nullable ApacheRelease next) {
    ensemble.stop(id);
    load.awaitProgress(PROGRESS);
    ensemble.start(id, next);
    ensemble.awaitLeader();
    load.awaitProgress(PROGRESS);
  }

  /** Returns the broker's registration znode, including its czxid and ephemeral owner. */
  private static String registration(ZkEnsemble ensemble) {
    try (RawZkSession session = RawZkSession.open(ensemble.port(1))) {
      session.exchange(RawZkRequestFactory.sync("/"));
      String text =
          session
              .exchange(RawZkRequestFactory.read(4, "/brokers/ids/0", false))
              .responses()
              .get(0)
              .text();
      session.exchange(RawZkRequestFactory.closeSession());
      return text;
    }
  }

  /** Writes to a new topic, which the broker must create in ZooKeeper. */
  private void write(String bootstrap) {
    String topic = "topic-" + topics.size();
    topics.add(topic);
    Map<String, Object> config =
        Map.of("bootstrap.servers", bootstrap, "max.in.flight.requests.per.connection", 1);
    try (var producer =
        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      RECORDS.forEach(value -> producer.send(new ProducerRecord<>(topic, value)));
    }
  }

  private void read(String bootstrap) {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers",
            bootstrap,
            "auto.offset.reset",
            "earliest",
            "fetch.max.wait.ms",
            10);
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      for (String topic : topics) {
        consumer.assign(List.of(new TopicPartition(topic, 0)));
        List<String> values = new ArrayList<>();
        Await.strictly(
            "the records of " + topic,
            () -> {
              consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
              return values.size() >= RECORDS.size();
            });
        assertEquals(RECORDS, values, topic);
      }
    }
  }
}
