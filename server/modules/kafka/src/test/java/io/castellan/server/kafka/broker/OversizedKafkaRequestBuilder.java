package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.BufferedRecords;
import io.castellan.kafka.protocol.schema.FieldSchema;
import io.castellan.kafka.protocol.schema.FieldType;
import io.castellan.kafka.protocol.schema.MessageSchema;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Builds very large requests for any API by filling one array of a sample request. */
final class OversizedKafkaRequestBuilder {
  /**
   * An array field of a request, which a test fills with many entries to make the request
   * oversized.
   *
   * @param path the fields that lead to the array, through the first element of each outer array
   */
  record ArrayTarget(ApiKey api, int version, Record sample, List<FieldSchema> path) {
    /**
     * Builds an oversized request by filling one array of a sample request with copies of its first
     * element. Each enclosing array keeps only one element.
     *
     * @param entries the number of entries to generate, including nested ones
     * @param distinct whether each element gets a unique name or number
     */
    Record request(int entries, boolean distinct) {
      return fill(MessageSchema.of(sample.getClass(), version), sample, path, entries, distinct);
    }

    @Override
    public String toString() {
      return api.displayName()
          + " v"
          + version
          + " "
          + path.stream().map(FieldSchema::name).toList();
    }
  }

  private OversizedKafkaRequestBuilder() {}

  /**
   * Returns one {@link ArrayTarget} for each array field of the API's first sample request. Tests
   * fill these arrays to build oversized requests.
   */
  static Collection<ArrayTarget> of(ApiKey api, int version, List<? extends Record> samples) {
    MessageSchema schema = MessageSchema.of(samples.get(0).getClass(), version);
    Record sample = RawKafkaClient.restrictToVersion(schema, samples.get(0));
    List<ArrayTarget> targets = new ArrayList<>();
    findArrays(
        schema,
        sample,
        List.of(),
        path -> targets.add(new ArrayTarget(api, version, sample, path)));
    return targets;
  }

  private static void findArrays(
      MessageSchema schema,
      Object struct,
      List<FieldSchema> outer,
      Consumer<List<FieldSchema>> consumer) {
    for (FieldSchema field : schema.fixed()) {
      if (field.type() instanceof FieldType.ArrayOf array) {
        List<FieldSchema> path = Stream.concat(outer.stream(), Stream.of(field)).toList();
        consumer.accept(path);
        if (array.element() instanceof FieldType.Struct element) {
          findArrays(element.schema(), first(field, struct), path, consumer);
        }
      }
    }
  }

  private static Record fill(
      MessageSchema schema, Object struct, List<FieldSchema> path, int entries, boolean distinct) {
    FieldSchema field = path.get(0);
    FieldType type = ((FieldType.ArrayOf) field.type()).element();
    Object first = first(field, struct);
    List<?> filled =
        path.size() > 1
            ? List.of(
                fill(
                    ((FieldType.Struct) type).schema(),
                    first,
                    path.subList(1, path.size()),
                    entries,
                    distinct))
            : IntStream.range(0, entries / (1 + nestedEntries(type, first)))
                .mapToObj(i -> copy(type, first, distinct ? i : -1))
                .toList();
    return build(
        schema,
        each -> each.index() == field.index() ? filled : copy(each.type(), get(each, struct), -1));
  }

  /**
   * Returns the first element of a request's array field, or a newly built sample element if the
   * array is empty.
   */
  private static Object first(FieldSchema array, Object struct) {
    return get(array, struct) instanceof List<?> list && !list.isEmpty()
        ? list.get(0)
        : placeholder(((FieldType.ArrayOf) array.type()).element());
  }

  private static Object placeholder(FieldType type) {
    if (type instanceof FieldType.Struct struct) {
      return build(
          struct.schema(),
          field ->
              field.present() && field.type() == FieldType.Scalar.STRING
                  ? SampleKafkaRequests.TOPIC
                  : field.defaultValue());
    }
    return switch ((FieldType.Scalar) type) {
      case STRING -> SampleKafkaRequests.TOPIC;
      case INT8 -> Byte.valueOf((byte) 1);
      case INT32 -> Integer.valueOf(0);
      case INT64 -> Long.valueOf(0);
      default -> throw new AssertionError("unsupported array element type " + type);
    };
  }

  private static int nestedEntries(FieldType type, @Nullable Object value) {
    if (type instanceof FieldType.ArrayOf array && value instanceof List<?> list) {
      return list.stream().mapToInt(element -> 1 + nestedEntries(array.element(), element)).sum();
    }
    return type instanceof FieldType.Struct struct && value != null
        ? struct.schema().fixed().stream()
            .mapToInt(field -> nestedEntries(field.type(), get(field, value)))
            .sum()
        : 0;
  }

  /**
   * Returns a deep copy of a request field's value. If {@code variant} is not negative, it is added
   * to the copy's first string or int32 field, so that copies differ from each other.
   */
  private static @Nullable Object copy(FieldType type, @Nullable Object value, int variant) {
    if (type instanceof FieldType.Struct struct && value != null) {
      int key =
          struct.schema().fixed().stream()
              .filter(field ->
                  field.type() == FieldType.Scalar.STRING || field.type() == FieldType.Scalar.INT32)
              .mapToInt(FieldSchema::index)
              .findFirst()
              .orElse(-1);
      return build(
          struct.schema(),
          field -> copy(field.type(), get(field, value), field.index() == key ? variant : -1));
    } else if (type instanceof FieldType.ArrayOf array && value instanceof List<?> list) {
      return list.stream().map(element -> copy(array.element(), element, -1)).toList();
    } else if (value instanceof BufferedRecords records) {
      return RecordsPayload.of(Unpooled.wrappedBuffer(ByteBufUtil.getBytes(records.buffer())));
    } else if (value instanceof String text) {
      // Truncate long strings to keep the request within the frame size limit.
      String truncated = text.substring(0, Math.min(text.length(), 30));
      return variant < 0 ? truncated : truncated + variant;
    }
    return variant >= 0 && value instanceof Integer number ? (Object) (number + variant) : value;
  }

  private static @Nullable Object get(FieldSchema field, Object struct) {
    try {
      return field.accessor().invoke(struct);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(field.name(), e);
    }
  }

  private static Record build(MessageSchema schema, Function<FieldSchema, @Nullable Object> value) {
    try {
      return schema
          .type()
          .getDeclaredConstructor(
              schema.fields().stream()
                  .map(field -> field.accessor().getReturnType())
                  .toArray(Class<?>[]::new))
          .newInstance(schema.fields().stream().map(value).toArray());
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(schema.toString(), e);
    }
  }
}
