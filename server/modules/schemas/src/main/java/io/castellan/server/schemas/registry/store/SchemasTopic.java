package io.castellan.server.schemas.registry.store;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.DescribeGroups;
import io.castellan.kafka.protocol.message.OffsetForLeaderEpoch;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.server.kafkaclient.BrokerPool;
import io.castellan.server.kafkaclient.ConditionalAppend;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.TopicCalls.Fetched;
import io.castellan.server.kafkaclient.TopicCalls.Found;
import io.castellan.server.kafkaclient.TopicCalls.From;
import io.castellan.server.kafkaclient.TopicCalls.Lookup;
import io.castellan.server.lane.Clock;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.schemas.registry.core.RegistryChange;
import io.castellan.server.schemas.registry.core.RegistryException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The Kafka requests of the registry. They block, and are not retried. Thread-safe. */
final class SchemasTopic implements AutoCloseable {
  /** Marks the records that Castellan has written. Its value identifies the request. */
  static final String WRITER_HEADER = "castellan.write";

  private static final Logger log = LoggerFactory.getLogger(SchemasTopic.class);
  private static final String OFFSETS_TOPIC = "__consumer_offsets";
  private static final int MAX_REPLICAS = 3;
  private static final int LOOKUP_TIMEOUT_MS = 3_000;
  private static final int TIMEOUT_MS = 10_000;
  private static final int FETCH_BYTES = 1 << 20;

  /** A larger batch is compressed, so that it fits the default {@code max.message.bytes}. */
  private static final int MAX_PLAIN_BYTES = 512 << 10;

  private static final byte TOPIC_RESOURCE = 2;

  /** A request got no response in time. */
  static final class Timeout extends IOException {
    private static final long serialVersionUID = 1L;

    Timeout(String message) {
      super(message);
    }
  }

  final String name;
  private final Supplier<@Nullable LogCluster> brokers;

  /** Two connections, so that reads do not wait behind an append's replication. */
  private final BrokerPool reads = new BrokerPool(this::connect);

  private final BrokerPool writes = new BrokerPool(this::connect);

  /**
   * Creates a client that connects on first use.
   *
   * @param brokers returns the view of this node's broker, or null while that is down
   */
  SchemasTopic(String name, Supplier<@Nullable LogCluster> brokers) {
    this.name = name;
    this.brokers = brokers;
  }

  private LogCluster cluster() throws IOException {
    LogCluster cluster = brokers.get();
    if (cluster == null || cluster.liveBrokers().isEmpty()) {
      throw new IOException("this node's broker has not joined its cluster");
    }
    return cluster;
  }

  /** Returns the topic's id, or "" if it does not exist. */
  String id() throws IOException {
    return cluster().topicId(name);
  }

  boolean exists(String otherTopic) throws IOException {
    return !cluster().topicId(otherTopic).isEmpty();
  }

  /** Returns the log directories of this node's broker. */
  List<Path> directories() throws IOException {
    return cluster().directories();
  }

  private int leader() throws IOException {
    List<LogCluster.Placement> partitions = cluster().partitions(name);
    if (partitions.isEmpty() || partitions.get(0).leader() < 0) {
      throw new IOException("its partition has no leader");
    }
    return partitions.get(0).leader();
  }

  /** Creates the topic with up to three replicas, unless it exists. */
  void create() throws IOException {
    LogCluster cluster = cluster();
    long open =
        cluster.liveBrokers().stream().filter(id -> !cluster.registration(id).cordoned()).count();
    int replicas = (int) Math.min(MAX_REPLICAS, Math.max(1, open));
    // The fsync keeps a power failure from freeing an id that records already carry.
    Map<String, String> config =
        Map.of(
            "cleanup.policy", "compact",
            "flush.messages", "1",
            "min.insync.replicas", Integer.toString((replicas + 1) / 2),
            "unclean.leader.election.enable", "false");
    if (await(cluster.createTopic(name, 1, replicas, config), TIMEOUT_MS)) {
      log.info("Created the schema registry's topic topic={} replicas={}", name, replicas);
    }
  }

  /**
   * Returns the high watermark and the leader's epoch. Unlike a fetch, this fails while a new
   * leader's high watermark is behind its predecessor's (KIP-207).
   */
  Found end() throws IOException {
    return offset(TopicCalls.LATEST);
  }

  long start() throws IOException {
    return offset(TopicCalls.EARLIEST).offset();
  }

  private Found offset(long timestamp) throws IOException {
    var call =
        TopicCalls.listOffset(new Lookup(name, 0, timestamp))
            .since(TopicCalls.MONOTONIC_OFFSETS_VERSION);
    Found found = send(reads, leader(), call, LOOKUP_TIMEOUT_MS);
    check(found.error().code());
    return found;
  }

  /** Returns the offset at which the records of a leader epoch, and those before it, end. */
  long endOfEpoch(int epoch) throws IOException {
    var partition = new OffsetForLeaderEpoch.Request.OffsetForLeaderPartition(0, -1, epoch);
    var topics =
        List.of(new OffsetForLeaderEpoch.Request.OffsetForLeaderTopic(name, List.of(partition)));
    var call =
        KafkaCall.of(
                new OffsetForLeaderEpoch.Request(-1, topics), OffsetForLeaderEpoch.Response.class)
            .map(response -> response.topics().get(0).partitions().get(0));
    var found = send(reads, leader(), call, LOOKUP_TIMEOUT_MS);
    check(found.errorCode());
    return found.endOffset();
  }

  /** Returns batches from an offset, or null if the log no longer has that offset. */
  @Nullable ByteBuf fetch(long offset) throws IOException {
    var call = TopicCalls.fetch(new From(name, 0, offset, FETCH_BYTES));
    Fetched fetched = send(reads, leader(), call, TIMEOUT_MS);
    if (fetched.truncated()) {
      return null;
    }
    check(fetched.error().code());
    return fetched.batches();
  }

