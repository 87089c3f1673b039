package io.castellan.server.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;

/** Converts JSON scalars to the primitives that Avro and Protobuf share, and writes those. */
public final class PayloadWriter {
  private final ByteBuf out = Unpooled.buffer(16);
  private final DataPath path;

  public PayloadWriter(DataPath path) {
    this.path = path;
  }

  public int size() {
    return out.writerIndex();
  }

  /** Drops what was written since the writer had this size. */
  public void truncate(int size) {
    out.writerIndex(size);
  }

  public byte[] toBytes() {
    return ByteBufUtil.getBytes(out);
  }

  public void varint(long value) {
    for (; (value & ~0x7fL) != 0; value >>>= 7) {
      out.writeByte((int) value | 0x80);
    }
    out.writeByte((int) value);
  }

  public void zigzag(long value) {
    varint((value << 1) ^ (value >> 63));
  }

  public void fixed32(int value) {
    out.writeIntLE(value);
  }

  public void fixed64(long value) {
    out.writeLongLE(value);
  }

  public void bytes(byte[] value) {
    out.writeBytes(value);
  }

  public long toInteger(JsonNode value, int bits, boolean signed) {
    if (value.isNumber() && value.canConvertToExactIntegral()) {
      BigInteger integer = value.bigIntegerValue();
      if (signed
          ? integer.bitLength() < bits
          : integer.signum() >= 0 && integer.bitLength() <= bits) {
        return integer.longValue();
      }
    }
    throw path.expected((signed ? "a " : "an unsigned ") + bits + "-bit integer", value);
  }

  /** JSON has no numbers for NaN and the infinities, so they are text. */
  public double toDouble(JsonNode value) {
    if (value.isNumber() && Double.isFinite(value.doubleValue())) {
      return value.doubleValue();
    }
    if (List.of("NaN", "Infinity", "-Infinity").contains(value.asText())) {
      return Double.parseDouble(value.asText());
    }
    throw path.expected("a number", value);
  }

  public float toFloat(JsonNode value) {
    double wide = toDouble(value);
    if (Double.isFinite(wide) && !Float.isFinite((float) wide)) {
      throw path.expected("a number that fits in a float", value);
    }
    // Rounding the digits to a double first can give the neighbouring float.
    return value.isNumber() ? value.floatValue() : (float) wide;
  }

  public boolean toBoolean(JsonNode value) {
    if (!value.isBoolean()) {
      throw path.expected("true or false", value);
    }
    return value.booleanValue();
  }

  public byte[] toUtf8(JsonNode value) {
    if (!value.isTextual()) {
      throw path.expected("a string", value);
    }
    path.countText(value.textValue().length());
    if (value.textValue().codePoints().anyMatch(c -> Character.getType(c) == Character.SURROGATE)) {
      throw path.error("the string has half of a surrogate pair, which UTF-8 cannot encode");
    }
    return value.textValue().getBytes(StandardCharsets.UTF_8);
  }

  public byte[] fromBase64(JsonNode value) {
    if (!value.isTextual()) {
      throw path.expected("bytes in base64", value);
    }
    try {
      return Base64.getDecoder().decode(toUtf8(value));
    } catch (IllegalArgumentException e) {
      throw path.expected("bytes in base64", value);
    }
  }
}
