package io.castellan.server.kafka.sharehost;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.log.LogSlice;
import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.share.Acknowledgement;
import io.castellan.server.kafka.share.AcquireWish;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.share.ShareSettings;
import io.castellan.server.kafka.share.ShareSettings.Reset;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests share fetches and acknowledgements across leader epoch changes, and the waking of delayed
 * fetches.
 */
class ShareLeadersTest {
  private static final ShareKey KEY = new ShareKey("g", LedPartitions.TOPIC_ID, 0);
  private static final byte ACCEPT = 1;
  private static final byte RELEASE = 2;
  private static final int MAX_LOCKS = 100;

  @TempDir Path dir;
  private LedPartitions broker;
  private ShareLeaders leaders;
  private volatile Reset reset = new Reset.Earliest();

  @BeforeEach
  void start() {
    broker = new LedPartitions(dir);
    leaders =
        new ShareLeaders(
            LedPartitions.lanes("share"),
            new FreshState(),
            (key, from, records, done) -> done.run(),
            group -> new ShareSettings(60_000, MAX_LOCKS, 5, true, false, reset));
  }

  @AfterEach
  void stop() {
    leaders.close();
    broker.close();
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  private ShareReading fetch(PartitionProxy partition, String memberId, ShareWake wake)
      throws Exception {
    CompletableFuture<ShareReading> found = new CompletableFuture<>();
    fetch(partition, memberId, wake, found::complete);
    return await(found);
  }

  private void fetch(
      PartitionProxy partition, String memberId, ShareWake wake, Consumer<ShareReading> found) {
    leaders.fetch(
        KEY,
        partition,
        new AcquireWish(memberId, MAX_LOCKS, 10, true),
        100_000,
        wake,
        reading -> {
          LogSlice slice = reading.slice();
          if (slice != null) {
            slice.release();
          }
          found.accept(reading);
        });
  }

  /** Fetches for a member and returns the number of acquired records. */
  private long fetch(PartitionProxy partition, String memberId) throws Exception {
    return fetch(partition, memberId, new ShareWake(() -> {})).count();
  }

  private ErrorCode say(PartitionProxy partition, String memberId, long offset, byte what)
      throws Exception {
    ErrorCode outcome =
        say(partition, memberId, List.of(new Acknowledgement(offset, offset, List.of(what))));
    // waits until the lane has finished the follow-up work
    say(partition, memberId, List.of());
    return outcome;
  }

  private ErrorCode say(PartitionProxy partition, String memberId, List<Acknowledgement> all)
      throws Exception {
    CompletableFuture<ErrorCode> outcome = new CompletableFuture<>();
    leaders.acknowledge(KEY, partition, memberId, all, outcome::complete);
    return await(outcome);
  }

  @Test
  void reloadsStateWhenLeaderEpochSkips() throws Exception {
    PartitionProxy partition = broker.lead(0, 1);
    LedPartitions.append(partition);
    assertEquals(1, fetch(partition, "a"));

    broker.lead(0, 3);

    // acquisitions are not persisted, so the record is available again
    assertEquals(1, fetch(partition, "a"));
    assertEquals(0, fetch(partition, "b"));
  }

  @Test
  void membersKeepAcquiredRecordsWhenFollowerStops() throws Exception {
    PartitionProxy partition = broker.lead(0, 1);
    LedPartitions.append(partition);
    assertEquals(1, fetch(partition, "a"));

    broker.lead(0, 2); // the leader epoch rises when the controller changes the ISR
    assertEquals(0, fetch(partition, "b"));
    broker.lead(0, 3);

    assertEquals(ErrorCode.NONE, say(partition, "a", 0, ACCEPT));
    assertEquals(0, fetch(partition, "b"));
  }

  @Test
  void returnsStorageErrorWhenStartOffsetLookupHitsCorruptRecord() throws Exception {
    reset = new Reset.Since(Duration.ofDays(100_000));
    PartitionProxy partition = broker.lead(0, 1);
    LedPartitions.append(partition);
    try (FileChannel file = FileChannel.open(broker.firstSegment(0), StandardOpenOption.WRITE)) {
      int headerBytes = 61;
      file.write(ByteBuffer.wrap(new byte[] {-1, -1, -1, -1, -1, -1}), headerBytes);
    }

    for (int attempt = 0; attempt < 2; attempt++) {
      ShareReading reading = fetch(partition, "a", new ShareWake(() -> {}));
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, reading.error());
    }
  }

  /** The first member may have been satisfied by other partitions. */
  @Test
  void wakesNextWaiterWhenFirstDoesNotFetch() throws Exception {
    PartitionProxy partition = broker.lead(0, 1);
    LedPartitions.append(partition);
    assertEquals(1, fetch(partition, "a"));
    CompletableFuture<String> first = new CompletableFuture<>();
    CompletableFuture<String> second = new CompletableFuture<>();
    fetch(partition, "b", new ShareWake(() -> first.complete("b")));
    fetch(partition, "c", new ShareWake(() -> second.complete("c")));

    say(partition, "a", 0, RELEASE);

    assertEquals("b", await(first));
    assertEquals("c", await(second));
  }

  @Test
  void doesNotWakeWaitersForAcceptedRecords() throws Exception {
    PartitionProxy partition = broker.lead(0, 1);
    for (int i = 0; i < MAX_LOCKS + 20; i++) {
      LedPartitions.append(partition);
    }
    assertEquals(MAX_LOCKS, fetch(partition, "a"));
    AtomicInteger woken = new AtomicInteger();
    for (int i = 0; i < 10; i++) {
      String member = "b" + i;
      ShareWake comes =
          new ShareWake(
              () -> {
                woken.incrementAndGet();
                fetch(partition, member, new ShareWake(() -> {}), reading -> {});
              });
      assertEquals(0, fetch(partition, member, comes).count());
    }

    for (int offset = 1; offset < MAX_LOCKS - 1; offset++) {
      say(partition, "a", offset, ACCEPT);
    }
    // the first record is still in flight, so the window is full
    assertEquals(0, woken.get());
    say(partition, "a", MAX_LOCKS - 1, RELEASE);
    assertEquals(1, woken.get());
    say(partition, "a", 0, ACCEPT);

    assertEquals(10, woken.get());
  }
}
