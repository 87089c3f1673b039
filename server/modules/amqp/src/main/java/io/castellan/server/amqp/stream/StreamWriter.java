package io.castellan.server.amqp.stream;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.InitProducerId;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.message.MemoryPool.Lease;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.message.MessageMemory;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.relay.Sender.Verdict;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.TopicCalls;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Produces a stream's messages to one partition. One batch is in flight, which keeps the order, and
 * it is idempotent (KIP-98), so a retry adds no duplicate. The connections bound how much waits
 * here. Owned by one event loop.
 */
final class StreamWriter {
  private static final Logger log = LoggerFactory.getLogger(StreamWriter.class);

  private static final int BATCH_BYTES = 256 * 1024;

  /** Room for the rest of a Produce request. */
  private static final int REQUEST_OVERHEAD = 1024;

  /** Short, because the streams of a broker share a connection, which answers in order. */
  private static final int TIMEOUT_MS = 5000;

  /** How long a topic may be missing from the metadata before its messages are nacked. */
  private static final long MISSING_MS = 5000;

  private static final long WARNING_MS = 60_000;

  private record Pending(Message message, long timestampMs, Confirm confirm) {
    Verdict verdict(boolean delayed) {
      return confirm.sender().verdict(delayed);
    }
  }

  /** In place of the count of a batch that has been sent before. */
  private static final int NEW_BATCH = Integer.MAX_VALUE;

  private final LeaderConnections leaders;
  private final Supplier<BooleanSupplier> leaseWatch;
  private final Queue queue;
  private final String topic;
  private final int partition;
  private final Deque<Pending> pending = new ArrayDeque<>();

  /**
   * The messages that the retries of the batch in flight have left out, by their place in it, and
   * the latest first. Invariant: these forms of a batch begin at one sequence number and differ in
   * length, so the partition takes at most one, and refuses the others as out of order.
   */
  private final Deque<BitSet> omissions = new ArrayDeque<>(0);

  private InitProducerId.@Nullable Response producer;
  private @Nullable Lease lease;

  /** Whether the batch's verdicts still hold. The node may pause before the batch has left it. */
  private BooleanSupplier verdictsHold = () -> true;

  private int sequence;
  private int batchBytes = BATCH_BYTES;

  /** How many of the first pending messages have had to wait for a retry or a verdict. */
  private int delayed;

  private boolean sending;
  private long seenMs;
  private long nextWarningMs = Long.MIN_VALUE;

  StreamWriter(
      LeaderConnections leaders,
      Supplier<BooleanSupplier> leaseWatch,
      Queue queue,
      String topic,
      int partition) {
    this.leaders = leaders;
    this.leaseWatch = leaseWatch;
    this.queue = queue;
    this.topic = topic;
    this.partition = partition;
    this.seenMs = leaders.nowMs();
  }

  void add(Message message, Confirm confirm) {
    confirm.expect();
    pending.add(new Pending(message, leaders.worker.broker().clock().wallClockMs(), confirm));
    if (!sending) {
      sending = true;
      // In a task, so that the messages of one socket read share a batch.
      leaders.worker.loop().execute(this::next);
    }
  }

  private void next() {
    omissions.clear();
    verdictsHold = leaseWatch.get();
    while (!pending.isEmpty() && pending.element().verdict(delayed > 0) == Verdict.DROP) {
      remove(false);
    }
    if (pending.isEmpty()) {
      sending = false;
    } else if (pending.element().verdict(delayed > 0) != Verdict.SEND) {
      later(this::next);
    } else if (producer == null) {
      var request = new InitProducerId.Request(null, TIMEOUT_MS, -1, (short) -1);
      leaders
          .send(leaders.cluster.brokerId(), KafkaCall.of(request, InitProducerId.Response.class))
          .whenComplete((response, failure) -> {
            ErrorCode error = failure == null ? ErrorCode.forCode(response.errorCode()) : null;
            if (error == ErrorCode.NONE) {
              producer = response;
              sequence = 0;
              next();
            } else {
              retry(error, pending.size(), this::next);
            }
          });
    } else {
      sendWithRoom(NEW_BATCH);
    }
  }

  private void later(Runnable step) {
    leaders.later(
        LeaderConnections.RETRY_MS,
        () -> {
          delayed = pending.size();
          step.run();
        });
  }

  /** Sends a batch again, without the messages that are no longer wanted. */
  private void resend(int count) {
    verdictsHold = leaseWatch.get();
    List<Verdict> verdicts = pending.stream().limit(count).map(each -> each.verdict(true)).toList();
    BitSet unwanted = new BitSet();
    for (int i = 0; i < count; i++) {
      unwanted.set(i, isOmitted(i) || verdicts.get(i) == Verdict.DROP);
    }
    if (verdicts.contains(Verdict.WAIT)) {
      later(() -> resend(count));
    } else if (unwanted.cardinality() == count) {
      giveUp(count);
    } else {
      if (!unwanted.isEmpty() && !unwanted.equals(omissions.peek())) {
        omissions.push(unwanted);
      }
      sendWithRoom(count);
    }
  }

