package io.castellan.server.ops.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EnsembleLinkProbeTest {
  @ParameterizedTest
  @CsvSource({
    "3.9.6-5f467781, false",
    "3.9.6-castellan-0.5.0-5f467781, false",
    "3.4.14-castellan-0.6.0-5f467781, true",
    "3.9.6-castellan-0.10.0, true"
  })
  void onlyAServerThatKnowsTheWordGetsIt(String version, boolean expected) {
    assertEquals(
        expected, EnsembleLinkProbe.hasLink("Zookeeper version: " + version + ", built on"));
  }
}
