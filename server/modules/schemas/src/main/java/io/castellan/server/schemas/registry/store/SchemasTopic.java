package io.castellan.server.schemas.registry.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.OffsetForLeaderEpoch;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.server.kafkaclient.ConditionalAppend;
import io.castellan.server.kafkaclient.CopyAppend;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.TopicCalls.Fetched;
import io.castellan.server.kafkaclient.TopicCalls.Found;
import io.castellan.server.kafkaclient.TopicCalls.From;
import io.castellan.server.kafkaclient.TopicCalls.Lookup;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.kafkaclient.admin.GroupCalls;
import io.castellan.server.lane.Clock;
import io.castellan.server.schemas.registry.core.RegistryChange;
import io.castellan.server.schemas.registry.core.RegistryException;
import io.castellan.server.schemas.registry.store.StoreCluster.Traffic;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The Kafka requests of the registry. They block, and are not retried. Thread-safe. */
final class SchemasTopic implements AutoCloseable {
  /** Marks the records that Castellan has written. Its value identifies the request. */
  static final String WRITER_HEADER = "castellan.write";

  private static final Logger log = LoggerFactory.getLogger(SchemasTopic.class);
  static final byte[] START = "start".getBytes(UTF_8);
  private static final int LOOKUP_TIMEOUT_MS = 3_000;
  private static final int TIMEOUT_MS = 10_000;
  private static final int FETCH_BYTES = 1 << 20;

  /** A larger batch is compressed, so that it fits the default {@code max.message.bytes}. */
  private static final int MAX_PLAIN_BYTES = 512 << 10;

  /** Keys that only Castellan's brokers describe: from release 0.4, and before it. */
  private static final List<String> CASTELLAN_KEYS =
      List.of(CopyAppend.VERSION_KEY, "castellan.connected.clients");

  private static final Set<ErrorCode> OVERTAKEN =
      Set.of(
          ErrorCode.OFFSET_OUT_OF_RANGE,
          ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
          ErrorCode.DUPLICATE_SEQUENCE_NUMBER,
          ErrorCode.INVALID_PRODUCER_EPOCH);

  /** A request got no response in time. */
  static final class Timeout extends IOException {
    private static final long serialVersionUID = 1L;

    Timeout(String message) {
      super(message);
    }
  }

  final String name;
  private final StoreCluster cluster;

  /** How to begin a sequence in a log that has none. */
  private volatile WriteSequence opening = WriteSequence.FIRST;

  SchemasTopic(String name, StoreCluster cluster) {
    this.name = name;
    this.cluster = cluster;
  }

  /** Returns the topic's id, or "" if it does not exist. */
  String id() throws IOException {
    return cluster.topicId(name);
  }

  boolean exists(String otherTopic) throws IOException {
    return !cluster.topicId(otherTopic).isEmpty();
  }

  /** Returns the log directories of this node's broker, if it has one. */
  List<Path> directories() throws IOException {
    return cluster.directories();
  }

  boolean isStandalone() throws IOException {
    return cluster.localBroker().isEmpty();
  }

  private int leader() throws IOException {
    List<Integer> leaders = cluster.leaders(name);
    if (leaders.isEmpty() || leaders.get(0) < 0) {
      throw new IOException("its partition has no leader");
    }
    return leaders.get(0);
  }

