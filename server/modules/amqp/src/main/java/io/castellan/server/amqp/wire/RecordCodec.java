package io.castellan.server.amqp.wire;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a type by reflection. A record is the number of its untagged fields and those fields in
 * order, which never change. An alternative of a sealed type, or an enum constant, begins with its
 * {@link WireId}. The {@link Tagged} fields of all nested records follow the whole value, because
 * that is where a node of {@link FormatLevel#BASE} ignores them. Thread-safe.
 */
public final class RecordCodec<T> {

  private final Class<T> type;

  /** Built at the first use, because a single node never encodes what it would send to others. */
  private volatile @Nullable WireLayout layout;

  public RecordCodec(Class<T> type) {
    this.type = type;
  }

  public void write(ByteBuf out, T value) {
    layout().write(out, requireNonNull(value));
  }

  /** Reads the rest of a buffer. Throws an unchecked exception if it is not a value. */
  public T read(ByteBuf in) {
    return type.cast(layout().read(in));
  }

  public byte[] toBytes(T value) {
    ByteBuf out = Unpooled.buffer();
    write(out, value);
    return ByteBufUtil.getBytes(out);
  }

  public T fromBytes(byte[] bytes) {
    return read(Unpooled.wrappedBuffer(bytes));
  }

  private WireLayout layout() {
    WireLayout built = layout;
    if (built == null) {
      built = WireLayout.of(type);
      layout = built;
    }
    return built;
  }

  /** Writes any string without loss. AMQP's names are bytes, and need not be valid Unicode. */
  public static void writeString(ByteBuf out, String text) {
    boolean latin1 = true;
    for (int i = 0; i < text.length(); i++) {
      latin1 &= text.charAt(i) <= 0xff;
    }
    out.writeInt(latin1 ? text.length() : -text.length());
    if (latin1) {
      out.writeCharSequence(text, ISO_8859_1);
    } else {
      text.chars().forEach(out::writeChar);
    }
  }

  public static String readString(ByteBuf in) {
    int length = in.readInt();
    if (length >= 0) {
      return in.readCharSequence(length, ISO_8859_1).toString();
    }
    StringBuilder text = new StringBuilder();
    for (; length < 0; length++) {
      text.append(in.readChar());
    }
    return text.toString();
  }

  public static void writeBytes(ByteBuf out, byte[] bytes) {
    out.writeInt(bytes.length).writeBytes(bytes);
  }

  public static byte[] readBytes(ByteBuf in) {
    return ByteBufUtil.getBytes(in.readSlice(in.readInt()));
  }
}
