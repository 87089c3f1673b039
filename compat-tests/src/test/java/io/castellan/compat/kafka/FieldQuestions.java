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
 * Sends Produce and Fetch requests in many versions so that every field is used at least once. The
 * result is a table that lists, for each scenario, the complete response and the versions that
 * returned it.
 */
@SuppressWarnings("NullAway") // the broker is expected to respond
final class FieldQuestions {
  private static final long TIMESTAMP = 1_700_000_000_000L;
  private static final String PLAIN = "plain";
  private static final Uuid NO_ID = new Uuid(1, 2);

  /** One partition per Produce version, so that every version starts from the same state. */
  private static final int PARTITIONS = 14;

  /** The partition to fetch from, which holds record batches in the current format. */
  private static final int FETCHED = 3;

  /** The topics and their config overrides. */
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

  private final MessageSession session;
  private final Map<String, Uuid> ids;
  private final AnswerTable table = new AnswerTable();

  FieldQuestions(MessageSession session) throws IOException {
    this.session = session;
    this.ids = FreshTopics.create(session, TOPICS, PARTITIONS);
  }

  /** Returns the formatted table of responses. */
  String told() {
    return table.toString();
  }

  void produce(int version) throws IOException {
    tell("acks=1", version, produce(version, 1, PLAIN, records(version, "a", "b")));
    tell("acks=-1", version, produce(version, -1, PLAIN, records(version, "a", "b")));
    tell("acks=7", version, produce(version, 7, PLAIN, records(version, "a", "b")));
    session.send(
        ApiKey.PRODUCE, version, produce(version, 0, PLAIN, records(version, "a", "b")).request());
    tell("after acks=0", version, produce(version, 1, PLAIN, records(version, "c")));
    tell("unknown topic", version, produce(version, 1, "unknown", records(version, "a")));
    tell("log append time", version, produce(version, 1, "appended", records(version, "a")));
    tell("timestamp too old", version, produce(version, 1, "timely", records(version, "a", "b")));
    tell("without a key", version, produce(version, 1, "compacted", records(version, "a")));
    tell("too large", version, produce(version, 1, "small", records(version, "x".repeat(300))));
    ByteBuf damaged = records(version, "damaged");
    damaged.setByte(damaged.writerIndex() - 2, 0);
    tell("damaged", version, produce(version, 1, PLAIN, damaged));
    if (version >= 3) {
      ByteBuf zstd = Unpooled.buffer();
      batch(zstd, Compression.ZSTD, "z");
      tell("zstd", version, produce(version, 1, PLAIN, zstd));
      ByteBuf open = Unpooled.buffer();
      new RecordBatchBuilder(open)
          .producer(77, (short) 0, 0, true)
          .append(TIMESTAMP, null, new byte[1])
          .finish();
      tell("transactional batch without a transaction", version, produce(version, -1, PLAIN, open));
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
  private record Sent(Produce.Request request) {}

  private Sent produce(int version, int acks, String topic, ByteBuf records) {
    return new Sent(
        new OneBatch(
                null,
                acks,
                version < 13 ? topic : "",
                version < 13 ? Uuid.ZERO : ids.getOrDefault(topic, NO_ID),
                version,
                records)
            .request());
  }

  private void tell(String what, int version, Sent sent) throws IOException {
    Produce.Response answer =
        session.ask(ApiKey.PRODUCE, version, sent.request, Produce.Response.class);
    say(
        "Produce, " + what,
        version,
        (answer == null ? "closed" : withoutWords(answer))
            .replace("[index=" + version + ",", "[")
            .replaceAll("logAppendTimeMs=\\d+", "logAppendTimeMs=now"));
  }

  /** Formats the response without its error messages, whose wording differs between the servers. */
  private static String withoutWords(Produce.Response answer) {
    List<Produce.Response.TopicProduceResponse> topics = new ArrayList<>();
    for (Produce.Response.TopicProduceResponse topic : answer.responses()) {
      List<Produce.Response.PartitionProduceResponse> partitions = new ArrayList<>();
      for (Produce.Response.PartitionProduceResponse one : topic.partitionResponses()) {
        partitions.add(
            new Produce.Response.PartitionProduceResponse(
                one.index(),
                one.errorCode(),
                one.baseOffset(),
                one.logAppendTimeMs(),
                one.logStartOffset(),
                one.recordErrors().stream()
                    .map(
                        wrong ->
                            new Produce.Response.BatchIndexAndErrorMessage(
                                wrong.batchIndex(), null))
                    .toList(),
                null,
                one.currentLeader()));
      }
      topics.add(
          new Produce.Response.TopicProduceResponse(topic.name(), topic.topicId(), partitions));
    }
    return new Produce.Response(topics, answer.throttleTimeMs(), answer.nodeEndpoints()).toString();
  }

  void fetch(int version) throws IOException {
    FetchBuilder plain = new FetchBuilder(version, ids).from(PLAIN, FETCHED, 0, 150);
    tell("two batches", version, plain);
    tell("limit smaller than one batch", version, plain.from(PLAIN, FETCHED, 0, 10));
    tell("partition limit of 0 bytes", version, plain.from(PLAIN, FETCHED, 0, 0));
    tell("offset beyond the log end", version, plain.from(PLAIN, FETCHED, 1_000_000, 100));
    tell("offset before the log start", version, plain.from(PLAIN, FETCHED, -1, 100));
    tell("an unknown topic", version, plain.from("unknown", FETCHED, 0, 100));
    tell("empty partition", version, plain.from("empty", FETCHED, 0, 100).waiting(50, 1));
    tell("unknown follower", version, plain.from(PLAIN, FETCHED, 0, 100).follower(3));
    if (version >= 3) {
      tell("response size limit", version, plain.from(PLAIN, FETCHED, 0, 1000).maxBytes(100));
    }
    if (version >= 4) {
      tell("committed", version, plain.isolation(1));
    }
    if (version >= 7) {
      sessions(version, plain);
    }
    if (version >= 9) {
      tell("current leader epoch", version, plain.leaderEpoch(0));
      tell("future leader epoch", version, plain.leaderEpoch(5));
    }
    if (version >= 11) {
      tell("with a rack id", version, plain.rack("r"));
    }
    if (version >= 12) {
      tell("with the last fetched epoch", version, plain.from(PLAIN, FETCHED, 2, 150).lastEpoch(0));
    }
  }

  private void sessions(int version, FetchBuilder plain) throws IOException {
    int id = tell("session", version, plain.session(0, 0));
    FetchBuilder next = new FetchBuilder(version, ids);
    tell("session, next", version, next.session(id, 1));
    tell("session, wrong epoch", version, next.session(id, 7));
    tell("session, forget a partition", version, next.session(id, 2).forget(PLAIN, FETCHED));
    tell(
        "session, add a partition",
        version,
        plain.from("appended", FETCHED, 0, 100).session(id, 3));
    tell("session, unknown id", version, next.session(id + 1, 1));
    tell("session, close", version, next.session(id, -1));
    tell("session, after close", version, next.session(id, 4));
  }

  /** Sends the fetch, records the response, and returns its fetch session id. */
  private int tell(String what, int version, FetchBuilder asked) throws IOException {
    Fetch.Response answer =
        session.ask(ApiKey.FETCH, version, asked.request(), Fetch.Response.class);
    StringBuilder told = new StringBuilder(String.valueOf(answer));
    if (answer != null) {
      for (Fetch.Response.FetchableTopicResponse topic : answer.responses()) {
        topic.partitions().forEach(one -> told.append(' ').append(text(one.records())));
      }
    }
    say(
        "Fetch, " + what,
        version,
        told.toString()
            .replaceAll("sessionId=[1-9]\\d*", "sessionId=some")
            .replaceAll("(port|leaderId|nodeId)=\\d+", "$1=its")
            .replaceAll("records=BufferedRecords\\[[^]]*\\]", "records"));
    return answer == null ? 0 : answer.sessionId();
  }

  /** Describes each complete batch by its magic and last offset. */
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

  private void say(String question, int version, String answer) {
    String text = answer;
    for (Map.Entry<String, Uuid> id : ids.entrySet()) {
      text = text.replace(id.getValue().toString(), "of " + id.getKey());
    }
    table.say(question, version, text);
  }
}
