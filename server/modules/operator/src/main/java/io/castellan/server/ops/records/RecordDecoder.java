package io.castellan.server.ops.records;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.ops.schemas.RegistryClient;
import io.castellan.server.ops.schemas.SchemaLabels;
import io.castellan.server.ops.topics.InternalTopics;
import io.castellan.server.schemas.Framing;
import io.castellan.server.schemas.InvalidDataException;
import io.castellan.server.schemas.ParsedSchema;
import io.castellan.server.schemas.SchemaType;
import io.castellan.server.schemas.UnionStyle;
import io.castellan.server.schemas.parser.Schemaless;
import io.castellan.server.text.NumberAndTimeFormatter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.Writer;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the keys and values of one topic for one search: numbers, Kafka's internal records, and
 * records that name their schema. A failure is a result and not an exception, so that it spoils
 * only its own record.
 */
public final class RecordDecoder {
  /** The format of the records that a coordinator has written. */
  public static final String INTERNAL_FORMAT = "Kafka";

  public static final String NOT_DECODED =
      "Some records are not decoded, so a filter may miss them. ";

  private static final int GUID_HEADER_BYTES = 17;
  private static final int MAX_WARNINGS = 3;
  private static final int MAX_REMEMBERED_FAILURES = 1_000;

  private final String topic;
  private final RecordFormats formats;
  private final Supplier<@Nullable RegistryClient> registry;
  private final int maxBytes;
  private final boolean guesses;
  private final WorkTimer timer = new WorkTimer(System::nanoTime);
  private final Map<Object, String> lookupFailures = new HashMap<>();
  private final Set<String> warnings = new LinkedHashSet<>();

  /**
   * A payload and the name of its schema.
   *
   * @param id an {@link Integer}, or a {@link UUID} for a GUID
   */
  private record Framed(Object id, ByteBuffer payload) {
    @Nullable Integer number() {
      return id instanceof Integer number ? number : null;
    }
  }

  /**
   * Creates a decoder.
   *
   * @param registry asked only when a record names a schema
   * @param maxBytes the limit for a field, and for its decoded text
   * @param guesses whether to read what it can of a record whose schema is missing
   */
  public RecordDecoder(
      String topic,
      RecordFormats formats,
      Supplier<@Nullable RegistryClient> registry,
      int maxBytes,
      boolean guesses) {
    this.topic = topic;
    this.formats = formats;
    this.registry = registry;
    this.maxBytes = maxBytes;
    this.guesses = guesses;
  }

  /** Returns a decoder that leaves all bytes as they are. */
  public static RecordDecoder none() {
    return new RecordDecoder("", RecordFormats.RAW, () -> null, 0, false);
  }

  public WorkTimer timer() {
    return timer;
  }

  /** Returns why the registry could not provide a schema that it may have. */
  public List<String> warnings() {
    return warnings.stream().map(reason -> NOT_DECODED + reason).toList();
  }

  /** Returns the first reason in {@link #warnings}, or null. */
  public @Nullable String registryFailure() {
    return warnings.isEmpty() ? null : warnings.iterator().next();
  }

  /** Returns the name of the Protobuf message in a field, or null. */
  public @Nullable String messageName(ByteBuf bytes, @Nullable ByteBuf idHeader) {
    Framed framed = unframe(bytes, idHeader);
    ParsedSchema schema = framed == null ? null : lookUp(framed.id());
    return framed == null || schema == null ? null : schema.messageName(framed.payload());
  }

  /** Decodes a field again in another style. Returns null unless it is a valid Avro record. */
  public @Nullable JsonNode avro(ByteBuf bytes, @Nullable ByteBuf idHeader, UnionStyle style) {
    Framed framed = unframe(bytes, idHeader);
    ParsedSchema schema = framed == null ? null : lookUp(framed.id());
    try {
      return framed == null || schema == null || schema.type() != SchemaType.AVRO
          ? null
          : timer.run(() -> schema.decode(framed.payload(), style));
    } catch (InvalidDataException e) {
      return null;
    }
  }

  /** Returns false if neither the key nor the value would be decoded. It costs little. */
  public boolean mayDecode(StoredFields fields) {
    return mayDecode(formats.key(), fields.key(), fields.keyId())
        || mayDecode(formats.value(), fields.value(), fields.valueId());
  }

  private boolean mayDecode(
      KeyValueDisplayFormat format, @Nullable ByteBuf bytes, @Nullable ByteBuf id) {
    return bytes != null
        && !format.isRaw()
        && (format.isScalar()
            || id != null
            || InternalTopics.isCoordinators(topic)
            || (bytes.isReadable() && bytes.getByte(bytes.readerIndex()) == 0));
  }

  /** Returns null if there is nothing to decode. */
  public @Nullable Decoded key(StoredFields fields) {
    return decode(
        formats.key(), fields.key(), fields.keyId(), key -> InternalRecords.key(topic, key));
  }

  /** Returns null if there is nothing to decode. */
  public @Nullable Decoded value(StoredFields fields) {
    return decode(
        formats.value(),
        fields.value(),
        fields.valueId(),
        value -> InternalRecords.value(topic, fields.key(), value));
  }

