package io.castellan.server.amqp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.health.HealthSource;
import io.castellan.server.logging.LoggerCapture;
import io.castellan.server.logs.RecordLog;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A start reads a snapshot instead of the backlog, and a bad snapshot costs no message. */
@Tag("slow")
class ShardRestartTest {
  private static final int BODY_BYTES = 128 << 10;

  /** This many messages fill a segment that the broker is willing to roll. */
  private static final int BATCH = 9;

  private AmqpTestCluster cluster;
  private FaultyDisk disk;
  private ShardId shard = ShardId.NONE;
  private int published;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    cluster =
        new AmqpTestCluster(
            directory,
            0,
            Map.of(),
            Map.of(
                "log.flush.offset.checkpoint.interval.ms",
                "3600000",
                "log.flush.start.offset.checkpoint.interval.ms",
                "3600000"));
    disk = cluster.startOnFaultyDisk(0);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "quorum"})
  void noBacklogIsReadAfterAKillOrAStop(String type) throws Exception {
    fill(type);
    // The next snapshot is then one of the whole log, and a running node writes it.
    cluster.stopApp(0);
    Files.delete(snapshot(0));
    cluster.start(0);
    Await.until(
        "a snapshot and a recovery point",
        () -> Files.exists(snapshot(0)) && recoveryPoint() >= published);
    publish(1);
    cluster.crash(0);
    Files.deleteIfExists(cluster.logDir(0).resolve(".kafka_cleanshutdown"));
    assertFalse(startReadsBacklog(0, disk));

    publish(BATCH);
    cluster.stop(0);
    assertFalse(startReadsBacklog(0, disk));
    assertAllBut(-1);
    Await.strictly("the snapshot of an empty queue to go", () -> Files.notExists(snapshot(0)));
  }

  @Test
  void aFollowerStartsFromItsOwnSnapshot() throws Exception {
    fill("classic");
    FaultyDisk second = cluster.startOnFaultyDisk(1);
    RecordLog replica = cluster.broker(1).logCluster().log(shard.topic(), shard.partition());
    Await.until(
        "a second replica", () -> requireNonNull(replica.state()).committedOffset() >= published);
    cluster.stopApp(1);
    Files.deleteIfExists(snapshot(1));
    assertTrue(startReadsBacklog(1, second));
    cluster.stopApp(1);
    assertFalse(startReadsBacklog(1, second));
    assertAllBut(-1);
  }

  @Test
  void aSnapshotThatIsDamagedOrOldCostsAReplay() throws Exception {
    fill("classic");
    cluster.stopApp(0);
    byte[] old = Files.readAllBytes(snapshot(0));
    cluster.start(0);
    publish(BATCH);
    cluster.stopApp(0);
    byte[] intact = Files.readAllBytes(snapshot(0));
    byte[] flipped = intact.clone();
    flipped[intact.length - 14] ^= 1;
    // The old one is what a rollback to a release without snapshots leaves.
    for (byte[] bad :
        List.of(flipped, Arrays.copyOf(intact, intact.length - 8), new byte[0], old)) {
      Files.write(snapshot(0), bad);
      try (var log = new LoggerCapture("io.castellan.server.amqp.shard.ShardSnapshotter")) {
        assertTrue(startReadsBacklog(0, disk));
        String said = log.lines().toString();
        assertEquals(
            Arrays.mismatch(bad, intact) == bad.length,
            said.contains("castellan.queues is truncated"),
            said);
      }
      assertEquals(published, count());
      cluster.stopApp(0);
    }
    assertFalse(startReadsBacklog(0, disk));
    assertAllBut(-1);
  }

  @Test
  void theSnapshotOfAnotherClusterWithTheSameOffsetsIsNotUsed(@TempDir Path other)
      throws Exception {
    fill("classic");
    cluster.close();
    byte[] foreign = Files.readAllBytes(snapshot(0));
    published = 0;
    start(other);
    fill("classic");
    cluster.stopApp(0);
    Files.write(snapshot(0), foreign);
    for (Path segment : segments()) {
      Files.setLastModifiedTime(segment, FileTime.fromMillis(1000));
    }
    assertTrue(startReadsBacklog(0, disk));
    assertAllBut(-1);
  }

  @Test
  void damageUnderASnapshotIsFoundByTheDeliveryAndLosesOneMessage() throws Exception {
    fill("classic");
    cluster.stop(0);
    Path first = segments().get(0);
    FileTime written = Files.getLastModifiedTime(first);
    damage(first, 3);
    Files.setLastModifiedTime(first, written);
    assertFalse(startReadsBacklog(0, disk));
    assertAllBut(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSegmentThatIsPutBackBringsItsMessagesBack(boolean deleted) throws Exception {
    fill("classic");
    cluster.stop(0);
    Path first = segments().get(0);
    byte[] backup = Files.readAllBytes(first);
    FileTime written = Files.getLastModifiedTime(first);
    Path checkpoint = cluster.logDir(0).resolve("log-start-offset-checkpoint");
    if (deleted) {
      Files.delete(first);
    } else {
      damage(first, 3);
    }
    cluster.start(0);
    assertEquals(published - (deleted ? BATCH : 1), count());
    publish(BATCH);
    cluster.stop(0);
    Files.setLastModifiedTime(Files.write(first, backup), written);
    Files.deleteIfExists(checkpoint);
    cluster.start(0);
    assertAllBut(-1);
  }

  @Test
  void aNodeIsNotReadyWhileItLoadsQueuesAndNoQueueWaitsForAWrite() throws Exception {
    fill("classic");
    cluster.stopApp(0);
    disk.hangWhen(operation -> operation.path().endsWith("castellan.queues") && isRead(operation));
    cluster.start(0);
    HealthSource health = cluster.server(0).management().health();
    assertEquals("this node is loading the queues of " + shard, health.reasonNotReady());
    disk.heal();
    assertEquals(published, count());
    assertNull(health.reasonNotReady());

    disk.clearOperations();
    disk.hangWhen(ShardRestartTest::isSnapshotWrite);
    publish(BATCH);
    Await.strictly("a write", () -> disk.count(ShardRestartTest::isSnapshotWrite) > 0);
    publish(1);
    assertAllBut(-1);
  }

  private static boolean isRead(SimulatedFileOperation operation) {
    return operation.kind() == SimulatedFileOperation.Kind.READ;
  }

  private static boolean isSnapshotWrite(SimulatedFileOperation operation) {
    return operation.path().endsWith("castellan.queues.tmp");
  }

  /** Declares the queue, and fills two segments. */
  private void fill(String type) throws Exception {
    try (Connection connection = cluster.connect(0)) {
      connection
          .createChannel()
          .queueDeclare("q", true, false, false, Map.of("x-queue-type", type));
    }
    shard = requireNonNull(cluster.server(0).broker().definitions().queue("/", "q")).shard();
    for (int files : List.of(2, 3)) {
      publish(BATCH);
      cluster.broker(0).logCluster().log(shard.topic(), shard.partition()).roll();
      Await.strictly("a new segment", () -> segments().size() == files);
    }
  }

  private void publish(int count) throws Exception {
    try (Connection connection = cluster.connect(0)) {
      Channel channel = connection.createChannel();
      channel.confirmSelect();
      for (int i = 0; i < count; i++) {
        byte[] body = Arrays.copyOf(label(published++).getBytes(ISO_8859_1), BODY_BYTES);
        channel.basicPublish("", "q", MessageProperties.PERSISTENT_BASIC, body);
        channel.waitForConfirmsOrDie(60_000);
      }
    }
  }

  private static String label(int number) {
    return "<message " + number + ">";
  }

  private static void damage(Path segment, int number) throws IOException {
    String intact = Files.readString(segment, ISO_8859_1);
    Files.writeString(segment, intact.replace(label(number), label(number + 1)), ISO_8859_1);
  }

  private Path snapshot(int node) {
    return cluster.logDir(node).resolve(shard + "/castellan.queues");
  }

  private long recoveryPoint() throws IOException {
    String prefix = shard.topic() + " " + shard.partition() + " ";
    return Files.readAllLines(cluster.logDir(0).resolve("recovery-point-offset-checkpoint"))
        .stream()
        .filter(line -> line.startsWith(prefix))
        .mapToLong(line -> Long.parseLong(line.substring(prefix.length())))
        .sum();
  }

  private List<Path> segments() throws IOException {
    try (Stream<Path> files = Files.list(cluster.logDir(0).resolve(shard.toString()))) {
      return files.filter(file -> file.toString().endsWith(".log")).sorted().toList();
    }
  }

  /** Starts a node, and returns whether it reads a segment's worth of the queue's log. */
  private boolean startReadsBacklog(int node, FaultyDisk itsDisk) throws Exception {
    itsDisk.clearOperations();
    cluster.start(node);
    HealthSource health = cluster.server(node).management().health();
    Await.eventually(() -> assertNull(health.reasonNotInSync()));
    long bytes =
        itsDisk.operations().stream()
            .filter(ShardRestartTest::isRead)
            .filter(read -> read.path().toString().matches(".*/" + shard + "/\\d+\\.log"))
            .mapToLong(SimulatedFileOperation::bytes)
            .sum();
    return bytes >= BATCH * BODY_BYTES;
  }

  private int count() throws Exception {
    try (Connection connection = cluster.connect(0)) {
      return (int) connection.createChannel().messageCount("q");
    }
  }

  private void assertAllBut(int lost) throws Exception {
    List<String> labels = new ArrayList<>();
    try (Connection connection = cluster.connect(0)) {
      Channel channel = connection.createChannel();
      for (GetResponse got; (got = channel.basicGet("q", true)) != null; ) {
        labels.add(new String(got.getBody(), ISO_8859_1).trim());
      }
    }
    assertEquals(
        IntStream.range(0, published)
            .filter(i -> i != lost)
            .mapToObj(ShardRestartTest::label)
            .toList(),
        labels);
  }
}
