package io.castellan.server.kafka.share.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.RecordBatchSummary;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.share.partition.AcknowledgementBatch;
import io.castellan.server.kafka.share.partition.PersistedSharePartitionState;
import io.castellan.server.kafka.share.partition.RecordBatchOffsetRange;
import io.castellan.server.kafka.share.partition.ShareFetchAcquireParams;
import io.castellan.server.kafka.share.partition.SharePartitionConfig;
import io.castellan.server.kafka.share.partition.SharePartitionConfig.AutoOffsetReset;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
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
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests share fetches and acknowledgements across leader epoch changes, and the waking of delayed
 * fetches.
 */
class SharePartitionManagerTest {
  private static final SharePartitionKey KEY =
      new SharePartitionKey("g", PartitionLeaderFixture.TOPIC_ID, 0);
  private static final byte ACCEPT = 1;
  private static final byte RELEASE = 2;
  private static final int MAX_LOCKS = 100;

  @TempDir Path dir;
  private PartitionLeaderFixture broker;
  private SharePartitionManager manager;
  private volatile ErrorCode readError = ErrorCode.NONE;
  private volatile AutoOffsetReset reset = new AutoOffsetReset.Earliest();

  @BeforeEach
  void start() {
    broker = new PartitionLeaderFixture(dir);
    manager =
        new SharePartitionManager(
            PartitionLeaderFixture.lanes("share"),
            new NoOpShareStatePersister() {
              @Override
              public void read(
                  SharePartitionKey key,
                  int leaderEpoch,
                  BiConsumer<ErrorCode, @Nullable PersistedSharePartitionState> callback) {
                if (readError == ErrorCode.NONE) {
                  super.read(key, leaderEpoch, callback);
                } else {
                  callback.accept(readError, null);
                }
              }
            },
            (key, from, records, done) -> done.run(),
            group -> new SharePartitionConfig(60_000, MAX_LOCKS, 5, true, false, reset));
  }