  private boolean isOmitted(int index) {
    return !omissions.isEmpty() && omissions.element().get(index);
  }

  /** A retry builds its batch again, so that a stream without a leader keeps no copy. */
  private void sendWithRoom(int maxCount) {
    int size = pending.element().message.size();
    if (size < MessageMemory.LARGE_BYTES) {
      send(maxCount);
    } else {
      lease = leaders.worker.broker().memory().writes.lease(size);
      lease.then(leaders.worker.loop(), () -> send(maxCount));
    }
  }

  private void send(int maxCount) {
    InitProducerId.Response id = requireNonNull(producer);
    ByteBuf batch = Unpooled.buffer(pending.element().message.size() + REQUEST_OVERHEAD);
    RecordBatchBuilder builder =
        new RecordBatchBuilder(batch)
            .producer(id.producerId(), id.producerEpoch(), sequence, false);
    int taken = 0;
    for (Pending next : pending) {
      Message message = next.message;
      if (taken == maxCount
          || (maxCount == NEW_BATCH
              && taken > 0
              && (builder.sizeInBytes() + message.size() > batchBytes
                  || next.verdict(taken < delayed) != Verdict.SEND))) {
        break;
      } else if (!isOmitted(taken)) {
        builder.append(
            next.timestampMs,
            RecordMapper.key(message),
            message.body(),
            RecordMapper.headers(message));
      }
      taken++;
    }
    builder.finish();
    int count = taken;
    if (batch.readableBytes() > leaders.cluster.maxRequestBytes() - REQUEST_OVERHEAD) {
      // The broker would close the connection, which looks like a reason to retry.
      onResponse(ErrorCode.MESSAGE_TOO_LARGE, batch, count);
      return;
    }
    // The connection consumes and releases what it sends.
    ByteBuf sent = Unpooled.wrappedBuffer(batch.array(), 0, batch.readableBytes());
    leaders
        .send(
            leaders.leader(topic, partition),
            TopicCalls.produce(topic, partition, sent, TIMEOUT_MS)
                .onlyIf(verdictsHold)
                .map(response -> ErrorCode.forCode(response.errorCode())))
        .whenComplete((error, failure) -> onResponse(error, batch, count));
  }

  /** Handles the outcome of a batch. The error is null if there was no response. */
  private void onResponse(@Nullable ErrorCode error, ByteBuf batch, int count) {
    if (lease != null) {
      lease.close();
      lease = null;
    }
    if (error == ErrorCode.NONE || error == ErrorCode.DUPLICATE_SEQUENCE_NUMBER) {
      int omitted = omissions.isEmpty() ? 0 : omissions.element().cardinality();
      sequence = RecordBatch.incrementSequence(sequence, count - omitted);
      seenMs = leaders.nowMs();
      finish(count, true);
    } else if (error == ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER && !omissions.isEmpty()) {
      // If a longer form was written, the leader acknowledges its repeat without storing it.
      omissions.pop();
      sendWithRoom(count);
    } else if (error == ErrorCode.UNKNOWN_PRODUCER_ID
        || error == ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER) {
      producer = null; // The partition has forgotten this producer.
      later(this::next);
    } else if (count > 1
        && (error == ErrorCode.MESSAGE_TOO_LARGE || error == ErrorCode.RECORD_LIST_TOO_LARGE)) {
      batchBytes = batch.readableBytes() / 2;
      next();
    } else {
      // The batch may have been written. The leader recognizes a duplicate by its producer id,
      // sequence and count, so newer messages must not join the retry.
      retry(error, count, () -> resend(count));
    }
  }

  private void retry(@Nullable ErrorCode error, int count, Runnable again) {
    if (!leaders.cluster.partitions(topic).isEmpty()) {
      seenMs = leaders.nowMs();
    }
    if (isDeleted()) {
      fail(pending.size(), "the stream is deleted");
    } else if (leaders.nowMs() - seenMs > MISSING_MS) {
      fail(pending.size(), "the topic does not exist; declare the stream again");
    } else if (error != null && !error.isRetriable()) {
      fail(count, error);
    } else {
      later(again);
    }
  }

  private void fail(int count, Object reason) {
    if (leaders.nowMs() >= nextWarningMs) {
      nextWarningMs = leaders.nowMs() + WARNING_MS;
      log.warn("Rejecting messages for {} topic={} reason={}", queue, topic, reason);
    }
    giveUp(count);
  }

  private void giveUp(int count) {
    // An earlier attempt may have been written. The next batch would then reuse its sequence
    // number, and could be acknowledged as a duplicate without being stored. A new producer id
    // avoids that.
    producer = null;
    finish(count, false);
  }

  private void finish(int count, boolean stored) {
    for (int i = 0; i < count; i++) {
      remove(stored && !isOmitted(i));
    }
    next();
  }

  private void remove(boolean stored) {
    delayed = Math.max(0, delayed - 1);
    pending.remove().confirm.done(stored);
  }

  boolean isDeleted() {
    return leaders.worker.broker().definitions().isDeleted(queue.id());
  }
}
