package io.castellan.compat.tier;

import static io.castellan.compat.harness.KafkaServer.APACHE_4_4;
import static io.castellan.compat.harness.KafkaServer.CASTELLAN;
import static io.castellan.compat.tier.TieredTopic.RECORD_BYTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaCluster.Voters;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Swaps the brokers of a tiered Apache Kafka cluster for Castellan, one at a time, and back. Apache
 * has Aiven's plug-in with its file-system backend, and both servers have the same
 * server.properties.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealProcesses("a kill that leaves the files of the cache")
class TieredSwapTest {
  private static final int CONTROLLER = 3;

  private final TempServerDirectories workspace = new TempServerDirectories("tiered-swap");
  private final Path root = workspace.directory("store");
  private final Store store = Store.directory(root);
  private final KafkaCluster cluster =
      KafkaCluster.kraft(
              workspace.directory("cluster"),
              Voters.STATIC,
              TierConfig.join(
                  KafkaCluster.LIGHTWEIGHT_CONFIG,
                  TierConfig.prompt(2),
                  TierConfig.AIVEN,
                  TierConfig.directory(root),
                  List.of(
                      "rsm.config.chunk.size=262144",
                      // Apache drops a slower remote read, and starts over at the next fetch.
                      // On a busy machine, decrypting a segment takes more than its default 500 ms.
                      "remote.fetch.max.wait.ms=20000",
                      "remote.log.storage.manager.class.path="
                          + ApacheRelease.AIVEN_1_0_0.classPath())))
          .add(Roles.BROKER, 1, 2)
          .add(Roles.CONTROLLER, CONTROLLER);
  private final Clients clients = new Clients(cluster.bootstrap());

  @AfterEach
  void stop() {
    try (workspace;
        cluster) {
      clients.close();
    }
  }

  @ParameterizedTest(name = "compressed and encrypted: {0}")
  @ValueSource(booleans = {false, true})
  void brokersAreSwappedAndSwappedBack(boolean transformed) throws Exception {
    CompatibilityMatrix.sample(transformed);
    if (transformed) {
      compressAndEncrypt();
    }
    // The first broker tries to create the metadata topic before the second has registered.
    cluster.allowError("InvalidReplicationFactorException");
    // Apache refuses a batch while it becomes leader, and logs the next one in flight as an error.
    cluster.allowError("ReplicaManager .*\\norg.apache.kafka.*OutOfOrderSequenceException");
    cluster.format(CASTELLAN);
    cluster.start(APACHE_4_4, CONTROLLER);

    cluster.start(APACHE_4_4, 1, 2);
    TieredTopic topic = new TieredTopic(clients, "swapped", List.of(1, 2));
    extendAndCheck(topic);

    // Before it reports an orphan, Castellan writes a record that Apache never writes.
    Path orphan =
        root.resolve("swapped-%s/0/%020d-%s.log".formatted(topic.id(), 0, Uuid.randomUuid()));
    Files.write(orphan, new byte[1]);
    cluster.swap(2, CASTELLAN);
    topic.moveTo(2, 1);

    extendAndCheck(topic);
    topic.moveTo(1, 2);
    extendAndCheck(topic);
    // Apache's metadata thread waits for its own writes after it has deleted a topic's objects. If
    // it is stopped just then, it never learns that it leads no more, and hangs. So it goes first.
    checkNewReplica(APACHE_4_4, 2, 1);
    checkNewReplica(CASTELLAN, 1, 2);

    cluster.swap(1, CASTELLAN);
    topic.moveTo(1, 2);
    extendAndCheck(topic);
    assertTrue(Files.deleteIfExists(orphan), "an object without a record stays");
    // Castellan deletes some of what Apache has uploaded, and later Apache deletes the rest.
    topic.deleteBefore(4);
    Await.until(
        "the first segment to be deleted",
        Clients.TIMEOUT,
        () ->
            store.objects().keySet().stream()
                .noneMatch(key -> key.contains(topic.id() + "/0/" + "0".repeat(20))));

    for (int broker : List.of(2, 1)) {
      if (broker == 1) {
        // It has served remote reads, so Apache finds the files of its cache.
        cluster.kill(broker);
        Path cache = cluster.directory(broker).resolve("logs/remote-log-index-cache");
        try (Stream<Path> files = Files.walk(cache)) {
          assertTrue(files.anyMatch(Files::isRegularFile), "the cache is empty");
        }
        cluster.start(APACHE_4_4, broker);
      } else {
        cluster.swap(broker, APACHE_4_4);
      }
      topic.moveTo(broker, 3 - broker);
      assertEquals(4, topic.start());
      extendAndCheck(topic);
    }
    topic.deleteBefore(topic.end());
    store.awaitSegments(topic);
  }

