package io.castellan.server.ops.brokers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class BrokerLogDirectoryTest {
  @Test
  void diskUseIsRoundedDownAsOnTheOverview() {
    assertEquals(84, new BrokerLogDirectory("/data", false, 0, 0, 1_000L, 151L).usedPercent());
  }
}
