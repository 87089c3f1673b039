package io.castellan.server.accident;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.accident.CopySite.Command;
import io.castellan.server.lifecycle.Closer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The accidents of {@code castellan mirror}. Each test has topics of its own. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MirrorAccidentsTest {
  private final Closer clusters = new Closer();
  private final List<Command> commands = new ArrayList<>();
  private CopySite source;
  private CopySite target;

  @BeforeAll
  void start(@TempDir Path root) throws Exception {
    source = clusters.add(new CopySite(root.resolve("source"), false, 1));
    source.brokers.get(0).config.put("log.retention.ms", "-1");
    source.start();
    target = clusters.add(new CopySite(root.resolve("target"), true, 2)).start();
  }

  @AfterEach
  void killCommands() {
    commands.forEach(Command::close);
  }

  @AfterAll
  void stop() {
    clusters.close();
  }

  private Command run(String options) {
    commands.add(
        new Command(
            "mirror", options + " --from " + source.bootstrap() + " --to " + target.bootstrap()));
    return commands.get(commands.size() - 1);
  }

  private Command mirror(String topics) {
    return run("--interval 0.2 --replication-factor 2 --topic " + topics);
  }

  @Test
  void followsTopicsPartitionsAndConfigsButNoDeletion() throws Exception {
    Command mirror = mirror("new-.*").await("Waiting for one");
    source.create("new-1", "a", "b");
    target.expect("new-1", "0a 1b");
    target.expectConfig("new-1", "retention.ms", "-1");
    source.admin.createPartitions(Map.of("new-1", NewPartitions.increaseTo(3))).all().get();
    Await.eventually(() -> run("status --topic new-1").expect(0, "3 partitions"));

    source.set("new-1", "retention.ms", "1");
    source.set("new-1", "cleanup.policy", "compact,delete");
    source.deleteRecords("new-1", 2);
    source.set("new-1", "segment.ms", "99999999");
    target.expectConfig("new-1", "segment.ms", "99999999");
    mirror.await("keeps retention.ms=-1", "keeps cleanup.policy=delete");
    source.delete("new-1");
    mirror.await("Its copy stays");
    source.create("new-1", "x", "y", "z");
    mirror.await("it was recreated");
    target.expectConfig("new-1", "retention.ms", "-1");
    assertEquals("0a 1b", target.read("new-1"));
    run("promote --wait 0 --topic new-1").expect(1, "but the source has");

    target.admin.deleteTopics(List.of("new-1")).all().get();
    target.expect("new-1", "0x 1y 2z");
  }

  @Test
  void refusesProducersUntilItHasCaughtUpAndIsPromoted() throws Exception {
    source.create("txn", "a");
    Command mirror = mirror("txn");
    target.expect("txn", "0a");
    try (var early = target.producer(Map.of("transactional.id", "early"));
        var late = source.producer(Map.of("transactional.id", "late"))) {
      early.initTransactions();
      early.beginTransaction();
      assertTrue(
          assertThrows(
                  ExecutionException.class,
                  () -> early.send(new ProducerRecord<>("txn", "x")).get())
              .toString()
              .contains("castellan mirror promote"));
      early.abortTransaction();
      late.initTransactions();
      late.beginTransaction();
      late.send(new ProducerRecord<>("txn", "b")).get();
      source.write("txn", "c");
      run("promote --wait 0 --topic txn")
          .expect(
              1,
              "txn-0 lacks offsets 1 to 2. A transaction is open at offset 1.",
              "Nothing was promoted");
      late.abortTransaction();
    }
    run("promote --wait 60 --topic txn").expect(0, "Promoted 1 topic");
    mirror.expect(0, "All mirrored topics have been promoted");
    Await.eventually(() -> target.write("txn", "d"));
    assertEquals("0a 2c 4d", target.read("txn"));
    mirror("txn").expect(1, "has been promoted");
  }

  @Test
  void forcedPromotionSaysWhatIsMissingAndLeavesNoGroupBeyondTheEnd() throws Exception {
    source.create("forced", "a");
    source.create("orphan", "a");
    mirror("forced,orphan");
    target.expect("forced", "0a");
    target.expect("orphan", "0a");
    killCommands();
    source.write("forced", "b", "c");
    source.commit("forced", 3);
    run("promote --force --topic forced").expect(0, "forced-0 lacks offsets 1 to 2");
    target.expectCommitted("forced", 1);

    target.commit("orphan", 9);
    Command mirror = mirror("forced,orphan").await("Following");
    source.brokers.get(0).stop();
    try {
      run("promote --force --topic orphan")
          .expect(0, "orphan-0 lacks whatever the source has from offset 1 on");
      mirror.expect(0, "All mirrored topics have been promoted");
    } finally {
      source.start();
    }
    target.expectCommitted("orphan", 1);
  }

  @Test
  void positionsWaitForOutputBehindAnotherProducersTransaction() throws Exception {
    for (String topic :
        List.of("held-in", "held-out", "held-changelog", "held-offsets", "held-own")) {
      source.create(topic, "a");
    }
    source.set("held-offsets", "cleanup.policy", "compact");
    source.commit("held-in", 1);
    Command mirror = mirror("held-.* --positions held-own");
    target.expectCommitted("held-in", 1);
    List<String> positions = List.of("held-changelog", "held-offsets", "held-own");
    try (var other = source.producer(Map.of("transactional.id", "held"))) {
      other.initTransactions();
      other.beginTransaction();
      other.send(new ProducerRecord<>("held-out", "open")).get();
      source.write("held-in", "b");
      source.write("held-out", "b");
      for (String topic : positions) {
        source.write(topic, "b");
      }
      source.commit("held-in", 2);
      source.commit("held-own", 1);
      mirror.await(
          "Groups' offsets wait until",
          "Changelogs wait until topic held-out",
          "Topics with offsets wait");
      target.expect("held-in", "0a 1b");
      target.expectCommitted("held-own", 0);
      target.expectCommitted("held-in", 1);
      for (String topic : positions) {
        assertEquals("0a", target.read(topic));
      }
      run("status --topic held-.*").expect(1, "These groups wait for records of");
      run("promote --force --topic held-own,held-offsets")
          .expect(
              0, "stay behind the source", "The target lacks records of held-changelog, held-out.");
      target.expectCommitted("held-own", 0);
      other.commitTransaction();
    }
    target.expect("held-changelog", "0a 1b");
    target.expectCommitted("held-in", 2);

    killCommands();
    source.write("held-in", "c");
    source.write("held-out", "c");
    source.commit("held-in", 3);
    mirror("held-in");
    target.expectCommitted("held-in", 3);
    run("promote --accept records:held-out --topic held-in,held-out,held-changelog")
        .expect(0, "The target lacks records of held-out.", "do not write them again: held-in.");
  }

  @Test
  void deletedOrRecreatedTopicHoldsUpNoOtherAndLendsItsCopyNoOffset() throws Exception {
    for (String topic : List.of("life-kept", "life-gone", "life-again")) {
      source.create(topic, "a", "b");
    }
    source.commit("life-again", 2);
    Command mirror = mirror("life-.*");
    target.expectCommitted("life-again", 2);
    source.delete("life-gone");
    source.delete("life-again");
    source.create("life-again", "x");
    source.commit("life-again", 1);
    source.write("life-kept", "c");
    source.commit("life-kept", 3);
    target.expectCommitted("life-kept", 3);
    target.expectCommitted("life-again", 2);
    mirror.await("Delete the target's topic");
    run("promote --wait 0 --topic life-.*")
        .expect(1, "Delete the target's topic", "[topic:life-gone]");

    target.admin.deleteTopics(List.of("life-again")).all().get();
    target.expect("life-again", "0x");
    run("promote --wait 60 --topic life-.* --accept topic:life-gone")
        .expect(0, "Promoted 3 topics");
    target.expectCommitted("life-again", 1);
  }

  @Test
  void manyPartitionsAreSummedUpByTopic() throws Exception {
    source.create("wide");
    source.admin.createPartitions(Map.of("wide", NewPartitions.increaseTo(6))).all().get();
    mirror("wide");
    Await.eventually(() -> run("status --topic wide").expect(0, "6 partitions"));
    killCommands();
    String lost =
        " --topic wide --to " + target.bootstrap() + " --from " + Layouts.HOST + FreePorts.free();
    new Command("mirror status --verbose", lost).expect(1, "wide-5 lacks whatever");
    String summary =
        new Command("mirror promote --force", lost)
            .expect(0, "has 5 further differences")
            .toString();
    assertEquals(1, summary.lines().filter(line -> line.contains("wide-")).count(), summary);
  }

  @Test
  void followsAResetButLeavesAGroupThatHasMoved() throws Exception {
    source.create("groups", "a", "b", "c");
    source.commit("groups", 2);
    Command mirror = mirror("groups");
    target.expectCommitted("groups", 2);
    source.commit("groups", 1);
    target.expectCommitted("groups", 1);
    target.commit("groups", 3);
    mirror.await("is further in the target");
    target.expectCommitted("groups", 3);

    String promote = "promote --wait 0 --topic groups";
    run(promote).expect(1, "Delete the wrong offsets");
    target.commit("groups", 1);
    try (Closer members = new Closer()) {
      members.add(target.join("groups"));
      source.commit("groups", 2);
      run(promote).expect(1, "has members in the target");
      members.add(source.join("groups"));
      run(promote).expect(1, "still has members in the source");
    }
    run(promote + " --wait 60").expect(0);
    target.expectCommitted("groups", 2);
  }

  @Test
  void retentionThatOvertakesTheCopyStopsOnlyThatPartition() throws Exception {
    source.create("overtaken", "a", "b", "c");
    source.deleteRecords("overtaken", 2);
    source.create("expired", "a", "b");
    source.deleteRecords("expired", 2);
    mirror("overtaken,expired");
    Await.eventually(() -> run("status --topic overtaken,expired").expect(0));
    killCommands();
    source.write("overtaken", "d", "e", "f");
    source.deleteRecords("overtaken", 5);
    source.write("expired", "c");
    String metrics = Layouts.HOST + FreePorts.free();
    mirror("overtaken,expired --metrics " + metrics)
        .await("overtaken-0 is stopped", "deleted offsets 3 to 4", "--skip-gaps");
    target.expect("expired", "2c");
    assertEquals("2c", target.read("overtaken"));
    Await.eventually(() -> {
      try (var body = URI.create("http://" + metrics + "/metrics").toURL().openStream()) {
        String text = new String(body.readAllBytes(), UTF_8);
        assertTrue(
            text.matches("(?s).*castellan_mirror_lag.topic=.overtaken\\S* 3.*")
                && text.matches("(?s).*castellan_mirror_partitions.state=.stopped\\S* 1.*"),
            text);
      }
    });
    killCommands();
    mirror("overtaken --skip-gaps");
    target.expect("overtaken", "2c 5f");
  }

  @Test
  void truncatedSourceStopsThePartitionEvenIfItHasGrownAgain() throws Exception {
    source.create("cut", "a");
    Machine broker = source.brokers.get(0);
    Path segment = broker.volumes.get(0).path().resolve("cut-0/00000000000000000000.log");
    byte[] older = Files.readAllBytes(segment);
    source.write("cut", "b");
    Command mirror = mirror("cut");
    target.expect("cut", "0a 1b");
    broker.stop();
    Files.write(segment, older);
    source.start();
    mirror.await("the source ends at offset 1 and the copy at 2");
    source.write("cut", "x", "y");
    mirror("cut").await("another record at offset 1");
    assertEquals("0a 1b", target.read("cut"));
  }

  @Test
  void twoMirrorsAtOnceCopyEachRecordOnce() throws Exception {
    source.create("twice");
    mirror("twice").await("Following");
    target.expect("twice", "");
    mirror("twice").await("Following");
    for (int i = 0; i < 20; i++) {
      source.write("twice", "v" + i);
    }
    target.expect("twice", source.read("twice"));
  }

  @Test
  void idleCopyThatIsLostIsMadeAgain() throws Exception {
    source.create("idle", "a");
    mirror("idle");
    target.expect("idle", "0a");
    var lost = target.brokers.get(0).broker().logCluster().topicId("idle");
    target.admin.deleteTopics(List.of("idle")).all().get();
    for (Machine broker : target.brokers) {
      Await.eventually(() -> assertNotEquals(lost, broker.broker().logCluster().topicId("idle")));
    }
    target.expect("idle", "0a");
  }

  @Test
  void targetWithOtherDataIsRefused() throws Exception {
    source.create("taken", "a", "b");
    target.create("taken", "x");
    Await.eventually(() -> mirror("taken --use-empty-topics").expect(1, "has other data"));
    target.write("taken", "y");
    assertEquals("0x 1y", target.read("taken"));

    source.create("prepared", "a");
    target.create("prepared");
    mirror("prepared").expect(1, "--use-empty-topics");
    mirror("prepared --use-empty-topics");
    target.expect("prepared", "0a");
  }

  @Test
  void mistakenArgumentsAreNamed() throws Exception {
    new Command("mirror", "--from " + source.bootstrap() + " --to " + source.bootstrap())
        .expect(2, "the same cluster");
    new Command(
            "mirror", "--from " + source.bootstrap() + " --to " + Layouts.HOST + FreePorts.free())
        .expect(1, "Check --to");
    mirror("*").expect(2, "regular expression");
    mirror("t --throttle 50000000").expect(2, "MiB/s");
    mirror("t --topic-config retention.ms=week").expect(2, "retention.ms");
    run("promote --topic typo").expect(1, "no mirrored topic typo");
  }
}
