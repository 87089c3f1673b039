package io.castellan.server.ops.records;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.InitProducerId;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KeyPartitioner;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.lane.Clock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An idempotent producer for one topic, with {@code acks=all}. It works only within the calls of
 * the one thread that owns it.
 *
 * <p>Invariant: each partition's log gets a prefix of the records that were added for it, each once
 * and in order. Together these prefixes have at least {@link Outcome#sent} records, at most {@link
 * Outcome#inDoubt} more, and every line before that of the failure.
 */
public final class TopicWriter {
  private static final long MAX_BUFFER_BYTES =
      Math.min(16 << 20, Runtime.getRuntime().maxMemory() / 8);
  private static final int REQUEST_BYTES = 1 << 20;
  private static final int REQUESTS_PER_BROKER = 5;

  /**
   * How long a batch may wait to fill up while input keeps arriving. Each partition with records
   * adds a millisecond, or a thousand of them would get only tiny batches.
   */
  private static final long MIN_LINGER_MS = 100;

  private static final long MAX_LINGER_MS = 1_000;

  private static final long POLL_MS = 20;

  /** The first line that is not known to be in the log, and why. */
  public record Failure(long line, String reason) {}

  /** The numbers of acknowledged records, and of those whose fate is unknown. */
  public record Outcome(long sent, long inDoubt, @Nullable Failure failure) {}

  private record Request(
      int brokerId,
      Map<PartitionOutbox, PartitionOutbox.Batch> batches,
      CompletableFuture<Produce.Response> response) {}

  private record Retry(int failures, long sinceMs, long atMs) {}

  private final TopicTracker tracker;
  private final String topic;
  private final Compression compression;
  private final InitProducerId.Response producer;
  private final List<PartitionOutbox> partitions = new ArrayList<>();

  /** The partitions that have records, the one that was served longest ago first. */
  private final Set<PartitionOutbox> active = new LinkedHashSet<>();

  private final Map<PartitionOutbox, Retry> retries = new HashMap<>();
  private final Map<Integer, Integer> requestsInFlight = new HashMap<>();
  private final BlockingQueue<Request> answered = new LinkedBlockingQueue<>();
  private long nowMs = Clock.SYSTEM.monotonicMs();
  private long refreshAtMs = Long.MAX_VALUE;
  private long bufferedBytes;
  private long lastLine;
  private int stickyPartition;
  private long stickyBytes = Long.MAX_VALUE;
  private @Nullable Failure failure;
  private boolean interrupted;

  /** Takes the leaders of only that topic. */
  public TopicWriter(TopicTracker tracker, String topic, Compression compression)
      throws InterruptedException {
    this.tracker = tracker;
    this.topic = topic;
    this.compression = compression;
    producer =
        tracker.retrying(() -> {
          var response = tracker.cluster().sendToAnyBroker(TopicCalls.initProducerId());
          ClusterException.check(response.errorCode(), null, "produce to topic " + topic);
          return response;
        });
    addPartitions();
    stickyPartition = ThreadLocalRandom.current().nextInt(partitions.size());
  }

  /** Queues a record, and waits while the buffer is full. Does nothing after a failure. */
  public void add(OutgoingRecord record) throws InterruptedException {
    if (failure != null) {
      return;
    }
    PartitionOutbox partition = partitions.get(choosePartition(record));
    if (partition.isEmpty()) {
      active.add(partition);
    }
    partition.add(record, nowMs);
    lastLine = record.line();
    bufferedBytes += record.weight();
    // Records that wait longer than the pipeline needs only burden the garbage collector.
    long limit =
        Math.min(
            MAX_BUFFER_BYTES,
            4L * REQUEST_BYTES + (long) active.size() * PartitionOutbox.BATCH_BYTES);
    while (bufferedBytes > limit && failure == null) {
      awaitResponse();
    }
  }

  /**
   * Handles the responses that have arrived, and sends what is due. Call it every few milliseconds
   * unless {@link #isIdle}, and before adding a record after a pause.
   *
   * @param urgent whether no more records are at hand, so that a batch has nothing to wait for
   */
  public void poll(boolean urgent) {
    nowMs = Clock.SYSTEM.monotonicMs();
    for (Request request; (request = answered.poll()) != null; ) {
      onResponse(request);
    }
    if (nowMs >= refreshAtMs || tracker.isOld()) {
      refresh();
    }
    long lingerMs = urgent ? 0 : Math.min(MAX_LINGER_MS, MIN_LINGER_MS + active.size());
    while (sendRound(nowMs - lingerMs)) {
      nowMs = Clock.SYSTEM.monotonicMs();
    }
  }

  public boolean isIdle() {
    return active.isEmpty();
  }

  public boolean hasFailed() {
    return failure != null;
  }

  /** Stops at a line. The lines before it are still delivered. */
  public void fail(long line, String reason) {
    if (failure == null || line < failure.line) {
      failure = new Failure(line, reason);
      active.forEach(partition -> partition.dropAfter(line));
      active.removeIf(PartitionOutbox::isEmpty);
    }
  }

  /** The first interrupt ends the input, and the second gives up what is not acknowledged. */
  public void onInterrupt() {
    String reason = "The command was interrupted.";
    if (interrupted) {
      abandon(reason);
    } else {
      interrupted = true;
      fail(lastLine + 1, reason);
    }
  }

  /** Waits until every record is acknowledged or given up. */
  public Outcome finish() {
    while (!isIdle()) {
      try {
        awaitResponse();
      } catch (InterruptedException e) {
        onInterrupt();
      }
    }
    return new Outcome(
        partitions.stream().mapToLong(PartitionOutbox::acknowledgedRecords).sum(),
        partitions.stream().mapToLong(PartitionOutbox::recordsInDoubt).sum(),
        failure);
  }

  private int choosePartition(OutgoingRecord record) {
    if (record.partition() != null) {
      return tracker.require(topic, record.partition()).partition();
    } else if (record.key() != null) {
      return KeyPartitioner.partitionOf(record.key(), partitions.size());
    }
    // As in KIP-480, records without a key fill a batch of one available partition after another.
    if (stickyBytes > PartitionOutbox.BATCH_BYTES - record.weight()) {
      stickyBytes = 0;
      for (int tried = 0; tried < partitions.size(); tried++) {
        stickyPartition = (stickyPartition + 1) % partitions.size();
        if (tracker.leader(partitions.get(stickyPartition).id).exists()) {
          break;
        }
      }
    }
    stickyBytes += record.weight();
    return stickyPartition;
  }

  private void awaitResponse() throws InterruptedException {
    long before = bufferedBytes;
    poll(true);
    Request request = bufferedBytes < before ? null : answered.poll(POLL_MS, TimeUnit.MILLISECONDS);
    if (request != null) {
      onResponse(request);
    }
  }

  private void refresh() {
    refreshAtMs = Long.MAX_VALUE;
    try {
      tracker.refresh();
      addPartitions();
    } catch (OperationException e) {
      abandon(String.valueOf(e.getMessage()));
    }
  }

  private void abandon(String reason) {
    fail(active.stream().mapToLong(PartitionOutbox::oldestLine).min().orElse(lastLine + 1), reason);
    active.clear();
  }

  private void addPartitions() {
    while (partitions.size() < tracker.partitions().size()) {
      partitions.add(new PartitionOutbox(new PartitionId(topic, partitions.size())));
    }
  }

  /** Sends each broker at most one request, and returns whether there was any. */
  private boolean sendRound(long dueMs) {
    Map<Integer, Map<PartitionOutbox, PartitionOutbox.Batch>> requests = new HashMap<>();
    Map<Integer, Integer> sizes = new HashMap<>();
    List<PartitionOutbox> leaderless = new ArrayList<>();
    for (PartitionOutbox partition : active) {
      Retry retry = retries.get(partition);
      int leader = tracker.leader(partition.id).id();
      if ((retry != null && nowMs < retry.atMs)
          || requestsInFlight.getOrDefault(leader, 0) >= REQUESTS_PER_BROKER
          || sizes.getOrDefault(leader, 0) >= REQUEST_BYTES) {
        continue;
      }
      PartitionOutbox.Batch batch = leader < 0 ? null : partition.next(leader, dueMs);
      if (batch != null) {
        requests.computeIfAbsent(leader, id -> new LinkedHashMap<>()).put(partition, batch);
        sizes.merge(leader, batch.weight, Integer::sum);
      } else if (leader < 0 && !partition.isSending()) {
        leaderless.add(partition);
      }
    }
    requests.forEach(this::send);
    leaderless.forEach(partition -> onError(partition, TopicTracker.noLeader(partition.id)));
    return !requests.isEmpty();
  }

  private void send(int brokerId, Map<PartitionOutbox, PartitionOutbox.Batch> batches) {
    Map<PartitionId, ByteBuf> encoded = new HashMap<>();
    batches.forEach((partition, batch) -> {
      encoded.put(partition.id, encode(batch));
      active.remove(partition);
      active.add(partition);
    });
    requestsInFlight.merge(brokerId, 1, Integer::sum);
    var request =
        new Request(
            brokerId,
            batches,
            tracker
                .cluster()
                .submit(
                    brokerId, TopicCalls.produce(encoded, ClusterClient.ADMIN_TIMEOUT_MS), false));
    var _ = request.response.whenComplete((response, error) -> answered.add(request));
  }

  private ByteBuf encode(PartitionOutbox.Batch batch) {
    ByteBuf bytes = Unpooled.buffer(RecordBatch.HEADER_SIZE + batch.weight);
    var builder =
        new RecordBatchBuilder(bytes)
            .compression(compression)
            .producer(producer.producerId(), producer.producerEpoch(), batch.sequence, false);
    for (OutgoingRecord each : batch.records) {
      builder.append(each.timestampMs(), each.key(), each.value(), each.headers());
    }
    builder.finish();
    return bytes;
  }

  private void onResponse(Request request) {
    requestsInFlight.merge(request.brokerId, -1, Integer::sum);
    Map<Integer, Produce.Response.PartitionProduceResponse> results = new HashMap<>();
    ClusterException unanswered =
        ClusterException.unavailable("The broker's response omits a partition.");
    try {
      for (var each : ClusterClient.await(request.response).responses()) {
        each.partitionResponses().forEach(result -> results.put(result.index(), result));
      }
    } catch (ClusterException e) {
      unanswered = e;
    }
    for (var sent : request.batches.entrySet()) {
      PartitionOutbox partition = sent.getKey();
      var result = results.get(partition.id.partition());
      long before = partition.weight();
      ClusterException error =
          partition.onResult(
              sent.getValue(), result == null ? unanswered : errorOf(partition.id, result));
      if (partition.weight() < before) {
        bufferedBytes -= before - partition.weight();
        retries.remove(partition);
      }
      if (error != null) {
        onError(partition, error);
      } else if (partition.isEmpty()) {
        active.remove(partition);
      }
    }
  }

  private void onError(PartitionOutbox partition, ClusterException error) {
    if (!active.contains(partition)) {
      return;
    }
    Retry last = retries.getOrDefault(partition, new Retry(0, nowMs, nowMs));
    if (!PartitionOutbox.isTransient(error) || nowMs - last.sinceMs > tracker.timeoutMs()) {
      active.remove(partition);
      fail(partition.oldestLine(), error.getMessage());
      return;
    }
    long atMs = nowMs + TopicTracker.BACKOFF.delayMs(last.failures + 1);
    retries.put(partition, new Retry(last.failures + 1, last.sinceMs, atMs));
    refreshAtMs = Math.min(refreshAtMs, atMs);
    tracker.announce(error, last.sinceMs);
  }

  private static @Nullable ClusterException errorOf(
      PartitionId id, Produce.Response.PartitionProduceResponse result) {
    ErrorCode error = ErrorCode.forCode(result.errorCode());
    if (error == ErrorCode.NONE) {
      return null;
    }
    String reason =
        switch (error) {
          case MESSAGE_TOO_LARGE -> "the record is larger than the topic's max.message.bytes";
          case OUT_OF_ORDER_SEQUENCE_NUMBER, UNKNOWN_PRODUCER_ID ->
              "the leader no longer has records that were acknowledged";
          default ->
              result.recordErrors().isEmpty()
                  ? result.errorMessage()
                  : result.recordErrors().get(0).batchIndexErrorMessage();
        };
    return new ClusterException(
        error, ClusterException.describe(result.errorCode(), reason, "produce to " + id));
  }
}
