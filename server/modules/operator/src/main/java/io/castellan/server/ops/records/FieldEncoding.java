package io.castellan.server.ops.records;

import io.castellan.server.failure.OperationException;
import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** How text that a user typed becomes the bytes of a key, a value or a header. */
public enum FieldEncoding {
  TEXT("Text", "text"),
  HEX("Hex", "hexadecimal. Write two digits for each byte, such as 00 ff 1a"),
  /** JSON that a schema from the registry encodes. */
  SCHEMA("Schema", "allowed to have a schema"),
  INT32("Int32", "a whole number that fits in 32 bits"),
  INT64("Int64", "a whole number that fits in 64 bits"),
  DOUBLE("Double", "a number"),
  /** 16 bytes. Kafka's UUIDSerializer writes text instead. */
  UUID("UUID", "a UUID");

  private final String label;
  private final String expectation;

  FieldEncoding(String label, String expectation) {
    this.label = label;
    this.expectation = expectation;
  }

  public String label() {
    return label;
  }

  /** Returns the encoding of what a scalar format shows of that many bytes, or null if none. */
  public static @Nullable FieldEncoding ofScalar(KeyValueDisplayFormat format, int sizeBytes) {
    return switch (format) {
      case INTEGER -> sizeBytes == Integer.BYTES ? INT32 : sizeBytes == Long.BYTES ? INT64 : null;
      case DOUBLE -> sizeBytes == Double.BYTES ? DOUBLE : null;
      case UUID -> format.fits(sizeBytes) ? UUID : null;
      default -> null;
    };
  }

  /** Encodes text, or fails with 400 and the name of the form's field. */
  public byte[] encode(String field, String text) {
    byte[] bytes = tryEncode(text);
    if (bytes == null) {
      throw OperationException.badRequest(field + " is not " + expectation + ".");
    }
    return bytes;
  }

  /** Returns null if the text is not valid, or needs a schema. */
  public byte @Nullable [] tryEncode(String text) {
    String word = text.strip();
    try {
      return switch (this) {
        case TEXT -> text.getBytes(StandardCharsets.UTF_8);
        case HEX -> hex(word);
        case SCHEMA -> null;
        case INT32 -> ByteBuffer.allocate(Integer.BYTES).putInt(Integer.parseInt(word)).array();
        case INT64 -> ByteBuffer.allocate(Long.BYTES).putLong(Long.parseLong(word)).array();
        case DOUBLE ->
            // Java would also take 5d and 0x1p3, and 1e999 for infinity.
            word.matches("NaN|[+-]?Infinity") || Double.isFinite(new BigDecimal(word).doubleValue())
                ? ByteBuffer.allocate(Double.BYTES).putDouble(Double.parseDouble(word)).array()
                : null;
        case UUID ->
            word.matches("\\w{8}(-\\w{4}){3}-\\w{12}")
                ? HexFormat.of().parseHex(word.replace("-", ""))
                : null;
      };
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  /** Each group must have whole bytes, or "1 2 3 4" would become two. */
  private static byte[] hex(String text) {
    var bytes = new ByteArrayOutputStream();
    for (String group : text.replaceFirst("^0[xX]", "").split("\\s+", -1)) {
      bytes.writeBytes(HexFormat.of().parseHex(group));
    }
    return bytes.toByteArray();
  }
}