  @AfterEach
  void stop() {
    manager.close();
    broker.close();
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  private SharePartitionFetchResult fetch(
      PartitionHandle partition, String memberId, ShareFetchWaiter waiter) throws Exception {
    CompletableFuture<SharePartitionFetchResult> found = new CompletableFuture<>();
    fetch(partition, memberId, waiter, found::complete);
    return await(found);
  }

  private void fetch(
      PartitionHandle partition,
      String memberId,
      ShareFetchWaiter waiter,
      Consumer<SharePartitionFetchResult> found) {
    manager.fetch(
        KEY,
        partition,
        new ShareFetchAcquireParams(memberId, MAX_LOCKS, 10, true),
        100_000,
        true,
        waiter,
        result -> {
          LogSegmentSlice slice = result.slice();
          if (slice != null) {
            slice.release();
          }
          found.accept(result);
        });
  }

  /** Fetches for a member and returns the number of acquired records. */
  private long fetch(PartitionHandle partition, String memberId) throws Exception {
    return fetch(partition, memberId, new ShareFetchWaiter(() -> {})).count();
  }

  private ErrorCode acknowledge(PartitionHandle partition, String memberId, long offset, byte type)
      throws Exception {
    ErrorCode outcome =
        acknowledge(
            partition, memberId, List.of(new AcknowledgementBatch(offset, offset, List.of(type))));
    // The second, empty acknowledgement only serves as a barrier. When it completes, the lane has
    // finished all work triggered by the first one.
    acknowledge(partition, memberId, List.of());
    return outcome;
  }

  private ErrorCode acknowledge(
      PartitionHandle partition, String memberId, List<AcknowledgementBatch> all) throws Exception {
    CompletableFuture<ErrorCode> outcome = new CompletableFuture<>();
    manager.acknowledge(KEY, partition, memberId, all, outcome::complete);
    return await(outcome);
  }

  @Test
  void sharePartitionIsReloadedWhenLeaderEpochSkipsAValue() throws Exception {
    PartitionHandle partition = broker.lead(0, 1);
    PartitionLeaderFixture.append(partition);
    assertEquals(1, fetch(partition, "a"));

    broker.lead(0, 3);

    // The share partition was reloaded. Acquisition locks are not persisted, so the record can be
    // acquired again.
    assertEquals(1, fetch(partition, "a"));
    assertEquals(0, fetch(partition, "b"));
  }

  @Test
  void membersKeepAcquiredRecordsWhenLeaderEpochIncreasesByOne() throws Exception {
    PartitionHandle partition = broker.lead(0, 1);
    PartitionLeaderFixture.append(partition);
    assertEquals(1, fetch(partition, "a"));

    broker.lead(0, 2); // the leader epoch rises when the controller changes the ISR
    assertEquals(0, fetch(partition, "b"));
    broker.lead(0, 3);

    assertEquals(ErrorCode.NONE, acknowledge(partition, "a", 0, ACCEPT));
    assertEquals(0, fetch(partition, "b"));
  }

  @Test
  void returnsCorruptMessageWhenStartOffsetLookupHitsCorruptRecord() throws Exception {
    reset = new AutoOffsetReset.ByDuration(Duration.ofDays(100_000));
    PartitionHandle partition = broker.lead(0, 1);
    PartitionLeaderFixture.append(partition);
    try (FileChannel file = FileChannel.open(broker.firstSegment(0), StandardOpenOption.WRITE)) {
      int headerBytes = 61;
      file.write(ByteBuffer.wrap(new byte[] {-1, -1, -1, -1, -1, -1}), headerBytes);
    }

    for (int attempt = 0; attempt < 2; attempt++) {
      SharePartitionFetchResult result = fetch(partition, "a", new ShareFetchWaiter(() -> {}));
      assertEquals(ErrorCode.CORRUPT_MESSAGE, result.error());
    }
  }

  /**
   * When a record is released, only one waiting share fetch is woken. If that fetch does not
   * acquire the record, for example because it got records from other partitions, a second fetch
   * must be woken.
   */
  @Test
  void wakesSecondShareFetchIfFirstDoesNotAcquireReleasedRecords() throws Exception {
    PartitionHandle partition = broker.lead(0, 1);
    PartitionLeaderFixture.append(partition);
    assertEquals(1, fetch(partition, "a"));
    CompletableFuture<String> first = new CompletableFuture<>();
    CompletableFuture<String> second = new CompletableFuture<>();
    fetch(partition, "b", new ShareFetchWaiter(() -> first.complete("b")));
    fetch(partition, "c", new ShareFetchWaiter(() -> second.complete("c")));

    acknowledge(partition, "a", 0, RELEASE);

    assertEquals("b", await(first));
    assertEquals("c", await(second));
  }

  @Test
  void wakesWaitingFetchesOnlyWhenRecordsBecomeAvailable() throws Exception {
    PartitionHandle partition = broker.lead(0, 1);
    for (int i = 0; i < MAX_LOCKS + 20; i++) {
      PartitionLeaderFixture.append(partition);
    }
    assertEquals(MAX_LOCKS, fetch(partition, "a"));
    AtomicInteger woken = new AtomicInteger();
    for (int i = 0; i < 10; i++) {
      String member = "b" + i;
      ShareFetchWaiter refetching =
          new ShareFetchWaiter(() -> {
            woken.incrementAndGet();
            fetch(partition, member, new ShareFetchWaiter(() -> {}), result -> {});
          });
      assertEquals(0, fetch(partition, member, refetching).count());
    }

    for (int offset = 1; offset < MAX_LOCKS - 1; offset++) {
      acknowledge(partition, "a", offset, ACCEPT);
    }
    // The first record is unacknowledged, so the share-partition start offset cannot advance. The
    // partition therefore stays at its limit of in-flight records, and no waiting fetch is woken.
    assertEquals(0, woken.get());
    acknowledge(partition, "a", MAX_LOCKS - 1, RELEASE);
    assertEquals(1, woken.get());
    acknowledge(partition, "a", 0, ACCEPT);

    assertEquals(10, woken.get());
  }

  @Test
  void fetchWaitsForALoadingCoordinatorButReportsOneThatRefuses() throws Exception {
    PartitionHandle partition = broker.lead(0, 1);
    CompletableFuture<Boolean> woken = new CompletableFuture<>();
    ShareFetchWaiter waiter = new ShareFetchWaiter(() -> woken.complete(true));
    readError = ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    assertEquals(ErrorCode.NONE, fetch(partition, "a", waiter).error());
    await(woken);

    readError = ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
    assertEquals(ErrorCode.UNKNOWN_SERVER_ERROR, fetch(partition, "a", waiter).error());
  }

  /** Overwrites a byte of the third batch's offset, length, magic or last offset delta. */
  @ParameterizedTest
  @CsvSource({"0, 1", "7, 0", "7, 50", "8, 1", "11, 0", "16, 9", "23, 1"})
  void deliversTheRecordsBeforeADamagedHeaderAndThenReportsIt(int position, byte value)
      throws Exception {
    PartitionHandle partition = broker.lead(0, 1);
    for (int i = 0; i < 4; i++) {
      PartitionLeaderFixture.append(partition);
    }
    try (FileChannel file = FileChannel.open(broker.firstSegment(0), StandardOpenOption.WRITE)) {
      file.write(ByteBuffer.wrap(new byte[] {value}), file.size() / 2 + position);
    }

    assertEquals(2, fetch(partition, "a"));
    assertEquals(
        ErrorCode.CORRUPT_MESSAGE, fetch(partition, "a", new ShareFetchWaiter(() -> {})).error());
  }

  @Test
  void recordsWithinACompressedMessageSetAreNotTakenForAGap() {
    List<RecordBatchSummary> headers =
        List.of(
            new RecordBatchSummary(4, 4, 0, 90, true, false, -1),
            new RecordBatchSummary(9, 9, 90, 90, true, false, -1));
    assertEquals(
        List.of(new RecordBatchOffsetRange(2, 4, false), new RecordBatchOffsetRange(5, 9, false)),
        ShareFetchReader.offsetRanges(headers, List.of(), 2, 10));
  }
}
