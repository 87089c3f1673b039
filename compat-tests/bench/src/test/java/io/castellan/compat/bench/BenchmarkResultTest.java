package io.castellan.compat.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class BenchmarkResultTest {
  @Test
  void aFigureWithoutAnOriginalHasDashesBesideIt() {
    String row = new BenchmarkResult("load, s", Double.NaN, 3.812).toString();

    assertEquals("load, s - 3.81 -", row.replaceAll(" +", " "));
  }
}
