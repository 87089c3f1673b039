package io.castellan.kafka.protocol.record;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.Random;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.junit.jupiter.api.Test;

class VarintTest {
  @Test
  void encodingMatchesApacheKafka() throws InvalidRecordException {
    long seed = System.nanoTime();
    Random random = new Random(seed);
    for (int i = 0; i < 20_000; i++) {
      long value = random.nextLong() >> random.nextInt(64);
      ByteBuf castellan = Unpooled.buffer();
      Varint.writeLong(castellan, value);
      Varint.writeInt(castellan, (int) value);
      ByteBuffer apache = ByteBuffer.allocate(32);
      ByteUtils.writeVarlong(value, apache);
      ByteUtils.writeVarint((int) value, apache);
      apache.flip();
      assertEquals(Unpooled.wrappedBuffer(apache), castellan, "seed " + seed);
      assertEquals(
          castellan.readableBytes(),
          Varint.sizeOf(value) + Varint.sizeOf((int) value),
          "seed " + seed);
      assertEquals(value, Varint.readLong(castellan), "seed " + seed);
      assertEquals((int) value, Varint.readInt(castellan), "seed " + seed);
      assertFalse(castellan.isReadable());
    }
  }

  @Test
  void rejectsOverlongOrTruncatedVarints() {
    byte[] endless = new byte[12];
    java.util.Arrays.fill(endless, (byte) 0x80);
    assertThrows(
        InvalidRecordException.class, () -> Varint.readInt(Unpooled.wrappedBuffer(endless)));
    assertThrows(
        InvalidRecordException.class, () -> Varint.readLong(Unpooled.wrappedBuffer(endless)));
    assertThrows(
        InvalidRecordException.class, () -> Varint.readInt(Unpooled.wrappedBuffer(endless, 0, 3)));
    assertThrows(
        InvalidRecordException.class, () -> Varint.readLong(Unpooled.wrappedBuffer(endless, 0, 3)));
  }
}
