package io.castellan.server.ops.records;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OffsetTimestampParser;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Times and numbers mean what the user has typed, or are refused. */
class TypedValuesTest {
  @ParameterizedTest
  @CsvSource({"1738333800, not seconds", "20250131, this date", "20250131143000, this date"})
  void numberThatIsNoMillisecondsIsRefused(String text, String reason) {
    var e = assertThrows(OperationException.class, () -> OffsetTimestampParser.parse(text));
    assertTrue(e.getMessage().contains(reason), e::getMessage);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          2025-07-31 14:30  | Europe/Berlin | --to 2025-07-31 14:30 is in UTC. For local time, write 2025-07-31T14:30+02:00.
          2025-07-31 14:30  | UTC           | ''
          2025-07-31T14:30Z | Europe/Berlin | ''
          15m               | Europe/Berlin | ''
          2052-07-31        | UTC           | --to 2052-07-31 is in the future.
          """)
  void doubtfulTimeIsNoted(String text, ZoneId zone, String note) {
    List<String> notes = new ArrayList<>();
    long nowMs = 1_800_000_000_000L;
    assertEquals(
        ReadBound.parse("--to", text, nowMs),
        ReadBound.parse("--to", text, nowMs, zone, notes::add));
    assertEquals(note, String.join("", notes));
  }

  @ParameterizedTest
  @CsvSource({
    "HEX, 0x01 ff0a, 01ff0a",
    "HEX, 1 2 3 4, refused",
    "DOUBLE, -0.0, 8000000000000000",
    "DOUBLE, -Infinity, fff0000000000000",
    "DOUBLE, 5d, refused",
    "DOUBLE, 1e999, refused"
  })
  void textHasTheseBytes(FieldEncoding encoding, String text, String expected) {
    byte[] bytes = encoding.tryEncode(text);
    assertEquals(expected, bytes == null ? "refused" : HexFormat.of().formatHex(bytes));
  }
}
