package io.castellan.server.kafka.handler.produce;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.schema.BufferedRecords;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.handler.ClusterMetadataLookup;
import io.castellan.server.kafka.handler.CurrentLeaderHintCollector;
import io.castellan.server.kafka.handler.LocalPartitionLookup;
import io.castellan.server.kafka.log.LogAppendResult;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.quota.ClientQuotaType;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A Produce request whose partitions are being appended to. It starts on the event loop; each
 * partition's lane stores its result in its own slot, and the last one to finish builds the
 * response.
 */
final class InFlightProduceRequest {
  /** The errors for which Apache Kafka's Produce response carries no log start offset. */
  private static final Set<ErrorCode> ERRORS_WITHOUT_LOG_START_OFFSET =
      Set.of(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          ErrorCode.NOT_LEADER_OR_FOLLOWER,
          ErrorCode.MESSAGE_TOO_LARGE,
          ErrorCode.RECORD_LIST_TOO_LARGE,
          ErrorCode.CORRUPT_MESSAGE,
          ErrorCode.KAFKA_STORAGE_ERROR);

  /** The client ID that Apache Kafka allows to write to internal topics. */
  private static final String ADMIN_CLIENT = "__admin_client";

  private static final Produce.Response.LeaderIdAndEpoch NO_LEADER =
      new Produce.Response.LeaderIdAndEpoch(-1, -1);

  private final LocalPartitionLookup partitions;
  private final TxnVerifyingBatchAppender appender;
  private final RequestContext context;
  private final Produce.Request request;
  private final KafkaRequestResponder<Produce.Response> responder;
  private final @Nullable String[] topicNames;
  private final LogAppendResult[][] results;
  private final AtomicInteger pending;

  /**
   * The number of batches that still use the request's buffer. The frame is released when it
   * reaches zero.
   */
  private final AtomicInteger unwritten;

  /**
   * Callbacks for one partition's batch: one runs when the batch is written to the log, and the
   * other receives the append result. Called from the partition's lane.
   */
  private final class BatchCallback implements Consumer<LogAppendResult>, Runnable {
    private final int t;
    private final int p;
    private boolean written;

    BatchCallback(int t, int p) {
      this.t = t;
      this.p = p;
    }

    /**
     * Called once the batch is in the log, so that the request's memory can be released without
     * waiting for replication.
     */
    @Override
    public void run() {
      written = true;
      onBatchWritten();
    }

    @Override
    public void accept(LogAppendResult result) {
      context.onConverted(result.stats().conversionNanos(), result.stats().temporaryBytes());
      results[t][p] = result;
      if (!written) {
        onBatchWritten();
      }
      onBatchDone();
    }
  }

  InFlightProduceRequest(
      LocalPartitionLookup partitions,
      TxnVerifyingBatchAppender appender,
      RequestContext context,
      Produce.Request request,
      KafkaRequestResponder<Produce.Response> responder) {
    this.partitions = partitions;
    this.appender = appender;
    this.context = context;
    this.request = request;
    this.responder = responder;
    int topics = request.topicData().size();
    this.topicNames = new @Nullable String[topics];
    this.results = new LogAppendResult[topics][];
    // Start the count of pending batches one too high. The extra one is subtracted once all appends
    // have been started, so that the response is not sent too early.
    int count = 1;
    for (int t = 0; t < topics; t++) {
      results[t] = new LogAppendResult[request.topicData().get(t).partitionData().size()];
      count += results[t].length;
    }
    this.pending = new AtomicInteger(count);
    this.unwritten = new AtomicInteger(count);
  }

  void start() {
    boolean byId = context.version() >= ProduceHandler.FIRST_WITH_TOPIC_IDS;
    for (int t = 0; t < results.length; t++) {
      Produce.Request.TopicProduceData topic = request.topicData().get(t);
      topicNames[t] = partitions.topicName(byId, topic.name(), topic.topicId());
      ErrorCode authorizationError = authorize(topicNames[t]);
      for (int p = 0; p < results[t].length; p++) {
        if (authorizationError == ErrorCode.NONE) {
          start(t, p, topic.partitionData().get(p));
        } else {
          reject(t, p, authorizationError, null);
        }
      }
    }
    onBatchWritten();
    onBatchDone();
  }

  private ErrorCode authorize(@Nullable String topic) {
    String transactionalId = request.transactionalId();
    if (transactionalId != null
        && !context.authorizeTransactionalId(KafkaAclOperation.WRITE, transactionalId)) {
      return ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    }
    return topic == null || context.authorizeTopic(KafkaAclOperation.WRITE, topic)
        ? ErrorCode.NONE
        : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  }

  private void start(int t, int p, Produce.Request.PartitionProduceData data) {
    String topic = topicNames[t];
    if (topic == null) {
      reject(t, p, ErrorCode.UNKNOWN_TOPIC_ID, "This server does not host this topic ID.");
      return;
    }
    if (request.acks() < -1 || request.acks() > 1) {
      reject(
          t,
          p,
          ErrorCode.INVALID_REQUIRED_ACKS,
          "Invalid acks value " + request.acks() + ". It must be -1, 0 or 1.");
      return;
    }
    if (TopicNames.isInternal(topic) && !context.clientId().equals(ADMIN_CLIENT)) {
      partitions.metrics(topic).onAppendMisdirected();
      reject(t, p, ErrorCode.INVALID_TOPIC_EXCEPTION, "Cannot append to internal topic " + topic);
      return;
    }
    LocalPartitionLookup.Result found = partitions.findLeader(topic, data.index());
    if (found.partition() == null) {
      if (found.error() != ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
        partitions.metrics(topic).onAppendMisdirected();
      }
      reject(t, p, found.error(), null);
      return;
    }
    ByteBuf records = buffer(data.records());
    if (records == null) {
      reject(
          t,
          p,
          ErrorCode.INVALID_RECORD,
          "The records are null. Each partition must contain one record batch.");
      return;
    }
    ErrorCode formatError = checkFormat(records);
    if (formatError != ErrorCode.NONE) {
      reject(t, p, formatError, null);
      return;
    }
    BatchCallback batch = new BatchCallback(t, p);
    appender.append(
        found.partition(),
        records,
        new TxnVerifyingBatchAppender.AppendOptions(
            context, request.transactionalId(), request.acks(), request.timeoutMs(), batch),
        batch);
  }

