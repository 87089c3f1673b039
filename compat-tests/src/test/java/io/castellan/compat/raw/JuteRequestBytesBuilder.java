package io.castellan.compat.raw;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds the Jute bytes of a ZooKeeper request field by field. Not thread-safe. */
public final class JuteRequestBytesBuilder {
  private static final int NULL = -1;

  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final DataOutputStream out = new DataOutputStream(bytes);

  /**
   * An action that writes to the in-memory output stream. The stream's methods declare IOException
   * but never throw it.
   */
  private interface IoAction {
    void run() throws IOException;
  }

  private JuteRequestBytesBuilder write(IoAction write) {
    try {
      write.run();
      return this;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Appends a one-byte boolean. */
  public JuteRequestBytesBuilder writeBoolean(boolean value) {
    return write(() -> out.writeBoolean(value));
  }

  public JuteRequestBytesBuilder writeInt(int value) {
    return write(() -> out.writeInt(value));
  }

  public JuteRequestBytesBuilder writeLong(long value) {
    return write(() -> out.writeLong(value));
  }

  /** Appends bytes without a length prefix. */
  public JuteRequestBytesBuilder writeRaw(byte[] value) {
    return write(() -> out.write(value));
  }

  /** Appends a length-prefixed byte array, or length -1 for null. */
  public JuteRequestBytesBuilder writeBuffer(byte @Nullable [] value) {
    return value == null ? writeInt(NULL) : writeInt(value.length).writeRaw(value);
  }

  /** Appends a length-prefixed UTF-8 string, or length -1 for null. */
  public JuteRequestBytesBuilder writeString(@Nullable String value) {
    return writeBuffer(value == null ? null : value.getBytes(StandardCharsets.UTF_8));
  }

  /** Appends a vector of strings, or count -1 for null. */
  public JuteRequestBytesBuilder writeStrings(@Nullable List<String> values) {
    writeInt(values == null ? NULL : values.size());
    if (values != null) {
      values.forEach(this::writeString);
    }
    return this;
  }

  /**
   * Appends an ACL whose entries are given as {@code scheme:id:perms}. A null list is written as an
   * entry count of -1.
   */
  public JuteRequestBytesBuilder writeAcl(@Nullable List<String> entries) {
    writeInt(entries == null ? NULL : entries.size());
    if (entries != null) {
      for (String entry : entries) {
        int colon = entry.indexOf(':');
        int last = entry.lastIndexOf(':');
        writeInt(Integer.parseInt(entry.substring(last + 1)));
        writeString(entry.substring(0, colon)).writeString(entry.substring(colon + 1, last));
      }
    }
    return this;
  }

  /** Returns the bytes written so far. */
  public byte[] bytes() {
    return bytes.toByteArray();
  }
}
