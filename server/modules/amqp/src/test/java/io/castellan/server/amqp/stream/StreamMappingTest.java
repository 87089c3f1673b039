package io.castellan.server.amqp.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.ShortString;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.kafka.protocol.record.RecordReader;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.message.Origin;
import io.netty.buffer.Unpooled;
import java.math.BigDecimal;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class StreamMappingTest {
  @Test
  void topicNamesAreReadableAndDistinct() {
    assertEquals("orders.v1_a-b", StreamTopicNames.of("/", "orders.v1_a-b"));
    assertEquals("amq.shop.orders.v1", StreamTopicNames.of("shop", "orders.v1"));
    assertEquals("amq.-2f.a-20b--c", StreamTopicNames.of("/", "a b-c"));
    assertEquals(
        "amq.-2f.-5f-5fconsumer-5foffsets", StreamTopicNames.of("/", "__consumer_offsets"));

    List<String> parts =
        List.of(
            "/",
            "a",
            "a.b",
            "a_b",
            "b",
            "-2f",
            "..",
            "é",
            "amq_a_b",
            "é".repeat(99),
            "é".repeat(100));
    Set<String> topics = new HashSet<>();
    for (String vhost : parts) {
      for (String name : parts) {
        String topic = StreamTopicNames.escaped(vhost, name);
        assertTrue(
            StreamTopicNames.isLegal(topic)
                && StreamTopicNames.isLegal(StreamTopicNames.of(vhost, name)),
            topic);
        assertTrue(topics.add(topic.replace('.', '_')), topic);
      }
    }
    assertEquals("amq.-2f.amq-5fa-5fb", StreamTopicNames.of("/", "amq_a_b"));
  }

  @Test
  void everyPropertyAndHeaderTypeComesBack() throws Exception {
    String notUtf8 = ShortString.read(Unpooled.wrappedBuffer(new byte[] {2, -1, -2}));
    Map<String, FieldValue> headers = new LinkedHashMap<>();
    for (char type : "bBsuIilT".toCharArray()) {
      headers.put("n" + type, new FieldValue(type, 7));
    }
    headers.put("text", FieldValue.of("12"));
    headers.put("odd text", FieldValue.of(notUtf8));
    headers.put("bytes", FieldValue.bytes(new byte[] {'a'}));
    headers.put("flag", FieldValue.of(true));
    headers.put("float", new FieldValue('f', Float.NaN));
    headers.put("double", FieldValue.of(0.1));
    headers.put("decimal", new FieldValue('D', new BigDecimal("0.000000010")));
    headers.put("void", FieldValue.VOID);
    headers.put("CC", FieldValue.of(List.of(FieldValue.of("k"))));
    headers.put("table", FieldValue.of(FieldTable.EMPTY.with("a", FieldValue.of(1))));
    headers.put("amqp.exchange", FieldValue.of(3));
    BasicProperties sent =
        new BasicProperties(
            "a",
            "b",
            FieldTable.of(headers),
            2,
            9,
            notUtf8,
            "c",
            "60",
            "d",
            5L,
            "e",
            "f",
            "g",
            "h");

    Message message = Message.of("logs", notUtf8, sent, new byte[] {1});
    Message read = read(RecordMapper.bytes(notUtf8), message.body(), RecordMapper.headers(message));

    headers.put("x-stream-offset", FieldValue.of(0));
    assertEquals(sent.withHeaders(FieldTable.of(headers)), read.parseProperties());
    assertEquals(List.of("logs", notUtf8), List.of(read.exchange(), read.routingKey()));
    assertEquals(60, read.ttlMs());
  }

  @Test
  void aRecordThatAmqpCannotCarryStillBecomesAValidMessage() throws Exception {
    Message read =
        read(
            "k".repeat(300).getBytes(UTF_8),
            null,
            List.of(
                header("n".repeat(256), "name too long"),
                header("large", "v".repeat(200_000)),
                header("CC", "not an array"),
                header("amqp.expiration", "soon"),
                header("amqp.priority", "1000"),
                header("amqp.content-type", "t".repeat(256)),
                header("count", "many"),
                header("amqp.type.count", "l"),
                header("table", "x"),
                header("amqp.type.table", "F"),
                new RecordHeader("binary", new byte[] {-1})));

    FieldTable headers =
        FieldTable.of(
            Map.of(
                "count", FieldValue.of("many"),
                "table", FieldValue.of("x"),
                "binary", FieldValue.bytes(new byte[] {-1}),
                "x-kafka-key", FieldValue.of("k".repeat(300)),
                "x-stream-offset", FieldValue.of(0)));
    assertEquals(
        new BasicProperties(
            null, null, headers, 2, null, null, null, null, null, 9L, null, null, null, null),
        read.parseProperties());
    assertEquals("queue", read.routingKey());
    assertEquals(0, read.body().length);
  }

  @Test
  void aDevicesMessageIsKeyedByItsTopicAndKeepsItsRoutingKey() throws Exception {
    for (String level : List.of("", "a", "é".repeat(200), "k".repeat(65_530))) {
      for (long id : List.of(0L, -2L)) {
        Origin origin = new Origin("v1.0/" + level, new byte[0], id);
        Message sent =
            new Message(
                "amq.topic",
                "v1/0." + level,
                List.of(),
                BasicProperties.EMPTY.toBytes(),
                new byte[0],
                true,
                -1,
                Message.NO_TTL,
                false,
                false,
                origin);

        Message read = read(RecordMapper.key(sent), null, RecordMapper.headers(sent));

        assertEquals(origin.topic(), new String(RecordMapper.key(sent), UTF_8));
        assertEquals(sent.routingKey(), read.routingKey());
        assertEquals(
            id == 0 ? null : FieldValue.of("fffffffffffffffe"), read.headers().get("x-publish-id"));
      }
    }
  }

  @Test
  void aLongRoutingKeyIsKeptWhole() throws Exception {
    String key = "é".repeat(128);
    Message sent = Message.of("logs", key, BasicProperties.EMPTY, new byte[0]);

    Message read = read(RecordMapper.key(sent), null, RecordMapper.headers(sent));

    assertEquals(key, read.routingKey());
    assertEquals(FieldValue.of(key), read.headers().get("x-kafka-key"));
  }

  private static RecordHeader header(String name, String value) {
    return new RecordHeader(name, value.getBytes(UTF_8));
  }

  private static Message read(byte[] key, byte @Nullable [] value, List<RecordHeader> headers)
      throws Exception {
    RecordBatch batch =
        new RecordBatchBuilder(Unpooled.buffer()).append(9000, key, value, headers).finish();
    try (RecordReader reader = new RecordReader(RecordReader.Depth.WHOLE, 0).open(batch)) {
      assertTrue(reader.next());
      return RecordMapper.message(reader.record(), "queue", -1);
    }
  }
}
