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
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorLog;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.coordinator.CoordinatorRuntime;
import io.castellan.server.kafka.coordinator.CoordinatorShardLoader;
import io.castellan.server.kafka.coordinator.LocalCoordinatorLog;
import io.castellan.server.kafka.handler.ClusterMetadataLookup;
import io.castellan.server.kafka.handler.admin.DeleteRecordsHandler;
import io.castellan.server.kafka.handler.admin.DescribeLogDirsHandler;
import io.castellan.server.kafka.handler.fetch.FetchHandler;
import io.castellan.server.kafka.handler.fetch.FetchSessionCache;
import io.castellan.server.kafka.handler.fetch.ListOffsetsHandler;
import io.castellan.server.kafka.handler.fetch.OffsetForLeaderEpochHandler;
import io.castellan.server.kafka.handler.metadata.ApiVersionsHandler;
import io.castellan.server.kafka.handler.produce.ProduceHandler;
import io.castellan.server.kafka.handler.produce.TxnVerifyingBatchAppender;
import io.castellan.server.kafka.handler.txn.DescribeProducersHandler;
import io.castellan.server.kafka.handler.txn.InitProducerIdHandler;
import io.castellan.server.kafka.handler.txn.WriteTxnMarkersHandler;
import io.castellan.server.kafka.log.LogAppendResult;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.metadata.FinalizedFeatures;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.network.KafkaListener;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.ListenerAuthConfig;
import io.castellan.server.kafka.network.ListenerContext;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.InDoubtTransaction;
import io.castellan.server.kafka.partition.LeaderAndIsrPartitionState;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.PartitionAppendRequest;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.partition.ReplicaManager;
import io.castellan.server.kafka.partition.TestReplicaManagerFactory;
import io.castellan.server.kafka.partition.move.ReplicaAlterLogDirsManager;
import io.castellan.server.kafka.replication.fetcher.ReplicationThrottle;
import io.castellan.server.kafka.txn.core.ProducerIdBlock;
import io.castellan.server.kafka.txn.core.ProducerIdManager;
import io.castellan.server.kafka.txn.core.TransactionCoordinatorShard;
import io.castellan.server.kafka.txn.core.TransactionStateTopic;
import io.castellan.server.kafka.txn.core.TxnCoordinatorOptions;
import io.castellan.server.kafka.txn.core.TxnPartitionVerifier;
import io.castellan.server.kafka.txn.core.TxnProducer;
import io.castellan.server.kafka.txn.rpc.TxnMarkerAppender;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.ServerSocketListener;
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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A test broker without ZooKeeper. It has the produce and fetch path, and a Metadata handler that
 * lists the topics created by the test.
 */
final class TestBrokerWithoutZooKeeper implements AutoCloseable {
  static final int BROKER = 5;

  /** Whether the broker takes itself to be out of contact with the controller. */
  volatile boolean isCutOff;

  private final AtomicReference<@Nullable Throwable> laneFailure = new AtomicReference<>();
  private final LogDirectories directories;
  private final NettyTransport transport;
  private final ReplicaManager replicaManager;
  private final KafkaListener listener;
  private final Lane idLane;
  private final Lane readLane;
  private final Map<String, Integer> topics = new TreeMap<>();

  /** Whether Metadata responses include topic IDs, as they do since Kafka 2.8. */
  volatile boolean advertisesTopicIds = true;

  TestBrokerWithoutZooKeeper(Path dir) throws Exception {
    this(dir, ListenerContext.unlimited());
  }

  TestBrokerWithoutZooKeeper(Path dir, ListenerContext listenerContext) throws Exception {
    this(dir, listenerContext, 0);
  }

