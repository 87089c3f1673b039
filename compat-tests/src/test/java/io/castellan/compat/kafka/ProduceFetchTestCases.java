package io.castellan.compat.kafka;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.kafka.protocol.schema.BufferedRecords;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Sends Produce and Fetch requests in many API versions, so that every field is used at least once.
 * The responses are recorded in a table. For each test scenario, the table lists the distinct
 * responses and the API versions that returned each one.
 */
final class ProduceFetchTestCases {
  private static final long TIMESTAMP = 1_700_000_000_000L;
  private static final String PLAIN = "plain";
  private static final Uuid UNKNOWN_TOPIC_ID = new Uuid(1, 2);

  /**
   * The number of partitions. Each Produce version writes to its own partition, so that every
   * version starts from the same state.
   */
  private static final int PARTITIONS = 14;

  /** The partition that the Fetch test cases read. It holds record batches in message format v2. */
  private static final int FETCHED_PARTITION = 3;

  /** The topics that the test creates, each mapped to its config overrides. */
  private static final Map<String, Map<String, String>> TOPICS =
      Map.of(
          PLAIN,
          Map.of(),
          "appended",
          Map.of("message.timestamp.type", "LogAppendTime"),
          "small",
          Map.of("max.message.bytes", "200"),
          "timely",
          Map.of("message.timestamp.before.max.ms", "1000"),
          "compacted",
          Map.of("cleanup.policy", "compact"),
          "empty",
          Map.of());

  private final RawKafkaConnection connection;
  private final Map<String, Uuid> ids;
  private final ApiResponseTranscript table = new ApiResponseTranscript();

  ProduceFetchTestCases(RawKafkaConnection connection) throws IOException {
    this.connection = connection;
    this.ids = RawProtocolTopicCreator.create(connection, TOPICS, PARTITIONS);
  }

  /** Returns the broker responses recorded so far, formatted as a table. */
  String transcript() {
    return table.toString();
  }

  void produce(int version) throws IOException {
    sendAndRecord("acks=1", version, produce(version, 1, PLAIN, records(version, "a", "b")));
    sendAndRecord("acks=-1", version, produce(version, -1, PLAIN, records(version, "a", "b")));
    sendAndRecord("acks=7", version, produce(version, 7, PLAIN, records(version, "a", "b")));
    connection.send(
        ApiKey.PRODUCE, version, produce(version, 0, PLAIN, records(version, "a", "b")).request());
    sendAndRecord("after acks=0", version, produce(version, 1, PLAIN, records(version, "c")));
    sendAndRecord("unknown topic", version, produce(version, 1, "unknown", records(version, "a")));
    sendAndRecord(
        "log append time", version, produce(version, 1, "appended", records(version, "a")));
    sendAndRecord(
        "timestamp too old", version, produce(version, 1, "timely", records(version, "a", "b")));
    sendAndRecord(
        "without a key", version, produce(version, 1, "compacted", records(version, "a")));
    sendAndRecord(
        "too large", version, produce(version, 1, "small", records(version, "x".repeat(300))));
    ByteBuf corrupt = records(version, "damaged");
    corrupt.setByte(corrupt.writerIndex() - 2, 0);
    sendAndRecord("damaged", version, produce(version, 1, PLAIN, corrupt));
    if (version >= 3) {
      ByteBuf zstd = Unpooled.buffer();
      batch(zstd, Compression.ZSTD, "z");
      sendAndRecord("zstd", version, produce(version, 1, PLAIN, zstd));
      ByteBuf transactional = Unpooled.buffer();
      new RecordBatchBuilder(transactional)
          .producer(77, (short) 0, 0, true)
          .append(TIMESTAMP, null, new byte[1])
          .finish();
      sendAndRecord(
          "transactional batch without a transaction",
          version,
          produce(version, -1, PLAIN, transactional));
    }
  }

  private static ByteBuf records(int version, String... values) {
    ByteBuf out = Unpooled.buffer();
    if (version >= 3) {
      return batch(out, Compression.NONE, values);
    }
    for (int i = 0; i < values.length; i++) {
      message(out, version < 2 ? 0 : 1, i, values[i].getBytes(StandardCharsets.UTF_8));
    }
    return out;
  }

