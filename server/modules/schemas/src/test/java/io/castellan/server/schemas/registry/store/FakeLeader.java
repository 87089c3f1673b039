package io.castellan.server.schemas.registry.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.OffsetForLeaderEpoch;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.kafka.protocol.schema.BufferedRecords;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafkaclient.ConditionalAppend;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.schemas.registry.core.RegistryChange;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of one broker that leads {@code _schemas} in memory, and fails as a test tells it to.
 */
final class FakeLeader implements KafkaSender {
  final List<ByteBuf> batches = new ArrayList<>();

  /** Runs before the next append is checked. */
  Runnable beforeAppend = () -> {};

  List<Path> directories = List.of();
  Runnable onCreate = () -> {};
  boolean exists = true;
  boolean losesResponse;
  boolean isApache;
  boolean delaysRequest;

  /** As before Kafka 2.5. */
  boolean refusesUnknownProducers;

  private final List<ByteBuf> delayed = new ArrayList<>();

  /** The last batches of the only producer. */
  private final Deque<RecordBatch> produced = new ArrayDeque<>();

  private int epoch;

  /** Returns the view of a registry in another broker. */
  StoreCluster local() {
    return new LocalStoreCluster(this::cluster);
  }

  /** Returns the view of a standalone registry. */
  StoreCluster remote() {
    StoreCluster local = local();
    return (StoreCluster)
        Proxy.newProxyInstance(
            StoreCluster.class.getClassLoader(),
            new Class<?>[] {StoreCluster.class},
            (proxy, method, arguments) ->
                method.getName().equals("localBroker")
                    ? OptionalInt.empty()
                    : method.invoke(local, arguments));
  }

  /** A day passes, which no request outlasts. */
  void forgetProducers() {
    deliverDelayed();
    produced.clear();
  }

  void deliverDelayed() {
    // A request does not outlive its broker.
    delayed.stream()
        .filter(batch -> !isApache || !ConditionalAppend.isRequested(batch, null))
        .forEach(this::store);
    delayed.clear();
  }

  /** Drops the batches in which every key has a later record. */
  void compact() {
    Set<String> later = new HashSet<>();
    for (int i = batches.size() - 1; i >= 0; i--) {
      if (!later.addAll(
          records(batches.get(i)).stream()
              .map(record -> new String(record.key(), UTF_8))
              .toList())) {
        batches.remove(i);
      }
    }
  }

  static List<RegistryChange.Entry> records(ByteBuf batch) {
    List<RegistryChange.Entry> entries = new ArrayList<>();
    try (EntryReader reader = new EntryReader(1 << 20)) {
      Records records = new Records().wrap(batch);
      assertTrue(records.next());
      for (reader.open(records); reader.next(); ) {
        ByteBuf value = reader.record().value();
        entries.add(
            new RegistryChange.Entry(
                ByteBufUtil.getBytes(reader.record().key()),
                value == null ? null : ByteBufUtil.getBytes(value)));
      }
    } catch (InvalidRecordException e) {
      throw new AssertionError(e);
    }
    return entries;
  }

