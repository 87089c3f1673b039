package io.castellan.server.console.messages;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.server.console.schemas.RegistryAccess;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KeyPartitioner;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.records.FieldEncoding;
import io.castellan.server.ops.records.OutgoingRecord;
import io.castellan.server.ops.records.RecordWarnings;
import io.castellan.server.ops.schemas.RegistryClient;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** Produces a new record, or a copy of one. */
final class RecordProducer {

  private static final int MAX_HEADERS = 1_000;

  private RecordProducer() {}

  record NewMessage(
      String topic,
      @OpenApiDescription(
              "The default is the key's partition as in the Java producer, or a random one")
          @Nullable Integer partition,
      @Nullable String key,
      @OpenApiDescription("The default is TEXT") @Nullable FieldEncoding keyEncoding,
      @OpenApiDescription("For SCHEMA: its latest version is used. The default is TOPIC-key")
          @Nullable String keySubject,
      @OpenApiDescription("For SCHEMA, in place of a subject") @Nullable Integer keySchemaId,
      @OpenApiDescription("For a Protobuf SCHEMA; the default is the first message")
          @Nullable String keyMessage,
      @OpenApiDescription("The default is an empty value") @Nullable String value,
      @OpenApiDescription("The default is TEXT") @Nullable FieldEncoding valueEncoding,
      @OpenApiDescription("For SCHEMA: its latest version is used. The default is TOPIC-value")
          @Nullable String valueSubject,
      @OpenApiDescription("For SCHEMA, in place of a subject") @Nullable Integer valueSchemaId,
      @OpenApiDescription("For a Protobuf SCHEMA; the default is the first message")
          @Nullable String valueMessage,
      @OpenApiDescription("Send a null value") boolean tombstone,
      @OpenApiDescription("Lines of name=value; a name alone has a null value")
          List<String> headers,
      @OpenApiDescription("The encoding of header values; the default is TEXT")
          @Nullable FieldEncoding headerEncoding) {
    NewMessage {
      if (tombstone && value != null) {
        throw OperationException.badRequest(
            "A tombstone has no value. Remove the value, or do not send a tombstone.");
      }
    }
  }

  record Copy(
      String topic,
      int partition,
      long offset,
      @OpenApiDescription("The default is the record's own topic") @Nullable String toTopic,
      @OpenApiDescription(
              "The default is the record's own in its own topic, and otherwise as for a new record")
          @Nullable Integer toPartition,
      @OpenApiDescription("Keep the record's timestamp, instead of using the current time")
          boolean keepTimestamp) {
    String target() {
      return toTopic == null ? topic : toTopic.strip();
    }
  }

  static String produce(UserSession session, RegistryAccess registry, NewMessage input) {
    byte[] key = null;
    if (input.key() != null) {
      String subject = Objects.requireNonNullElse(input.keySubject(), input.topic() + "-key");
      key =
          input.keyEncoding() == FieldEncoding.SCHEMA
              ? encode(
                  registry.client(session),
                  "key",
                  input.key(),
                  subject,
                  input.keySchemaId(),
                  input.keyMessage())
              : encode("key", input.key(), input.keyEncoding());
    }
    byte[] value = null;
    if (!input.tombstone()) {
      String text = Objects.requireNonNullElse(input.value(), "");
      String subject = Objects.requireNonNullElse(input.valueSubject(), input.topic() + "-value");
      value =
          input.valueEncoding() == FieldEncoding.SCHEMA
              ? encode(
                  registry.client(session),
                  "value",
                  text,
                  subject,
                  input.valueSchemaId(),
                  input.valueMessage())
              : encode("value", text, input.valueEncoding());
    }
    return "Produced the record to "
        + send(
            session,
            registry,
            input.topic(),
            input.partition(),
            System.currentTimeMillis(),
            key,
            value,
            headers(input));
  }

  /** Produces a record's key, value and headers again, byte for byte. */
  static String copy(
      TopicMessageReader reader, UserSession session, RegistryAccess registry, Copy input) {
    ScanEntry record =
        SingleKafkaRecordReader.readStored(
            reader, session, input.topic(), input.partition(), input.offset());
    if (record.isTruncated()) {
      throw OperationException.unprocessable(
          "The record has more headers than the console reads, so it cannot copy it.");
    }
    boolean staysInPartition = input.toPartition() == null && input.target().equals(input.topic());
    return "Copied the record to topic "
        + input.target()
        + ", "
        + send(
            session,
            registry,
            input.target(),
            staysInPartition ? Integer.valueOf(input.partition()) : input.toPartition(),
            input.keepTimestamp() ? record.timestamp() : System.currentTimeMillis(),
            bytes(record.key()),
            bytes(record.value()),
            record.headers().stream()
                .map(h -> new RecordHeader(h.name(), bytes(h.value())))
                .toList());
  }