  private @Nullable Decoded decode(
      KeyValueDisplayFormat format,
      @Nullable ByteBuf bytes,
      @Nullable ByteBuf idHeader,
      Function<ByteBuf, JsonNode> internal) {
    if (bytes == null || !mayDecode(format, bytes, idHeader)) {
      return null;
    }
    int size = bytes.readableBytes();
    if (format.fits(size)) {
      return Decoded.of(format.label(), scalar(format, bytes), null);
    }
    if (InternalTopics.isCoordinators(topic)) {
      return read(INTERNAL_FORMAT, null, size, () -> internal.apply(bytes));
    }
    Framed framed = unframe(bytes, idHeader);
    if (framed != null) {
      return withSchema(framed, size);
    }
    return format.isScalar()
        ? Decoded.failed(null, "Its size does not fit the format " + format.label() + ".")
        : null;
  }

  private static String scalar(KeyValueDisplayFormat format, ByteBuf bytes) {
    ByteBuffer in = ByteBuffer.wrap(ByteBufUtil.getBytes(bytes));
    return switch (format) {
      case INTEGER -> new BigInteger(in.array()).toString();
      case DOUBLE ->
          in.remaining() == Float.BYTES
              ? Float.toString(in.getFloat())
              : Double.toString(in.getDouble());
      default -> new UUID(in.getLong(), in.getLong()).toString();
    };
  }

  private static @Nullable Framed unframe(ByteBuf bytes, @Nullable ByteBuf idHeader) {
    // The header has what would otherwise precede the payload, Protobuf's message indexes too.
    ByteBuffer data =
        (idHeader == null ? bytes : Unpooled.copiedBuffer(idHeader, bytes)).nioBuffer().slice();
    if (idHeader != null && idHeader.readableBytes() >= GUID_HEADER_BYTES && data.get(0) == 1) {
      return new Framed(
          new UUID(data.getLong(1), data.getLong(1 + Long.BYTES)),
          data.position(GUID_HEADER_BYTES).slice());
    }
    OptionalInt id = Framing.schemaId(data);
    return id.isPresent() ? new Framed(id.getAsInt(), Framing.payload(data)) : null;
  }

  private Decoded withSchema(Framed framed, int size) {
    ParsedSchema schema = lookUp(framed.id());
    if (schema != null) {
      return read(
          SchemaLabels.of(schema.type()),
          framed.number(),
          size,
          () -> schema.decode(framed.payload()));
    }
    Optional<Decoded> guessed =
        !guesses || size > maxBytes
            ? Optional.empty()
            : timer
                .run(() -> Schemaless.decode(framed.payload()))
                .map(guess -> read(guess.format(), null, size, guess::value));
    return new Decoded(
        guessed.map(Decoded::format).orElse(null),
        guessed.map(Decoded::text).orElse(null),
        false,
        framed.number(),
        true,
        lookupFailures.getOrDefault(framed.id(), "No schema registry is configured."));
  }

  private @Nullable ParsedSchema lookUp(Object id) {
    RegistryClient client = registry.get();
    if (client == null || lookupFailures.containsKey(id)) {
      return null;
    }
    try {
      return id instanceof UUID guid ? client.schema(guid) : client.schema((int) id);
    } catch (OperationException e) {
      if (lookupFailures.size() >= MAX_REMEMBERED_FAILURES) {
        lookupFailures.clear();
      }
      // Any data that starts with a zero byte seems to name a schema, so an unknown id is no alarm.
      boolean unknown = e.kind() == Kind.NOT_FOUND;
      lookupFailures.put(
          id, unknown ? "The schema registry has no schema " + id + "." : e.getMessage());
      if (!unknown && warnings.size() < MAX_WARNINGS) {
        warnings.add(e.getMessage());
      }
      return null;
    }
  }

  private Decoded read(
      String format, @Nullable Integer schemaId, int size, Supplier<JsonNode> reader) {
    if (size > maxBytes) {
      return Decoded.failed(schemaId, tooLarge());
    }
    try {
      String text = timer.run(() -> write(reader.get()));
      return Decoded.of(format, text, schemaId);
    } catch (InvalidDataException e) {
      return Decoded.failed(schemaId, "It cannot be read as " + format + ". " + e.getMessage());
    }
  }

  /** Bounds the text, since a few bytes can decode to a long field name many times over. */
  private String write(JsonNode value) {
    Writer out =
        new Writer() {
          private final StringBuilder text = new StringBuilder();

          @Override
          public void write(char[] chars, int offset, int length) throws IOException {
            if (text.length() + length > maxBytes) {
              throw new IOException("too long");
            }
            text.append(chars, offset, length);
          }

          @Override
          public void flush() {}

          @Override
          public void close() {}

          @Override
          public String toString() {
            return text.toString();
          }
        };
    try {
      JsonMappers.DEFAULT.writeValue(out, value);
    } catch (IOException e) {
      throw new InvalidDataException(tooLarge());
    }
    return out.toString();
  }

  private String tooLarge() {
    return "Castellan decodes at most " + NumberAndTimeFormatter.bytes((long) maxBytes) + ".";
  }
}