  /**
   * Starts the broker.
   *
   * @param maxIdleMs the value of {@code connections.max.idle.ms}
   */
  TestBrokerWithoutZooKeeper(Path dir, ListenerContext listenerContext, long maxIdleMs)
      throws Exception {
    directories = LogDirectories.open(List.of(dir));
    transport = NettyTransport.open("test-kafka", 2);
    LaneGroup lanes =
        new LaneGroup("test-storage", 2, 1000, Clock.SYSTEM, (l, e) -> laneFailure.set(e));
    readLane = new Lane("test-reads", 1000, Clock.SYSTEM, (l, e) -> laneFailure.set(e));
    readLane.start();
    replicaManager = TestReplicaManagerFactory.open(BROKER, directories, lanes, readLane);
    idLane = new Lane("test-ids", 1000, Clock.SYSTEM, (l, e) -> laneFailure.set(e));
    idLane.start();
    KafkaApiHandlerRegistry table = new KafkaApiHandlerRegistry();
    listener =
        KafkaListener.bind(
            new KafkaListener.Config(
                "PLAINTEXT",
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                ServerSocketListener.SocketOptions.DEFAULT,
                100 << 20,
                maxIdleMs,
                () -> ListenerAuthConfig.NONE,
                null),
            transport,
            table,
            Codecs.compiling(idLane, 50),
            listenerContext);
    ClusterMetadataLookup cluster = new EmptyClusterLookup();
    table.register(
        ApiVersions.Request.class,
        new ApiVersionsHandler(table, BROKER, "test-cluster", () -> FinalizedFeatures.UNKNOWN));
    table.register(Metadata.Request.class, new FixedMetadataHandler());
    table.register(
        Produce.Request.class,
        new ProduceHandler(
            replicaManager.registry(),
            cluster,
            new TxnVerifyingBatchAppender(new UnavailableTxnCoordinator(), () -> false),
            () -> table.capAdvertisedVersion(ApiKey.PRODUCE, 12)));
    table.register(
        Fetch.Request.class,
        new FetchHandler(
            replicaManager.registry(),
            cluster,
            new FetchSessionCache(100, Clock.SYSTEM, Long.MAX_VALUE),
            new FetchLimits(50 << 20, 100, 25),
            ReplicationThrottle.NONE));
    table.register(
        ListOffsets.Request.class,
        new ListOffsetsHandler(replicaManager.registry(), cluster, Clock.SYSTEM));
    table.register(
        OffsetForLeaderEpoch.Request.class,
        new OffsetForLeaderEpochHandler(replicaManager.registry(), cluster));
    table.register(
        DeleteRecords.Request.class, new DeleteRecordsHandler(replicaManager.registry(), cluster));
    table.register(
        DescribeProducers.Request.class,
        new DescribeProducersHandler(replicaManager.registry(), cluster));
    table.register(
        WriteTxnMarkers.Request.class,
        new WriteTxnMarkersHandler(
            replicaManager.registry(),
            cluster,
            new TxnMarkerAppender(
                Clock.SYSTEM, 1000, (topic, partition, producerId, offset, committed) -> {})));
    table.register(
        DescribeLogDirs.Request.class,
        new DescribeLogDirsHandler(
            replicaManager.registry(),
            directories,
            new ReplicaAlterLogDirsManager(
                replicaManager.logManager(),
                replicaManager.registry(),
                target -> readLane,
                () -> Long.MAX_VALUE),
            readLane));
    table.register(
        InitProducerId.Request.class,
        new InitProducerIdHandler(
            new ProducerIdManager(
                idLane::execute, done -> done.accept(new ProducerIdBlock(4000, 4999))),
            noTransactions(lanes),
            1000));
    listener.accept();
  }

  private CoordinatorRouter<TransactionCoordinatorShard> noTransactions(LaneGroup lanes) {
    CoordinatorLog log =
        new LocalCoordinatorLog(
            TransactionStateTopic.NAME,
            replicaManager.registry(),
            PartitionAppendRequest.ACKS_ALL,
            1000,
            1000);
    return new CoordinatorRouter<>(
        new CoordinatorRuntime<>(
            lanes,
            new CoordinatorShardLoader<>(
                TransactionStateTopic.NAME,
                () ->
                    new TransactionCoordinatorShard(
                        new TxnCoordinatorOptions(1000, 1000, 1000),
                        markers -> {},
                        id -> {},
                        () -> 0),
                log,
                partition -> idLane),
            Compression.NONE),
        () -> 0);
  }

