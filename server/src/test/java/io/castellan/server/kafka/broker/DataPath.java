package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.DeleteRecords;
import io.castellan.kafka.protocol.message.DescribeLogDirs;
import io.castellan.kafka.protocol.message.DescribeProducers;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.InitProducerId;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.OffsetForLeaderEpoch;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.message.WriteTxnMarkers;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.FetchLimits;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.ApiTable;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.KafkaListener;
import io.castellan.server.kafka.ListenerGuard;
import io.castellan.server.kafka.Reception;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.FinalizedFeatures;
import io.castellan.server.kafka.fetch.FetchSessions;
import io.castellan.server.kafka.fetcher.ReplicationThrottle;
import io.castellan.server.kafka.handler.ApiVersionsHandler;
import io.castellan.server.kafka.handler.ClientAppends;
import io.castellan.server.kafka.handler.ClusterLookup;
import io.castellan.server.kafka.handler.DeleteRecordsHandler;
import io.castellan.server.kafka.handler.DescribeLogDirsHandler;
import io.castellan.server.kafka.handler.DescribeProducersHandler;
import io.castellan.server.kafka.handler.FetchHandler;
import io.castellan.server.kafka.handler.InitProducerIdHandler;
import io.castellan.server.kafka.handler.ListOffsetsHandler;
import io.castellan.server.kafka.handler.OffsetForLeaderEpochHandler;
import io.castellan.server.kafka.handler.ProduceHandler;
import io.castellan.server.kafka.handler.Traffic;
import io.castellan.server.kafka.handler.WriteTxnMarkersHandler;
import io.castellan.server.kafka.log.AppendOrigin;
import io.castellan.server.kafka.log.AppendResult;
import io.castellan.server.kafka.partition.Append;
import io.castellan.server.kafka.partition.LeaderAndIsr;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.LogMover;
import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.partition.Partitions;
import io.castellan.server.kafka.partition.TestReplicas;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.shard.PartitionShardLog;
import io.castellan.server.kafka.shard.ShardCheckpoints;
import io.castellan.server.kafka.shard.ShardLog;
import io.castellan.server.kafka.shard.ShardRuntime;
import io.castellan.server.kafka.txn.ProducerIdBlock;
import io.castellan.server.kafka.txn.ProducerIds;
import io.castellan.server.kafka.txn.TxnMembership;
import io.castellan.server.kafka.txn.TxnProducer;
import io.castellan.server.kafka.txn.TxnSettings;
import io.castellan.server.kafka.txn.TxnShard;
import io.castellan.server.kafka.txn.TxnTopic;
import io.castellan.server.kafka.txnlink.MarkerAppender;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.net.Listener;
import io.castellan.server.net.Transport;
import io.netty.buffer.ByteBuf;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A test broker without ZooKeeper. It has the produce and fetch path, and a Metadata handler that
 * lists the topics created by the test.
 */
final class DataPath implements AutoCloseable {
  static final int BROKER = 5;

  private final AtomicReference<@Nullable Throwable> laneFailure = new AtomicReference<>();
  private final LogDirectories directories;
  private final Transport transport;
  private final Partitions partitions;
  private final KafkaListener listener;
  private final Lane idLane;
  private final Lane readLane;
  private final Map<String, Integer> topics = new TreeMap<>();

  /** Whether Metadata responses include topic IDs, as they do since Kafka 2.8. */
  volatile boolean tellsIds = true;

  DataPath(Path dir) throws Exception {
    this(dir, Reception.unlimited());
  }

  DataPath(Path dir, Reception reception) throws Exception {
    this(dir, reception, 0);
  }