  /** Appends a message without a key in a pre-0.11 format. */
  private static void message(ByteBuf out, int magic, int offset, byte[] value) {
    int start = out.writerIndex();
    out.writeLong(offset).writeInt(0).writeInt(0).writeByte(magic).writeByte(0);
    if (magic > 0) {
      out.writeLong(TIMESTAMP + offset);
    }
    out.writeInt(-1).writeInt(value.length).writeBytes(value);
    out.setInt(start + 8, out.writerIndex() - start - 12);
    CRC32 crc = new CRC32();
    crc.update(out.nioBuffer(start + 16, out.writerIndex() - start - 16));
    out.setInt(start + 12, (int) crc.getValue());
  }

  private static ByteBuf batch(ByteBuf out, Compression codec, String... values) {
    RecordBatchBuilder builder = new RecordBatchBuilder(out).compression(codec);
    for (int i = 0; i < values.length; i++) {
      builder.append(TIMESTAMP + i, null, values[i].getBytes(StandardCharsets.UTF_8));
    }
    builder.finish();
    return out;
  }

  /** A Produce request that identifies its topic by name or by id. */
  private record ProduceAttempt(Produce.Request request) {}

  private ProduceAttempt produce(int version, int acks, String topic, ByteBuf records) {
    return new ProduceAttempt(
        new SinglePartitionProduceRequestBuilder(
                null,
                acks,
                version < 13 ? topic : "",
                version < 13 ? Uuid.ZERO : ids.getOrDefault(topic, UNKNOWN_TOPIC_ID),
                version,
                records)
            .request());
  }

  private void sendAndRecord(String scenario, int version, ProduceAttempt attempt)
      throws IOException {
    Produce.Response response =
        connection.sendAndReceive(ApiKey.PRODUCE, version, attempt.request, Produce.Response.class);
    record(
        "Produce, " + scenario,
        version,
        (response == null ? "closed" : withoutErrorMessages(response))
            .replace("[index=" + version + ",", "[")
            .replaceAll("logAppendTimeMs=\\d+", "logAppendTimeMs=now"));
  }

  /**
   * Formats a Produce response without its error messages, because Castellan and Apache Kafka word
   * them differently.
   */
  private static String withoutErrorMessages(Produce.Response response) {
    List<Produce.Response.TopicProduceResponse> topics = new ArrayList<>();
    for (Produce.Response.TopicProduceResponse topic : response.responses()) {
      List<Produce.Response.PartitionProduceResponse> partitions = new ArrayList<>();
      for (Produce.Response.PartitionProduceResponse partitionResponse :
          topic.partitionResponses()) {
        partitions.add(
            new Produce.Response.PartitionProduceResponse(
                partitionResponse.index(),
                partitionResponse.errorCode(),
                partitionResponse.baseOffset(),
                partitionResponse.logAppendTimeMs(),
                partitionResponse.logStartOffset(),
                partitionResponse.recordErrors().stream()
                    .map(recordError ->
                        new Produce.Response.BatchIndexAndErrorMessage(
                            recordError.batchIndex(), null))
                    .toList(),
                null,
                partitionResponse.currentLeader()));
      }
      topics.add(
          new Produce.Response.TopicProduceResponse(topic.name(), topic.topicId(), partitions));
    }
    return new Produce.Response(topics, response.throttleTimeMs(), response.nodeEndpoints())
        .toString();
  }

