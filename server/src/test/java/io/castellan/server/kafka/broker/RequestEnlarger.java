package io.castellan.server.kafka.broker;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.FieldSchema;
import io.castellan.kafka.protocol.schema.FieldType;
import io.castellan.kafka.protocol.schema.MessageSchema;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Derives requests from a sample, each with one field at a hundred times its size or at its limit.
 */
final class RequestEnlarger {
  static final int FACTOR = 100;

  /** Stands for a new number in each request, for the names of things that a request creates. */
  static final String FRESH = "#";

  /** Fields that only say how long the client is willing to wait. */
  private static final Set<String> WAITS = Set.of("timeoutMs", "maxWaitMs");

  /** A value, and which of its fields was changed in what way. */
  record Variant(String change, Object value) {}

  private final Random random;

  RequestEnlarger(Random random) {
    this.random = random;
  }

  /** Returns the sample and its variants. */
  List<Variant> enlarge(Record sample, int version) {
    return Stream.concat(
            Stream.of(new Variant("", sample)),
            variants(new FieldType.Struct(MessageSchema.of(sample.getClass(), version)), sample))
        .map(variant -> new Variant(variant.change, requireNonNull(refresh(variant.value))))
        .toList();
  }

  /** Makes up a value of a type, with one element in each list. */
  static Object sampleOf(FieldType type) {
    if (type instanceof FieldType.ArrayOf array) {
      return List.of(sampleOf(array.element()));
    } else if (type instanceof FieldType.Struct struct) {
      @Nullable Object[] values = new @Nullable Object[struct.schema().fields().size()];
      struct
          .schema()
          .fields()
          .forEach(field ->
              values[field.index()] =
                  field.present() ? sampleOf(field.type()) : field.defaultValue());
      return construct(struct.schema().type(), values);
    }
    return switch ((FieldType.Scalar) type) {
      case BOOLEAN -> false;
      case INT8 -> (byte) 1;
      case INT16 -> (short) 1;
      case UINT16, INT32 -> 1;
      case INT64 -> 1L;
      case FLOAT64 -> 1.0;
      case UUID -> new Uuid(1, 1);
      case STRING -> SampleKafkaRequests.TOPIC;
      case BYTES -> Bytes.wrap(new byte[8]);
      case RECORDS -> SampleKafkaRequests.batch(0);
    };
  }

  private Stream<Variant> variants(FieldType type, @Nullable Object given) {
    Object value = given == null || given.equals(List.of()) ? sampleOf(type) : given;
    if (type instanceof FieldType.Struct struct) {
      return struct.schema().fields().stream()
          .filter(field -> field.present() && !WAITS.contains(field.accessor().getName()))
          .flatMap(field -> variants((Record) value, field));
    } else if (type instanceof FieldType.ArrayOf array) {
      Object first = ((List<?>) value).get(0);
      return Stream.concat(
          Stream.of(
              new Variant(" twice", List.of(first, first)),
              new Variant(
                  " many", IntStream.range(0, FACTOR).mapToObj(i -> numbered(first, i)).toList())),
          variants(array.element(), first)
              .map(element -> new Variant(element.change, List.of(element.value))));
    }
    List<?> values =
        switch ((FieldType.Scalar) type) {
          case BOOLEAN, UUID, RECORDS -> List.of();
          case INT8 -> List.of(Byte.MAX_VALUE);
          case INT16 -> List.of(Short.MAX_VALUE, Short.MIN_VALUE);
          case UINT16 -> List.of(0xffff);
          case INT32 ->
              List.of(FACTOR * Math.max(1, (int) value), Integer.MAX_VALUE, Integer.MIN_VALUE);
          case INT64 -> List.of(Long.MAX_VALUE, Long.MIN_VALUE);
          case FLOAT64 ->
              List.of(Double.MAX_VALUE, Double.MIN_VALUE, Double.POSITIVE_INFINITY, Double.NaN);
          case STRING -> List.of(padded(value, 10 * FACTOR), padded(value, Short.MAX_VALUE));
          case BYTES -> List.of(Bytes.wrap(new byte[1000 * FACTOR]));
        };
    return values.stream()
        .map(large ->
            new Variant(
                large instanceof String text
                    ? " of length " + text.length()
                    : "=%.24s".formatted(large),
                large));
  }

  private Stream<Variant> variants(Record struct, FieldSchema field) {
    return variants(field.type(), components(struct)[field.index()])
        .map(variant -> {
          @Nullable Object[] values = components(struct);
          values[field.index()] = variant.value;
          return new Variant(
              "." + field.accessor().getName() + variant.change,
              construct(struct.getClass(), values));
        });
  }

  private String padded(Object text, int length) {
    return (text.toString().replace(FRESH, "") + random.nextInt() + "x".repeat(length))
        .substring(0, length);
  }

  /** Returns a copy that differs in its first name or index. */
  private static Object numbered(Object value, int number) {
    if (value instanceof Record struct) {
      @Nullable Object[] values = components(struct);
      IntStream.range(0, values.length)
          .filter(i -> values[i] instanceof String || values[i] instanceof Integer)
          .findFirst()
          .ifPresent(i -> values[i] = numbered(requireNonNull(values[i]), number));
      return construct(struct.getClass(), values);
    }
    return value instanceof String text ? text + number : value instanceof Integer ? number : value;
  }

  private @Nullable Object refresh(@Nullable Object value) {
    if (value instanceof List<?> list) {
      return list.stream().map(this::refresh).toList();
    } else if (value instanceof Record struct) {
      return construct(
          struct.getClass(), Arrays.stream(components(struct)).map(this::refresh).toArray());
    }
    return value instanceof String text ? text.replace(FRESH, "n" + random.nextInt()) : value;
  }

  static @Nullable Object[] components(Record struct) {
    RecordComponent[] components = struct.getClass().getRecordComponents();
    @Nullable Object[] values = new @Nullable Object[components.length];
    try {
      for (int i = 0; i < values.length; i++) {
        values[i] = components[i].getAccessor().invoke(struct);
      }
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(struct.getClass().getName(), e);
    }
    return values;
  }

  private static Object construct(Class<?> type, @Nullable Object[] values) {
    try {
      return type.getDeclaredConstructor(
              Arrays.stream(type.getRecordComponents())
                  .map(RecordComponent::getType)
                  .toArray(Class<?>[]::new))
          .newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(type.getName(), e);
    }
  }
}
