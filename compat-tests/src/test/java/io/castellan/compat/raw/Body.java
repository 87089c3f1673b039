package io.castellan.compat.raw;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds the Jute bytes of a ZooKeeper request field by field. Not thread-safe. */
public final class Body {
  private static final int NULL = -1;

  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final DataOutputStream out = new DataOutputStream(bytes);

  /** A write to the in-memory stream, which declares but never throws an IOException. */
  private interface Write {
    void run() throws IOException;
  }

  private Body write(Write write) {
    try {
      write.run();
      return this;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Appends a one-byte boolean. */
  public Body flag(boolean value) {
    return write(() -> out.writeBoolean(value));
  }

  public Body number(int value) {
    return write(() -> out.writeInt(value));
  }

  public Body longNumber(long value) {
    return write(() -> out.writeLong(value));
  }

  /** Appends bytes without a length prefix. */
  public Body raw(byte[] value) {
    return write(() -> out.write(value));
  }

  /** Appends a length-prefixed byte array, or length -1 for null. */
  public Body buffer(byte @Nullable [] value) {
    return value == null ? number(NULL) : number(value.length).raw(value);
  }

  /** Appends a length-prefixed UTF-8 string, or length -1 for null. */
  public Body text(@Nullable String value) {
    return buffer(value == null ? null : value.getBytes(StandardCharsets.UTF_8));
  }

  /** Appends a vector of strings, or count -1 for null. */
  public Body texts(@Nullable List<String> values) {
    number(values == null ? NULL : values.size());
    if (values != null) {
      values.forEach(this::text);
    }
    return this;
  }

  /** Appends an ACL whose entries are given as {@code scheme:id:perms}, or count -1 for null. */
  public Body acl(@Nullable List<String> entries) {
    number(entries == null ? NULL : entries.size());
    if (entries != null) {
      for (String entry : entries) {
        int colon = entry.indexOf(':');
        int last = entry.lastIndexOf(':');
        number(Integer.parseInt(entry.substring(last + 1)));
        text(entry.substring(0, colon)).text(entry.substring(colon + 1, last));
      }
    }
    return this;
  }

  /** Returns the bytes written so far. */
  public byte[] bytes() {
    return bytes.toByteArray();
  }
}