  /**
   * Starts the broker.
   *
   * @param maxIdleMs the value of {@code connections.max.idle.ms}
   */
  DataPath(Path dir, Reception reception, long maxIdleMs) throws Exception {
    directories = LogDirectories.open(List.of(dir));
    transport = Transport.open("test-kafka", 2);
    LaneGroup lanes =
        new LaneGroup("test-storage", 2, 1000, Clock.SYSTEM, (l, e) -> laneFailure.set(e));
    partitions = TestReplicas.open(BROKER, directories, lanes);
    idLane = new Lane("test-ids", 1000, Clock.SYSTEM, (l, e) -> laneFailure.set(e));
    idLane.start();
    ApiTable table = new ApiTable();
    listener =
        KafkaListener.bind(
            new KafkaListener.Settings(
                "PLAINTEXT",
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                Listener.Settings.DEFAULT,
                100 << 20,
                maxIdleMs,
                () -> ListenerGuard.NONE),
            transport,
            table,
            Codecs.compiling(idLane, 50),
            reception);
    Traffic traffic = new Traffic();
    ClusterLookup cluster = new NoCluster();
    table.serve(
        ApiVersions.Request.class,
        new ApiVersionsHandler(table, BROKER, "test-cluster", () -> FinalizedFeatures.UNKNOWN));
    table.serve(Metadata.Request.class, new FixedMetadata());
    table.serve(
        Produce.Request.class,
        new ProduceHandler(
            partitions.table(),
            cluster,
            new ClientAppends(new NoCoordinator(), () -> false),
            traffic,
            () -> table.withholdAbove(ApiKey.PRODUCE, 12)));
    readLane = new Lane("test-reads", 1000, Clock.SYSTEM, (l, e) -> laneFailure.set(e));
    readLane.start();
    table.serve(
        Fetch.Request.class,
        new FetchHandler(
            partitions.table(),
            cluster,
            new FetchSessions(100, Clock.SYSTEM, Long.MAX_VALUE),
            readLane,
            new FetchLimits(50 << 20, 100, 25),
            traffic,
            ReplicationThrottle.NONE));
    table.serve(
        ListOffsets.Request.class,
        new ListOffsetsHandler(partitions.table(), cluster, readLane, Clock.SYSTEM));
    table.serve(
        OffsetForLeaderEpoch.Request.class,
        new OffsetForLeaderEpochHandler(partitions.table(), cluster));
    table.serve(DeleteRecords.Request.class, new DeleteRecordsHandler(partitions.table(), cluster));
    table.serve(
        DescribeProducers.Request.class, new DescribeProducersHandler(partitions.table(), cluster));
    table.serve(
        WriteTxnMarkers.Request.class,
        new WriteTxnMarkersHandler(
            partitions.table(),
            cluster,
            new MarkerAppender(
                Clock.SYSTEM, 1000, (topic, partition, producerId, offset, committed) -> {})));
    table.serve(
        DescribeLogDirs.Request.class,
        new DescribeLogDirsHandler(
            partitions.table(),
            directories,
            new LogMover(
                partitions.logManager(), partitions.table(), readLane, () -> Long.MAX_VALUE),
            readLane));
    table.serve(
        InitProducerId.Request.class,
        new InitProducerIdHandler(
            new ProducerIds(idLane::execute, done -> done.accept(new ProducerIdBlock(4000, 4999))),
            noTransactions(lanes, dir),
            1000));
    listener.accept();
  }

  private KeyedShards<TxnShard> noTransactions(LaneGroup lanes, Path dir) {
    ShardLog log =
        new PartitionShardLog(TxnTopic.NAME, partitions.table(), Append.ACKS_ALL, 1000, 1000);
    return new KeyedShards<>(
        new ShardRuntime<>(
            TxnTopic.NAME,
            lanes,
            idLane,
            () -> new TxnShard(new TxnSettings(1000, 1000, 1000), markers -> {}, () -> false),
            log,
            new ShardCheckpoints(TxnTopic.NAME, dir.resolve("none"), log, Runnable::run),
            Compression.NONE),
        () -> 0);
  }

  InetSocketAddress address() {
    return listener.address();
  }

  String bootstrap() {
    return "127.0.0.1:" + address().getPort();
  }

  /** Appends to partition 0 as the transaction coordinator does, and returns the first offset. */
  long appendAsCoordinator(String topic, ByteBuf records) throws Exception {
    CompletableFuture<AppendResult> done = new CompletableFuture<>();
    Objects.requireNonNull(partitions.table().find(topic, 0), topic)
        .append(new Append(records, AppendOrigin.COORDINATOR, (short) 1, 1000, done::complete));
    AppendResult result = done.get(10, TimeUnit.SECONDS);
    records.release();
    if (!result.isAppended()) {
      throw new AssertionError(result);
    }
    return result.firstOffset();
  }

