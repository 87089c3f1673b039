package io.castellan.kafka.protocol.schema;

/** The wire type of a message field. */
public sealed interface FieldType {

  /**
   * Returns the minimum encoded size of a value of this type. The decoder uses this size to check
   * that an array's declared length fits in the remaining bytes.
   *
   * @param flexible whether lengths use the compact encoding
   */
  int leastBytes(boolean flexible);

  /** A type that is neither an array nor a struct. */
  enum Scalar implements FieldType {
    /** One byte; any nonzero value is true. */
    BOOLEAN(1, 1),
    /** A signed 8-bit integer. */
    INT8(1, 1),
    /** A signed 16-bit integer. */
    INT16(2, 2),
    /** An unsigned 16-bit integer, represented as an int in Java. */
    UINT16(2, 2),
    /** A signed 32-bit integer. */
    INT32(4, 4),
    /** A signed 64-bit integer. */
    INT64(8, 8),
    /** A 64-bit IEEE 754 floating-point number. */
    FLOAT64(8, 8),
    /** A 16-byte UUID. */
    UUID(16, 16),
    /** A UTF-8 string with an int16 or compact length prefix. */
    STRING(2, 1),
    /** A byte string with an int32 or compact length prefix, copied when read. */
    BYTES(4, 1),
    /** Record batches with an int32 or compact length prefix, never copied. */
    RECORDS(4, 1);

    private final int leastBytes;
    private final int leastFlexibleBytes;

    Scalar(int leastBytes, int leastFlexibleBytes) {
      this.leastBytes = leastBytes;
      this.leastFlexibleBytes = leastFlexibleBytes;
    }

    @Override
    public int leastBytes(boolean flexible) {
      return flexible ? leastFlexibleBytes : leastBytes;
    }
  }

  /**
   * An array with an int32 or compact length prefix.
   *
   * @param element the element type
   */
  record ArrayOf(FieldType element) implements FieldType {
    @Override
    public int leastBytes(boolean flexible) {
      return flexible ? 1 : 4;
    }
  }

  /**
   * A nested struct.
   *
   * @param schema the struct's schema at the version of the enclosing message
   */
  record Struct(MessageSchema schema) implements FieldType {
    @Override
    public int leastBytes(boolean flexible) {
      return schema.leastBytes();
    }
  }
}
