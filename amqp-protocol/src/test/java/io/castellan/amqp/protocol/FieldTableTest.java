package io.castellan.amqp.protocol;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.impl.ValueReader;
import com.rabbitmq.client.impl.ValueWriter;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FieldTableTest {
  @Test
  @SuppressWarnings("JavaUtilDate") // The client's type for a timestamp.
  void agreesWithTheClientOnEveryTypeThatItWrites() throws IOException {
    check(true, FieldValue.of(true));
    check((byte) -2, new FieldValue('b', -2));
    check((short) -300, new FieldValue('s', -300));
    check(-70_000, new FieldValue('I', -70_000));
    check(Long.MIN_VALUE, FieldValue.of(Long.MIN_VALUE));
    check(1.5f, new FieldValue('f', 1.5f));
    check(-0.1, FieldValue.of(-0.1));
    check(new BigDecimal("-12.345"), new FieldValue('D', new BigDecimal("-12.345")));
    check("aé€😀", FieldValue.of("aé€😀"));
    check(new byte[] {0, -1}, FieldValue.bytes(new byte[] {0, -1}));
    check(new Date(1_700_000_000_000L), FieldValue.timestamp(1_700_000_000));
    check(
        List.of(1L, List.of("a")),
        FieldValue.of(List.of(FieldValue.of(1), FieldValue.of(List.of(FieldValue.of("a"))))));
    check(Map.of("k", false), FieldValue.of(table(FieldValue.of(false))));
    check(null, FieldValue.VOID);
  }

  @Test
  void theClientReadsTheUnsignedTypes() throws IOException {
    for (FieldValue value :
        List.of(
            new FieldValue('B', 255),
            new FieldValue('u', 65535),
            new FieldValue('i', 0xFFFF_FFFFL))) {
      byte[] bytes = Wire.bytes(table(value)::write);
      assertEquals(
          String.valueOf(value.asLong()),
          String.valueOf(new ValueReader(Wire.stream(bytes)).readTable().get("k")));
      assertEquals(table(value), read(bytes));
      assertEquals(bytes.length, table(value).encodedSize());
    }
  }

  @Test
  void readsTheSpecificationsLongAsRabbitMqs() {
    assertEquals(table(FieldValue.of(-1)), read(Wire.hex("0000000b 016b 4c ffffffffffffffff")));
  }

  @Test
  void theFirstOfTwoEntriesWithOneNameWins() {
    assertEquals(table(FieldValue.of(true)), read(Wire.hex("00000008 016b 7401 016b 7400")));
  }

  @Test
  void keepsOrderButDoesNotCompareIt() {
    FieldTable table =
        FieldTable.EMPTY
            .with("b", FieldValue.VOID)
            .with("c", FieldValue.VOID)
            .with("a", FieldValue.VOID)
            .with("b", FieldValue.of(1));
    assertEquals(List.of("b", "c", "a"), names(read(Wire.bytes(table::write))));
    assertEquals(List.of("a", "b", "c"), names(table.sorted()));
    assertEquals(List.of("b", "a"), names(table.without("c")));
    assertEquals(table, table.sorted());
    assertEquals(table.hashCode(), table.sorted().hashCode());
    assertThrows(UnsupportedOperationException.class, () -> table.entries().clear());
  }

  @Test
  void sameValueIgnoresOnlyWidth() {
    assertNotEquals(FieldValue.of(5), new FieldValue('b', 5));
    assertTrue(FieldValue.of(5).sameValue(new FieldValue('b', 5)));
    assertTrue(FieldValue.of(0.5).sameValue(new FieldValue('f', 0.5f)));
    assertFalse(FieldValue.of(5).sameValue(FieldValue.of(6)));
    assertFalse(FieldValue.of(5).sameValue(FieldValue.of("5")));
    assertFalse(FieldValue.of(5).sameValue(FieldValue.timestamp(5)));
    assertNull(FieldValue.of("5").asLong());
  }

  @Test
  void refusesAValueThatItsTypeCannotHold() {
    assertThrows(IllegalArgumentException.class, () -> new FieldValue('b', 128));
    assertThrows(IllegalArgumentException.class, () -> new FieldValue('i', -1));
    assertThrows(IllegalArgumentException.class, () -> new FieldValue('S', null));
    assertThrows(IllegalArgumentException.class, () -> new FieldValue('A', List.of("bare")));
  }

  @Test
  void refusesMalformedTables() {
    for (String hex :
        List.of(
            "000000",
            "ffffffff",
            "00000002 056b",
            "00000003 016b 5a",
            "00000007 016b 53 7fffffff",
            "00000007 016b 78 ffffffff",
            // The bytes are there, but beyond the end of the table or array.
            "00000004 016b 49 00 000000",
            "0000000c 016b 41 00000001 49 00000000")) {
      assertEquals(
          ReplyCode.FRAME_ERROR,
          assertThrows(AmqpException.class, () -> read(Wire.hex(hex)), hex).code());
    }
  }

  @Test
  void readingAndWritingStopAtTheSameDepth() {
    FieldValue value = FieldValue.VOID;
    for (int depth = 1; depth < FieldTable.MAX_DEPTH; depth++) {
      value = depth % 2 == 0 ? FieldValue.of(table(value)) : FieldValue.of(List.of(value));
    }
    FieldTable deepest = table(value);
    byte[] bytes = Wire.bytes(deepest::write);
    assertEquals(deepest, read(bytes));

    byte[] deeper =
        Wire.bytes(out ->
            out.writeInt(bytes.length + 3).writeBytes(Wire.hex("016b 46")).writeBytes(bytes));
    assertEquals(
        ReplyCode.SYNTAX_ERROR, assertThrows(AmqpException.class, () -> read(deeper)).code());
    assertThrows(AmqpException.class, () -> Wire.bytes(table(FieldValue.of(deepest))::write));
  }

  private static void check(@Nullable Object theirs, FieldValue ours) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    new ValueWriter(new DataOutputStream(bytes)).writeTable(Collections.singletonMap("k", theirs));
    FieldTable decoded = read(bytes.toByteArray());
    assertEquals(table(ours), decoded);
    assertEquals(table(ours).hashCode(), decoded.hashCode());
    assertArrayEquals(bytes.toByteArray(), Wire.bytes(table(ours)::write), ours.typeName());
    assertEquals(bytes.size(), table(ours).encodedSize(), ours.typeName());
  }

  private static FieldTable table(FieldValue value) {
    return FieldTable.of(Map.of("k", value));
  }

  private static FieldTable read(byte[] bytes) {
    return FieldTable.read(Unpooled.wrappedBuffer(bytes));
  }

  private static List<String> names(FieldTable table) {
    return List.copyOf(table.entries().keySet());
  }
}
