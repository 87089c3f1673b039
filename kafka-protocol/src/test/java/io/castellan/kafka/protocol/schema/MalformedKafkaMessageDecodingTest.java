package io.castellan.kafka.protocol.schema;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.Metadata;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Tests that decoding a malformed message throws only DecodeException and makes no large
 * allocation.
 */
class MalformedKafkaMessageDecodingTest {

  private static final long SEED = Long.getLong("castellan.seed", 20260102);
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  /** The number of evenly spaced positions at which a long message is corrupted. */
  private static final int CORRUPTED_POSITIONS = 48;

  /**
   * An allocation limit well above what a small message and its exceptions need, and well below
   * what a corrupt length field would request.
   */
  private static final long MAX_ALLOCATED_BYTES = 1 << 22;

  @Test
  void truncatedMessagesThrowDecodeException() {
    forSomeVersions((codec, bytes, description) -> {
      int step = 1 + bytes.length / (4 * CORRUPTED_POSITIONS);
      for (int length = 0; length < bytes.length; length += step) {
        ByteBuf in = Unpooled.wrappedBuffer(bytes, 0, length);
        assertThrows(
            DecodeException.class, () -> codec.read(in), description + " truncated to " + length);
      }
    });
  }

  @Test
  void corruptLengthFieldsDoNotCauseLargeAllocations() {
    byte[][] badLengths = {
      {(byte) 0xff},
      {0x7f},
      {0x7f, (byte) 0xff},
      {0x7f, (byte) 0xff, (byte) 0xff, (byte) 0xff},
      {(byte) 0xff, (byte) 0xff, (byte) 0xff, (byte) 0xff, 0x07},
      {(byte) 0x80, 0, 0, 0}
    };
    forSomeVersions((codec, bytes, description) -> {
      ByteBuf in = Unpooled.buffer(bytes.length);
      int step = 1 + bytes.length / CORRUPTED_POSITIONS;
      try {
        for (int position = 0; position < bytes.length; position += step) {
          for (byte[] badLength : badLengths) {
            in.clear().writeBytes(bytes);
            in.setBytes(
                position, badLength, 0, Math.min(badLength.length, bytes.length - position));
            assertBoundedAllocation(codec, in, description + " corrupted at " + position);
          }
        }
        assertEquals(1, in.refCnt(), description);
      } finally {
        in.release();
      }
    });
  }

  @Test
  void decodeErrorNamesMalformedField() {
    // Metadata v1 with two topics, where the second declares a 9-byte name but only 1 byte remains.
    assertRejected(
        "Metadata.Request v1.topics[1].name: length: 9 (expected: <= 1)",
        Metadata.Request.class,
        1,
        "00000002" + "000161" + "0009" + "62");
    assertRejected(
        "Metadata.Request v1.topics: length: 2147483647 (expected: <= 0)",
        Metadata.Request.class,
        1,
        "7fffffff");
    assertRejected(
        "Metadata.Request v0.topics: null value in a non-nullable field",
        Metadata.Request.class,
        0,
        "ffffffff");
    assertRejected(
        "Fetch.Request v12.maxWaitMs: length: 4 (expected: <= 2)",
        Fetch.Request.class,
        12,
        "ffffffff" + "0000");
  }

  @Test
  void skipsUnknownTaggedFields() {
    Codec<Metadata.Request> codec = Codecs.interpreted().of(Metadata.Request.class, 12);
    ByteBuf in = hex("00" + "01" + "00" + "02" + "05" + "03aabbcc" + "07" + "00" + "2a");

    Metadata.Request read = codec.read(in);

    assertEquals(new Metadata.Request(null, true, false, false), read);
    assertEquals(1, in.readableBytes());
  }

  @Test
  void rejectsNonDefaultValueForFieldAbsentFromVersion() {
    Codec<Metadata.Request> codec = Codecs.interpreted().of(Metadata.Request.class, 1);
    ByteBuf out = Unpooled.buffer();

    IllegalArgumentException e =
        assertThrows(
            IllegalArgumentException.class,
            () -> codec.write(new Metadata.Request(null, false, false, false), out));

    assertEquals(
        "Metadata.Request v1: allowAutoTopicCreation: this version does not support a non-default"
            + " value",
        e.getMessage());
  }

  private static <T extends Record> void assertRejected(
      String message, Class<T> type, int version, String hex) {
    for (Codecs codecs : List.of(Codecs.interpreted(), Codecs.compiling(Runnable::run, 0))) {
      Codec<T> codec = codecs.of(type, version);
      ByteBuf in = hex(hex);
      // When compilation of message codecs is enabled, the first read still uses reflection and
      // triggers the compilation. Only the second read runs the compiled code.
      assertThrows(DecodeException.class, () -> codec.read(in.duplicate()));
      assertEquals(message, assertThrows(DecodeException.class, () -> codec.read(in)).getMessage());
    }
  }

  private static ByteBuf hex(String text) {
    return Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(text));
  }

  private static void assertBoundedAllocation(Codec<?> codec, ByteBuf in, String description) {
    long before = THREADS.getCurrentThreadAllocatedBytes();
    try {
      codec.read(in);
    } catch (DecodeException expected) {
      // The corrupted message may or may not decode successfully. Corrupting a field other than a
      // length often only changes the decoded value.
    }
    long allocated = THREADS.getCurrentThreadAllocatedBytes() - before;
    assertTrue(
        allocated < MAX_ALLOCATED_BYTES, description + ": " + allocated + " bytes allocated");
  }

  private interface MessageCheck {
    void run(Codec<?> codec, byte[] bytes, String description);
  }

  /**
   * Runs the given check on every request and response type, at its oldest version, its latest
   * version and its first flexible version.
   */
  private static void forSomeVersions(MessageCheck check) {
    for (ApiKey key : ApiKey.values()) {
      TreeSet<Integer> versions = new TreeSet<>();
      versions.add((int) key.minVersion());
      versions.add((int) key.maxVersion());
      if (key.serves(key.firstFlexibleVersion())) {
        versions.add(key.firstFlexibleVersion());
      }
      for (int version : versions) {
        for (String kind : List.of("Request", "Response")) {
          check(check, ApacheMessageSchemaLoader.castellanType(key, kind), version);
        }
      }
    }
  }

  private static <T extends Record> void check(MessageCheck check, Class<T> type, int version) {
    Codec<T> codec = Codecs.interpreted().of(type, version);
    RandomKafkaMessageGenerator random =
        new RandomKafkaMessageGenerator(SEED + version + type.getName().hashCode());
    byte[] bytes =
        RandomKafkaMessageGenerator.serialize(codec, type.cast(random.message(codec.schema())));
    check.run(codec, bytes, codec.schema() + " castellan.seed=" + SEED);
  }
}
