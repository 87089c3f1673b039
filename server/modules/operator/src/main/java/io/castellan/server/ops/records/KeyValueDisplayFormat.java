package io.castellan.server.ops.records;

import java.util.Locale;
import java.util.stream.IntStream;

/** The format in which the console displays record keys and values. */
public enum KeyValueDisplayFormat {
  /**
   * Decodes what has a schema, and shows other data as text or, if it is binary, in hexadecimal.
   */
  AUTO("Auto"),
  /** UTF-8 text, with a replacement character for each invalid byte. */
  TEXT("Text"),
  /** Like {@link #AUTO}, but also pretty-prints JSON. */
  JSON("JSON"),
  /** Two hexadecimal digits for each byte. */
  HEX("Hex"),
  /** A signed big-endian integer, as Kafka's serializers write it. */
  INTEGER("Integer", 1, 2, 4, 8),
  /** An IEEE 754 float or double, big-endian. */
  DOUBLE("Double", 4, 8),
  UUID("UUID", 16);

  private final String label;

  /** Has a bit for each size in bytes that this format can decode. */
  private final int sizes;

  KeyValueDisplayFormat(String label, int... sizes) {
    this.label = label;
    this.sizes = IntStream.of(sizes).map(size -> 1 << size).sum();
  }

  /** Returns whether this format reads a fixed number of bytes as a number or a UUID. */
  public boolean isScalar() {
    return sizes != 0;
  }

  /** Returns whether this format is scalar, and can read that many bytes. */
  public boolean fits(int sizeBytes) {
    return sizeBytes < Integer.SIZE && (sizes & (1 << sizeBytes)) != 0;
  }

  /** Returns whether this format shows the stored bytes, whatever their schema. */
  public boolean isRaw() {
    return this == TEXT || this == HEX;
  }

  /** Returns the display name of this format in the web console. */
  public String label() {
    return label;
  }

  /** Returns the value that selects this format in the URL's {@code view} query parameter. */
  public String parameter() {
    return name().toLowerCase(Locale.ROOT);
  }
}