  /** Creates a topic that this broker leads. */
  void createTopic(String name, int count, Map<String, String> config) throws Exception {
    createTopic(name, count, List.of(BROKER), config);
  }

  /**
   * Creates a topic that this broker leads.
   *
   * @param replicas the replicas, which are all in the ISR; the other brokers never fetch
   */
  void createTopic(String name, int count, List<Integer> replicas, Map<String, String> config)
      throws Exception {
    for (int p = 0; p < count; p++) {
      ErrorCode error =
          partitions
              .becomeLeaderOrFollower(
                  new LeaderAndIsr(
                      new TopicPartition(name, p),
                      idOf(name),
                      BROKER,
                      0,
                      replicas,
                      replicas,
                      0,
                      true,
                      config))
              .toCompletableFuture()
              .get(10, TimeUnit.SECONDS);
      if (error != ErrorCode.NONE) {
        throw new AssertionError(name + "-" + p + ": " + error);
      }
    }
    synchronized (topics) {
      topics.put(name, count);
    }
  }

  /** Makes another broker the leader of partition 0 of the topic. */
  void follow(String topic, int leader) throws Exception {
    List<Integer> replicas = List.of(BROKER, leader);
    partitions
        .becomeLeaderOrFollower(
            new LeaderAndIsr(
                new TopicPartition(topic, 0),
                idOf(topic),
                leader,
                1,
                replicas,
                replicas,
                1,
                false,
                Map.of()))
        .toCompletableFuture()
        .get(10, TimeUnit.SECONDS);
  }

  void stop(String topic, int partition) throws Exception {
    partitions
        .stopReplica(new TopicPartition(topic, partition), 0, false)
        .toCompletableFuture()
        .get(10, TimeUnit.SECONDS);
  }

  /** Returns a partition that this broker leads. */
  PartitionProxy partition(String topic, int partition) {
    return Objects.requireNonNull(partitions.table().find(topic, partition));
  }

  /** Returns the single-threaded executor on which fetches read from disk. */
  Executor reads() {
    return readLane;
  }

  static Uuid idOf(String topic) {
    return new Uuid(77, topic.hashCode());
  }

  @Override
  public void close() {
    listener.close();
    partitions.logManager().close();
    idLane.close();
    readLane.close();
    transport.close();
    directories.close();
    Throwable broken = laneFailure.get();
    if (broken != null) {
      throw new AssertionError("a lane failed", broken);
    }
  }

  /** Fails every request with COORDINATOR_NOT_AVAILABLE. */
  private static final class NoCoordinator implements TxnMembership {
    @Override
    public void verify(TxnProducer producer, TopicPartition partition, Consumer<ErrorCode> answer) {
      answer.accept(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    }

    @Override
    public void add(TxnProducer producer, TopicPartition partition, Consumer<ErrorCode> answer) {
      answer.accept(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    }
  }

  /** A cluster without topics or other brokers. */
  private static final class NoCluster implements ClusterLookup {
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

  private final class FixedMetadata implements Handler<Metadata.Request, Metadata.Response> {
    @Override
    public void handle(
        RequestContext context, Metadata.Request request, Answer<Metadata.Response> answer) {
      List<Metadata.Response.Topic> known = new ArrayList<>();
      synchronized (topics) {
        topics.forEach(
            (name, count) -> {
              List<Metadata.Response.Partition> all = new ArrayList<>();
              for (int p = 0; p < count; p++) {
                all.add(
                    new Metadata.Response.Partition(
                        (short) 0, p, BROKER, 0, List.of(BROKER), List.of(BROKER), List.of()));
              }
              known.add(
                  new Metadata.Response.Topic(
                      (short) 0,
                      name,
                      tellsIds ? idOf(name) : Uuid.ZERO,
                      false,
                      all,
                      Integer.MIN_VALUE));
            });
      }
      answer.send(
          new Metadata.Response(
              0,
              List.of(new Metadata.Response.Broker(BROKER, "127.0.0.1", address().getPort(), null)),
              "test-cluster",
              BROKER,
              known,
              Integer.MIN_VALUE,
              (short) 0));
    }
  }
}