  /** Creates the topic, unless it exists. */
  void create() throws IOException {
    int replicas = cluster.replicationFactor();
    // The fsync keeps a power failure from freeing an id that records already carry.
    Map<String, String> config =
        Map.of(
            "cleanup.policy", "compact",
            "flush.messages", "1",
            "min.insync.replicas", Integer.toString((replicas + 1) / 2),
            "unclean.leader.election.enable", "false");
    if (await(cluster.create(name, replicas, config), TIMEOUT_MS)) {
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
    Found found = send(Traffic.READ, leader(), call, LOOKUP_TIMEOUT_MS);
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
    var found = send(Traffic.READ, leader(), call, LOOKUP_TIMEOUT_MS);
    check(found.errorCode());
    return found.endOffset();
  }

  /** Returns batches from an offset, or null if the log no longer has that offset. */
  @Nullable ByteBuf fetch(long offset) throws IOException {
    var call = TopicCalls.fetch(new From(name, 0, offset, FETCH_BYTES));
    Fetched fetched = send(Traffic.READ, leader(), call, TIMEOUT_MS);
    if (fetched.truncated()) {
      return null;
    }
    check(fetched.error().code());
    return fetched.batches();
  }

  /**
   * Tries to append a batch, unless the log has changed since it was read. The caller must read on
   * to learn whether it did.
   *
   * @param offset where the log ended
   * @param sequence null if the log had none
   * @throws IOException if the batch was refused, or if that is not known
   * @throws RegistryException if another attempt would be refused too
   */
  void append(
      long offset,
      @Nullable WriteSequence sequence,
      List<RegistryChange.Entry> records,
      byte[] writeId)
      throws IOException {
    int leader = leader();
    boolean conditional = appendsConditionally(leader);
    // Conditional appends do not continue the sequence until it has begun.
    boolean opens = !conditional && sequence == null;
    WriteSequence first = opening;
    ByteBuf batch =
        opens
            ? encode(List.of(), START, first, false)
            : encode(records, writeId, sequence, conditional);
    var response = produce(leader, conditional ? ConditionalAppend.at(offset, batch) : batch);
    if (sequence != null && response.errorCode() == ErrorCode.UNKNOWN_PRODUCER_ID.code()) {
      response = produce(leader, encode(List.of(), START, sequence.restarted(), false));
    }
    ErrorCode error = ErrorCode.forCode(response.errorCode());
    if (opens && (error == ErrorCode.NONE || OVERTAKEN.contains(error))) {
      opening = first.restarted(); // The leader knows this epoch, even if its log loses the batch.
    }
    if (OVERTAKEN.contains(error)) {
      throw new IOException("other writes to it came first");
    }
    switch (error) {
      case MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE ->
          throw new RegistryException(
              RegistryException.TOO_LARGE, "The schema exceeds max.message.bytes of topic " + name);
      case INVALID_RECORD ->
          throw new RegistryException(
              RegistryException.STORE_FAILED,
              "Broker %d, which leads topic %s, refused the write (%s)"
                  .formatted(leader, name, response.errorMessage()));
      case CLUSTER_AUTHORIZATION_FAILED ->
          throw new RegistryException(
              RegistryException.STORE_FAILED,
              conditional
                  ? "The write needs ClusterAction. " + cluster.aclRemedy()
                  : "Before Kafka 2.8, the registry's user needs IdempotentWrite on the cluster");
      case POLICY_VIOLATION ->
          throw new RegistryException(
              RegistryException.STORE_FAILED, String.valueOf(response.errorMessage()));
      default -> check(response.errorCode());
    }
  }

  /** Asks each time, because another server may take a broker's place. */
  private boolean appendsConditionally(int leader) throws IOException {
    OptionalInt local = cluster.localBroker();
    if (local.isEmpty() || local.getAsInt() == leader) {
      return local.isPresent();
    }
    for (String key : CASTELLAN_KEYS) {
      var call = ConfigCalls.describe(ConfigTarget.broker(leader), List.of(key));
      if (send(Traffic.WRITE, leader, call, LOOKUP_TIMEOUT_MS).value(key).isPresent()) {
        return true;
      }
    }
    return false;
  }

  private Produce.Response.PartitionProduceResponse produce(int leader, ByteBuf batch)
      throws IOException {
    return send(Traffic.WRITE, leader, TopicCalls.produce(name, 0, batch, TIMEOUT_MS), TIMEOUT_MS);
  }

  private static ByteBuf encode(
      List<RegistryChange.Entry> records,
      byte[] writeId,
      @Nullable WriteSequence sequence,
      boolean conditional) {
    List<RecordHeader> headers = List.of(new RecordHeader(WRITER_HEADER, writeId));
    long nowMs = Clock.SYSTEM.wallClockMs();
    for (Compression compression = Compression.NONE; ; compression = Compression.GZIP) {
      ByteBuf batch = Unpooled.buffer();
      RecordBatchBuilder builder = new RecordBatchBuilder(batch).compression(compression);
      if (sequence != null) {
        builder.producer(WriteSequence.PRODUCER_ID, sequence.epoch(), sequence.next(), false);
      }
      records.forEach(record -> builder.append(nowMs, record.key(), record.value(), headers));
      if (sequence != null) {
        // Releases up to 0.4 ignore the sequence. A record without the header makes them stand
        // back.
        RegistryChange.Entry last = RegistryChange.SEQUENCE;
        builder.append(nowMs, last.key(), last.value(), conditional ? headers : List.of());
      }
      builder.finish();
      if (compression == Compression.GZIP || batch.readableBytes() <= MAX_PLAIN_BYTES) {
        return batch;
      }
    }
  }

  /** Returns why the topic would lose schemas, or null. */
  @Nullable String problem() throws IOException {
    var call = ConfigCalls.describe(ConfigTarget.topic(name), List.of("cleanup.policy"));
    var config = send(Traffic.WRITE, leader(), call, LOOKUP_TIMEOUT_MS);
    check(config.error().code().code());
    String policy = config.value("cleanup.policy").orElse("");
    if (cluster.leaders(name).size() > 1) {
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
    OptionalInt known = cluster.coordinator(group);
    if (known.isEmpty()) {
      return null;
    }
    int coordinator = known.getAsInt();
    if (coordinator < 0) {
      throw new IOException(
          "group " + group + ", which shows other registries, has no coordinator");
    }
    var call = GroupCalls.describeClassic(List.of(group)).map(groups -> groups.get(0));
    var found = send(Traffic.WRITE, coordinator, call, LOOKUP_TIMEOUT_MS);
    if (ErrorCode.forCode(found.errorCode()) != ErrorCode.GROUP_ID_NOT_FOUND) {
      check(found.errorCode());
    }
    return found.members().isEmpty() || found.protocolType().equals("consumer")
        ? null
        : found.members().get(0).clientHost();
  }

  private <T> T send(Traffic traffic, int brokerId, KafkaCall<?, T> call, int timeoutMs)
      throws IOException {
    try {
      return await(cluster.send(brokerId, call, traffic), timeoutMs);
    } catch (IOException e) {
      cluster.onFailure(traffic);
      throw e;
    }
  }

  private void check(short errorCode) throws IOException {
    check(errorCode, cluster);
  }

  static void check(short errorCode, StoreCluster cluster) throws IOException {
    ErrorCode error = ErrorCode.forCode(errorCode);
    if (error == ErrorCode.TOPIC_AUTHORIZATION_FAILED
        || error == ErrorCode.GROUP_AUTHORIZATION_FAILED) {
      throw new IOException(error + ". " + cluster.aclRemedy());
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
    cluster.close();
  }
}
