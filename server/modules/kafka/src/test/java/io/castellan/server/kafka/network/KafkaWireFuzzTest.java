package io.castellan.server.kafka.network;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.ResponseHeader;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.net.KafkaFrameDecoder;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.FieldSchema;
import io.castellan.kafka.protocol.schema.FieldType;
import io.castellan.kafka.protocol.schema.MessageDecodeLimits;
import io.castellan.kafka.protocol.schema.MessageLimitExceededException;
import io.castellan.kafka.protocol.schema.MessageSchema;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.kafka.protocol.schema.WireReader;
import io.castellan.server.fuzz.FuzzTarget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;
import org.jspecify.annotations.Nullable;

/**
 * Fuzzes Kafka's wire protocol: framing, headers, and every version of every request and response.
 * The only permitted failure is a {@link DecodeException}. Compiled and interpreted codecs must
 * agree, and a decoded message must survive a round trip through Castellan's and Apache Kafka's
 * codecs.
 *
 * <p>The first input byte selects a request (even) or a response (odd). A request header and the
 * message body follow.
 */
class KafkaWireFuzzTest implements FuzzTarget {
  private static final int MAX_FRAME_BYTES = 1024;

  private final Codecs interpreted = Codecs.interpreted();
  private final Codecs compiled = Codecs.compiling(Runnable::run, 20);

  @Override
  public List<byte[]> seeds(Path directory) throws ReflectiveOperationException {
    List<byte[]> seeds = new ArrayList<>();
    for (ApiKey key : ApiKey.values()) {
      for (short version = key.minVersion(); version <= key.maxVersion(); version++) {
        for (boolean response : new boolean[] {false, true}) {
          Class<? extends Record> type = messageType(key, response);
          ByteBuf seed = Unpooled.buffer().writeBoolean(response);
          new RequestHeader(key, version, 1, "client").write(seed);
          if (response) {
            new ResponseHeader(1).write(seed, key.responseHeaderVersion(version));
          }
          seed.writeBytes(
              encode(interpreted, type, version, sample(MessageSchema.of(type, version))));
          seeds.add(ByteBufUtil.getBytes(seed));
        }
      }
    }
    return seeds;
  }

  private static Record sample(MessageSchema schema) throws ReflectiveOperationException {
    @Nullable Object[] values = new Object[schema.fields().size()];
    for (FieldSchema field : schema.fields()) {
      values[field.index()] = field.present() ? sample(field.type()) : field.defaultValue();
    }
    Constructor<? extends Record> constructor =
        schema
            .type()
            .getConstructor(
                Arrays.stream(schema.type().getRecordComponents())
                    .map(RecordComponent::getType)
                    .toArray(Class<?>[]::new));
    return constructor.newInstance(values);
  }

  private static Object sample(FieldType type) throws ReflectiveOperationException {
    if (type instanceof FieldType.ArrayOf array) {
      return List.of(sample(array.element()));
    }
    if (type instanceof FieldType.Struct struct) {
      return sample(struct.schema());
    }
    return switch ((FieldType.Scalar) type) {
      case BOOLEAN -> true;
      case INT8 -> (byte) 1;
      case INT16 -> (short) 2;
      case UINT16, INT32 -> 3;
      case INT64 -> 4L;
      case FLOAT64 -> 0.5;
      case UUID -> new Uuid(6, 7);
      case STRING -> "text";
      case BYTES -> Bytes.wrap(new byte[] {8, 9});
      case RECORDS -> RecordsPayload.of(Unpooled.wrappedBuffer(new byte[] {10, 11}));
    };
  }

  @Override
  public int mutations() {
    return 5000;
  }

