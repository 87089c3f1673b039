package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.castellan.server.logs.Fragments;
import io.castellan.server.logs.RecordLog;
import io.netty.buffer.Unpooled;
import org.junit.jupiter.api.Test;

class RecordCopiesTest {
  @Test
  void copyOfABulkyRecordRestoresOnlyItsKey() {
    byte[] key = {1, 2};
    byte[] copy =
        RecordCopies.headers(new RecordLog.Entry(5, key, new byte[5000], true)).get(0).value();
    RecordLog.Entry restored = RecordCopies.restore(Unpooled.wrappedBuffer(copy), 5, 6).get(0);
    assertArrayEquals(key, restored.key());
    assertArrayEquals(new byte[] {Fragments.LOST}, restored.value());
  }
}
