package io.castellan.server.kafka.share.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.LeaderAndIsrPartitionState;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.PartitionAppendRequest;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.partition.ReplicaManager;
import io.castellan.server.kafka.partition.TestReplicaManagerFactory;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.LaneGroup;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * A test fixture that runs a replica manager as the leader of one topic's partitions, without a
 * cluster.
 */
public final class PartitionLeaderFixture implements AutoCloseable {
  public static final Uuid TOPIC_ID = new Uuid(1, 2);
  private static final String TOPIC = "t";
  private static final int BROKER = 7;

  private final Path dir;
  private final LogDirectories directories;
  private final ReplicaManager replicaManager;
  private final ExecutorService diskReads = Executors.newSingleThreadExecutor();

  /** Creates the fixture, which stores its partition logs in the given directory. */
  public PartitionLeaderFixture(Path dir) {
    this.dir = dir;
    this.directories = LogDirectories.open(List.of(dir));
    this.replicaManager =
        TestReplicaManagerFactory.open(BROKER, directories, lanes("storage"), diskReads);
  }

  /** Returns a lane group with a single lane. */
  public static LaneGroup lanes(String name) {
    return new LaneGroup(name, 1, 1000, Clock.SYSTEM, (lane, broken) -> {});
  }

  @Override
  public void close() {
    replicaManager.logManager().close();
    directories.close();
    diskReads.shutdown();
  }

  /** Returns the table of hosted partitions. */
  public HostedPartitionRegistry table() {
    return replicaManager.registry();
  }

  /** Returns the path of a partition's first log segment. */
  Path firstSegment(int partition) {
    return dir.resolve(TOPIC + "-" + partition).resolve("00000000000000000000.log");
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  /** Makes this broker the leader and only replica of a partition. */
  public PartitionHandle lead(int partition, int epoch) throws Exception {
    List<Integer> replicas = List.of(BROKER);
    TopicPartition topicPartition = new TopicPartition(TOPIC, partition);
    LeaderAndIsrPartitionState state =
        new LeaderAndIsrPartitionState(
            topicPartition,
            TOPIC_ID,
            BROKER,
            epoch,
            replicas,
            replicas,
            epoch,
            epoch == 1,
            Map.of());
    assertEquals(ErrorCode.NONE, await(replicaManager.becomeLeaderOrFollower(state)));
    return Objects.requireNonNull(replicaManager.registry().find(topicPartition));
  }

  /** Appends a record batch with a single record to the partition. */
  public static void append(PartitionHandle partition) throws Exception {
    ByteBuf records = Unpooled.directBuffer();
    RecordBatchBuilder builder = new RecordBatchBuilder(records);
    builder.append(1000, null, new byte[] {1});
    builder.finish();
    append(partition, records);
  }

  /**
   * Appends a record batch to the partition, waits for the append to succeed and releases the
   * batch's buffer.
   */
  static void append(PartitionHandle partition, ByteBuf records) throws Exception {
    CompletableFuture<ErrorCode> outcome = new CompletableFuture<>();
    partition.append(
        new PartitionAppendRequest(
            records,
            AppendOrigin.CLIENT,
            (short) 1,
            60_000,
            result -> {
              records.release();
              outcome.complete(result.error());
            }));
    assertEquals(ErrorCode.NONE, await(outcome));
  }
}
