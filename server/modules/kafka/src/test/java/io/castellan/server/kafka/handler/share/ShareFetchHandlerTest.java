package io.castellan.server.kafka.handler.share;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ShareFetch;
import io.castellan.server.auth.Principal;
import io.castellan.server.kafka.handler.ClusterMetadataLookup;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.network.KafkaConnectionIdentity;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.share.partition.AcknowledgementBatch;
import io.castellan.server.kafka.share.partition.PersistedSharePartitionState;
import io.castellan.server.kafka.share.partition.ShareFetchAcquireParams;
import io.castellan.server.kafka.share.partition.SharePartitionConfig;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.kafka.share.runtime.NoOpShareStatePersister;
import io.castellan.server.kafka.share.runtime.PartitionLeaderFixture;
import io.castellan.server.kafka.share.runtime.ShareFetchWaiter;
import io.castellan.server.kafka.share.runtime.SharePartitionManager;
import io.castellan.server.kafka.share.runtime.ShareSessionCache;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.local.LocalIoHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests a share group member that fetches several partitions while other members compete for the
 * records.
 */
class ShareFetchHandlerTest {
  private static final String GROUP = "g";
  private static final byte RELEASE = 2;

  @TempDir Path dir;
  private final EventLoopGroup loops =
      new MultiThreadIoEventLoopGroup(1, LocalIoHandler.newFactory());
  private final BlockingQueue<Runnable> delayedReads = new LinkedBlockingQueue<>();
  private final BlockingQueue<ShareFetch.Response> responses = new LinkedBlockingQueue<>();
  private PartitionLeaderFixture broker;
  private SharePartitionManager sharePartitionManager;
  private ShareFetchHandler handler;

  /** A share state store that holds back reads for partition 1 until the test runs them. */
  private final class DelayedStateStore extends NoOpShareStatePersister {
    @Override
    public void read(
        SharePartitionKey key,
        int leaderEpoch,
        BiConsumer<ErrorCode, @Nullable PersistedSharePartitionState> callback) {
      if (key.partition() == 0) {
        super.read(key, leaderEpoch, callback);
      } else {
        delayedReads.add(() -> super.read(key, leaderEpoch, callback));
      }
    }
  }

  /** A stub for cluster metadata in which no topic, partition or leader is found. */
  private static final class EmptyClusterLookup implements ClusterMetadataLookup {
    @Override
    public @Nullable String topicName(Uuid topicId) {
      return null;
    }

    @Override
    public boolean exists(String topic, int partition) {
      return false;
    }

    @Override
    public @Nullable Leader leader(String topic, int partition, String listenerName) {
      return null;
    }
  }

  @BeforeEach
  void start() {
    broker = new PartitionLeaderFixture(dir);
    SharePartitionConfig settings =
        new SharePartitionConfig(
            60_000, 100, 5, true, false, new SharePartitionConfig.AutoOffsetReset.Earliest());
    sharePartitionManager =
        new SharePartitionManager(
            PartitionLeaderFixture.lanes("share"),
            new DelayedStateStore(),
            (key, from, records, done) -> done.run(),
            group -> settings);
    handler =
        new ShareFetchHandler(
            broker.table(),
            new EmptyClusterLookup(),
            sharePartitionManager,
            new ShareSessionCache(10),
            1_000_000);
  }

  @AfterEach
  void stop() {
    loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    sharePartitionManager.close();
    broker.close();
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  private static SharePartitionKey key(int partition) {
    return new SharePartitionKey(GROUP, PartitionLeaderFixture.TOPIC_ID, partition);
  }

  /** Acquires records from one partition for a member and returns their count. */
  private long fetch(String memberId, PartitionHandle partition) throws Exception {
    CompletableFuture<Long> count = new CompletableFuture<>();
    sharePartitionManager.fetch(
        key(partition.topicPartition().partition()),
        partition,
        new ShareFetchAcquireParams(memberId, 10, 10, true),
        1000,
        false,
        new ShareFetchWaiter(() -> {}),
        result -> {
          LogSegmentSlice slice = result.slice();
          if (slice != null) {
            slice.release();
          }
          count.complete(result.count());
        });
    return await(count);
  }

  private void acknowledge(
      String memberId, PartitionHandle partition, List<AcknowledgementBatch> acknowledgements)
      throws Exception {
    CompletableFuture<ErrorCode> outcome = new CompletableFuture<>();
    sharePartitionManager.acknowledge(
        key(partition.topicPartition().partition()),
        partition,
        memberId,
        acknowledgements,
        outcome::complete);
    assertEquals(ErrorCode.NONE, await(outcome));
  }

  /** Sends a member's first ShareFetch, for both partitions. */
  private void request(EventLoop loop) {
    request(loop, 1, 1_000_000, 0, 1);
  }

  /** Sends a member's first ShareFetch, which may wait for ten minutes. */
  private void request(EventLoop loop, int minBytes, int maxBytes, int... partitions) {
    ShareFetch.Request request =
        new ShareFetch.Request(
            GROUP,
            "slow",
            0,
            600_000,
            minBytes,
            maxBytes,
            10,
            10,
            (byte) 1,
            false,
            List.of(
                new ShareFetch.Request.FetchTopic(
                    PartitionLeaderFixture.TOPIC_ID,
                    Arrays.stream(partitions)
                        .mapToObj(index -> new ShareFetch.Request.FetchPartition(index, List.of()))
                        .toList())),
            List.of());
    RequestContext context =
        RequestContext.withoutFrame(
            new RequestHeader(ApiKey.SHARE_FETCH, (short) 2, 1, "test"),
            new KafkaConnectionIdentity(
                "PLAINTEXT",
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 50000),
                Principal.ANONYMOUS),
            loop);
    loop.execute(() -> handler.handle(context, request, new RecordingResponder()));
  }