  /**
   * Appends a batch if the log ends at an offset, and returns once it is committed.
   *
   * @throws IOException if the batch was refused, or if that is not known
   * @throws RegistryException if another attempt would be refused too
   */
  void append(long offset, List<RegistryChange.Entry> records, byte[] writeId) throws IOException {
    ByteBuf batch = encode(records, writeId, Compression.NONE);
    if (batch.readableBytes() > MAX_PLAIN_BYTES) {
      batch = encode(records, writeId, Compression.GZIP);
    }
    var call = TopicCalls.produce(name, 0, ConditionalAppend.at(offset, batch), TIMEOUT_MS);
    int leader = leader();
    var response = send(writes, leader, call, TIMEOUT_MS);
    switch (ErrorCode.forCode(response.errorCode())) {
      case MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE ->
          throw new RegistryException(
              RegistryException.TOO_LARGE, "The schema exceeds max.message.bytes of topic " + name);
      // Apache Kafka refuses a batch whose base offset is not 0.
      case INVALID_RECORD ->
          throw new RegistryException(
              RegistryException.STORE_FAILED,
              "Broker %d, which leads topic %s, refused the write (%s). The leader must be a Castellan broker of this version or later"
                  .formatted(leader, name, response.errorMessage()));
      case CLUSTER_AUTHORIZATION_FAILED ->
          throw new RegistryException(
              RegistryException.STORE_FAILED,
              "The write needs ClusterAction. Add the brokers' own user to super.users");
      case POLICY_VIOLATION ->
          throw new RegistryException(
              RegistryException.STORE_FAILED, String.valueOf(response.errorMessage()));
      case OFFSET_OUT_OF_RANGE -> throw new IOException("other writes to it came first");
      default -> check(response.errorCode());
    }
  }

  private static ByteBuf encode(
      List<RegistryChange.Entry> records, byte[] writeId, Compression compression) {
    ByteBuf batch = Unpooled.buffer();
    RecordBatchBuilder builder = new RecordBatchBuilder(batch).compression(compression);
    List<RecordHeader> headers = List.of(new RecordHeader(WRITER_HEADER, writeId));
    long nowMs = Clock.SYSTEM.wallClockMs();
    records.forEach(record -> builder.append(nowMs, record.key(), record.value(), headers));
    builder.finish();
    return batch;
  }

  /** Returns why the topic would lose schemas, or null. */
  @Nullable String problem() throws IOException {
    var resource =
        new DescribeConfigs.Request.Resource(TOPIC_RESOURCE, name, List.of("cleanup.policy"));
    var call =
        KafkaCall.of(
                new DescribeConfigs.Request(List.of(resource), false, false),
                DescribeConfigs.Response.class)
            .map(response -> response.results().get(0));
    var result = send(writes, leader(), call, LOOKUP_TIMEOUT_MS);
    check(result.errorCode());
    String policy = result.configs().get(0).value();
    if (cluster().partitions(name).size() > 1) {
      return "Topic " + name + " has several partitions, but the registry needs exactly one";
    }
    return "compact".equals(policy)
        ? null
        : "Topic %s has cleanup.policy=%s, which would delete schemas. Set it to compact"
            .formatted(name, policy);
  }

  /**
   * Returns the host of a member of the group in which other registries elect a writer, or null.
   */
  @Nullable String memberOf(String group) throws IOException {
    List<LogCluster.Placement> partitions = cluster().partitions(OFFSETS_TOPIC);
    if (partitions.isEmpty()) {
      return null; // FindCoordinator would create the offsets topic.
    }
    int coordinator = partitions.get(Math.abs(group.hashCode() % partitions.size())).leader();
    if (coordinator < 0) {
      throw new IOException(
          "group " + group + ", which shows other registries, has no coordinator");
    }
    var call =
        KafkaCall.of(
                new DescribeGroups.Request(List.of(group), false), DescribeGroups.Response.class)
            .map(response -> response.groups().get(0));
    var found = send(writes, coordinator, call, LOOKUP_TIMEOUT_MS);
    if (ErrorCode.forCode(found.errorCode()) != ErrorCode.GROUP_ID_NOT_FOUND) {
      check(found.errorCode());
    }
    return found.members().isEmpty() || found.protocolType().equals("consumer")
        ? null
        : found.members().get(0).clientHost();
  }

  private KafkaSender connect(int brokerId) {
    try {
      return cluster().client(brokerId, ConditionalAppend.LEGACY_CLIENT_ID);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A failure closes the pool's connections, which may be those of a broker that has restarted. */
  private static <T> T send(BrokerPool pool, int brokerId, KafkaCall<?, T> call, int timeoutMs)
      throws IOException {
    try {
      return await(pool.send(brokerId, call), timeoutMs);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    } catch (IOException e) {
      pool.close();
      throw e;
    }
  }

  private static void check(short errorCode) throws IOException {
    ErrorCode error = ErrorCode.forCode(errorCode);
    if (error == ErrorCode.TOPIC_AUTHORIZATION_FAILED
        || error == ErrorCode.GROUP_AUTHORIZATION_FAILED) {
      throw new IOException(error + ". Add the brokers' own user to super.users");
    } else if (error != ErrorCode.NONE) {
      throw new IOException(error.toString());
    }
  }

  private static <T> T await(CompletableFuture<T> result, int timeoutMs) throws IOException {
    try {
      return result.get(timeoutMs, TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw new IOException(Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
    } catch (TimeoutException e) {
      throw new Timeout("a broker did not respond within " + timeoutMs + " ms");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the registry is shutting down");
    }
  }

  @Override
  public void close() {
    reads.close();
    writes.close();
  }
}