  private void compressAndEncrypt() throws GeneralSecurityException, IOException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(2048);
    KeyPair keys = generator.generateKeyPair();
    Path publicKey = writePem("PUBLIC KEY", keys.getPublic());
    Path privateKey = writePem("PRIVATE KEY", keys.getPrivate());
    for (int broker : cluster.brokers()) {
      cluster.configure(
          broker,
          "rsm.config.compression.enabled=true",
          "rsm.config.encryption.enabled=true",
          "rsm.config.encryption.key.pair.id=only",
          "rsm.config.encryption.key.pairs=only",
          "rsm.config.encryption.key.pairs.only.public.key.file=" + publicKey,
          "rsm.config.encryption.key.pairs.only.private.key.file=" + privateKey);
    }
  }

  private Path writePem(String label, Key key) throws IOException {
    String body = Base64.getMimeEncoder().encodeToString(key.getEncoded());
    return Files.writeString(
        workspace.directory("key").resolve("key.pem"),
        "-----BEGIN " + label + "-----\n" + body + "\n-----END " + label + "-----\n");
  }

  /** Has the leader upload segments with an abort, and read the whole log through its indexes. */
  private void extendAndCheck(TieredTopic topic) {
    // Small records give the offset and time indexes entries.
    try (var producer = clients.newProducer("batch.size=3000")) {
      topic.write(clients.producer(), 4, RECORD_BYTES);
      topic.write(producer, 200, 500);
    }
    try (var producer = clients.newProducer("transactional.id=aborter")) {
      producer.initTransactions();
      producer.beginTransaction();
      topic.forget(topic.write(producer, 4, RECORD_BYTES));
      producer.abortTransaction();
    }
    topic.write(4);
    topic.awaitTiered();

    List<ConsumerRecord<byte[], byte[]>> records = topic.read(topic.start(), "read_committed");
    topic.assertRecords(topic.start(), records);
    for (int i = 0; i < records.size(); i += 50) {
      long time = records.get(i).timestamp();
      ConsumerRecord<byte[], byte[]> first =
          records.stream().filter(record -> record.timestamp() >= time).findFirst().orElseThrow();
      var found = topic.list(OffsetSpec.forTimestamp(time));
      // The abort marker, which consumers do not see, may be stamped as late as the next record.
      boolean isMarker =
          found.offset() == first.offset() - 1
              && found.timestamp() >= time
              && records.stream().noneMatch(record -> record.offset() == found.offset());
      assertEquals(isMarker ? first.offset() - 1 : first.offset(), found.offset());
      assertEquals(first.leaderEpoch(), found.leaderEpoch());
    }
    topic.assertReadable(records.get(100).offset());
  }

  /** Moves a partition to a broker that must build its state from the other's objects. */
  private void checkNewReplica(KafkaServer target, int from, int to) throws IOException {
    TieredTopic topic = new TieredTopic(clients, "to-" + target, List.of(from));
    RawRequests.startProducer(topic);
    topic.write(10);
    topic.awaitTiered();
    topic.alter("local.retention.bytes=-2");
    topic.moveTo(to);
    Await.until("the new leader", Clients.TIMEOUT, () -> topic.lastTiered() == 9);
    assertEquals(List.of(0L, 10L), List.of(topic.start(), topic.localStart()));
    // Apache 4.4 discards the producer snapshot that it has fetched, also its own.
    if (target == CASTELLAN) {
      RawRequests.assertProducerKnown(topic);
    }
    topic.write(3);
    store.awaitSegments(topic, 0, 4, 7, 10);
    topic.assertReadable(0);
    topic.delete();
    store.awaitSegments(topic);
  }
}
