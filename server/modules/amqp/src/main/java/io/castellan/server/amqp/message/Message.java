package io.castellan.server.amqp.message;

import static java.util.Objects.requireNonNull;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.amqp.protocol.Content;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.amqp.protocol.ShortString;
import io.castellan.server.amqp.definition.Arguments;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.amqp.wire.RecordCodec;
import io.castellan.server.amqp.wire.Tagged;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A message. Nobody changes its arrays.
 *
 * @param otherKeys the routing keys from the headers CC and BCC
 * @param properties as in the content header, so that a delivery need not encode them again
 * @param ttlMs from the property {@code expiration}, or {@link #NO_TTL}
 * @param hasDied whether its {@code x-death} header is the server's. A publisher's is delivered,
 *     but as in RabbitMQ 4 it is neither continued nor searched for cycles
 * @param wasDelayed whether a delayed-message exchange has just released it. This is not stored
 * @param origin null unless it was published with MQTT
 */
public record Message(
    String exchange,
    String routingKey,
    List<String> otherKeys,
    byte[] properties,
    byte[] body,
    boolean persistent,
    int priority,
    long ttlMs,
    boolean hasDied,
    @Tagged(1) boolean wasDelayed,
    @Tagged(2) @Nullable Origin origin) {
  public static final long NO_TTL = Long.MAX_VALUE;

  /** Each of them is routed on the publisher's event loop. */
  private static final int MAX_OTHER_KEYS = 4096;

  /** The stored size of a message without its strings and arrays, rounded up. */
  private static final int FIXED_BYTES = 64;

  private static final int PERSISTENT = 1;
  private static final int HAS_DIED = 2;

  /** The origin follows the body, where older releases skip it. */
  private static final int HAS_ORIGIN = 4;

  /** The whole routing key comes last. Older releases find one that they can deliver. */
  private static final int HAS_LONG_KEY = 8;

  /** Makes a message that has never been a dead letter. */
  public Message(
      String exchange,
      String routingKey,
      List<String> otherKeys,
      byte[] properties,
      byte[] body,
      boolean persistent,
      int priority,
      long ttlMs) {
    this(
        exchange,
        routingKey,
        otherKeys,
        properties,
        body,
        persistent,
        priority,
        ttlMs,
        false,
        false,
        null);
  }

  /**
   * Makes a message from what a client has published.
   *
   * @param parsed the content's properties
   * @throws AmqpException if the expiration, CC or BCC is invalid
   */
  public static Message of(
      String exchange, String routingKey, BasicProperties parsed, Content content) {
    List<String> otherKeys = List.of();
    byte[] properties = content.properties();
    FieldTable headers = parsed.headers();
    if (headers != null && (headers.get("CC") != null || headers.get("BCC") != null)) {
      otherKeys = Stream.concat(keys(headers, "CC"), keys(headers, "BCC")).distinct().toList();
      if (otherKeys.size() > MAX_OTHER_KEYS) {
        throw new AmqpException(
            ReplyCode.PRECONDITION_FAILED,
            "invalid message: CC and BCC have more than " + MAX_OTHER_KEYS + " keys");
      }
      properties = parsed.withHeaders(headers.without("BCC")).toBytes();
    }
    return new Message(
        exchange,
        routingKey,
        otherKeys,
        properties,
        content.body(),
        Objects.equals(parsed.deliveryMode(), 2),
        Objects.requireNonNullElse(parsed.priority(), -1),
        ttlMs(parsed.expiration()));
  }

  public static Message of(
      String exchange, String routingKey, BasicProperties properties, byte[] body) {
    return of(exchange, routingKey, properties, new Content(properties.toBytes(), body));
  }

  static Stream<String> keys(FieldTable headers, String name) {
    FieldValue header = headers.get(name);
    List<FieldValue> keys = header == null ? List.of() : header.asList();
    if (keys == null) {
      throw new AmqpException(
          ReplyCode.PRECONDITION_FAILED,
          "invalid message: {unacceptable_type_in_header,\"%s\",%s}"
              .formatted(name, requireNonNull(header).typeName()));
    }
    return keys.stream().filter(key -> key.type() == 'S').map(FieldValue::asString);
  }

  private static long ttlMs(@Nullable String expiration) {
    if (expiration == null) {
      return NO_TTL;
    }
    String problem;
    try {
      long ttlMs = Long.parseLong(expiration);
      if (ttlMs >= 0 && ttlMs <= Arguments.MAX_TTL_MS) {
        return ttlMs;
      }
      problem = (ttlMs < 0 ? "{value_negative," : "{value_too_large,") + ttlMs + "}";
    } catch (NumberFormatException e) {
      String rest = expiration.replaceFirst("^[-+]?\\d+", "");
      problem = rest.equals(expiration) ? "no_integer" : "{leftover_string,\"" + rest + "\"}";
    }
    throw new AmqpException(
        ReplyCode.PRECONDITION_FAILED, "invalid expiration '" + expiration + "': " + problem);
  }

  /** Returns as much of the routing key as an AMQP delivery can carry. */
  public String shortKey() {
    return ShortString.truncate(routingKey, ShortString.MAX_LENGTH);
  }

  private boolean hasLongKey() {
    // A character takes at most three bytes.
    return routingKey.length() > ShortString.MAX_LENGTH / 3
        && ShortString.length(routingKey) > ShortString.MAX_LENGTH;
  }

  /** Returns the message with a routing key that a node of a {@link FormatLevel} can deliver. */
  public Message forLevel(int level) {
    if (level >= FormatLevel.CLIENT_STATE || !hasLongKey()) {
      return this;
    }
    return new Message(
        exchange,
        shortKey(),
        otherKeys,
        properties,
        body,
        persistent,
        priority,
        ttlMs,
        hasDied,
        wasDelayed,
        null);
  }

  /** Returns the {@link Origin#publishId}, or 0. */
  public long publishId() {
    return origin == null ? 0 : origin.publishId();
  }

  /**
   * Returns the origin for a copy with a routing key. Under another key, its topic would be wrong.
   */
  public @Nullable Origin originFor(String key) {
    return origin != null && key.equals(routingKey) ? origin.withoutId() : null;
  }

  public BasicProperties parseProperties() {
    return BasicProperties.parse(properties);
  }

  public FieldTable headers() {
    return Objects.requireNonNullElse(parseProperties().headers(), FieldTable.EMPTY);
  }

  public Message withHeader(String name, FieldValue value) {
    return withProperties(parseProperties().withHeaders(headers().with(name, value)));
  }

  /** Replaces the properties, but not the fields that were derived from them. */
  public Message withProperties(BasicProperties newProperties) {
    byte[] changed = newProperties.toBytes();
    return new Message(
        exchange,
        routingKey,
        otherKeys,
        changed,
        body,
        persistent,
        priority,
        ttlMs,
        hasDied,
        wasDelayed,
        origin);
  }

  public Message withTtl(long newTtlMs) {
    return new Message(
        exchange,
        routingKey,
        otherKeys,
        properties,
        body,
        persistent,
        priority,
        newTtlMs,
        hasDied,
        wasDelayed,
        origin);
  }

  /** Returns the message with its {@code x-death} header, if any, taken as the server's. */
  public Message withHistory() {
    return new Message(
        exchange,
        routingKey,
        otherKeys,
        properties,
        body,
        persistent,
        priority,
        ttlMs,
        true,
        wasDelayed,
        origin);
  }

  public Message withOrigin(Origin newOrigin) {
    return new Message(
        exchange,
        routingKey,
        otherKeys,
        properties,
        body,
        persistent,
        priority,
        ttlMs,
        hasDied,
        wasDelayed,
        newOrigin);
  }

  public Message afterDelay() {
    return new Message(
        exchange,
        routingKey,
        otherKeys,
        properties,
        body,
        persistent,
        priority,
        ttlMs,
        hasDied,
        true,
        origin);
  }

  /** Returns the message with the TTL of its own {@code expiration}. */
  public Message withOwnTtl() {
    return withTtl(ttlMs(parseProperties().expiration()));
  }

  /** Returns about how many bytes the message takes, in memory or in a log. */
  public int size() {
    int size =
        FIXED_BYTES + exchange.length() + routingKey.length() + properties.length + body.length;
    for (int i = 0; i < otherKeys.size(); i++) {
      size += Integer.BYTES + otherKeys.get(i).length();
    }
    return origin == null ? size : size + origin.size();
  }

  /** Writes the stored form. */
  public void write(ByteBuf out) {
    boolean longKey = hasLongKey();
    out.writeByte(
        (persistent ? PERSISTENT : 0)
            | (hasDied ? HAS_DIED : 0)
            | (origin != null ? HAS_ORIGIN : 0)
            | (longKey ? HAS_LONG_KEY : 0));
    out.writeShort(priority).writeLong(ttlMs);
    RecordCodec.writeString(out, exchange);
    RecordCodec.writeString(out, longKey ? shortKey() : routingKey);
    out.writeInt(otherKeys.size());
    otherKeys.forEach(key -> RecordCodec.writeString(out, key));
    RecordCodec.writeBytes(out, properties);
    RecordCodec.writeBytes(out, body);
    if (origin != null) {
      origin.write(out);
    }
    if (longKey) {
      RecordCodec.writeString(out, routingKey);
    }
  }

  public static Message read(ByteBuf in) {
    int flags = in.readByte();
    int priority = in.readShort();
    long ttlMs = in.readLong();
    String exchange = RecordCodec.readString(in);
    String routingKey = RecordCodec.readString(in);
    String[] otherKeys = new String[in.readInt()];
    Arrays.setAll(otherKeys, i -> RecordCodec.readString(in));
    byte[] properties = RecordCodec.readBytes(in);
    byte[] body = RecordCodec.readBytes(in);
    Origin origin = (flags & HAS_ORIGIN) != 0 ? Origin.read(in) : null;
    if ((flags & HAS_LONG_KEY) != 0) {
      routingKey = RecordCodec.readString(in);
    }
    return new Message(
        exchange,
        routingKey,
        List.of(otherKeys),
        properties,
        body,
        (flags & PERSISTENT) != 0,
        priority,
        ttlMs,
        (flags & HAS_DIED) != 0,
        false,
        origin);
  }
}