  /**
   * Records every ShareFetch response, so that the test notices if the handler responds twice to
   * one request.
   */
  private final class RecordingResponder implements KafkaRequestResponder<ShareFetch.Response> {
    @Override
    public void send(ShareFetch.Response response) {
      response
          .responses()
          .forEach(topic -> topic.partitions().forEach(partition -> partition.records().release()));
      responses.add(response);
    }

    @Override
    public void sendAndClose(ShareFetch.Response response) {
      throw new AssertionError("closed");
    }

    @Override
    public void sendNoResponse() {
      throw new AssertionError("the handler sent no response");
    }

    @Override
    public void close(String reason) {
      throw new AssertionError(reason);
    }
  }

  @Test
  void recordsOnDiskAreLoadedWithoutBlockingShareLane() throws Exception {
    PartitionLeaderFixture.append(broker.lead(0, 1));
    broker.close();
    broker = new PartitionLeaderFixture(dir);
    handler =
        new ShareFetchHandler(
            broker.table(),
            new EmptyClusterLookup(),
            sharePartitionManager,
            new ShareSessionCache(10),
            1_000_000);
    PartitionHandle partition = broker.lead(0, 2);
    EventLoop loop = loops.next();
    CompletableFuture<Void> disk = new CompletableFuture<>();
    partition.diskReadExecutor().execute(disk::join);
    try {
      request(loop, 1, 1_000_000, 0);
      // Wait several times for the event loop and the share lane to run their queued tasks, so that
      // the share fetch gets as far as it can without the disk.
      for (int step = 0; step < 5; step++) {
        loop.submit(() -> {}).sync();
        acknowledge("other", partition, List.of());
      }
      assertEquals(0, responses.size());
    } finally {
      disk.complete(null);
    }
    assertEquals(1, acquiredRecords());
  }

  private long acquiredRecords() throws InterruptedException {
    return Objects.requireNonNull(responses.poll(60, TimeUnit.SECONDS)).responses().stream()
        .flatMap(topic -> topic.partitions().stream())
        .flatMap(partition -> partition.acquiredRecords().stream())
        .mapToLong(range -> range.lastOffset() - range.firstOffset() + 1)
        .sum();
  }

  /**
   * In each row of test parameters, the last column is the number of records that a ShareFetch to
   * Apache Kafka 4.4 acquires without waiting. Each record is in its own batch of 69 bytes.
   */
  @ParameterizedTest
  @CsvSource({
    "2, 1, 0, 0",
    "2, 1, -1, 0",
    "2, 1, 1, 1",
    "2, 1, 2147483647, 2",
    "2, 100, 1000, 2",
    "2, 10000, 10, 1",
    "0, 0, 1000, 0",
    "0, -1, 1000, 0"
  })
  void acquiresSameRecordsAsApacheKafkaForExtremeMinAndMaxBytes(
      int records, int minBytes, int maxBytes, int acquired) throws Exception {
    PartitionHandle partition = broker.lead(0, 1);
    for (int i = 0; i < records; i++) {
      PartitionLeaderFixture.append(partition);
    }
    request(loops.next(), minBytes, maxBytes, 0);
    assertEquals(acquired, acquiredRecords());
  }

  @Test
  void waitsForMinBytesWithoutLockingRecords() throws Exception {
    PartitionHandle partition = broker.lead(0, 1);
    PartitionLeaderFixture.append(partition);
    EventLoop loop = loops.next();
    request(loop, 100, 1000, 0);
    drain(loop, partition);
    assertEquals(1, fetch("quick", partition));
    PartitionLeaderFixture.append(partition);
    PartitionLeaderFixture.append(partition);
    assertEquals(2, acquiredRecords());
  }

  @Test
  void recordReleasedWhileShareFetchIsPendingRemainsAvailable() throws Exception {
    PartitionHandle first = broker.lead(0, 1);
    PartitionHandle second = broker.lead(1, 1);
    PartitionLeaderFixture.append(first);
    PartitionLeaderFixture.append(second);
    assertEquals(1, fetch("quick", first));
    EventLoop loop = loops.next();
    request(loop);
    Runnable secondPartitionRead = delayedReads.poll(60, TimeUnit.SECONDS);

    // The pending ShareFetch found no records in the first partition. Another member now releases a
    // record there, which wakes that fetch.
    acknowledge("quick", first, List.of(new AcknowledgementBatch(0, 0, List.of(RELEASE))));
    drain(loop, first);
    secondPartitionRead.run();

    ShareFetch.Response response = responses.poll(60, TimeUnit.SECONDS);
    drain(loop, first);
    assertEquals(0, responses.size());
    assertEquals(
        List.of(0, 1),
        response.responses().get(0).partitions().stream()
            .map(partition -> partition.acquiredRecords().size())
            .sorted()
            .toList());
    // The released record must still be available. If it is not, the earlier ShareFetch locked the
    // record but never returned it to the consumer.
    assertEquals(1, fetch("quick", first));
  }

  /**
   * Waits until the partition's lane and the event loop have run all tasks that they have passed to
   * each other.
   */
  private void drain(EventLoop loop, PartitionHandle partition) throws Exception {
    for (int i = 0; i < 4; i++) {
      acknowledge("quick", partition, List.of());
      loop.submit(() -> {}).get();
    }
  }
}