  private static @Nullable ByteBuf buffer(@Nullable RecordsPayload records) {
    return records instanceof BufferedRecords buffered ? buffered.buffer() : null;
  }

  /**
   * Checks that this Produce version allows the records' message format and compression codec. The
   * log validates everything else.
   */
  private ErrorCode checkFormat(ByteBuf records) {
    int index = records.readerIndex();
    if (records.readableBytes() <= RecordBatch.MAGIC_OFFSET) {
      // The records are too short to contain a magic byte. Let them pass, because the log rejects
      // them on append.
      return ErrorCode.NONE;
    }
    if (records.getByte(index + RecordBatch.MAGIC_OFFSET) < RecordBatch.MAGIC) {
      // As in Apache Kafka, Produce versions 0 to 2 accept any message format.
      return context.version() < 3 ? ErrorCode.NONE : ErrorCode.INVALID_RECORD;
    }
    if (records.readableBytes() < RecordBatch.HEADER_SIZE) {
      return ErrorCode.NONE;
    }
    RecordBatch batch = new RecordBatch().wrap(records, index);
    if (context.version() < 7 && batch.compression() == Compression.ZSTD) {
      return ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
    }
    return ErrorCode.NONE;
  }

  private void reject(int t, int p, ErrorCode error, @Nullable String message) {
    new BatchCallback(t, p)
        .accept(new LogAppendResult(error, message, List.of(), -1, -1, -1, -1, false));
  }

  private void onBatchWritten() {
    if (unwritten.decrementAndGet() == 0) {
      context.endLocalTime();
      context.releaseFrame();
    }
  }

  private void onBatchDone() {
    if (pending.decrementAndGet() == 0) {
      finish();
    }
  }

  private void finish() {
    context.recordQuotaUsage(ClientQuotaType.PRODUCER_BYTE_RATE, context.requestBytes());
    if (request.acks() == 0) {
      finishWithoutResponse();
    } else {
      responder.send(response());
    }
  }

  /**
   * Completes an acks=0 request. As in Apache Kafka, an error is signaled by closing the
   * connection.
   */
  private void finishWithoutResponse() {
    for (int t = 0; t < results.length; t++) {
      for (int p = 0; p < results[t].length; p++) {
        LogAppendResult result = results[t][p];
        if (!result.isAppended()) {
          responder.close(
              "a Produce request with acks=0 failed with "
                  + result.error()
                  + " for partition "
                  + topicNames[t]
                  + "-"
                  + request.topicData().get(t).partitionData().get(p).index());
          return;
        }
      }
    }
    responder.sendNoResponse();
  }

  private Produce.Response response() {
    CurrentLeaderHintCollector hints =
        new CurrentLeaderHintCollector(partitions, context.listenerName(), context.version() >= 10);
    List<Produce.Response.TopicProduceResponse> topics = new ArrayList<>(results.length);
    for (int t = 0; t < results.length; t++) {
      Produce.Request.TopicProduceData topic = request.topicData().get(t);
      List<Produce.Response.PartitionProduceResponse> partitionResponses =
          new ArrayList<>(results[t].length);
      for (int p = 0; p < results[t].length; p++) {
        partitionResponses.add(
            toPartitionResponse(
                topicNames[t], topic.partitionData().get(p).index(), results[t][p], hints));
      }
      topics.add(
          new Produce.Response.TopicProduceResponse(
              topic.name(), topic.topicId(), partitionResponses));
    }
    return new Produce.Response(topics, 0, hints.endpoints(Produce.Response.NodeEndpoint::new));
  }

  private Produce.Response.PartitionProduceResponse toPartitionResponse(
      @Nullable String topic,
      int partition,
      LogAppendResult result,
      CurrentLeaderHintCollector hints) {
    Produce.Response.LeaderIdAndEpoch leader = NO_LEADER;
    if (topic != null && result.error() == ErrorCode.NOT_LEADER_OR_FOLLOWER) {
      ClusterMetadataLookup.Leader hint = hints.leader(topic, partition);
      if (hint != null) {
        leader = new Produce.Response.LeaderIdAndEpoch(hint.id(), hint.leaderEpoch());
      }
    }
    ErrorCode error = result.error();
    if (error == ErrorCode.KAFKA_STORAGE_ERROR && context.version() < 4) {
      // Clients before Produce version 4 do not know KAFKA_STORAGE_ERROR.
      error = ErrorCode.NOT_LEADER_OR_FOLLOWER;
    }
    List<Produce.Response.BatchIndexAndErrorMessage> recordErrors = List.of();
    if (!result.recordErrors().isEmpty()) {
      recordErrors =
          result.recordErrors().stream()
              .map(recordError ->
                  new Produce.Response.BatchIndexAndErrorMessage(
                      recordError.batchIndex(), recordError.message()))
              .toList();
    }
    return new Produce.Response.PartitionProduceResponse(
        partition,
        error.code(),
        result.firstOffset(),
        result.logAppendTimeMs(),
        ERRORS_WITHOUT_LOG_START_OFFSET.contains(error) ? -1 : result.logStartOffset(),
        recordErrors,
        result.message(),
        leader);
  }
}
