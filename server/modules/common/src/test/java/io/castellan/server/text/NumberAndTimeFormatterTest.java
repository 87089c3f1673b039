package io.castellan.server.text;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NumberAndTimeFormatterTest {
  @ParameterizedTest
  @CsvSource({
    "0, 0 B",
    "1023, 1023 B",
    "1024, 1.0 KiB",
    "1572864, 1.5 MiB",
    "9223372036854775807, 8.0 EiB"
  })
  void sizeUsesTheLargestBinaryUnit(long bytes, String expected) {
    assertEquals(expected, NumberAndTimeFormatter.bytes(bytes));
  }

  @ParameterizedTest
  @CsvSource({
    "999, 999 ms",
    "59999, 59 s",
    "60000, 1 min",
    "12000000, 3 h 20 min",
    "90000000, 1 d 1 h"
  })
  void durationUsesItsTwoLargestUnits(long millis, String expected) {
    assertEquals(expected, NumberAndTimeFormatter.duration(millis));
  }
}
