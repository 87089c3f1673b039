package io.castellan.server.zk.txn;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Locale;
import org.junit.jupiter.api.Test;

/** Tests the number appended to the name of a sequential znode. */
class SequentialZnodeSuffixTest {
  @Test
  void formatsCounterLikeApacheZooKeeper() {
    for (int counter :
        new int[] {
          0, 1, 9, 10, 123_456_789, 1_234_567_890, Integer.MAX_VALUE, -1, Integer.MIN_VALUE
        }) {
      assertEquals(String.format(Locale.ROOT, "%010d", counter), SequentialZnodeSuffix.of(counter));
    }
  }
}