  private static byte @Nullable [] bytes(ScanEntry.@Nullable Field field) {
    return field == null ? null : field.bytes();
  }

  /** Returns where the record was written, as the end of a sentence, and any warnings. */
  private static String send(
      UserSession session,
      RegistryAccess registry,
      String name,
      @Nullable Integer chosenPartition,
      long timestampMs,
      byte @Nullable [] key,
      byte @Nullable [] value,
      List<RecordHeader> headers) {
    ByteBuf batch = Unpooled.buffer();
    RecordBatchBuilder builder = new RecordBatchBuilder(batch);
    builder.append(timestampMs, key, value, headers);
    builder.finish();

    Metadata.Response.Topic topic = session.kafka().topic(name);
    int partition = chosenPartition != null ? chosenPartition : choosePartition(topic, key);
    int leader = TopicOffsets.partitionOf(topic, partition).leaderId();
    if (leader < 0) {
      throw OperationException.unavailable(
          "Partition " + partition + " has no leader. Check the brokers.");
    }
    var call = TopicCalls.produce(name, partition, batch, ClusterClient.ADMIN_TIMEOUT_MS);
    var result = session.kafka().send(leader, call);
    ClusterException.check(result.errorCode(), errorMessage(result), "produce to topic " + name);
    var text =
        new StringBuilder("partition " + partition + " at offset " + result.baseOffset() + ".");
    var warnings =
        new RecordWarnings(
            name,
            topic.partitions().size(),
            () -> RecordWarnings.retentionMs(session.kafka().cluster(), name),
            subject -> hasSubject(session, registry, subject),
            (kind, warning) -> text.append(' ').append(warning));
    warnings.check(
        new OutgoingRecord(0, partition, timestampMs, key, value, headers),
        System.currentTimeMillis());
    warnings.finish();
    return text.toString();
  }

  private static boolean hasSubject(UserSession session, RegistryAccess registry, String subject) {
    try {
      return !registry.client(session).versions(subject).isEmpty();
    } catch (OperationException noRegistryOrSubject) {
      return false;
    }
  }

  private static @Nullable String errorMessage(Produce.Response.PartitionProduceResponse result) {
    if (!result.recordErrors().isEmpty()) {
      return result.recordErrors().get(0).batchIndexErrorMessage();
    }
    return switch (ErrorCode.forCode(result.errorCode())) {
      case MESSAGE_TOO_LARGE -> "the record is larger than the topic's max.message.bytes";
      case REQUEST_TIMED_OUT, NOT_ENOUGH_REPLICAS_AFTER_APPEND ->
          "not enough replicas confirmed the record. It may still appear, so check before you send"
              + " it again";
      default -> result.errorMessage();
    };
  }

  private static int choosePartition(Metadata.Response.Topic topic, byte @Nullable [] key) {
    if (key != null) {
      return KeyPartitioner.partitionOf(key, topic.partitions().size());
    }
    List<Metadata.Response.Partition> led =
        topic.partitions().stream().filter(p -> p.leaderId() >= 0).toList();
    return led.isEmpty()
        ? 0
        : led.get(ThreadLocalRandom.current().nextInt(led.size())).partitionIndex();
  }

  private static List<RecordHeader> headers(NewMessage input) {
    List<String> lines =
        input.headers().stream()
            .flatMap(String::lines)
            .filter(line -> !line.isBlank())
            .limit(MAX_HEADERS + 1)
            .toList();
    if (lines.size() > MAX_HEADERS) {
      throw OperationException.badRequest("The console sends at most " + MAX_HEADERS + " headers.");
    }
    List<RecordHeader> headers = new ArrayList<>();
    for (String line : lines) {
      String[] parts = line.split("=", 2);
      String field = "Header " + (headers.size() + 1);
      if (parts[0].isBlank()) {
        throw OperationException.badRequest(field + " has no name. Write it as name=value.");
      }
      headers.add(
          new RecordHeader(
              parts[0].strip(),
              parts.length == 1 ? null : encode(field, parts[1], input.headerEncoding())));
    }
    return headers;
  }

  private static byte[] encode(String field, String text, @Nullable FieldEncoding encoding) {
    return Objects.requireNonNullElse(encoding, FieldEncoding.TEXT).encode(field, text);
  }

  /** Encodes JSON behind a schema id, as Confluent's serializers do. */
  private static byte[] encode(
      RegistryClient registry,
      String field,
      String json,
      String subject,
      @Nullable Integer schemaId,
      @Nullable String message) {
    int id = schemaId != null ? schemaId : registry.version(subject, null).id();
    return registry.encode(field, json, id, message);
  }
}
