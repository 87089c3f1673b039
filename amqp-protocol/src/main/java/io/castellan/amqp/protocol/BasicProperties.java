package io.castellan.amqp.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/**
 * The properties of a message; null means absent. On the wire, 16 flags say which are present, the
 * first property in the highest bit, and their values follow.
 *
 * @param timestamp in seconds
 */
public record BasicProperties(
    @Nullable String contentType,
    @Nullable String contentEncoding,
    @Nullable FieldTable headers,
    @Nullable Integer deliveryMode,
    @Nullable Integer priority,
    @Nullable String correlationId,
    @Nullable String replyTo,
    @Nullable String expiration,
    @Nullable String messageId,
    @Nullable Long timestamp,
    @Nullable String type,
    @Nullable String userId,
    @Nullable String appId,
    @Nullable String clusterId) {
  public static final BasicProperties EMPTY =
      new BasicProperties(
          null, null, null, null, null, null, null, null, null, null, null, null, null, null);

  /** Reads the flags and the values. Throws {@link AmqpException} if they are malformed. */
  public static BasicProperties parse(byte[] bytes) {
    FieldReader in = new FieldReader(Unpooled.wrappedBuffer(bytes));
    int flags = in.uint16();
    BasicProperties properties =
        flags == 0
            ? EMPTY
            : new BasicProperties(
                has(flags, 0) ? in.shortString() : null,
                has(flags, 1) ? in.shortString() : null,
                has(flags, 2) ? in.table() : null,
                has(flags, 3) ? in.uint8() : null,
                has(flags, 4) ? in.uint8() : null,
                has(flags, 5) ? in.shortString() : null,
                has(flags, 6) ? in.shortString() : null,
                has(flags, 7) ? in.shortString() : null,
                has(flags, 8) ? in.shortString() : null,
                has(flags, 9) ? in.int64() : null,
                has(flags, 10) ? in.shortString() : null,
                has(flags, 11) ? in.shortString() : null,
                has(flags, 12) ? in.shortString() : null,
                has(flags, 13) ? in.shortString() : null);
    in.requireEnd();
    return properties;
  }

  /** The flags and the values. Throws {@link AmqpException} if a short string is too long. */
  public byte[] toBytes() {
    ByteBuf buffer = Unpooled.buffer();
    FieldWriter out = new FieldWriter(buffer).uint16(0);
    int flags = 0;
    @Nullable Object[] values = {
      contentType,
      contentEncoding,
      headers,
      deliveryMode,
      priority,
      correlationId,
      replyTo,
      expiration,
      messageId,
      timestamp,
      type,
      userId,
      appId,
      clusterId
    };
    for (int i = 0; i < values.length; i++) {
      Object value = values[i];
      if (value == null) {
        continue;
      }
      flags |= flag(i);
      switch (value) {
        case String text -> out.shortString(text);
        case FieldTable table -> out.table(table);
        case Integer octet -> out.uint8(octet);
        default -> out.int64((Long) value);
      }
    }
    return ByteBufUtil.getBytes(buffer.setShort(0, flags));
  }

  public BasicProperties withHeaders(@Nullable FieldTable headers) {
    return new BasicProperties(
        contentType,
        contentEncoding,
        headers,
        deliveryMode,
        priority,
        correlationId,
        replyTo,
        expiration,
        messageId,
        timestamp,
        type,
        userId,
        appId,
        clusterId);
  }

  public BasicProperties withReplyTo(@Nullable String replyTo) {
    return new BasicProperties(
        contentType,
        contentEncoding,
        headers,
        deliveryMode,
        priority,
        correlationId,
        replyTo,
        expiration,
        messageId,
        timestamp,
        type,
        userId,
        appId,
        clusterId);
  }

  public BasicProperties withTimestamp(@Nullable Long timestamp) {
    return new BasicProperties(
        contentType,
        contentEncoding,
        headers,
        deliveryMode,
        priority,
        correlationId,
        replyTo,
        expiration,
        messageId,
        timestamp,
        type,
        userId,
        appId,
        clusterId);
  }

  public BasicProperties withExpiration(@Nullable String expiration) {
    return new BasicProperties(
        contentType,
        contentEncoding,
        headers,
        deliveryMode,
        priority,
        correlationId,
        replyTo,
        expiration,
        messageId,
        timestamp,
        type,
        userId,
        appId,
        clusterId);
  }

  private static boolean has(int flags, int index) {
    return (flags & flag(index)) != 0;
  }

  private static int flag(int index) {
    return 0x8000 >> index;
  }
}