  void fetch(int version) throws IOException {
    FetchRequestBuilder plain =
        new FetchRequestBuilder(version, ids).from(PLAIN, FETCHED_PARTITION, 0, 150);
    sendAndRecord("two batches", version, plain);
    sendAndRecord(
        "limit smaller than one batch", version, plain.from(PLAIN, FETCHED_PARTITION, 0, 10));
    sendAndRecord(
        "partition limit of 0 bytes", version, plain.from(PLAIN, FETCHED_PARTITION, 0, 0));
    sendAndRecord(
        "offset beyond the log end", version, plain.from(PLAIN, FETCHED_PARTITION, 1_000_000, 100));
    sendAndRecord(
        "offset before the log start", version, plain.from(PLAIN, FETCHED_PARTITION, -1, 100));
    sendAndRecord("an unknown topic", version, plain.from("unknown", FETCHED_PARTITION, 0, 100));
    sendAndRecord(
        "empty partition", version, plain.from("empty", FETCHED_PARTITION, 0, 100).waiting(50, 1));
    sendAndRecord(
        "unknown follower", version, plain.from(PLAIN, FETCHED_PARTITION, 0, 100).follower(3));
    if (version >= 3) {
      sendAndRecord(
          "response size limit",
          version,
          plain.from(PLAIN, FETCHED_PARTITION, 0, 1000).maxBytes(100));
    }
    if (version >= 4) {
      sendAndRecord("committed", version, plain.isolation(1));
    }
    if (version >= 7) {
      sessions(version, plain);
    }
    if (version >= 9) {
      sendAndRecord("current leader epoch", version, plain.leaderEpoch(0));
      sendAndRecord("future leader epoch", version, plain.leaderEpoch(5));
    }
    if (version >= 11) {
      sendAndRecord("with a rack id", version, plain.rack("r"));
    }
    if (version >= 12) {
      sendAndRecord(
          "with the last fetched epoch",
          version,
          plain.from(PLAIN, FETCHED_PARTITION, 2, 150).lastEpoch(0));
    }
  }

  private void sessions(int version, FetchRequestBuilder plain) throws IOException {
    int id = sendAndRecord("session", version, plain.session(0, 0));
    FetchRequestBuilder next = new FetchRequestBuilder(version, ids);
    sendAndRecord("session, next", version, next.session(id, 1));
    sendAndRecord("session, wrong epoch", version, next.session(id, 7));
    sendAndRecord(
        "session, forget a partition",
        version,
        next.session(id, 2).forget(PLAIN, FETCHED_PARTITION));
    sendAndRecord(
        "session, add a partition",
        version,
        plain.from("appended", FETCHED_PARTITION, 0, 100).session(id, 3));
    sendAndRecord("session, unknown id", version, next.session(id + 1, 1));
    sendAndRecord("session, close", version, next.session(id, -1));
    sendAndRecord("session, after close", version, next.session(id, 4));
  }

  /** Sends the fetch, records the response, and returns its fetch session id. */
  private int sendAndRecord(String scenario, int version, FetchRequestBuilder builder)
      throws IOException {
    Fetch.Response response =
        connection.sendAndReceive(ApiKey.FETCH, version, builder.request(), Fetch.Response.class);
    StringBuilder description = new StringBuilder(String.valueOf(response));
    if (response != null) {
      for (Fetch.Response.FetchableTopicResponse topic : response.responses()) {
        topic
            .partitions()
            .forEach(partitionResponse ->
                description.append(' ').append(text(partitionResponse.records())));
      }
    }
    record(
        "Fetch, " + scenario,
        version,
        description
            .toString()
            .replaceAll("sessionId=[1-9]\\d*", "sessionId=some")
            .replaceAll("(port|leaderId|nodeId)=\\d+", "$1=its")
            .replaceAll("records=BufferedRecords\\[[^]]*\\]", "records"));
    return response == null ? 0 : response.sessionId();
  }

  /** Formats each complete record batch as text that shows its magic byte and last offset. */
  private static String text(@Nullable RecordsPayload payload) {
    if (!(payload instanceof BufferedRecords buffered)) {
      return "null";
    }
    StringBuilder text = new StringBuilder();
    Records records = new Records().wrap(buffered.buffer());
    try {
      while (records.next()) {
        text.append("magic ").append(records.magic()).append(" to ").append(records.lastOffset());
        text.append(", ");
      }
    } catch (InvalidRecordException e) {
      text.append(e.kind());
    }
    return text.toString();
  }

  private void record(String scenario, int version, String response) {
    String text = response;
    for (Map.Entry<String, Uuid> id : ids.entrySet()) {
      text = text.replace(id.getValue().toString(), "of " + id.getKey());
    }
    table.add(scenario, version, text);
  }
}
