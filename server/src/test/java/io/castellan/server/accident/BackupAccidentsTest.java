package io.castellan.server.accident;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.accident.CopySite.Command;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.http.AuthorizationHeader;
import io.castellan.server.lifecycle.Closer;
import io.castellan.testing.Await;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * The accidents of {@code castellan backup} and {@code restore}. Each test has topics of its own.
 */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class BackupAccidentsTest {
  private final Closer clusters = new Closer();
  private CopySite cluster;
  private Path store;

  @BeforeAll
  void start(@TempDir Path root) throws Exception {
    cluster = clusters.add(new CopySite(root, true, 1)).start();
  }

  @BeforeEach
  void newStore(@TempDir Path directory) {
    store = directory;
  }

  @AfterAll
  void stop() {
    clusters.close();
  }

  private Command backup(String options) {
    return new Command(
        "backup", "--to " + store + " --bootstrap-server " + cluster.bootstrap() + " " + options);
  }

  private Command restore(String options) {
    return new Command(
        "restore",
        "--from " + store + " --bootstrap-server " + cluster.bootstrap() + " " + options);
  }

  private Command verify() {
    return new Command("backup", "verify --from " + store);
  }

  private Path lastIn(String directory) throws IOException {
    try (var files = Files.list(store.resolve(directory))) {
      return store.relativize(files.max(Path::compareTo).orElseThrow());
    }
  }

  @Test
  void deletedTopicSurvivesLaterBackupsWithItsGroups() throws Exception {
    cluster.create("gone-1", "a", "b");
    cluster.create("gone-2");
    cluster.commit("gone-1", 1);
    backup("--topic gone.*").expect(0, "Backup 1 of");
    restore("").expect(1, "gone-1 has other data");
    cluster.write("gone-2", "x");
    cluster.delete("gone-1");
    backup("--topic gone.*").expect(0, "gone-1 is gone");

    restore("--dry-run").expect(1, "Topic gone-1 is left out", "gone-2 has other data");
    cluster.create("gone-1"); // As a consumer does by asking for it.
    restore("--topic gone-1").expect(0, "gone-1 was last backed up at", "Restored 1 topic");
    cluster.expectCommitted("gone-1", 1);
    Await.eventually(() -> cluster.write("gone-1", "c"));
    backup("--topic gone.*").expect(0, "gone-1 is new, although the name is not", "is complete");
    backup("--topic gone.* --forget gone1").expect(2, "--forget names gone1");
    cluster.delete("gone-1");
    cluster.create("gone-1", "z");
    Instant between = Instant.now();
    backup("--topic gone.*").expect(0, "Backup 4 of");
    restore("--as then.* --until " + between).expect(1, "Add --backup 3 for the old one");
    restore("--as new.* --backup 3").expect(0, "--backup 2 has the earlier one");
    restore("--as old.* --backup 2").expect(0);
    assertEquals(
        List.of("0a 1b 2c", "0a 1b", "0x"),
        List.of(
            cluster.read("new.gone-1"), cluster.read("old.gone-1"), cluster.read("new.gone-2")));
  }

  @Test
  void topicThatIsDeletedDuringABackupFailsNothing() throws Exception {
    cluster.create("brief-kept", "a");
    cluster.create("brief-gone");
    try (var producer = cluster.producer(Map.of("batch.size", 0))) {
      for (int i = 0; i < 100; i++) {
        producer.send(new ProducerRecord<>("brief-gone", "x".repeat(20_000)));
      }
    }
    Command running = backup("--topic brief-.* --throttle 0.05").await("Lag: ");
    cluster.delete("brief-gone");
    running.expect(0, "brief-gone is gone since the backup began", "1 topic and 1 deleted one");
  }

  @Test
  void restoresUpToATimeInsideABatch() throws Exception {
    cluster.create("timed");
    Instant time = Instant.now().minusSeconds(60);
    try (var producer = cluster.producer(Map.of("linger.ms", 10_000, "compression.type", "zstd"))) {
      Stream.of(-1, 0, 1, -1)
          .forEach(delta ->
              producer.send(
                  new ProducerRecord<>("timed", 0, time.toEpochMilli() + delta, "k", "v")));
    }
    cluster.commit("timed", 4);
    backup("--topic timed").expect(0);
    cluster.delete("timed");
    restore("--until " + time).expect(0, "Group timed gets later offsets");
    assertEquals("0v 1v", cluster.read("timed"));
    cluster.expectCommitted("timed", 2);
    restore("--until 2026-01-01T00:00").expect(2, "with its zone");
  }

  @Test
  void dryRunShowsNoLaterTimeAndWarnsAfterItsListing() throws Exception {
    cluster.create("previewed");
    cluster.set("previewed", "retention.ms", "-1");
    Instant time = Instant.parse("2020-01-01T00:00:00Z");
    try (var producer = cluster.producer(Map.of("transactional.id", "previewed"))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("previewed", 0, time.toEpochMilli(), "k", "v"));
      producer.commitTransaction();
    }
    var id = new TopicPartition("previewed", 0);
    var end = Map.of(id, OffsetSpec.latest());
    Await.eventually(
        () -> assertEquals(2, cluster.admin.listOffsets(end).partitionResult(id).get().offset()));
    cluster.commit("previewed", 1);
    backup("--topic previewed").expect(0);
    restore("--dry-run --as was.* --until " + time)
        .expect(0, "Topic was.previewed: 1 partition, 2 offsets", "with a lag of 1");
    restore("--dry-run --verbose --as was.* --until " + time)
        .expect(
            0,
            "offsets 0 to 1",
            "up to 2020-01-01 00:00:00 UTC",
            "was.previewed-0 at 1\nGroup previewed gets later offsets");
  }

  @Test
  void timeBeforeTheFirstBackupNamesWhatCouldLoseRecords() throws Exception {
    for (String topic : List.of("early-plain", "early-purged", "early-compacted")) {
      cluster.create(topic, "a", "b");
    }
    Instant time = Instant.now();
    cluster.deleteRecords("early-purged", 2);
    cluster.set("early-compacted", "cleanup.policy", "compact");
    Await.strictly(() -> System.currentTimeMillis() > time.toEpochMilli());
    backup("--topic early.*").expect(0);
    String options = "--as was.* --until " + time;
    restore(options + " --dry-run")
        .expect(0, "was.early-compacted is compacted", "was.early-purged lacks its first records");
    restore(options + " --exclude early-purged --topic-config cleanup.policy=delete")
        .expect(0, "Restored 2 topics");
  }

  @Test
  void earlierBackupReplacesALostManifestOnlyIfThatIsAccepted() throws Exception {
    cluster.create("listed", "a");
    backup("--topic listed").expect(0);
    cluster.write("listed", "b");
    backup("--topic listed").expect(0);
    Files.delete(store.resolve(lastIn("manifests")));
    Files.writeString(store.resolve(lastIn("manifests")), "damaged");
    restore("--as relisted").expect(1, "[backup:2]", "Nothing was restored");
    restore("--as relisted --backup 2").expect(1, "is damaged");
    restore("--as relisted --accept backup:2").expect(0, "Backup 1 of");
    assertEquals("0a", cluster.read("relisted"));
  }

  @Test
  void recordsThatNoBackupHasAreReported() throws Exception {
    cluster.create("short");
    backup("--topic short").expect(0);
    cluster.write("short", "a", "b", "c");
    cluster.deleteRecords("short", 2);
    backup("--topic short").expect(1, "deleted offsets 0 to 1");
    restore("--as partial").expect(1, "all the same, add --backup 2");
    backup("--topic short --skip-gaps").expect(0);
    cluster.deleteRecords("short", 3);
    backup("--topic short").expect(0);
    restore("--as before-purge --backup 3").expect(0);
    restore("--as after-purge").expect(0);
    Await.eventually(() -> cluster.write("after-purge", "d"));
    assertEquals(
        List.of("2c", "3d"), List.of(cluster.read("before-purge"), cluster.read("after-purge")));
  }

  @Test
  void backupWaitsForAnOpenTransactionOrNamesIt() throws Exception {
    cluster.create("held", "a");
    try (var producer = cluster.producer(Map.of("transactional.id", "held"))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("held", "b")).get();
      backup("--topic held --wait 1").expect(1, "An open transaction holds back offsets 1 to 1");
      Command waiting = backup("--topic held").await("Waiting for the open transactions");
      producer.commitTransaction();
      waiting.expect(0);
    }
    restore("--as released").expect(0);
    assertEquals("0a 1b", cluster.read("released"));
  }

  @Test
  void damagedObjectIsNamedAndTheRestoreResumes() throws Exception {
    cluster.create("damaged", "a");
    backup("--topic damaged").expect(0);
    cluster.write("damaged", "b");
    backup("--topic damaged").expect(0);
    Files.delete(store.resolve(lastIn("index")));
    for (Path object : List.of(lastIn("data/000000002"), lastIn("index"))) {
      byte[] intact = Files.readAllBytes(store.resolve(object));
      byte[] flipped = intact.clone();
      flipped[7] ^= 1; // A base offset, which the batch's own checksum leaves out.
      for (byte[] content : List.of(flipped, Arrays.copyOf(intact, 20))) {
        Files.write(store.resolve(object), content);
        verify().expect(1, object.toString());
        restore("--as repaired").expect(1, object.toString());
      }
      Files.delete(store.resolve(object));
      verify().expect(1, object.toString().replaceFirst("\\..*", ""), "is missing");
      Files.write(store.resolve(object), intact);
    }
    assertThrows(ExecutionException.class, () -> cluster.write("repaired", "x"));
    String leftover = "data/000000002/" + UUID.randomUUID();
    Files.createFile(store.resolve(leftover));
    verify().expect(0, "No backup here needs 1 data object", "Nothing is damaged");
    restore("--as repaired").expect(0);
    assertEquals("0a 1b", cluster.read("repaired"));
  }

  @Test
  void pruneKeepsEachTopicsLastBackupAndStatusShowsIt() throws Exception {
    cluster.create("kept-1", "a");
    cluster.create("kept-2", "x");
    String status = "status --from " + store;
    String prune = "prune --from " + store;
    new Command("backup", status + " --prometheus").expect(1, "castellan_backup_ok 0");
    backup("--topic kept.*").expect(0);
    backup("--topic kept.* --full").expect(0);
    cluster.write("kept-1", "b");
    backup("--topic kept-1").expect(0);
    for (String options : List.of("", " --keep-last 0", " --keep-within 30", " --keep-within 6m")) {
      new Command("backup", prune + options).expect(2, "--keep-");
    }
    new Command("backup", prune + " --keep-last 1 --dry-run")
        .expect(0, "Would remove 1 backup and 1 data object");
    verify().expect(0, "Backup 1 of");
    new Command("backup", prune + " --keep-last 1")
        .expect(0, "of topic kept-2", "Removed 1 backup and 1 data object");
    new Command("backup", status + " --max-age 1h --json")
        .expect(0, "\"topic\":\"kept-2\",\"ok\":true,\"backup\":2,");
    new Command("backup", status + " --prometheus")
        .expect(0, "castellan_backup_last_good_timestamp_seconds{topic=\"kept-1\"} 1");
    new Command("backup", status + " --topic kept-3").expect(1, "no good backup");
    Await.eventually(() -> new Command("backup", status + " --max-age 1s").expect(1, "too old"));
    try (Stream<Path> files = Files.walk(store)) {
      for (Path file : files.skip(1).toList()) {
        assertTrue(
            PosixFilePermissions.toString(Files.getPosixFilePermissions(file)).endsWith("------"),
            file::toString);
      }
    }
    restore("--as pruned.*").expect(0);
    assertEquals(
        List.of("0a 1b", "0x"),
        List.of(cluster.read("pruned.kept-1"), cluster.read("pruned.kept-2")));
  }

  @Test
  void overlappingBackupsOfOtherTopicsRestoreTogetherWithTheirGroups() throws Exception {
    cluster.create("job-quick", "a");
    cluster.create("job-slow", "x");
    cluster.commit("job-quick", 1);
    cluster.commit("job-slow", 1);
    backup("--topic job-.*").expect(0);
    cluster.write("job-quick", "b");
    cluster.commit("job-quick", 2);
    try (var producer = cluster.producer(Map.of("transactional.id", "job"))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("job-slow", "y")).get();
      Command slow = backup("--topic job-slow");
      slow.await("Waiting for the open transactions");
      backup("--topic job-quick").expect(0, "Backup 2 of");
      producer.commitTransaction();
      slow.expect(0, "Backup 3 of");
    }
    cluster.delete("job-quick");
    cluster.delete("job-slow");
    restore("--topic job-quick --dry-run --verbose").expect(0, "job-quick-0 at 2");
    restore("").expect(0, "Topic job-slow is only as of");
    assertEquals(
        List.of("0a 1b", "0x 1y"), List.of(cluster.read("job-quick"), cluster.read("job-slow")));
    cluster.expectCommitted("job-quick", 1); // It may have written to the other topic.
    cluster.expectCommitted("job-slow", 1);
  }

  @Test
  void mistakenLocationsAreRefusedWithoutShowingSecrets() throws Exception {
    cluster.create("any");
    restore("").expect(1, "no finished backup");
    verify().expect(1, "no finished backup");
    backup("--to " + store.resolve("unmounted")).expect(1, "Create or mount it");
    backup("--topic typo").expect(1, "no topic typo");
    for (String option :
        List.of(
            "--to s3://key:hunter2@bucket", "--amqp http://user:hunter2@" + cluster.bootstrap())) {
      assertFalse(backup(option).expect(2).toString().contains("hunter2"));
    }
  }

  @Test
  void bringsBackSchemasDefinitionsAndZnodes(@TempDir Path root) throws Exception {
    try (CopySite old = new CopySite(root.resolve("old"), false, 1);
        CopySite fresh = new CopySite(root.resolve("fresh"), false, 1);
        Closer sessions = new Closer()) {
      SchemaWorkload oldSchemas = new SchemaWorkload(old.site, Layouts.withAmqp(old.brokers));
      SchemaWorkload schemas = new SchemaWorkload(fresh.site, Layouts.withAmqp(fresh.brokers));
      ZooKeeper before = sessions.add(session(old.start()));
      ZooKeeper after = sessions.add(session(fresh.start()));
      Ledger ledger = new Ledger();
      Await.eventually(() -> oldSchemas.write(ledger, 0));
      Await.eventually(() -> assertEquals(201, manage(old, "PUT", "queues/%2F/jobs")));
      before.create("/queue", new byte[] {1}, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
      for (int i = 0; i < 5; i++) {
        before.delete(enqueue(before), -1);
      }
      String item = enqueue(before);
      before.create("/lock", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
      old.create("left-out");
      old.create("shared-stream");
      for (String stream : List.of("own-stream", "shared-stream")) {
        assertEquals(201, manage(old, "PUT", "queues/%2F/" + stream));
        old.write(stream, "a");
      }

      backup(everything(old)).expect(1, "Cannot copy znode /queue", "zookeeper.digest");
      String login =
          " --command-config "
              + Files.writeString(root.resolve("client.properties"), "zookeeper.digest=app:secret");
      backup(everything(old) + login).expect(0);
      backup("").expect(1, "has the backups of cluster");
      Await.eventually(() -> assertEquals(Map.of(), schemas.read()));
      Await.eventually(() -> assertEquals(404, manage(fresh, "GET", "queues/%2F/jobs")));

      restore(everything(fresh) + login + " --exclude left-out").expect(0);

      Await.eventually(() -> assertEquals(oldSchemas.read(), schemas.read()));
      Await.eventually(() -> schemas.write(ledger, 0));
      assertTrue(schemas.read().entrySet().containsAll(ledger.acknowledged().entrySet()));
      fresh.set("_schemas", TopicConfig.COPY_KEY, "elsewhere");
      Await.eventually(() ->
          assertTrue(
              assertThrows(AssertionError.class, () -> schemas.write(ledger, 0))
                  .toString()
                  .contains("is read-only until")));
      assertEquals(200, manage(fresh, "GET", "queues/%2F/jobs"));
      assertEquals("0a", fresh.read("own-stream"));
      assertEquals(204, manage(fresh, "DELETE", "queues/%2F/shared-stream"));
      assertEquals(204, manage(fresh, "DELETE", "queues/%2F/own-stream"));
      Await.eventually(() ->
          assertEquals(
              Set.of("_schemas", "shared-stream"), fresh.admin.listTopics().names().get()));
      assertEquals(before.getACL("/queue", null), after.getACL("/queue", null));
      assertEquals(1, after.getData("/queue", false, null)[0]);
      assertEquals(before.getChildren("/queue", false), after.getChildren("/queue", false));
      assertTrue(enqueue(after).compareTo(item) > 0);
      assertNull(after.exists("/lock", false));
      assertNull(after.exists("/kafka/brokers/topics/left-out", false));
    }
  }

  private static String everything(CopySite site) {
    return "--bootstrap-server %s --zookeeper 127.0.0.1:%d --amqp http://127.0.0.1:%d"
        .formatted(
            site.bootstrap(),
            site.site.machines.get(0).port("client"),
            site.brokers.get(0).port("http"));
  }

  private static ZooKeeper session(CopySite site) throws IOException {
    ZooKeeper session =
        new ZooKeeper(Layouts.HOST + site.site.machines.get(0).port("client"), 30_000, event -> {});
    session.addAuthInfo("digest", "app:secret".getBytes(UTF_8));
    return session;
  }

  private static String enqueue(ZooKeeper session) throws Exception {
    return session.create(
        "/queue/item-", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT_SEQUENTIAL);
  }

  private static int manage(CopySite site, String method, String path) throws Exception {
    var request =
        HttpRequest.newBuilder(
                URI.create(
                    "http://" + Layouts.HOST + site.brokers.get(0).port("http") + "/api/" + path))
            .version(HttpClient.Version.HTTP_1_1)
            .header("Authorization", AuthorizationHeader.basic("guest:guest"))
            .header("Content-Type", "application/json")
            .method(
                method,
                HttpRequest.BodyPublishers.ofString(
                    "{\"durable\":true,\"arguments\":{\"x-queue-type\":\"%s\"}}"
                        .formatted(path.endsWith("stream") ? "stream" : "classic")));
    return HttpClient.newHttpClient()
        .send(request.build(), HttpResponse.BodyHandlers.discarding())
        .statusCode();
  }
}