  void setInDoubtListener(Consumer<InDoubtTransaction> listener) {
    replicaManager.registry().setInDoubtListener(listener);
  }

  InetSocketAddress address() {
    return listener.address();
  }

  String bootstrap() {
    return "127.0.0.1:" + address().getPort();
  }

  /** Appends to partition 0 as the transaction coordinator does, and returns the first offset. */
  long appendAsCoordinator(String topic, ByteBuf records) throws Exception {
    CompletableFuture<LogAppendResult> done = new CompletableFuture<>();
    Objects.requireNonNull(replicaManager.registry().find(topic, 0), topic)
        .append(
            new PartitionAppendRequest(
                records, AppendOrigin.COORDINATOR, (short) 1, 1000, done::complete));
    LogAppendResult result = done.get(10, TimeUnit.SECONDS);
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
          replicaManager
              .becomeLeaderOrFollower(
                  new LeaderAndIsrPartitionState(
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
  void becomeFollower(String topic, int leader) throws Exception {
    List<Integer> replicas = List.of(BROKER, leader);
    replicaManager
        .becomeLeaderOrFollower(
            new LeaderAndIsrPartitionState(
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

  void stopReplica(String topic, int partition) throws Exception {
    replicaManager
        .stopReplica(new TopicPartition(topic, partition), 0, false)
        .toCompletableFuture()
        .get(10, TimeUnit.SECONDS);
  }

  /** Returns a partition that this broker leads. */
  PartitionHandle partition(String topic, int partition) {
    return Objects.requireNonNull(replicaManager.registry().find(topic, partition));
  }

  /** Returns the single-threaded executor on which fetches read from disk. */
  Lane readExecutor() {
    return readLane;
  }

  static Uuid idOf(String topic) {
    return new Uuid(77, topic.hashCode());
  }

  @Override
  public void close() {
    listener.close();
    replicaManager.logManager().close();
    idLane.close();
    readLane.close();
    transport.close();
    directories.close();
    Throwable failure = laneFailure.get();
    if (failure != null) {
      throw new AssertionError("a lane failed", failure);
    }
  }

  /** Fails every request with COORDINATOR_NOT_AVAILABLE. */
  private static final class UnavailableTxnCoordinator implements TxnPartitionVerifier {
    @Override
    public void verify(
        TxnProducer producer, TopicPartition partition, Consumer<ErrorCode> responder) {
      responder.accept(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    }

    @Override
    public void add(TxnProducer producer, TopicPartition partition, Consumer<ErrorCode> responder) {
      responder.accept(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    }
  }

  /** A cluster without topics or other brokers. */
  private final class EmptyClusterLookup implements ClusterMetadataLookup {
    @Override
    public boolean isCutOff() {
      return isCutOff;
    }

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

  private final class FixedMetadataHandler
      implements KafkaApiHandler<Metadata.Request, Metadata.Response> {
    @Override
    public void handle(
        RequestContext context,
        Metadata.Request request,
        KafkaRequestResponder<Metadata.Response> responder) {
      List<Metadata.Response.Topic> topicMetadata = new ArrayList<>();
      synchronized (topics) {
        topics.forEach((name, count) -> {
          List<Metadata.Response.Partition> all = new ArrayList<>();
          for (int p = 0; p < count; p++) {
            all.add(
                new Metadata.Response.Partition(
                    (short) 0, p, BROKER, 0, List.of(BROKER), List.of(BROKER), List.of()));
          }
          topicMetadata.add(
              new Metadata.Response.Topic(
                  (short) 0,
                  name,
                  advertisesTopicIds ? idOf(name) : Uuid.ZERO,
                  false,
                  all,
                  Integer.MIN_VALUE));
        });
      }
      responder.send(
          new Metadata.Response(
              0,
              List.of(new Metadata.Response.Broker(BROKER, "127.0.0.1", address().getPort(), null)),
              "test-cluster",
              BROKER,
              topicMetadata,
              Integer.MIN_VALUE,
              (short) 0));
    }
  }
}