  @Override
  public boolean fuzz(byte[] input, Path directory) throws ClassNotFoundException {
    if (input.length == 0) {
      return false;
    }
    assertEquals(frames(input, input.length), frames(input, 1 + input.length / 3));
    ByteBuf in = Unpooled.wrappedBuffer(input);
    boolean response = (in.readByte() & 1) != 0;
    RequestHeader header;
    try {
      header = RequestHeader.read(in);
      if (response) {
        ResponseHeader.read(in, header.apiKey().responseHeaderVersion(header.apiVersion()));
      }
    } catch (DecodeException rejected) {
      return false;
    }
    ByteBuf reencodedHeader = Unpooled.buffer();
    header.write(reencodedHeader);
    assertEquals(header, RequestHeader.read(reencodedHeader));
    short version = header.apiVersion();
    if (!header.apiKey().serves(version)) {
      return false;
    }

    Class<? extends Record> type = messageType(header.apiKey(), response);
    byte[] body = ByteBufUtil.getBytes(in);
    Record message = decode(interpreted, type, version, body);
    assertEquals(message, decode(compiled, type, version, body));
    assertEquals(
        isWithinLimits(interpreted.of(type, version), body),
        isWithinLimits(compiled.of(type, version), body));
    if (message == null) {
      return false;
    }
    byte[] encoded = encode(compiled, type, version, message);
    assertEquals(message, decode(interpreted, type, version, encoded));
    ApiMessageType apache = ApiMessageType.fromApiKey(header.apiKey().id());
    if (version >= apache.lowestSupportedVersion()
        && version <= apache.highestSupportedVersion(true)) {
      ApiMessage apacheMessage = response ? apache.newResponse() : apache.newRequest();
      apacheMessage.read(new ByteBufferAccessor(ByteBuffer.wrap(encoded)), version);
      byte[] reencoded = MessageUtil.toByteBufferAccessor(apacheMessage, version).buffer().array();
      assertEquals(message, decode(interpreted, type, version, reencoded));
    }
    return true;
  }

  /**
   * Feeds the input to the frame decoder in chunks of {@code chunkBytes}, and checks that no buffer
   * is leaked.
   */
  private static List<String> frames(byte[] stream, int chunkBytes) {
    EmbeddedChannel channel = new EmbeddedChannel(new KafkaFrameDecoder(MAX_FRAME_BYTES));
    UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(false, true);
    channel.config().setAllocator(allocator);
    List<String> frames = new ArrayList<>();
    for (int at = 0; at < stream.length; at += chunkBytes) {
      int length = Math.min(chunkBytes, stream.length - at);
      try {
        channel.writeInbound(allocator.heapBuffer(length).writeBytes(stream, at, length));
      } catch (RuntimeException rejected) {
        assertInstanceOf(DecodeException.class, rejected);
      }
    }
    for (ByteBuf frame = channel.readInbound(); frame != null; frame = channel.readInbound()) {
      frames.add(ByteBufUtil.hexDump(frame));
      frame.release();
    }
    channel.finish();
    assertEquals(0, allocator.metric().usedHeapMemory() + allocator.metric().usedDirectMemory());
    return frames;
  }

  private static Class<? extends Record> messageType(ApiKey key, boolean response)
      throws ClassNotFoundException {
    String name = key.displayName() + (response ? "$Response" : "$Request");
    return Class.forName("io.castellan.kafka.protocol.message." + name).asSubclass(Record.class);
  }

  private static @Nullable Record decode(
      Codecs codecs, Class<? extends Record> type, short version, byte[] body) {
    try {
      return codecs
          .of(type, version)
          .read(Unpooled.unreleasableBuffer(Unpooled.wrappedBuffer(body)));
    } catch (DecodeException rejected) {
      return null;
    }
  }

  private static boolean isWithinLimits(Codec<?> codec, byte[] body) {
    try {
      codec.read(
          new WireReader(Unpooled.wrappedBuffer(body), new MessageDecodeLimits(8, 64, true)));
      return true;
    } catch (DecodeException | MessageLimitExceededException rejected) {
      return false;
    }
  }

  private static <T extends Record> byte[] encode(
      Codecs codecs, Class<T> type, short version, Record message) {
    Codec<T> codec = codecs.of(type, version);
    List<Object> parts = new ArrayList<>();
    // The encoder can write record batches only inside a complete frame. Wrap the message in a
    // frame with an ApiVersions response header, which has a fixed size and is easy to strip
    // afterwards.
    OutboundFrame.response(
            UnpooledByteBufAllocator.DEFAULT,
            ApiKey.API_VERSIONS,
            (short) 0,
            0,
            codec,
            type.cast(message))
        .transferTo(parts);
    ByteBuf frame = Unpooled.buffer();
    for (Object part : parts) {
      ByteBuf bytes = (ByteBuf) part;
      frame.writeBytes(bytes.duplicate());
      bytes.release();
    }
    return ByteBufUtil.getBytes(frame.skipBytes(2 * Integer.BYTES));
  }
}
