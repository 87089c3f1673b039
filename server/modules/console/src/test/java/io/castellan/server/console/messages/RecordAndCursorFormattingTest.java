package io.castellan.server.console.messages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.console.web.HttpFailure;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.records.JsonIndenter;
import io.castellan.server.ops.records.KeyValueDisplayFormat;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests how the console formats record keys, record values and paging cursors as text. */
class RecordAndCursorFormattingTest {
  @Test
  void indentingJsonChangesOnlyWhitespace() {
    assertEquals(
        """
        {
          "n": 12345678901234567890.10,
          "n": [
            1E+2,
            -0,
            {}
          ],
          "s": "a, \\"b\\": [\\u00e9\\\\"
        }\
        """,
        JsonIndenter.indent(
            " {\"n\":12345678901234567890.10,\"n\":[1E+2, -0,{ }],\"s\":\"a, \\\"b\\\":"
                + " [\\u00e9\\\\\"}"));
  }

  @Test
  void invalidOrDeeplyNestedJsonIsNotIndented() {
    for (String text :
        List.of(
            "", "{", "{} {}", "{a:1}", "\"open", "12 monkeys", "[".repeat(900) + "]".repeat(900))) {
      assertNull(JsonIndenter.indent(text), text);
    }
  }

  @Test
  void truncatedUtf8TextIsNotMistakenForBinaryData() {
    assertEquals(
        new RecordFieldDisplayText(KeyValueDisplayFormat.HEX, "0041", 2, true, false),
        content(new byte[] {0, 'A'}, 10));
    assertTrue(content(new byte[] {'a', (byte) 0xc3}, 10).binary());
    assertEquals(
        new RecordFieldDisplayText(KeyValueDisplayFormat.TEXT, "a", 3, false, true),
        content("aé".getBytes(StandardCharsets.UTF_8), 2));
    assertEquals(
        "00000000  00 41" + " ".repeat(44) + ".A\n", content(new byte[] {0, 'A'}, 10).block());
  }

  @Test
  void csvCellsThatLookLikeFormulasStayText() {
    for (String formula : List.of("=1+1", "+1", "-1", "@SUM(A1)", "\t1", "\r1", "  =1", "＝1")) {
      assertEquals("\"'" + formula + "\"", MessageExportFormat.csvCell(formula));
    }
    assertEquals("\"a\"\",=1\"", MessageExportFormat.csvCell("a\",=1"));
  }

  @Test
  void pagingCursorForTenThousandPartitionsFitsIntoUrl() {
    Map<Integer, Long> positions = new HashMap<>();
    IntStream.range(0, 10_000)
        .forEach(partition -> positions.put(partition, 1_000_000L + partition));
    CursorCodec codec = new CursorCodec();

    String cursor = codec.encode(positions);

    assertTrue(cursor.length() < 100);
    assertEquals(positions, codec.decode(cursor));
    assertEquals(
        410,
        HttpFailure.statusOf(
            assertThrows(OperationException.class, () -> new CursorCodec().decode(cursor))));
  }

  private static RecordFieldDisplayText content(byte[] bytes, int maxBytes) {
    return Objects.requireNonNull(
        RecordFieldDisplayText.of(
            ScanEntry.Field.copyOf(Unpooled.wrappedBuffer(bytes), maxBytes),
            KeyValueDisplayFormat.AUTO));
  }
}