  private LogCluster cluster() {
    return (LogCluster)
        Proxy.newProxyInstance(
            LogCluster.class.getClassLoader(),
            new Class<?>[] {LogCluster.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "brokerId" -> 2;
                  case "liveBrokers" -> Set.of(1);
                  case "topicId" -> exists && arguments[0].equals("_schemas") ? "id" : "";
                  case "registration" ->
                      new LogCluster.Registration(LogCluster.BrokerStatus.LIVE, "", false);
                  case "createTopic" -> {
                    onCreate.run();
                    exists = true;
                    yield CompletableFuture.completedFuture(true);
                  }
                  case "directories" -> directories;
                  case "client" -> {
                    // A leader of release 0.3 appends conditionally only for this client id.
                    assertEquals("castellan-schema-registry", arguments[1]);
                    yield this;
                  }
                  case "partitions" ->
                      arguments[0].equals("_schemas")
                          ? List.of(new LogCluster.Placement(1, epoch, List.of(1), List.of(1)))
                          : List.of();
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }

  /** Starts a new epoch without the last batch. */
  void electUncleanly() {
    batches.remove(batches.size() - 1);
    epoch++;
  }

  void appendForeign() {
    appendWithoutProducer(RegistryChange.NOOP, List.of());
  }

  void appendWithoutProducer(RegistryChange.Entry record, List<RecordHeader> headers) {
    ByteBuf batch = Unpooled.buffer();
    new RecordBatchBuilder(batch)
        .baseOffset(end(epoch))
        .leaderEpoch(epoch)
        .append(0, record.key(), record.value(), headers)
        .finish();
    batches.add(batch);
  }

  private static RecordBatch header(ByteBuf batch) {
    return new RecordBatch().wrap(batch, 0);
  }

  private long end(int lastEpoch) {
    return batches.stream()
        .map(FakeLeader::header)
        .filter(batch -> batch.partitionLeaderEpoch() <= lastEpoch)
        .mapToLong(batch -> batch.lastOffset() + 1)
        .max()
        .orElse(0);
  }

  @Override
  public <T> CompletableFuture<T> send(KafkaCall<?, T> call) {
    return respond(call);
  }

  private <R extends Record, T> CompletableFuture<T> respond(KafkaCall<R, T> call) {
    Record response = respond(call.request().apply(call.maxVersion()));
    if (response instanceof Produce.Response && losesResponse) {
      losesResponse = false;
      return CompletableFuture.failedFuture(new IOException("closed the connection"));
    }
    return CompletableFuture.completedFuture(
        call.convert().apply(call.responseType().cast(response)));
  }

  private Record respond(Record request) {
    short ok = 0;
    if (request instanceof ListOffsets.Request) {
      var end = new ListOffsets.Response.PartitionResponse(0, ok, List.of(), -1, end(epoch), epoch);
      return new ListOffsets.Response(
          0, List.of(new ListOffsets.Response.TopicResponse("", List.of(end))));
    } else if (request instanceof OffsetForLeaderEpoch.Request asked) {
      long offset = end(asked.topics().get(0).partitions().get(0).leaderEpoch());
      var ends = List.of(new OffsetForLeaderEpoch.Response.EpochEndOffset(ok, 0, epoch, offset));
      return new OffsetForLeaderEpoch.Response(
          0, List.of(new OffsetForLeaderEpoch.Response.OffsetForLeaderTopicResult("", ends)));
    } else if (request instanceof Fetch.Request fetch) {
      return fetch(fetch.topics().get(0).partitions().get(0).fetchOffset());
    } else if (request instanceof Produce.Request produce) {
      var records =
          (BufferedRecords)
              Objects.requireNonNull(produce.topicData().get(0).partitionData().get(0).records());
      var result =
          new Produce.Response.PartitionProduceResponse(
              0,
              append(records.buffer()).code(),
              -1,
              -1,
              -1,
              List.of(),
              null,
              new Produce.Response.LeaderIdAndEpoch(-1, -1));
      return new Produce.Response(
          List.of(new Produce.Response.TopicProduceResponse("", Uuid.ZERO, List.of(result))),
          0,
          List.of());
    }
    var resource = ((DescribeConfigs.Request) request).resources().get(0);
    String key = Objects.requireNonNull(resource.configurationKeys()).get(0);
    String value = key.equals("cleanup.policy") ? "compact" : isApache ? null : "1";
    var config =
        new DescribeConfigs.Response.ResourceResult(
            key, value, false, false, (byte) 1, false, List.of(), (byte) 0, null);
    return new DescribeConfigs.Response(
        0,
        List.of(
            new DescribeConfigs.Response.Result(
                ok, null, resource.resourceType(), resource.resourceName(), List.of(config))));
  }

  private Fetch.Response fetch(long offset) {
    ByteBuf batch =
        batches.stream()
            .filter(each -> header(each).lastOffset() >= offset)
            .findFirst()
            .orElseThrow();
    var data =
        new Fetch.Response.PartitionData(
            0,
            (short) 0,
            end(epoch),
            -1,
            0,
            new Fetch.Response.EpochEndOffset(-1, -1),
            new Fetch.Response.LeaderIdAndEpoch(-1, -1),
            new Fetch.Response.SnapshotId(-1, -1),
            null,
            -1,
            RecordsPayload.of(batch));
    var topics = List.of(new Fetch.Response.FetchableTopicResponse("", Uuid.ZERO, List.of(data)));
    return new Fetch.Response(0, (short) 0, 0, topics, List.of());
  }

  private ErrorCode append(ByteBuf batch) {
    Runnable hook = beforeAppend;
    beforeAppend = () -> {};
    hook.run();
    if (delaysRequest) {
      delaysRequest = false;
      delayed.add(batch);
      return ErrorCode.REQUEST_TIMED_OUT;
    }
    return store(batch);
  }

  private ErrorCode store(ByteBuf batch) {
    RecordBatch header = header(batch);
    if (ConditionalAppend.isRequested(batch, ConditionalAppend.LEGACY_CLIENT_ID)) {
      assertFalse(isApache, "An Apache broker has received an extension");
      if (header.baseOffset() != end(epoch)) {
        return ErrorCode.OFFSET_OUT_OF_RANGE;
      }
    } else if (header.hasProducerId()) {
      ErrorCode verdict = checkProducer(header);
      if (verdict != null) {
        return verdict;
      }
    }
    if (header.hasProducerId()) {
      produced.addFirst(header);
    }
    header.setBaseOffset(end(epoch));
    // The leader epoch follows the base offset and the length.
    batches.add(batch.setInt(Long.BYTES + Integer.BYTES, epoch));
    return ErrorCode.NONE;
  }

  /** Returns the response to a batch that is not appended, by the rules of KIP-98 and KIP-360. */
  private @Nullable ErrorCode checkProducer(RecordBatch batch) {
    RecordBatch last = produced.peekFirst();
    if (last == null) {
      return refusesUnknownProducers && batch.baseSequence() != 0
          ? ErrorCode.UNKNOWN_PRODUCER_ID
          : null;
    } else if (batch.producerEpoch() < last.producerEpoch()) {
      return ErrorCode.INVALID_PRODUCER_EPOCH;
    } else if (produced.stream()
        .limit(5)
        .anyMatch(each ->
            each.producerEpoch() == batch.producerEpoch()
                && each.baseSequence() == batch.baseSequence()
                && each.lastSequence() == batch.lastSequence())) {
      return ErrorCode.NONE;
    }
    int expected = batch.producerEpoch() == last.producerEpoch() ? last.lastSequence() + 1 : 0;
    return batch.baseSequence() == expected ? null : ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER;
  }

  @Override
  public void close() {}
}
