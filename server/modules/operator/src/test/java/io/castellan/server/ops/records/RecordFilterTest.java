package io.castellan.server.ops.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.KeyPartitioner;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RecordFilterTest {
  private static final String ORDER =
      "{\"status\":\"FAILED\",\"total\":120.5,\"count\":3,\"note\":null,\"city\":\"New York\",\"items\":[{\"sku\":\"a-1\"}]}";

  private final AtomicLong nanos = new AtomicLong();
  private long nanosPerRead;
  private final WorkTimer timer = new WorkTimer(() -> nanos.addAndGet(nanosPerRead));

  @Test
  void jsonIsFoundAsThePageIndentsItAndAsItIsStored() {
    String indented = Objects.requireNonNull(JsonIndenter.indent(ORDER));
    for (String stored : List.of(ORDER, indented)) {
      for (String text :
          List.of(
              "\"status\": \"FAILED\"",
              "\"status\":\"failed\"",
              "status\": \"FAI",
              "120.5,\n  \"count\": 3",
              "[ { \"sku\"",
              "new york")) {
        assertTrue(contains(stored, text), text);
      }
      assertFalse(contains(stored, "\"status\": \"OK\""));
      assertFalse(contains(stored, "\"city\": \"NewYork\""));
    }
    assertFalse(contains("a,b", "a, b"), "white space counts in other text");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '`',
      textBlock =
          """
          value.status == "FAILED" && value.total > 100; true
          value.status == "OK" || value.count >= 3.0; true
          value.status == "FAILED" && value.total > 121; false
          value.note == null && !has(value.absent); true
          value.absent != 1; false
          value.absent == 1 || value.count + 1 == 4; true
          value.items.exists(i, i.sku.matches("^a-[0-9]$")); true
          value.city.contains("York") && value.city.startsWith("New"); true
          value.status in ["OK", "NEW"]; false
          key == "42" && int(key) > 41; true
          headers["retry-count"] == "2" && int(headers["retry-count"]) < 3; true
          partition == 5 && offset == 0 && timestamp == 1000; true
          value.city + value.city != ""; false
          value.status; false
          """)
  void expressionSelectsByFieldsAndHeaders(String source, boolean expected) {
    assertEquals(expected, test("42", ORDER, new FilterExpression(source, timer)::matches));
  }

  @Test
  void expressionThatAppliesToNoRecordSaysWhy() {
    FilterExpression typo = new FilterExpression("value.stauts == 'FAILED'", timer);
    assertFalse(test("k", ORDER, typo::matches));
    assertEquals(
        "The expression applies to none of the records that were just read: key 'stauts' is not present in map.",
        typo.hint());
    assertFalse(test("k", "{\"stauts\":1}", typo::matches));
    assertNull(typo.hint());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "status == 1",
        "value.a = 1",
        "offset",
        "value.items.map(i, i) == []",
        "(((((((((((((((((((((((((((((((((((((((((true"
      })
  void invalidExpressionIsRefused(String source) {
    var failure = assertThrows(OperationException.class, () -> new FilterExpression(source, timer));
    assertEquals(OperationException.Kind.INVALID, failure.kind());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "value.l.exists(a, value.l.exists(b, a == 'x'))",
        "value.s.matches('(a|aa)*x')",
        "value.s.matches('(a|aa)*x') || true"
      })
  void costlyExpressionStopsAtTheTimeLimit(String source) {
    String value = "{\"s\":\"%s\",\"l\":[%s0]}".formatted("a".repeat(100_000), "0,".repeat(1_000));
    FilterExpression expression = new FilterExpression(source, timer);
    nanosPerRead = TimeUnit.MILLISECONDS.toNanos(100);

    var failure =
        assertThrows(OperationException.class, () -> test("k", value, expression::matches));
    assertEquals(OperationException.Kind.UNPROCESSABLE, failure.kind());
  }

  @Test
  void exactKeyIsTheWholeKey() {
    assertTrue(test("a1", "", new ExactKey("a1", KeyValueDisplayFormat.AUTO)::matches));
    assertFalse(test("a12", "", new ExactKey("a1", KeyValueDisplayFormat.AUTO)::matches));
    assertFalse(test("A1", "", new ExactKey("a1", KeyValueDisplayFormat.AUTO)::matches));
    assertTrue(test("a1", "", new ExactKey("61 31", KeyValueDisplayFormat.HEX)::matches));
    ExactKey json = new ExactKey("{ \"id\": \"a b\" }", KeyValueDisplayFormat.AUTO);
    assertTrue(test("{\"id\":\"a b\"}", "", json::matches));
    assertFalse(test("{\"id\":\"ab\"}", "", json::matches));
  }

  @Test
  void binaryKeyIsFoundByTheHexThatThePageShows() {
    assertTrue(test("\u0001a", "", new ExactKey("01 61", KeyValueDisplayFormat.AUTO)::matches));
    assertFalse(test("a1", "", new ExactKey("61 31", KeyValueDisplayFormat.AUTO)::matches));
    assertFalse(test("\u0010", "", new ExactKey("10", KeyValueDisplayFormat.INTEGER)::matches));
  }

  @Test
  void partitionOfAKeyIsKnownOnlyIfTheSampleFollowsAPartitioner() {
    ExactKey key = new ExactKey("123456789", KeyValueDisplayFormat.AUTO);
    byte[] bytes = "123456789".getBytes(UTF_8);
    Function<byte[], Integer> crc32 =
        data -> {
          CRC32 crc = new CRC32();
          crc.update(data);
          return (int) (crc.getValue() % 7);
        };

    assertEquals(
        KeyPartitioner.partitionOf(bytes, 7),
        key.locate(sample(20, data -> KeyPartitioner.partitionOf(data, 7)), 7));
    assertEquals((int) (0xCBF43926L % 7), key.locate(sample(20, crc32), 7));
    assertNull(key.locate(sample(20, data -> KeyPartitioner.partitionOf(data, 3)), 7));
    assertNull(key.locate(sample(20, data -> 0), 7));
    assertNull(key.locate(sample(1, crc32), 7), "one record may agree by chance");
  }

  private static List<ExactKey.Placement> sample(int count, Function<byte[], Integer> partitioner) {

    List<ExactKey.Placement> records = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      byte[] key = ("key-" + i).getBytes(UTF_8);
      records.add(new ExactKey.Placement(Unpooled.wrappedBuffer(key), partitioner.apply(key)));
    }
    return records;
  }

  private static boolean contains(String value, String text) {
    return test(
        "k", value, record -> new Substring(text, KeyValueDisplayFormat.AUTO).isIn(record.value()));
  }

  private static boolean test(String key, String value, Predicate<FilterCandidate> condition) {
    ByteBuf batch = Unpooled.buffer();
    new RecordBatchBuilder(batch)
        .append(
            1000,
            key.getBytes(UTF_8),
            value.getBytes(UTF_8),
            List.of(new RecordHeader("retry-count", new byte[] {'2'})))
        .finish();
    Records entry = new Records().wrap(batch);
    try (EntryReader reader = new EntryReader(1 << 20)) {
      entry.next();
      reader.open(entry);
      reader.next();
      return condition.test(new FilterCandidate(5, reader.record(), RecordDecoder.none()));
    } catch (InvalidRecordException e) {
      throw new AssertionError(e);
    }
  }
}
